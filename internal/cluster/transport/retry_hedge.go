package transport

import (
	"bytes"
	"context"
	"slices"
	"sync/atomic"
	"time"

	"github.com/kamaitachi/kamaitachi/internal/cluster/breaker"
	"github.com/kamaitachi/kamaitachi/protocol"
)

// A read that its node has not answered after the 99th percentile of its kind is hedged: it goes to
// another node too, and the first answer counts. So a node that hangs costs a read some
// milliseconds, and not Timeouts.Stall. Each hedge takes a token of the retry budget.
//
// Calls have no timer. One goroutine looks at the calls in flight every hedgeEvery, and sleeps
// while there are none.
const (
	hedgeEvery   = 5 * time.Millisecond  // between two looks
	hedgeLeast   = 10 * time.Millisecond // a younger call is not hedged
	hedgeUnknown = 50 * time.Millisecond // nor this, while few answers of its kind have come
	hedgeQuiet   = 200                   // looks without a call in flight until the goroutine sleeps
	hedgeJudge   = 50                    // looks between two estimates of what is overdue
	hedgeAge     = 2_000                 // looks after which older answers weigh half
)

// hedger finds the reads of a client that are to be hedged.
type hedger struct {
	c      *Client
	kinds  [protocol.MaxOp + 1][classes]latency // of reads
	asleep atomic.Bool
	wake   chan struct{} // of capacity 1
	sent   atomic.Uint64 // hedges since Open

	// Only its goroutine uses these.
	heard map[*node]heard
	found []*hedge
}

// heard is when a node was last seen to answer.
type heard struct {
	answers uint64
	at      int64
}

func newHedger(c *Client) *hedger {
	return &hedger{c: c, wake: make(chan struct{}, 1), heard: map[*node]heard{}}
}

// run looks after the calls until the client closes.
func (h *hedger) run() {
	t := time.NewTicker(hedgeEvery)
	defer t.Stop()
	for looks, quiet := 0, 0; ; looks++ {
		if looks%hedgeJudge == 0 {
			h.judge(looks%hedgeAge == 0)
		}
		select {
		case <-h.c.closing:
			return
		case <-t.C:
		}
		if quiet++; h.look() {
			quiet = 0
		}
		if quiet < hedgeQuiet {
			continue
		}
		t.Stop()
		if !h.sleep() {
			return
		}
		t.Reset(hedgeEvery)
		quiet = 0
	}
}

// sleep returns when a call is in flight, or false when the client closes.
func (h *hedger) sleep() bool {
	h.asleep.Store(true)
	if h.busy() { // since the last look
		h.rouse()
	}
	select {
	case <-h.wake:
		return true
	case <-h.c.closing:
		return false
	}
}

// rouse ends the sleep. It is called after a call was submitted.
func (h *hedger) rouse() {
	if h.asleep.Swap(false) {
		h.wake <- struct{}{}
	}
}

// busy reports whether a call is in flight anywhere.
func (h *hedger) busy() bool {
	return slices.ContainsFunc(h.c.topology.Load().nodes, func(n *node) bool { return n.busy() > 0 })
}

// judge estimates anew when a read of each kind is overdue.
func (h *hedger) judge(age bool) {
	for op := range h.kinds {
		for class := range h.kinds[op] {
			kind := &h.kinds[op][class]
			if kind.due = int64(kind.p99()); age {
				kind.age()
			}
		}
	}
}

// look hedges what is overdue and reports whether anything is in flight. A node that answers
// nothing at all while a read is overdue is silent: others are asked until it answers again.
func (h *hedger) look() (busy bool) {
	now := h.c.now()
	nodes := h.c.topology.Load().nodes
	for _, n := range nodes {
		last := h.heard[n]
		if answers := n.health.answers.Load(); answers != last.answers || last.at == 0 {
			last = heard{answers, now}
			h.heard[n] = last
		}
		late := false
		n.conns(func(c *conn) {
			if c.busy.Load() > 0 {
				busy = true
				late = c.overdue(now, h) || late
			}
		})
		if late && now-last.at >= int64(hedgeLeast) {
			n.health.silent.Store(true)
			n.conns((*conn).moveWaiting)
		}
	}
	if len(h.heard) > len(nodes) {
		clear(h.heard) // some have left
	}
	h.send()
	return busy
}

// send makes the hedges that were found, as far as the retry budget allows.
func (h *hedger) send() {
	for _, one := range h.found {
		if h.c.budget.take(h.c.now()) && h.c.spawn(one.run) {
			h.sent.Add(1)
		}
	}
	clear(h.found)
	h.found = h.found[:0]
}

// hedgeable reports whether a call may go to another node beside its own: a read for which any node
// will do (Client.limitTry), and whose answer is not about the node.
func (c *call) hedgeable() bool {
	kind := c.op.Operation().Kind
	return !c.cut.IsZero() && c.flags&protocol.FlagLinearizable == 0 &&
		(kind == protocol.KindQuery || kind == protocol.KindListing || c.op == protocol.OpExecute)
}

// overdue adds the calls that are to be hedged to h.found, each once, and reports whether any is
// overdue.
func (c *conn) overdue(now int64, h *hedger) (late bool) {
	c.mu.Lock()
	defer c.mu.Unlock()
	for i := range c.table.entries {
		e := &c.table.entries[i]
		age := now - e.began
		if e.call == nil || age < int64(hedgeLeast) || !e.call.hedgeable() || age < h.kinds[e.call.op][e.call.class].due {
			continue
		}
		late = true
		if !e.hedged {
			e.hedged, e.hedge = true, newHedge(c, c.table.idOf(i), e.call)
			h.found = append(h.found, e.hedge)
		}
	}
	return late
}

// blame counts a failure for each read that another node has answered, and this one not within
// Timeouts.Try: it hangs, whatever PING says. The lock is held.
func (c *conn) blame(try time.Duration) {
	if c.node == nil || try <= 0 {
		return
	}
	now := c.node.client.now()
	for i := range c.table.entries {
		if e := &c.table.entries[i]; e.taken && e.hedged && e.call == nil && now-e.began > int64(try) && !mayTakeLong(e.op) {
			e.hedged = false
			b := c.node.health.breakers.of(e.op)
			b.Leave(b.Enter(), breaker.Failure, now)
		}
	}
}

// moveWaiting sends the reads elsewhere that wait for room on the connection of a silent node.
func (c *conn) moveWaiting() {
	c.mu.Lock()
	defer c.unlock()
	for call := c.waiting.first; call != nil; {
		next := call.next
		if call.hedgeable() {
			stage, unsent := c.remove(call)
			call.fail(stage, errSilent, unsent)
		}
		call = next
	}
}

// hedge is a copy of a read, for another node.
type hedge struct {
	first  *conn  // on which the read is in flight
	id     uint64 // under which it is
	q      request
	raw    RawRequest
	reply  RawReply
	change protocol.Change // of EXECUTE

	needless atomic.Bool // the first call has ended
}

// Gone implements Requester.
func (h *hedge) Gone() bool { return h.needless.Load() }

// newHedge copies a call in flight. The lock of its connection is held.
func newHedge(c *conn, id uint64, call *call) *hedge {
	h := &hedge{first: c, id: id, raw: RawRequest{Op: call.op, Flags: call.flags, MinIndex: call.index, Trace: bytes.Clone(call.trace),
		User: call.user, Deadline: call.deadline, Payload: bytes.Clone(call.payload)}}
	h.q = request{op: call.op, class: call.class, numbers: call.numbers, needs: call.needs, raw: &h.raw, reply: &h.reply,
		prepared: call.prepared, change: &h.change}
	h.raw.Requester = h
	return h
}

// run asks another node, if one suits, and ends the call with its answer. A failure says nothing:
// the first node may still answer.
func (h *hedge) run() {
	if h.q.prepared != nil {
		var e protocol.Execute
		if e.Decode(h.raw.Payload) != nil {
			return // cannot be: it was encoded here
		}
		h.change = e.Change
	}
	c := h.first.node.client
	again := newCall(h.q.op)
	defer again.release()
	again.began, again.class = c.now(), h.q.class
	again.demand(&h.q.how, &h.raw)
	c.setDeadline(context.Background(), again, &h.q)
	past := history{tries: 1, nodes: [maxAvoided]*node{h.first.node}}
	n, err := c.route(again, &h.q, &past)
	if err != nil || n == nil || n == h.first.node || n.isStale() && !h.first.node.isStale() {
		return
	}
	again.via = n.addr
	fault := c.try(context.Background(), again, &h.q, &past)
	if fault != nil && !h.reply.carries(fault) || !final(h.reply.Code) {
		return
	}
	if first := h.first.claim(h.id); first != nil {
		first.answeredBy(past.conn, again.header, h.reply.Payload)
	}
}

// claim takes a call off the connection, for an answer that came elsewhere; nil = it has ended.
func (c *conn) claim(id uint64) *call {
	c.mu.Lock()
	defer c.unlock()
	e := c.table.find(id)
	if e == nil || e.call == nil {
		return nil
	}
	call := e.call
	c.table.abandon(call)
	return call
}

// answeredBy ends a claimed call with the answer that came on another connection.
func (c *call) answeredBy(other *conn, h protocol.ReplyHeader, payload []byte) {
	c.by = other
	if c.async == nil {
		c.finish(h, payload, true)
	} else if w := c.async.replied(h, payload, c.async.c.now()); w != nil {
		w.Wake()
	}
}
