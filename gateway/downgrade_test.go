package gateway

import (
	"bytes"
	"errors"
	"fmt"
	"log/slog"
	"net"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/kamaitachi/kamaitachi/internal/cluster/wire"
	"github.com/kamaitachi/kamaitachi/protocol"
	"github.com/kamaitachi/kamaitachi/server"
)

// greetWith connects to a node or gateway and negotiates the features.
func greetWith(t *testing.T, addr net.Addr, features ...string) net.Conn {
	t.Helper()
	nc, err := net.Dial("tcp", addr.String())
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { nc.Close() })
	nc.SetDeadline(time.Now().Add(time.Minute))
	exchange(t, nc, protocol.OpHello, &protocol.Hello{MinVersion: protocol.Version, MaxVersion: protocol.Version, Features: features})
	return nc
}

// exchange returns the payload of the response to a request that must succeed.
func exchange(t *testing.T, nc net.Conn, op protocol.Op, m protocol.Message) []byte {
	t.Helper()
	ask(t, nc, 1, op, m)
	h, payload, err := hear(nc)
	if err != nil || h.Code != protocol.CodeOK {
		t.Fatalf("%s: %+v, %q, %v", op, h, payload, err)
	}
	return payload
}

// nodeWithNewFields starts a node whose catalog and subjects set every field of the feature
// numbers. A list of all its subjects is longer than longReply.
func nodeWithNewFields(t *testing.T) *server.Node {
	t.Helper()
	o := server.Options{Dir: t.TempDir(), Listen: "127.0.0.1:0", Logger: slog.New(slog.DiscardHandler), ReplyBytes: 32 << 20}
	o.Catalog = []protocol.Table{{Number: 1, Name: "finance", Series: "month:1m", Cadence: protocol.CadenceMonth,
		Indicators: []protocol.Indicator{{ID: "a", Kind: protocol.MeasureFlow}, {ID: "b"}}}}
	n, err := server.Open(o)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { n.Close() })
	subjects := &protocol.PutSubjects{}
	for i := range 40 {
		subjects.Subjects = append(subjects.Subjects, protocol.SubjectUpdate{Set: protocol.FieldName | protocol.FieldFiscalYearEnd,
			Subject: protocol.Subject{Key: fmt.Sprint("s", i), Name: strings.Repeat("n", longReply/32), FiscalYearEnd: 6}})
	}
	_, errSubjects := n.PutSubjects(t.Context(), subjects)
	_, errPut := n.Put(t.Context(), &protocol.Put{Reports: []protocol.Report{{Subject: "s1", ReportDate: 1, Values: []float64{1}}}})
	_, errRemove := n.Remove(t.Context(), &protocol.Remove{Kind: protocol.RemoveIndicator, Table: "finance", Indicator: "b"})
	if err := errors.Join(errSubjects, errPut, errRemove); err != nil {
		t.Fatal(err)
	}
	return n
}

func TestOldAndNewClientsAlternateOnANodeAndAGateway(t *testing.T) {
	n := nodeWithNewFields(t)
	g := before(t, wire.Limits{}, n.Addr().String())
	type exchanged struct {
		op       protocol.Op
		request  protocol.Message
		old, new protocol.Message
	}
	catalog := n.Engine().Catalog()
	cases := []exchanged{{protocol.OpTables, protocol.Empty{}, &protocol.Catalog{Version: catalog.Version, Tables: []*protocol.Table{{
		Number: 1, Name: "finance", DefaultReportType: protocol.DefaultReportType, Indicators: []protocol.Indicator{{ID: "a"}, {ID: "b"}},
	}}}, catalog}}
	for _, limit := range []int{2, 40} { // passed on by the gateway's event loop, and by a worker
		q, whole, old := &protocol.ListSubjects{Limit: limit}, &protocol.SubjectList{}, &protocol.SubjectList{}
		if err := n.Subjects(t.Context(), q, whole); err != nil || whole.Subjects[0].FiscalYearEnd != 6 {
			t.Fatal(whole, err)
		}
		for _, s := range whole.Subjects {
			old.Subjects = append(old.Subjects, &protocol.Subject{Key: s.Key, Name: s.Name, Status: s.Status, Category: s.Category})
		}
		cases = append(cases, exchanged{protocol.OpSubjects, q, old, whole})
	}
	get, rows := &protocol.Get{Subject: "s1"}, &protocol.Result{}
	if err := n.Query(t.Context(), get, rows); err != nil {
		t.Fatal(err)
	}
	cases = append(cases, exchanged{protocol.OpGet, get, rows, rows})

	for name, addr := range map[string]net.Addr{"node": n.Addr(), "gateway": g.Addr()} {
		old := greetWith(t, addr, protocol.FeatureRepeats)
		released := greetWith(t, addr, protocol.FeatureRepeats, protocol.FeatureNumbers)
		for range 3 { // the third GET comes from the reply cache
			for _, c := range cases {
				for nc, want := range map[net.Conn]protocol.Message{old: c.old, released: c.new} {
					if got := exchange(t, nc, c.op, c.request); !bytes.Equal(got, want.AppendTo(nil)) {
						t.Fatalf("%s, %s, old client %t:\n got %.200x\nwant %.200x", name, c.op, nc == old, got, want.AppendTo(nil))
					}
				}
			}
		}
	}
	var stats protocol.StatList
	if err := stats.Decode(exchange(t, greetWith(t, n.Addr()), protocol.OpStats, protocol.Empty{})); err != nil {
		t.Fatal(err)
	}
	if !slices.ContainsFunc(stats, func(s protocol.Stat) bool { return s.Name == "reply_cache_hits" && s.Number > 0 }) {
		t.Error("no response came from the reply cache")
	}
}
