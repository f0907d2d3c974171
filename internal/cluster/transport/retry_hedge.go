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

// A read is overdue when it has waited longer than the 99th percentile of its operation and class.
// It is then hedged: a copy goes to another node, and the first response wins. A hung node
// therefore delays a read by milliseconds instead of Timeouts.Stall. Each hedge takes a token from
// the retry budget.
//
// Calls have no timers of their own. One goroutine scans the calls in flight periodically, and
// sleeps while there are none.
const (
	hedgeScanInterval = 5 * time.Millisecond
	// minHedgeDelay is the age below which a call is never hedged.
	minHedgeDelay = 10 * time.Millisecond
	// initialHedgeDelay replaces minHedgeDelay while there are too few samples to estimate the
	// percentile.
	initialHedgeDelay = 50 * time.Millisecond
	// idleScansUntilSleep is the number of consecutive scans without a call after which the
	// goroutine sleeps.
	idleScansUntilSleep = 200
	// scansPerEstimate is the number of scans between two estimates of the percentiles.
	scansPerEstimate = 50
	// scansPerDecay is the number of scans after which the weight of earlier samples is halved.
	scansPerDecay = 2_000
)

// hedger finds a client's overdue reads and hedges them.
type hedger struct {
	client *Client
	// latencies has the response times of reads, by operation and class.
	latencies [protocol.MaxOp + 1][classes]latencyHistogram
	asleep    atomic.Bool
	// wake ends the goroutine's sleep. Its capacity is 1.
	wake chan struct{}
	// sent counts the hedges since Open.
	sent atomic.Uint64

	// Only the hedger's goroutine uses the remaining fields.
	activity map[*node]nodeActivity
	// found holds the hedges that the current scan has created and not yet started.
	found []*hedge
}

// nodeActivity records a node's response counter, and when a scan last saw it change, on the clock
// of Client.now.
type nodeActivity struct {
	responses uint64
	at        int64
}

func newHedger(c *Client) *hedger {
	return &hedger{client: c, wake: make(chan struct{}, 1), activity: map[*node]nodeActivity{}}
}

// run scans the calls in flight until the client closes.
func (h *hedger) run() {
	t := time.NewTicker(hedgeScanInterval)
	defer t.Stop()
	for scans, idleScans := 0, 0; ; scans++ {
		if scans%scansPerEstimate == 0 {
			h.updateThresholds(scans%scansPerDecay == 0)
		}
		select {
		case <-h.client.closing:
			return
		case <-t.C:
		}
		idleScans++
		busy := h.scan()
		if busy {
			idleScans = 0
		}
		if idleScans < idleScansUntilSleep {
			continue
		}
		t.Stop()
		if !h.sleep() {
			return
		}
		t.Reset(hedgeScanInterval)
		idleScans = 0
	}
}

// sleep blocks until a call is submitted. It returns false if the client closes first.
func (h *hedger) sleep() bool {
	h.asleep.Store(true)
	if h.busy() { // A call that was submitted before asleep was set has sent no wake-up.
		h.wakeUp()
	}
	select {
	case <-h.wake:
		return true
	case <-h.client.closing:
		return false
	}
}

// wakeUp ends the goroutine's sleep. It is called after a call has been submitted.
func (h *hedger) wakeUp() {
	if h.asleep.Swap(false) {
		h.wake <- struct{}{}
	}
}

// busy reports whether a call is in flight anywhere.
func (h *hedger) busy() bool {
	return slices.ContainsFunc(h.client.topology.Load().nodes, func(n *node) bool { return n.busy() > 0 })
}

// updateThresholds recomputes the age at which each kind of read is overdue. With decay, it then
// halves the weight of the samples so far.
func (h *hedger) updateThresholds(decay bool) {
	for op := range h.latencies {
		for class := range h.latencies[op] {
			histogram := &h.latencies[op][class]
			histogram.threshold = int64(histogram.p99())
			if decay {
				histogram.decay()
			}
		}
	}
}

// scan hedges the overdue reads, and reports whether any call is in flight. A node that has an
// overdue read and sends no responses at all is marked as silent, so routing prefers other nodes
// until it responds again.
func (h *hedger) scan() (busy bool) {
	now := h.client.now()
	nodes := h.client.topology.Load().nodes
	for _, n := range nodes {
		last := h.activity[n]
		if responses := n.health.answers.Load(); responses != last.responses || last.at == 0 {
			last = nodeActivity{responses, now}
			h.activity[n] = last
		}
		overdue := false
		n.conns(func(c *conn) {
			if c.busy.Load() > 0 {
				busy = true
				overdue = c.findOverdue(now, h) || overdue
			}
		})
		if overdue && now-last.at >= int64(minHedgeDelay) {
			n.health.silent.Store(true)
			n.conns((*conn).rerouteWaiting)
		}
	}
	if len(h.activity) > len(nodes) {
		clear(h.activity) // Drop the entries of nodes that have left. The next scan restores the others.
	}
	h.send()
	return busy
}

// send starts the hedges that the scan has found, as far as the retry budget allows.
func (h *hedger) send() {
	for _, found := range h.found {
		started := h.client.budget.take(h.client.now()) && h.client.spawn(found.run)
		if started {
			h.sent.Add(1)
		}
	}
	clear(h.found)
	h.found = h.found[:0]
}

// hedgeable reports whether a copy of the call may go to a second node. The call must be a read of
// data that any node can serve, and not a question about one node. Client.limitAttempt sets
// attemptDeadline only if another node is available.
func (c *call) hedgeable() bool {
	kind := c.op.Operation().Kind
	return !c.attemptDeadline.IsZero() && c.flags&protocol.FlagLinearizable == 0 &&
		(kind == protocol.KindQuery || kind == protocol.KindListing || c.op == protocol.OpExecute)
}

// findOverdue adds a hedge to h.found for each overdue call that has none yet. It reports whether
// any call is overdue.
func (c *conn) findOverdue(now int64, h *hedger) (overdue bool) {
	c.mu.Lock()
	defer c.mu.Unlock()
	for i := range c.table.entries {
		e := &c.table.entries[i]
		age := now - e.began
		if e.call == nil || age < int64(minHedgeDelay) || !e.call.hedgeable() {
			continue
		}
		if age < h.latencies[e.call.op][e.call.class].threshold {
			continue
		}
		overdue = true
		if !e.hedged {
			e.hedged = true
			e.hedge = newHedge(c, c.table.idOf(i), e.call)
			h.found = append(h.found, e.hedge)
		}
	}
	return overdue
}

// countHedgedFailures reports a failure to the circuit breaker for each hedged read that has ended
// without this node, and that the node has still not responded to after the timeout. Such a node
// hangs, even if it responds to PING. c.mu must be held.
func (c *conn) countHedgedFailures(timeout time.Duration) {
	if c.node == nil || timeout <= 0 {
		return
	}
	now := c.node.client.now()
	for i := range c.table.entries {
		e := &c.table.entries[i]
		endedElsewhere := e.taken && e.hedged && e.call == nil
		if endedElsewhere && now-e.began > int64(timeout) && !mayTakeLong(e.op) {
			e.hedged = false // Count each read only once.
			b := c.node.health.breakers.of(e.op)
			b.Leave(b.Enter(), breaker.Failure, now)
		}
	}
}

// rerouteWaiting fails the hedgeable reads that wait for room on a silent node's connection, so
// that they are retried on another node.
func (c *conn) rerouteWaiting() {
	c.mu.Lock()
	defer c.unlockAndWake()
	for call := c.waiting.first; call != nil; {
		next := call.next
		if call.hedgeable() {
			stage, unsent := c.remove(call)
			call.fail(stage, errSilent, unsent)
		}
		call = next
	}
}

// hedge is a copy of an overdue read that is sent to a second node.
type hedge struct {
	// originalConn and id identify the original call.
	originalConn *conn
	id           uint64
	req          request
	raw          RawRequest
	reply        RawReply
	// change is the argument of an EXECUTE.
	change protocol.Change

	// obsolete is set when the original call has ended.
	obsolete atomic.Bool
}

// Gone implements Requester.
func (h *hedge) Gone() bool { return h.obsolete.Load() }

// newHedge copies a call in flight. The lock of its connection must be held.
func newHedge(c *conn, id uint64, call *call) *hedge {
	h := &hedge{originalConn: c, id: id}
	h.raw = RawRequest{
		Op: call.op, Flags: call.flags, MinIndex: call.minIndex, User: call.user, Deadline: call.deadline,
		Trace: bytes.Clone(call.trace), Payload: bytes.Clone(call.payload),
	}
	h.req = request{
		op: call.op, class: call.class, needs: call.needs,
		raw: &h.raw, reply: &h.reply, prepared: call.prepared, change: &h.change,
	}
	h.raw.Requester = h
	return h
}

// run sends the copy to another node, if a suitable node exists, and completes the original call
// with the response. A failure is ignored, because the first node may still respond.
func (h *hedge) run() {
	if h.req.prepared != nil {
		// The handle in the payload is valid only on the original connection, so only the change is
		// reused.
		var e protocol.Execute
		if e.Decode(h.raw.Payload) != nil {
			return // This cannot happen, because this package encoded the payload.
		}
		h.change = e.Change
	}
	c := h.originalConn.node.client
	hedgeCall := newCall(h.req.op)
	defer hedgeCall.release()
	hedgeCall.began = c.now()
	hedgeCall.class = h.req.class
	hedgeCall.applyOptions(&h.req.opts, &h.raw)
	hedgeCall.askedIndex = hedgeCall.minIndex
	c.setDeadline(context.Background(), hedgeCall, &h.req)
	history := attemptHistory{attempts: 1, recentNodes: [maxAvoided]*node{h.originalConn.node}}
	n, err := c.route(hedgeCall, &h.req, &history)
	if err != nil || n == nil || n == h.originalConn.node {
		return
	}
	if n.isStale() && !h.originalConn.node.isStale() { // A faster response is not worth outdated data.
		return
	}
	hedgeCall.via = n.addr
	fault := c.attempt(context.Background(), hedgeCall, &h.req, &history)
	noResponse := fault != nil && !h.reply.carries(fault)
	if noResponse || !isFinal(h.reply.Code) {
		return
	}
	original := h.originalConn.claim(h.id)
	if original != nil {
		original.finishFromHedge(history.conn, hedgeCall.header, h.reply.Payload)
	}
}

// claim takes a call off the connection so that its hedge can complete it. It returns nil if the
// call has already ended.
func (c *conn) claim(id uint64) *call {
	c.mu.Lock()
	defer c.unlockAndWake()
	e := c.table.find(id)
	if e == nil || e.call == nil {
		return nil
	}
	call := e.call
	c.table.abandon(call)
	return call
}

// finishFromHedge completes a claimed call with the response that its hedge received on another
// connection.
func (c *call) finishFromHedge(other *conn, h protocol.ReplyHeader, payload []byte) {
	c.hedgeConn = other
	if c.async == nil {
		c.finish(h, payload, true)
	} else if w := c.async.replied(h, payload, c.async.client.now()); w != nil {
		w.Wake()
	}
}
