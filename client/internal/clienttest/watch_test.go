package clienttest_test

import (
	"context"
	"errors"
	"fmt"
	"iter"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/kamaitachi/kamaitachi/client"
	"github.com/kamaitachi/kamaitachi/internal/test/testport"
	"github.com/kamaitachi/kamaitachi/internal/test/wait"
	"github.com/kamaitachi/kamaitachi/protocol"
)

// fakeWatch is a WATCH that a fake node has received. The test sends its events.
type fakeWatch struct {
	request
	node *fakeNode
	peer *peer
	page *protocol.ScreenResult
}

// fakeWatches are fake nodes that hand their watches to the test.
type fakeWatches struct {
	t         *testing.T
	addrs     []string
	opened    chan *fakeWatch
	unwatched chan uint64
}

func startFakeWatches(t *testing.T, nodes int) *fakeWatches {
	f := &fakeWatches{t: t, opened: make(chan *fakeWatch, 100), unwatched: make(chan uint64, 100)}
	for range nodes {
		f.add(protocol.FeatureWatch)
	}
	return f
}

func (f *fakeWatches) add(features ...string) {
	n := &fakeNode{welcome: protocol.Welcome{Features: features}}
	n.handle = func(p *peer, q request) {
		switch q.Op {
		case protocol.OpWatch:
			f.opened <- &fakeWatch{request: q.later(), node: n, peer: p}
			return
		case protocol.OpUnwatch:
			var u protocol.Unwatch
			if err := u.Decode(q.payload); err != nil {
				f.t.Error(err)
			}
			p.send(replyFrame(u.ID, protocol.CodeOK, 0, &protocol.WatchEvent{Kind: protocol.WatchEnd}))
			f.unwatched <- u.ID
		}
		p.reply(q, 1, protocol.Empty{})
	}
	n.start(testport.Address(f.t))
	f.t.Cleanup(n.stop)
	f.addrs = append(f.addrs, n.addr())
}

func (f *fakeWatches) next() *fakeWatch {
	f.t.Helper()
	return receive(f.t, "a WATCH", f.opened)
}

// show sends the event that leads to a page of these subjects. Heartbeats are due once an hour.
func (f *fakeWatch) show(index uint64, subjects string) { f.showEvery(time.Hour, index, subjects) }

func (f *fakeWatch) showEvery(heartbeat time.Duration, index uint64, subjects string) {
	page := &protocol.ScreenResult{}
	for key := range strings.FieldsSeq(subjects) {
		page.Rows = append(page.Rows, protocol.ScreenRow{Subject: key})
	}
	e := protocol.DiffPages(f.page, page)
	if f.page = page; e.Kind == protocol.WatchPage {
		e.Heartbeat = uint32(heartbeat.Milliseconds())
	}
	f.peer.reply(f.request, index, e)
	f.peer.flush()
}

func (f *fakeWatch) reject(code protocol.Code, detail string) {
	f.peer.send(replyFrame(f.ID, code, 0, &protocol.Error{Message: "rejected", Detail: detail}))
	f.peer.flush()
}

// puller reads one event of a watch at a time, in the background.
type puller struct {
	t     *testing.T
	pull  chan struct{}
	lines chan string
	err   error // set before lines is closed
}

func pullFrom(t *testing.T, events iter.Seq2[*client.WatchEvent, error]) *puller {
	p := &puller{t: t, pull: make(chan struct{}, 1), lines: make(chan string, 1)}
	go func() {
		defer close(p.lines)
		for e, err := range events {
			if p.err = err; err != nil {
				return
			}
			p.lines <- eventLine(e)
			select {
			case _, more := <-p.pull:
				if !more {
					return
				}
			case <-t.Context().Done():
				return
			}
		}
	}()
	return p
}

func watchAll(t *testing.T, c *client.Client, opts ...client.CallOption) *puller {
	return pullFrom(t, c.Watch(t.Context(), &protocol.Screen{}, opts...))
}

// eventLine returns "7: b c | -a +c".
func eventLine(e *client.WatchEvent) string {
	words := []string{fmt.Sprint(e.Index, ":")}
	for _, row := range e.Page.Rows {
		words = append(words, row.Subject)
	}
	if !e.Reset {
		words = append(words, "|")
	}
	for _, c := range e.Changes {
		words = append(words, []string{"+", "-", "~"}[slices.Index([]bool{c.Entered, c.Left, true}, true)]+c.Subject)
	}
	if e.Stale.IsStale() {
		words = append(words, e.Stale.Code)
	}
	return strings.Join(words, " ")
}

// expect waits for an event, and leaves the loop blocked in its body.
func (p *puller) expect(want string) {
	p.t.Helper()
	if got := receive(p.t, want, p.lines); got != want {
		p.t.Fatalf("the event is %q, want %q; error: %v", got, want, p.err)
	}
}

func (p *puller) expectNext(want string) {
	p.t.Helper()
	p.pull <- struct{}{}
	p.expect(want)
}

func (p *puller) expectError(stage client.Stage, target error) {
	p.t.Helper()
	p.expectNext("")
	wantError(p.t, p.err, stage, target)
}

func TestWatchResumesElsewhereWithOnlyTheDifference(t *testing.T) {
	for name, fail := range map[string]func(*fakeWatch){
		"the node dies":   func(w *fakeWatch) { w.node.stop() },
		"the node drains": func(w *fakeWatch) { w.reject(protocol.CodeUnavailable, "") },
		"the node hangs":  func(*fakeWatch) {},
	} {
		t.Run(name, func(t *testing.T) {
			nodes := startFakeWatches(t, 2)
			o, heartbeat := optionsOf(nodes.addrs...), time.Hour
			if o.Timeouts.Try = -1; name == "the node hangs" {
				o.Timeouts.Stall, heartbeat = 500*time.Millisecond, time.Millisecond
			}
			c := open(t, o)
			wait.Until(t, "both nodes are connected", func() bool { return c.Nodes()[0].Conns > 0 && c.Nodes()[1].Conns > 0 })
			p := watchAll(t, c, client.AtLeast(3))
			first := nodes.next()
			first.showEvery(heartbeat, 5, "a b c")
			p.expect("5: a b c")
			fail(first)
			second := nodes.next()
			if first.MinIndex != 3 || second.MinIndex != 5 || second.Flags&protocol.FlagAtLeast == 0 {
				t.Errorf("the requests demand the indexes %d and %d, want 3 and 5", first.MinIndex, second.MinIndex)
			}
			second.show(8, "b c d")
			p.expectNext("8: b c d | -a +d")
		})
	}
}

func TestWatchResumesAtItsLastHeartbeatWithoutAnEvent(t *testing.T) {
	nodes := startFakeWatches(t, 1)
	p := watchAll(t, open(t, optionsOf(nodes.addrs...)))
	w := nodes.next()
	w.show(5, "a b")
	p.expect("5: a b")
	p.pull <- struct{}{}
	w.show(9, "a b")
	w.reject(protocol.CodeUnavailable, "")
	for range 5 { // more often than a read is retried
		nodes.next().reject(protocol.CodeUnavailable, "")
	}
	if w = nodes.next(); w.MinIndex != 9 {
		t.Errorf("resumed at index %d, want 9", w.MinIndex)
	}
	w.show(9, "a b")
	w.show(10, "a")
	p.expect("10: a | -b")
}

func TestSlowWatcherGetsOneEventAndDelaysNobody(t *testing.T) {
	nodes := startFakeWatches(t, 1)
	c := open(t, optionsOf(nodes.addrs...))
	slow := watchAll(t, c)
	first := nodes.next()
	first.show(1, "a b")
	slow.expect("1: a b")
	quick := watchAll(t, c)
	second := nodes.next()
	if first.peer != second.peer {
		t.Fatal("the watches do not share a connection")
	}
	for i := range uint64(1000) {
		first.show(2+i, fmt.Sprint("b x", i))
	}
	second.show(1001, "z") // it follows them on the connection
	quick.expect("1001: z")
	slow.expectNext("1001: b x999 | -a +x999")

	first.show(1002, "c")
	first.show(1003, "b x999")
	second.show(1003, "y")
	quick.expectNext("1003: y | -z +y")
	slow.pull <- struct{}{}
	close(quick.pull)
	if id := receive(t, "an UNWATCH", nodes.unwatched); id != second.ID {
		t.Errorf("UNWATCH of %d, want %d", id, second.ID)
	}
	first.show(1004, "b")
	slow.expect("1004: b | -x999") // the changes that cancelled out are no event
	before := first.node.conns()
	close(slow.pull)
	wait.Until(t, "the connection closes with its last watch", func() bool { return first.node.conns() < before })
}

func TestWatchTakesAnotherConnectionWhenOneIsFull(t *testing.T) {
	nodes := startFakeWatches(t, 1)
	c := open(t, optionsOf(nodes.addrs...))
	p := watchAll(t, c)
	first := nodes.next()
	first.show(1, "a")
	p.expect("1: a")
	p = watchAll(t, c)
	nodes.next().reject(protocol.CodeOverloaded, protocol.WatchLimitConnection)
	second := nodes.next()
	if second.peer == first.peer {
		t.Fatal("the full connection was used again")
	}
	second.reject(protocol.CodeOverloaded, protocol.WatchLimitConnection) // although it is empty
	p.expectError(client.StageNode, protocol.ErrOverloaded)
}

func TestWatchEndsWithAnError(t *testing.T) {
	for name, c := range map[string]struct {
		cause  func(*client.Client, *fakeWatch)
		stage  client.Stage
		target error
	}{
		"revoked": {func(_ *client.Client, w *fakeWatch) { w.reject(protocol.CodeUnauthenticated, ""); w.peer.nc.Close() },
			client.StageNode, protocol.ErrUnauthenticated},
		"invalid query": {func(_ *client.Client, w *fakeWatch) { w.reject(protocol.CodeNotFound, "") }, client.StageNode, protocol.ErrNotFound},
		"lower index":   {func(_ *client.Client, w *fakeWatch) { w.show(4, "b") }, client.StageRead, protocol.ErrProtocol},
		"event that does not fit": {func(_ *client.Client, w *fakeWatch) { w.page.Rows[0].Subject = "x"; w.show(6, "b") },
			client.StageRead, protocol.ErrProtocol},
		"too large":     {func(_ *client.Client, w *fakeWatch) { w.show(6, strings.Repeat("x", 70_000)) }, client.StageRead, protocol.ErrTooLarge},
		"client closed": {func(c *client.Client, _ *fakeWatch) { c.Close() }, client.StageRead, client.ErrClosed},
	} {
		t.Run(name, func(t *testing.T) {
			nodes := startFakeWatches(t, 1)
			o := optionsOf(nodes.addrs...)
			o.Pool.MaxReply = 64 << 10
			sdk := open(t, o)
			p := watchAll(t, sdk)
			w := nodes.next()
			w.show(5, "a")
			p.expect("5: a")
			c.cause(sdk, w)
			p.expectError(c.stage, c.target)
		})
	}
}

func TestWatchEndsWhenNoNodeResumesIt(t *testing.T) {
	nodes := startFakeWatches(t, 1)
	o := optionsOf(nodes.addrs...)
	o.Timeouts.Request = time.Second
	p := watchAll(t, open(t, o))
	w := nodes.next()
	w.show(5, "a")
	p.expect("5: a")
	w.node.stop()
	if p.expectNext(""); !errors.Is(p.err, client.ErrUnreachable) || !strings.Contains(p.err.Error(), "no node resumed the watch") {
		t.Errorf("the error is %v", p.err)
	}
}

func TestWatchEndsWithItsContext(t *testing.T) {
	nodes := startFakeWatches(t, 1)
	ctx, cancel := context.WithCancel(t.Context())
	defer cancel()
	p := pullFrom(t, open(t, optionsOf(nodes.addrs...)).Watch(ctx, &protocol.Screen{}))
	nodes.next().show(5, "a")
	p.expect("5: a")
	cancel()
	p.expectError(client.StageRead, context.Canceled)
}

func TestWatchSkipsNodesWithoutTheFeature(t *testing.T) {
	nodes := startFakeWatches(t, 0)
	nodes.add()
	c := open(t, optionsOf(nodes.addrs...))
	watchAll(t, c).expectError(client.StageCheck, protocol.ErrUnsupported)
	pullFrom(t, c.Watch(t.Context(), &protocol.Screen{At: protocol.At(1)})).expectError(client.StageCheck, protocol.ErrBadRequest)

	nodes.add(protocol.FeatureWatch)
	c = open(t, optionsOf(nodes.addrs...))
	wait.Until(t, "both nodes are connected", func() bool { return c.Nodes()[0].Conns > 0 && c.Nodes()[1].Conns > 0 })
	for range 10 {
		p := watchAll(t, c)
		nodes.next().show(1, "a")
		p.expect("1: a")
	}
}
