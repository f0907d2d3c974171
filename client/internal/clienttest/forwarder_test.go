package clienttest_test

import (
	"bytes"
	"context"
	"fmt"
	"slices"
	"sync/atomic"
	"testing"
	"time"

	"github.com/kamaitachi/kamaitachi/client"
	"github.com/kamaitachi/kamaitachi/client/internal/hooks"
	"github.com/kamaitachi/kamaitachi/internal/cluster/transport"
	"github.com/kamaitachi/kamaitachi/internal/test/allocs"
	"github.com/kamaitachi/kamaitachi/protocol"
)

// inbox is the ReplyHandler and the Waker of a test.
type inbox struct {
	replies chan *transport.AsyncCall // with payloads of their own
	wakes   atomic.Int64
}

func newInbox() *inbox { return &inbox{replies: make(chan *transport.AsyncCall, 1<<12)} }

func (i *inbox) Replied(calls []*transport.AsyncCall) transport.Waker {
	for _, r := range calls {
		r.Reply.Payload = bytes.Clone(r.Reply.Payload)
		i.replies <- r
	}
	return i
}

func (i *inbox) Wake() { i.wakes.Add(1) }

// call returns a call for the inbox.
func (i *inbox) call(op protocol.Op, m protocol.Message) *transport.AsyncCall {
	return &transport.AsyncCall{RawRequest: transport.RawRequest{Op: op, Payload: m.AppendTo(nil)}, To: i}
}

// next returns the next reply, which must be OK.
func (i *inbox) next(t testing.TB) *transport.AsyncCall {
	t.Helper()
	r := receive(t, "a reply", i.replies)
	if r.Err != nil || r.Reply.Code != protocol.CodeOK {
		t.Errorf("got %+v, %v", r.Reply, r.Err)
	}
	return r
}

func send(t testing.TB, y *transport.Forwarder, r *transport.AsyncCall) {
	t.Helper()
	if err := y.Send(r); err != nil {
		t.Fatal(err)
	}
}

func TestForwarderSendsRequestsTogether(t *testing.T) {
	n := node(t, func(p *peer, q request) { p.reply(q, 7, one(subjectOf(q))) })
	y, b := hooks.Client(open(t, n.options())).NewForwarder(), newInbox()
	const requests = 500
	asked := map[*transport.AsyncCall]string{}
	for i := range requests {
		key := fmt.Sprint("33:", i)
		r := b.call(protocol.OpRecent, recent(key))
		asked[r] = key
		send(t, y, r)
	}
	y.Flush()
	for range requests {
		r := b.next(t)
		if want := one(asked[r]).AppendTo(nil); !bytes.Equal(r.Reply.Payload, want) || r.Reply.Applied != 7 || r.Reply.Addr != n.addr() {
			t.Fatalf("%s is answered %+v", asked[r], r.Reply)
		}
		delete(asked, r)
	}
	if len(asked) > 0 {
		t.Errorf("%d requests were not answered", len(asked))
	}
	r := b.call(protocol.OpRecent, recent("again")) // what was answered may be sent again
	for range 3 {
		send(t, y, r)
		y.Flush()
		if b.next(t) != r {
			t.Fatal("another request was answered")
		}
	}
}

func TestForwarderSendsNothingMalformed(t *testing.T) {
	handle, came := silent()
	y, b := hooks.Client(open(t, node(t, handle).options())).NewForwarder(), newInbox()
	err := y.Send(&transport.AsyncCall{RawRequest: transport.RawRequest{Op: protocol.OpRecent, Payload: []byte{0xc1}}, To: b})
	wantError(t, err, client.StageCheck, protocol.ErrProtocol)
	y.Flush()
	if len(came) != 0 || len(b.replies) != 0 {
		t.Error("it was sent nevertheless")
	}
}

func TestForwarderSendsReadsElsewhereWhenANodeGoes(t *testing.T) {
	var asked atomic.Int64
	nodes, members := several(t, 2, func(i int) func(*peer, request) {
		return func(p *peer, q request) {
			if q.Op != protocol.OpPing && asked.Add(1) == 1 {
				p.nc.Close()
				return
			}
			answers(i)(p, q)
		}
	})
	y, b := hooks.Client(whole(t, clusterOptions(members), nodes)).NewForwarder(), newInbox()
	for i := range 20 {
		send(t, y, b.call(protocol.OpRecent, recent(fmt.Sprint(i))))
	}
	y.Flush()
	for range 20 {
		b.next(t)
	}
	if b.wakes.Load() == 0 {
		t.Error("nobody was woken")
	}
}

func TestForwarderFindsTheMaster(t *testing.T) {
	e, members := newElectorate(t, 3)
	y, b := hooks.Client(whole(t, clusterOptions(members), e.nodes)).NewForwarder(), newInbox()
	w := &protocol.Delete{Origin: protocol.Origin{Client: protocol.ClientID{1}, Sequence: 7}}
	for _, master := range []int32{2, 1, 0} {
		e.master.Store(master)
		send(t, y, b.call(protocol.OpDelete, w))
		y.Flush()
		if r := b.next(t); r.Reply.Addr != e.nodes[master].addr() || r.Reply.Applied != 200 {
			t.Errorf("answered by %+v", r.Reply)
		}
	}
}

func TestForwarderCallsEndAtTheirDeadlineAndWithTheClient(t *testing.T) {
	handle, _ := silent()
	o := node(t, handle).options()
	o.Timeouts.Request, o.Timeouts.Close = time.Hour, shortly
	o.Timeouts.Idle = 4 * shortly // so that the connection's tick is quick
	c := open(t, o)
	y, b := hooks.Client(c).NewForwarder(), newInbox()
	short := b.call(protocol.OpRecent, recent("x"))
	short.Deadline = time.Now().Add(shortly)
	long := b.call(protocol.OpRecent, recent("y"))
	send(t, y, long)
	send(t, y, short)
	y.Flush()
	r := receive(t, "the deadline", b.replies)
	if r != short {
		t.Fatal("the other request ended first")
	}
	wantError(t, r.Err, client.StageRead, context.DeadlineExceeded)
	go c.Close()
	r = receive(t, "the end of the client", b.replies)
	if r != long || r.Err == nil {
		t.Errorf("ended with %v", r.Err)
	}
	late := b.call(protocol.OpRecent, recent("z"))
	send(t, y, late)
	y.Flush()
	wantError(t, receive(t, "an answer of a closed client", b.replies).Err, client.StageCheck, client.ErrClosed)
}

func TestForwarderPreparesWhereItMust(t *testing.T) {
	k := newKeeper()
	n := node(t, k.handle)
	c := open(t, n.options())
	p := prepare(t, c)
	y, b := hooks.Client(c).NewForwarder(), newInbox()
	want := one("33:300033").AppendTo(nil)
	execute := func() {
		t.Helper()
		y.SendPrepared(&transport.AsyncCall{To: b}, hooks.Prepared(p))
		y.Flush()
		if r := b.next(t); !bytes.Equal(r.Reply.Payload, want) {
			t.Errorf("answered %+v", r.Reply)
		}
	}
	for range 10 {
		execute()
	}
	k.forgetAll()
	for range 10 {
		execute()
	}
	address := n.addr()
	n.stop()
	n.start(address)
	for range 10 {
		execute()
	}
}

func TestForwarderAllocatesNothing(t *testing.T) {
	if raceEnabled {
		t.Skip("the race detector allocates")
	}
	q, answer := scenario3()
	y := hooks.Client(open(t, node(t, canned(answer)).options())).NewForwarder()
	done := make(signal, 1)
	r := &transport.AsyncCall{RawRequest: transport.RawRequest{Op: protocol.OpSnapshot, Payload: q.AppendTo(nil)}, To: done}
	relay := func() {
		send(t, y, r)
		y.Flush()
		<-done
	}
	relay()
	if got := allocs.PerRun(2_000, relay); got >= 1 {
		t.Errorf("a warm request allocates %v times", got)
	}
}

// signal is a ReplyHandler that only says that it was called.
type signal chan struct{}

func (s signal) Replied(calls []*transport.AsyncCall) transport.Waker {
	for range calls {
		s <- struct{}{}
	}
	return nil
}

// payloads is a ReplyHandler that keeps them.
type payloads chan []byte

func (p payloads) Replied(calls []*transport.AsyncCall) transport.Waker {
	for _, r := range calls {
		p <- r.KeepPayload()
	}
	return nil
}

func TestForwarderGivesPayloadsAway(t *testing.T) {
	for _, rows := range []int{1, 10_000} { // what is long has memory of its own
		want := answer(rows, 4).AppendTo(nil)
		y, kept := hooks.Client(open(t, node(t, canned(answer(rows, 4))).options())).NewForwarder(), make(payloads, 8)
		q := &protocol.Snapshot{View: protocol.View{IDs: []string{"a", "b", "c", "d"}}, Topic: "all", Ranking: protocol.Ranking{Limit: rows}}
		for range cap(kept) {
			send(t, y, &transport.AsyncCall{RawRequest: transport.RawRequest{Op: protocol.OpSnapshot, Payload: q.AppendTo(nil)}, To: kept})
			y.Flush()
		}
		var all [][]byte
		for range cap(kept) {
			all = append(all, receive(t, "a reply", kept))
		}
		for _, got := range all {
			if !bytes.Equal(got, want) {
				t.Errorf("%d rows: %d bytes that are not what the node sent, which are %d", rows, len(got), len(want))
			}
		}
	}
}

// groups is a ReplyHandler that notes the calls that end together.
type groups chan []*transport.AsyncCall

func (g groups) Replied(calls []*transport.AsyncCall) transport.Waker {
	for _, c := range calls {
		c.Reply.Payload = bytes.Clone(c.Reply.Payload)
	}
	g <- slices.Clone(calls)
	return nil
}

func TestForwarderHandsOverTogetherOnlySuccessesOfOneHandler(t *testing.T) {
	const requests, refused = 60, "33:25"
	n := node(t, func(p *peer, q request) {
		if subjectOf(q) == refused {
			p.refuse(q, protocol.CodeBadRequest, "no")
			return
		}
		p.reply(q, 7, one(subjectOf(q)))
	})
	c := whole(t, n.options(), []*fakeNode{n})
	y, handlers := hooks.Client(c).NewForwarder(), [2]groups{make(groups, requests), make(groups, requests)}
	for i := range requests {
		key := fmt.Sprint("33:", i)
		raw := transport.RawRequest{Op: protocol.OpRecent, Payload: recent(key).AppendTo(nil)}
		send(t, y, &transport.AsyncCall{RawRequest: raw, To: handlers[i/10%2], Of: key})
	}
	y.Flush()
	most := 0
	for _, h := range handlers {
		for ended := 0; ended < requests/2; {
			calls := receive(t, "replies", h)
			ended, most = ended+len(calls), max(most, len(calls))
			for _, r := range calls {
				right := bytes.Equal(r.Reply.Payload, one(r.Of.(string)).AppendTo(nil))
				if r.To != h || r.Err != nil || right == (r.Of == refused) || !right && len(calls) > 1 {
					t.Errorf("%s, one of %d, is answered %+v, %v", r.Of, len(calls), r.Reply, r.Err)
				}
			}
		}
	}
	if most < 2 {
		t.Error("no replies were handed over together")
	}
	for _, b := range breakersOf(c, n) {
		if b.Op == protocol.OpRecent && b.Requests != requests {
			t.Errorf("the breaker has counted %d requests, want %d", b.Requests, requests)
		}
	}
}

func TestForwarderRoutesAQueryThatDemandsAnIndexByItself(t *testing.T) {
	nodes, members := several(t, 2, reads) // they show the indexes 100 and 101
	c := whole(t, clusterOptions(members), nodes)
	y, b := hooks.Client(c).NewForwarder(), newInbox()
	eventually(t, "both have shown their index", func() bool {
		send(t, y, b.call(protocol.OpSnapshot, ranking()))
		y.Flush()
		b.next(t)
		return statusOf(t, c, nodes[0]).Applied == 100 && statusOf(t, c, nodes[1]).Applied == 101
	})
	for range 50 {
		demanding := b.call(protocol.OpSnapshot, ranking())
		demanding.Flags, demanding.MinIndex = protocol.FlagAtLeast, 101
		send(t, y, b.call(protocol.OpSnapshot, ranking()))
		send(t, y, demanding)
		y.Flush()
		b.next(t)
		if b.next(t); demanding.Reply.Addr != nodes[1].addr() {
			t.Fatal("it has gone to the node that is behind")
		}
	}
}
