package transport

import (
	"context"
	"errors"
	"sync/atomic"
	"time"

	"github.com/kamaitachi/kamaitachi/internal/cluster/breaker"
	"github.com/kamaitachi/kamaitachi/protocol"
)

// grade says how well a node suits a try, the lower the better. Nodes of a worse grade are asked
// only when there is none of a better one.
type grade uint8

const (
	fit          grade = iota
	slow               // much slower than another one, silent, or its breaker admits only a few
	lagging            // further behind than MaxLag, or than the call asks for
	stale              // it says that it is behind its cluster
	staleLagging       // it is both
	tried              // by the same call already
	reserve            // it is stale, and a current node deserves another try
	unready            // it said lately that it is starting or shutting down
	broken             // its breaker is open
	away               // no connection
)

const (
	slowAfter  = 100 * time.Millisecond // a node that answers sooner is never slow
	slowTimes  = 8                      // a slow node takes this many times as long as the quickest
	unreadyFor = 250 * time.Millisecond // from a node's "unavailable" until it is asked again
	blameAfter = 100 * time.Millisecond // a call that had less time says nothing of its node
	typical    = 50 * time.Microsecond  // added to the measured time of an answer
)

// health is what is known of a node from its answers.
type health struct {
	applied  atomic.Uint64 // index of the newest answer
	lag      atomic.Uint64 // how far that was behind the highest that any node had shown
	answers  atomic.Uint64 // chunks of answers, so that the prober sees which node is quiet
	took     atomic.Int64  // recent time of an answer, ns
	tookAt   atomic.Int64  // when that was measured
	slow     atomic.Bool   // much slower than another one
	silent   atomic.Bool   // it has answered nothing since a read is overdue (retry_hedge.go)
	until    atomic.Int64  // when a node that is unready may be asked again
	breakers breakers

	// shown is the highest applied index that the node has shown since its latest handshake.
	shown atomic.Uint64
	// askedIndex is the index for which followLaggards last asked the node to wait, and askedAt is
	// when it did, on the clock of Client.now.
	askedIndex atomic.Uint64
	askedAt    atomic.Int64
}

// noteAnswer notes the applied index of an answer.
func (n *node) noteAnswer(applied uint64) {
	h, c := &n.health, n.client
	h.answers.Add(1)
	if h.silent.Load() {
		h.silent.Store(false)
	}
	if h.applied.Load() != applied {
		h.applied.Store(applied)
	}
	raise(&h.shown, applied)
	raise(&c.applied, applied)
	lag := c.applied.Load() - applied
	if h.lag.Load() != lag {
		h.lag.Store(lag)
	}
}

// grade returns how well the node suits the next try of a call.
func (n *node) grade(call *call, past *attemptHistory) grade {
	if !n.ready() {
		return away
	}
	h := &n.health
	state, admitted, few := h.breakers.admit(call)
	switch {
	case !admitted && state == breaker.Open:
		return broken
	case call.began < h.until.Load():
		return unready
	case past.hasTried(n):
		return tried
	case n.isStale():
		return n.staleGrade(call, past)
	case n.lags(call):
		return lagging
	case few && !admitted, h.slow.Load(), h.silent.Load():
		return slow
	}
	return fit
}

// lags reports whether the node is further behind than MaxLag, or than the call allows.
func (n *node) lags(call *call) bool {
	h, lag := &n.health, n.client.opts.MaxLag
	return lag >= 0 && h.lag.Load() > uint64(lag) || h.shown.Load() < call.minIndex
}

// staleGrade is the grade of a stale node that the call has not tried. A read must not get old data
// just because a current node was busy. A watch may, since it says so and moves again.
func (n *node) staleGrade(call *call, past *attemptHistory) grade {
	switch {
	case past.attempts > len(past.unavailable) && call.op != protocol.OpWatch && n.client.hasCurrent():
		return reserve
	case n.lags(call):
		return staleLagging
	}
	return stale
}

// measure notes how long each of n answers took.
func (h *health) measure(now, took int64, n int) {
	mean := h.recent(now)
	for range n {
		mean += (took - mean) / 8
	}
	h.took.Store(mean)
	h.tookAt.Store(now)
}

// recent returns the recent time of an answer. It halves with each second without one, so that a
// slow node is tried again.
func (h *health) recent(now int64) int64 {
	seconds := (now - h.tookAt.Load()) / int64(time.Second)
	return h.took.Load() >> min(max(seconds, 0), 62)
}

// load returns the expected cost of one more request on the node: requests in flight times the time
// of one.
func (n *node) load(now int64) int64 {
	return int64(n.busy()+1) * (n.health.recent(now) + int64(typical))
}

// busy returns the number of calls on the node's connections.
func (n *node) busy() (calls int32) {
	for class := range n.sets {
		slots := n.sets[class].slots
		for i := range slots {
			if c := slots[i].conn.Load(); c != nil && !c.down.Load() {
				calls += c.busy.Load()
			}
		}
	}
	return calls
}

// saysMaster reports whether the node called itself master when it was greeted, or discovery does.
func (n *node) saysMaster() bool {
	if w := n.welcome.Load(); w != nil && w.Role == roleMaster {
		return true
	}
	return n.member.Load().Role == roleMaster
}

// judge notes what a try that ended at now says of its node. The breaker's Enter returned epoch.
func (c *Client) judge(now int64, call *call, fault *Error, h *health, epoch uint32) {
	o := outcomeOf(call, fault, time.Duration(now-call.began))
	if o == success {
		c.succeeded(now, call, h, epoch, 1)
		return
	}
	h.breakers.of(call.op).Leave(epoch, judged[o], now)
	if fault != nil && call.minIndex > call.askedIndex && h.shown.Load() < call.minIndex {
		c.own.doubt()
	}
	switch {
	case call.op.Writes():
	case o == shedding: // a quick refusal is no speed
		h.measure(now, min(2*h.recent(now)+int64(time.Millisecond), int64(time.Second)), 1)
	case o == starting:
		h.until.Store(now + int64(unreadyFor))
	}
}

// succeeded is judge of n successful tries like that of call.
func (c *Client) succeeded(now int64, call *call, h *health, epoch uint32, n int) {
	h.breakers.of(call.op).LeaveAll(epoch, breaker.Success, now, n)
	if call.op.Writes() {
		return
	}
	h.measure(now, now-call.began, n)
	if c.hedger != nil {
		c.hedger.latencies[call.op][call.class].record(now, now-call.began, uint32(n))
	}
}

// outcomeOf returns what a try says of its node. Operations that need a majority say nothing of one
// node. Overload is no failure, since a node that sheds load works. Neither is "unavailable": a
// breaker would shut out a restarted node long after it is ready, and all nodes where all
// restarted.
func outcomeOf(call *call, fault *Error, waited time.Duration) outcome {
	if call.hedgeConn != nil {
		return nothing // another node has answered
	}
	if fault == nil {
		return success
	}
	mayWait := call.flags&protocol.FlagLinearizable != 0 || call.minIndex > 0 && !call.indexShown
	plain := !call.op.Writes() && !mayWait
	late := plain && waited >= blameAfter && !mayTakeLong(call.op)
	var refused *protocol.Error
	switch {
	case fault.Stage == StageNode && errors.As(fault.Err, &refused):
		if refused.Detail == protocol.ShardUnavailable {
			return nothing // the fault is another node's
		}
		return outcomeOfCode(refused.Code, plain)
	case fault.Stage <= StagePool, errors.Is(fault.Err, ErrClosed), errors.Is(fault.Err, protocol.ErrTooLarge),
		errors.Is(fault.Err, errSilent), errors.Is(fault.Err, errSlowTry) && mayTakeLong(call.op):
		return nothing
	case errors.Is(fault.Err, ErrConnLost):
		return nothing // the keeper of the connection counts it once
	case errors.Is(fault.Err, context.DeadlineExceeded) && !late, errors.Is(fault.Err, context.Canceled):
		return nothing
	}
	return failure // late, or an unreadable answer
}

func outcomeOfCode(code protocol.Code, plain bool) outcome {
	switch code {
	case protocol.CodeOverloaded, protocol.CodeDeadline: // a node that works says that it could not in time
		return shedding
	case protocol.CodeInternal:
		return failure
	case protocol.CodeUnavailable:
		if plain {
			return starting
		}
		return nothing
	case protocol.CodeUnknownOutcome:
		return nothing
	}
	return success
}
