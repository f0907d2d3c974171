package clienttest_test

import (
	"context"
	"log/slog"
	"net"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/kamaitachi/kamaitachi/internal/cluster/transport"
	"github.com/kamaitachi/kamaitachi/internal/net/netloop"
	"github.com/kamaitachi/kamaitachi/internal/net/sockets"
	"github.com/kamaitachi/kamaitachi/protocol"
)

// carrier is what optionsOf lets carry connections; nil = goroutines.
var carrier transport.Loops

// eventLoops is how many loops realLoops has.
const eventLoops = 3

// realLoops are event loops as a gateway has them.
type realLoops struct {
	server  *netloop.Server
	carried atomic.Int64
	open    sync.Map // *lineHandler -> its loop
}

func (r *realLoops) Carry(nc net.Conn, number int, h transport.LoopHandler) error {
	err := r.server.Adopt(nc, number, &lineHandler{h, r, nc.RemoteAddr().String()})
	if err == nil {
		r.carried.Add(1)
	}
	return err
}

// loopsOf returns how many loops have a connection to one of the nodes.
func (r *realLoops) loopsOf(addrs ...string) int {
	loops := map[any]bool{}
	for h, loop := range r.open.Range {
		if slices.Contains(addrs, h.(*lineHandler).node) {
			loops[loop] = true
		}
	}
	return len(loops)
}

type lineHandler struct {
	transport.LoopHandler
	loops *realLoops
	node  string // its address
}

func (l *lineHandler) Opened(c *netloop.LoopConn) {
	l.loops.open.Store(l, c.Loop())
	l.LoopHandler.Opened(c)
}

func (l *lineHandler) Closed(err error) {
	l.loops.open.Delete(l)
	l.LoopHandler.Closed(err)
}

// nobody accepts connections that nobody makes.
type nobody struct{}

func (nobody) NewCodec(*netloop.Loop) netloop.Codec { return nil }
func (nobody) Opened(*netloop.Conn) any             { return nil }
func (nobody) Closed(*netloop.Conn)                 {}

// startLoops starts event loops that carry the connections of all clients until the test ends.
func startLoops(t *testing.T) *realLoops {
	y := &realLoops{server: netloop.New(nobody{}, netloop.Options{EventLoops: eventLoops, Logger: slog.New(slog.DiscardHandler)})}
	if err := y.server.Start(sockets.Address{TCPAddr: &net.TCPAddr{IP: net.IPv4(127, 0, 0, 1)}}); err != nil {
		t.Fatal(err)
	}
	carrier = y
	t.Cleanup(func() {
		carrier = nil
		stop(t, y.server)
	})
	return y
}

func stop(t *testing.T, s *netloop.Server) {
	t.Helper()
	if err := s.Abort(context.Background()); err != nil {
		t.Error(err)
	}
}

// What other tests say of connections holds on event loops too.
func TestConnectionsOnEventLoops(t *testing.T) {
	y := startLoops(t)
	for name, test := range map[string]func(*testing.T){
		"room":                   TestWaitingForRoomEndsWithTheContext,
		"reply":                  TestWaitingForAReplyEndsWithTheContext,
		"cancellation":           TestACancellationStormHarmsNobodyElse,
		"giving up":              TestGivingUpDoesNotExceedWhatTheNodeAccepts,
		"no reply":               TestWhatIsNoReplyBreaksTheConnection,
		"not decoded":            TestAnAnswerThatCannotBeDecodedBreaksTheConnection,
		"too large":              TestAReplyThatIsTooLargeHarmsItsOwnCallOnly,
		"great":                  TestAGreatReplyArrivesWhole,
		"refused":                TestWhatTheNodeRefusesIsItsOwnError,
		"any order":              TestRepliesInAnyOrderReachTheirCallers,
		"lanes":                  TestBigReadsAndWritesHoldUpNoSmallRead,
		"restart":                TestReadsSurviveARestart,
		"lost write":             TestAWriteWhoseAnswerWasLostIsSentAgainAsTheSame,
		"write in flight":        TestAWriteInFlightIsNotRepeated,
		"silent peer":            TestASilentPeerIsFoundOut,
		"slow peer":              TestASlowPeerIsNotTakenForDead,
		"node that hangs":        TestNoReadFailsWhenANodeHangs,
		"master":                 TestWritesFindTheMasterAndStayWithIt,
		"members":                TestMembersComeAndGoWithoutAFailedRead,
		"node that leaves":       TestANodeThatLeavesAnswersWhatItHas,
		"prepared":               TestAPreparedQuerySurvivesARestart,
		"forwarder":              TestForwarderSendsRequestsTogether,
		"forwarder elsewhere":    TestForwarderSendsReadsElsewhereWhenANodeGoes,
		"forwarder to master":    TestForwarderFindsTheMaster,
		"forwarder and deadline": TestForwarderCallsEndAtTheirDeadlineAndWithTheClient,
		"forwarder and prepared": TestForwarderPreparesWhereItMust,
	} {
		t.Run(name, func(t *testing.T) {
			before := y.carried.Load()
			test(t)
			if y.carried.Load() == before {
				t.Error("no connection was on an event loop: this says nothing")
			}
		})
	}
}

// A node reads nothing for a while: what it does not take waits with the loop and in the buffer of
// the connection, and goes on when it reads again.
func TestALineGoesOnWhenItsPeerReadsAgain(t *testing.T) {
	y := startLoops(t)
	release := make(chan struct{})
	n := node(t, func(p *peer, q request) {
		<-release
		p.reply(q, 1, protocol.Empty{})
	})
	o := n.options()
	o.Pool.MaxInFlight, o.Timeouts.Idle = 64, -1
	c := open(t, o)
	report := protocol.Report{Subject: strings.Repeat("s", 200), Values: make([]float64, 10)}
	put := &protocol.Put{}
	for range 3_000 { // 0.9 MB
		put.Reports = append(put.Reports, report)
	}
	var wg sync.WaitGroup
	for range 48 {
		wg.Go(func() {
			ctx, cancel := withTestTimeout()
			defer cancel()
			if _, err := c.Put(ctx, put); err != nil {
				t.Error(err)
			}
		})
	}
	time.AfterFunc(shortly, func() { close(release) })
	wg.Wait()
	if y.carried.Load() == 0 {
		t.Error("no connection was on an event loop: this says nothing")
	}
}

func TestConnectionsThatLoopsDoNotCarryHaveGoroutines(t *testing.T) {
	y := startLoops(t)
	n := node(t, answers(1))
	o := n.options()
	o.Dial = n.dialPipe // has no descriptor
	c := open(t, o)
	var r protocol.Result
	if err := c.Recent(background(), recent("33:1"), &r); err != nil || r.Applied != 101 {
		t.Errorf("answered %+v, %v", r, err)
	}
	if y.carried.Load() != 0 {
		t.Error("a pipe was on an event loop: this says nothing")
	}
}

// When the loops end, the connections are lost, and others with goroutines are made.
func TestTheClientOutlivesItsLoops(t *testing.T) {
	y := startLoops(t)
	c := open(t, node(t, answers(1)).options())
	ask := func() {
		t.Helper()
		var r protocol.Result
		if err := c.Recent(background(), recent("33:1"), &r); err != nil || r.Applied != 101 {
			t.Errorf("answered %+v, %v", r, err)
		}
	}
	ask()
	stop(t, y.server)
	ask()
}

// A gateway passes a request on without waking another thread only if its loop has a connection to
// the node.
func TestEachLoopGetsAConnectionToEachNode(t *testing.T) {
	y := startLoops(t)
	nodes, members := several(t, 8, reads)
	o := clusterOptions(members)
	o.Pool.Conns = eventLoops
	open(t, o)
	everywhere := func(n *fakeNode) {
		t.Helper()
		eventually(t, "each loop has a connection to "+n.addr(), func() bool { return y.loopsOf(n.addr()) == eventLoops })
	}
	for _, n := range nodes {
		everywhere(n)
	}
	n := nodes[1]
	n.stop()
	eventually(t, "its connections have ended", func() bool { return y.loopsOf(n.addr()) == 0 })
	n.start(n.addr())
	everywhere(n)
}

func TestSingleConnectionsOfNodesGetDifferentLoops(t *testing.T) {
	y := startLoops(t)
	nodes, members := several(t, eventLoops, reads)
	o := clusterOptions(members)
	o.Pool.Conns = 1
	open(t, o)
	var all []string
	for _, n := range nodes {
		all = append(all, n.addr())
	}
	eventually(t, "each loop has a connection", func() bool { return y.loopsOf(all...) == eventLoops })
}
