package stream_test

import (
	"context"
	"net"
	"regexp"
	"slices"
	"strings"
	"sync/atomic"
	"testing"

	"github.com/kamaitachi/kamaitachi/client"
	"github.com/kamaitachi/kamaitachi/protocol"
	"github.com/kamaitachi/kamaitachi/server"
)

// otherVersion makes a node differ from all that it calls: they decline its reads.
type otherVersion struct {
	net.Conn
	on *atomic.Bool
}

func (o otherVersion) dial(ctx context.Context, network, address string) (net.Conn, error) {
	c, err := new(net.Dialer).DialContext(ctx, network, address)
	return otherVersion{c, o.on}, err
}

func (o otherVersion) Write(b []byte) (int, error) {
	if o.on.Load() { // a version follows the stage's name, and that of surveys is encoded as 2
		b = regexp.MustCompile(`\x04open[^\x02]`).ReplaceAll(b, []byte("\x04open\x7e"))
	}
	return o.Conn.Write(b)
}

// serveTwoVersions is serveTwoShards with a switch for each node that gives it another version.
func (w *world) serveTwoVersions() (nodes []*server.Node, differs *[2]atomic.Bool) {
	differs = new([2]atomic.Bool)
	nodes, _ = w.serveTwoShards(func(all []server.Options) {
		for i, o := range all {
			o.Stream.Dial = otherVersion{on: &differs[i]}.dial
		}
	})
	return nodes, differs
}

// readEverything returns the encoded responses to all kinds of read of the table px.
func (w *world) readEverything(c *client.Client) (all []string) {
	ctx, id := w.Context(), finance[0].Indicators[0].ID
	keep := func(m protocol.Message, err error) {
		w.Helper()
		w.must(err)
		all = append(all, string(m.AppendTo(nil)))
	}
	ranking := &protocol.Snapshot{View: protocol.View{Table: "px", IDs: []string{id}, With: protocol.WithSubjects}, Subjects: strings.Fields("k0 k1 k2 k3 k4 k5")}
	screen := protocol.Screen{Table: "px", Where: id + " > 0", Columns: []protocol.ScreenColumn{{As: "n", Of: "sum(" + id + ")"}}}
	many := protocol.Backtest{Screen: screen, Dates: []int64{protocol.SecondsPerDay, 2 * protocol.SecondsPerDay}, Known: protocol.KnownLatest}
	result, page := new(protocol.Result), new(protocol.ScreenResult)
	explanation, groups, subjects, returns := new(protocol.Explanation), new(protocol.GroupList), new(protocol.SubjectList), new(protocol.Performance)
	keep(result, c.Query(ctx, ranking, result))
	keep(result, c.Query(ctx, &protocol.Search{Table: "px"}, result))
	keep(page, c.Screen(ctx, &screen, page))
	keep(explanation, c.Explain(ctx, &protocol.Explain{Screen: screen, Subject: "k1"}, explanation))
	keep(groups, c.Groups(ctx, &protocol.Groups{Screen: screen, By: id}, groups))
	keep(subjects, c.Subjects(ctx, &protocol.ListSubjects{Table: "px", MinReports: 3}, subjects))
	keep(returns, c.Backtest(ctx, &protocol.Returns{Backtest: many, Price: "px." + id}, returns))
	for page, err := range c.ScreenAtDates(ctx, &many) {
		keep(page, err)
	}
	query, err := c.Prepare(ctx, ranking)
	w.must(err)
	keep(result, query.Execute(ctx, &protocol.Change{Offset: protocol.Optional[int]{Given: true, Value: 2}}, result))
	prepared, err := c.PrepareScreen(ctx, &screen)
	w.must(err)
	keep(page, prepared.Execute(ctx, &protocol.ScreenChange{Numbers: []float64{5}}, page))
	for page, err := range prepared.ExecuteAtDates(ctx, &protocol.ScreenChange{Dates: many.Dates, Known: many.Known}) {
		keep(page, err)
	}
	return all
}

func TestANodeOfAnotherVersionForwardsItsReads(t *testing.T) {
	w, ctx := trial(t), t.Context()
	nodes, differs := w.serveTwoVersions()
	for i := range 8 {
		_, err := nodes[0].Put(ctx, putOfShard(i%2, 1+i, int64(1+i/2)))
		w.must(err)
	}
	c, err := client.Connect(ctx, client.Options{Addresses: []string{nodes[0].Addr().String()}})
	w.must(err)
	defer c.Close()
	want := w.readEverything(c)
	differs[0].Store(true)
	if got := w.readEverything(c); !slices.Equal(got, want) {
		t.Errorf("forwarded:\n%q\nwant\n%q", got, want)
	}

	differs[1].Store(true) // no version covers both shards, and the request must not go back and forth
	w.wantError(nodes[0].Screen(ctx, &protocol.Screen{Table: "px"}, new(protocol.ScreenResult)), protocol.ErrUnavailable, "shard 0 is unavailable", "version")
	if done, err := nodes[0].Remove(ctx, &protocol.Remove{Kind: protocol.RemoveReports, Table: "px"}); err != nil || done.Reports != 36 {
		t.Errorf("a write that needs both versions did %+v: %v", done, err)
	}
}
