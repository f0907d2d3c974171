package watchtest_test

import (
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/kamaitachi/kamaitachi/internal/cluster/freshness"
	"github.com/kamaitachi/kamaitachi/internal/cluster/transport"
	"github.com/kamaitachi/kamaitachi/internal/test/wait"
	"github.com/kamaitachi/kamaitachi/protocol"
)

var doubled = &protocol.Screen{Table: "fin", Columns: columns("doubled")}

// openPriced returns a cluster in which a formula of the table fin reads the table px.
func openPriced(t *testing.T) *cluster {
	c := openCluster(t)
	c.written.seconds.Store(firstDay)
	index, err := c.writer.PutTables(t.Context(), &protocol.PutTables{Tables: []protocol.Table{
		{Number: 1, Name: "px", DefaultReportType: "day", Indicators: []protocol.Indicator{{ID: "close"}}},
		{Number: 2, Name: "fin", DefaultReportType: "day", Indicators: []protocol.Indicator{{ID: "v"}},
			Formulas: []protocol.Formula{{ID: "doubled", Expression: "2 * px.close"}}},
	}})
	check(t, err)
	c.awaitWhole(index)
	return c
}

func connect(t *testing.T, o transport.Options) *transport.Client {
	c, err := transport.Open(o)
	check(t, err)
	t.Cleanup(func() { check(t, c.Close()) })
	return c
}

func follow(t *testing.T, c *transport.Client, query protocol.Message) *transport.Stream {
	s, err := c.Watch(t.Context(), protocol.NewWatch(query), transport.CallOptions{})
	check(t, err)
	t.Cleanup(s.Close)
	return s
}

func stateOf(s *transport.Stream) protocol.Staleness {
	_, state, _ := s.Current()
	return state
}

func awaitState(t *testing.T, s *transport.Stream, code string) {
	t.Helper()
	wait.Until(t, "the watch has the state "+code, func() bool { return stateOf(s).Code == code })
	check(t, s.Err())
}

// wantNotice checks a screen and a ranking that only show the formula.
func wantNotice(t *testing.T, c *transport.Client, code string, want bool) {
	t.Helper()
	var page protocol.ScreenResult
	var ranking protocol.Result
	_, err := c.Call(t.Context(), protocol.OpScreen, &protocol.Screen{Table: "fin", Columns: doubled.Columns, Notices: true}, &page, transport.CallOptions{})
	check(t, err)
	q := &protocol.Snapshot{View: protocol.View{Table: "fin", IDs: []string{"v", "doubled"}}, Subjects: []string{"a"}, Notices: true}
	check(t, c.Query(t.Context(), q, &ranking, transport.CallOptions{}))
	for _, notices := range [][]protocol.Notice{page.Notices, ranking.Notices} {
		if slices.ContainsFunc(notices, func(n protocol.Notice) bool { return n.Code == code }) != want {
			t.Errorf("the notices are %v; want %s: %t", notices, code, want)
		}
	}
}

func TestAStoppedFeedReachesTheReadersOfAFormula(t *testing.T) {
	c := openPriced(t)
	heartbeat := func(expected string) {
		index, err := c.writer.Feed(t.Context(), &protocol.FeedWrite{Name: "px", Expected: expected, Cursor: "1", Put: protocol.Put{Table: "px"},
			Status: protocol.FeedStatus{Interval: 5}})
		check(t, err)
		c.awaitWhole(index)
	}
	heartbeat("")
	gateway := connect(t, c.overGateway())
	s := follow(t, gateway, doubled)
	wantNotice(t, gateway, protocol.NoticeFeedStopped, false)

	c.written.seconds.Store(c.today.seconds.Add(16))
	awaitState(t, s, protocol.NoticeFeedStopped)
	wantNotice(t, gateway, protocol.NoticeFeedStopped, true)
	if state := stateOf(s); state.Since != firstDay || strings.Contains(state.Message, "px") {
		t.Errorf("the state is %+v", state)
	}
	for table, want := range map[string]bool{"px": true, "fin": false} {
		if first := stateOf(follow(t, gateway, &protocol.Screen{Table: table})); first.IsStale() != want {
			t.Errorf("the first page of %s has the state %+v", table, first)
		}
	}

	heartbeat("1")
	awaitState(t, s, "")
	wantNotice(t, gateway, protocol.NoticeFeedStopped, false)
}

func TestClientsLeaveANodeThatIsCutOff(t *testing.T) {
	c := openPriced(t)
	c.links[0].set(cut)
	c.links[1].set(cut)
	gateway := connect(t, c.overGateway())
	moving := follow(t, gateway, doubled)
	pinned := follow(t, connect(t, transport.Options{Addresses: c.addrs[2:]}), doubled)
	wantGateway := func(stale bool) {
		t.Helper()
		wait.Until(t, "the gateway knows its state", func() bool {
			var pong protocol.Pong
			_, err := gateway.Call(t.Context(), protocol.OpPing, protocol.Empty{}, &pong, transport.CallOptions{})
			return err == nil && pong.Stale.IsStale() == stale
		})
		for range 20 {
			wantNotice(t, gateway, protocol.NoticeNodeBehind, stale)
		}
	}

	c.peering.set(cut)
	time.Sleep(freshness.Limit)
	awaitState(t, pinned, protocol.NoticeNodeBehind)
	awaitState(t, moving, protocol.NoticeNodeBehind)
	wantGateway(true)

	c.links[0].set(up)
	c.links[1].set(up)
	awaitState(t, moving, "")
	wantGateway(false)

	c.peering.set(up)
	awaitState(t, pinned, "")
}
