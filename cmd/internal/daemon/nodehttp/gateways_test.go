package nodehttp

import (
	"io"
	"log/slog"
	"net"
	"strings"
	"testing"

	"github.com/cockroachdb/pebble/v2/vfs"

	"github.com/kamaitachi/kamaitachi/httpcompat"
	"github.com/kamaitachi/kamaitachi/protocol"
	"github.com/kamaitachi/kamaitachi/server"
)

// asker asks a node natively, one request after the other.
type asker struct {
	t    *testing.T
	conn net.Conn
	last uint64
}

func (a *asker) ask(op protocol.Op, flags protocol.Flags, m interface{ AppendTo([]byte) []byte }) (h protocol.ReplyHeader, payload []byte) {
	a.t.Helper()
	a.last++
	request := protocol.BeginRequest(nil, &protocol.RequestHeader{ID: a.last, Op: op, Flags: flags})
	if _, err := a.conn.Write(protocol.FinishFrame(m.AppendTo(request), 0)); err != nil {
		a.t.Fatal(err)
	}
	prefix := make([]byte, protocol.FramePrefix)
	if _, err := io.ReadFull(a.conn, prefix); err != nil {
		a.t.Fatal(err)
	}
	size, err := protocol.FrameSize(prefix, protocol.DefaultMaxReply)
	if err != nil {
		a.t.Fatal(err)
	}
	body := make([]byte, size)
	if _, err := io.ReadFull(a.conn, body); err != nil {
		a.t.Fatal(err)
	}
	if h, payload, err = protocol.DecodeReply(body); err != nil || h.ID != a.last {
		a.t.Fatalf("%+v, %v", h, err)
	}
	return h, payload
}

// json asks with the body of a JSON endpoint and returns the data of the answer.
func (a *asker) json(op protocol.Op, body string) string {
	a.t.Helper()
	h, payload := a.ask(op, protocol.FlagJSON, protocol.JSON(body))
	var data protocol.JSON
	if err := data.Decode(payload); err != nil || h.Code != protocol.CodeOK {
		a.t.Fatalf("%s %s: %+v, %v", op, body, h, err)
	}
	return string(data)
}

// A gateway gets what the endpoint of the node shows as data, and an empty answer where that has
// more to say.
func TestGatewaysGetTheDataOfTheEndpoints(t *testing.T) {
	o := server.Options{Dir: "data", HTTP: "127.0.0.1:1", Listen: "127.0.0.1:0", Logger: slog.New(slog.DiscardHandler), Catalog: []protocol.Table{{
		Number: 1, Name: "finance", Indicators: []protocol.Indicator{{ID: "a"}, {ID: "b"}}}}}
	o.Store.FS = vfs.NewMem()
	n, err := server.Open(o)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { n.Close() })
	w := &protocol.Put{Table: "finance"}
	for _, key := range []string{"33:1", "33:2", "33:3"} {
		w.Reports = append(w.Reports, protocol.Report{Subject: key, ReportDate: 1_700_000_001, Values: []float64{float64(key[3]), 1.5}})
	}
	if _, err := n.Put(t.Context(), w); err != nil {
		t.Fatal(err)
	}
	conn, err := net.Dial("tcp", n.Addr().String())
	if err != nil {
		t.Fatal(err)
	}
	defer conn.Close()
	a := &asker{t: t, conn: conn}
	_, payload := a.ask(protocol.OpHello, 0, &protocol.Hello{MinVersion: 1, MaxVersion: 1, Features: []string{protocol.FeatureJSON}})
	var welcome protocol.Welcome
	if err := welcome.Decode(payload); err != nil || strings.Join(welcome.Features, "") != protocol.FeatureJSON {
		t.Fatalf("%v, %v", welcome.Features, err)
	}
	const ranking = `{"subjects":["33:1","33:2","33:3"],"ids":["a"],"field":"a"}`
	if data := a.json(protocol.OpSnapshot, ranking); data != "" {
		t.Errorf("before there are endpoints: %s", data)
	}
	b := &Backend{Node: n}
	h, err := httpcompat.NewHandler(b, httpcompat.Options{Logger: o.Logger})
	if err != nil {
		t.Fatal(err)
	}
	b.AnswerGateways(h)
	for path, op := range map[string]protocol.Op{"/kamaitachi/api/data/v1/snapshot": protocol.OpSnapshot, "/kamaitachi/api/data/v1/period": protocol.OpPeriod,
		"/api/v1/snapshot/recent": protocol.OpRecent} {
		for _, body := range append(bodies[path], bodies[path]...) { // the second time from the cache
			answer := string(post(t, h, path, body))
			if data := a.json(op, body); data == "" && strings.Contains(answer, "success") || data != "" && !strings.HasSuffix(answer, `"data":`+data+"}") {
				t.Errorf("%s %s:\nthe endpoint %s\nthe gateway  %s", op, body, answer, data)
			}
		}
	}
	const nobody = `{"subjects":[],"ids":["a"]}`
	if v2, older := a.json(protocol.OpSnapshot, "v2.8 "+nobody), a.json(protocol.OpSnapshot, nobody); v2 != "[]" || older != "" {
		t.Errorf("an empty list of subjects gets %q under /api/v2, and %q on the legacy route", v2, older)
	}
	before := n.Applied()
	for body, op := range map[string]protocol.Op{
		`{"subjects":["33:1"],"ids":["nothing"]}`:           protocol.OpSnapshot,
		`{"subjects":["33:1"],"ids":["a"],"unknown":true}`:  protocol.OpSnapshot,
		`{"subjects":["33:1"],"ids":["a"],"where":"a > 1"}`: protocol.OpSnapshot,
		`{`: protocol.OpPeriod, ``: protocol.OpRecent,
		`{"33:1":{"1700000002":[9]}}`: protocol.OpPut,
		`{}`:                          protocol.OpPing,
	} {
		if data := a.json(op, body); data != "" {
			t.Errorf("%s %s is answered %s", op, body, data)
		}
	}
	if n.Applied() != before {
		t.Error("a write in JSON was carried out")
	}
	if h, _ := a.ask(protocol.OpSnapshot, protocol.FlagJSON, &protocol.Snapshot{}); h.Code != protocol.CodeProtocol {
		t.Errorf("a message in place of JSON: %+v", h)
	}
}
