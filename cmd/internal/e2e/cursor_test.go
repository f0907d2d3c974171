package e2e_test

import (
	"fmt"
	"math"
	"path/filepath"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/kamaitachi/kamaitachi/client"
	"github.com/kamaitachi/kamaitachi/protocol"
)

// Through a gateway, a cursor outlives its master, fences a second feeder, and reaches every node.
func TestCursorIsReplicated(t *testing.T) {
	t.Parallel()
	g, err := openGuarded(t)
	check := func(err error) {
		t.Helper()
		if err != nil {
			t.Fatal(err)
		}
	}
	check(err)
	defer func() { check(g.Close()) }()
	_, err = g.client.PutTables(t.Context(), &protocol.PutTables{Tables: []protocol.Table{{Name: "fed", Indicators: []protocol.Indicator{{ID: "x"}}}}})
	check(err)
	g.clock.Store(time.Now().Unix())
	cursor := ""
	for n := range int64(3) {
		w := &protocol.FeedWrite{Name: "pg", Expected: cursor, Cursor: strconv.FormatInt(n, 10),
			Put: protocol.Put{Table: "fed", Reports: []protocol.Report{{Subject: "a", ReportDate: n, Values: []float64{1}}}}}
		w.Remove("a", n-1, "", protocol.Instant{})
		_, err := g.client.Feed(t.Context(), w)
		check(err)
		if cursor = w.Cursor; n == 1 {
			check(g.replaceMaster())
		}
		_, err = g.client.Feed(t.Context(), w)
		if stored, ok := protocol.StoredCursor(err); !ok || stored != cursor {
			t.Fatalf("a second feeder: %v", err)
		}
	}
	var r protocol.Result
	check(g.client.Period(t.Context(), &protocol.Period{Subjects: []string{"a"}, View: protocol.View{Table: "fed", IDs: []string{"x"}}}, &r,
		client.Linearizable()))
	if len(r.Heads) != 1 || r.Heads[0].ReportDate != 2 {
		t.Errorf("the table has %+v", r.Heads)
	}
	check(g.settled())
	for _, n := range g.nodes {
		var l protocol.FeedList
		if check(n.Read(t.Context(), protocol.OpFeeds, protocol.Empty{}, &l)); len(l.Feeds) != 1 || l.Feeds[0].Cursor != cursor || l.Feeds[0].State(l.Now) != protocol.FeedOK {
			t.Errorf("a node lists %+v", l)
		}
	}
	check(g.equalRows())
}

// The record of a feed is read from the directory of a killed node and from its backup.
func TestStoredFeedsOpen(t *testing.T) {
	t.Parallel()
	formats := filepath.Join(formatsDir, "feeds")
	killed, restored := start(t, unpack(t, formats, "lone-killed")), start(t, t.TempDir())
	must(t, "restore", "-addr", restored.addrs["native"], filepath.Join(formats, "backup.kama"))
	for _, node := range []*process{killed, restored} {
		if _, got := get(t, "http://"+node.addrs["http"]+"/api/v2/feeds"); !sameData(t, []byte(got), read(t, filepath.Join(formats, "feeds.json"))) {
			t.Errorf("the feeds are %s", got)
		}
		_, got := get(t, "http://"+node.addrs["http"]+"/metrics")
		_, text, _ := strings.Cut(got, `kamaitachi_feed_lag_seconds{feed="pg"} `)
		var lag float64
		if fmt.Sscan(text, &lag); lag < 1.5 || math.Mod(lag, 1) != 0.5 { // the stored 1.5 s, and the whole seconds since
			t.Errorf("the metrics lack the feed:\n%s", got)
		}
	}
}
