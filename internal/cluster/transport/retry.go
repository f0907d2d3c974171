package transport

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"github.com/kamaitachi/kamaitachi/protocol"
)

// history is what the tries of a request leave to the next one.
type history struct {
	tries     int
	retries   int               // tries after the first that count against Retry.Max
	redirects int               // answers "not master" that named one
	elections int               // vain tries for want of a master
	refused   *protocol.Error   // the latest "not master"; nil = none
	shard     *protocol.Error   // the latest "shard unavailable"; nil = none
	nodes     [maxAvoided]*node // the latest, for choosing others
	skipped   []*node           // all that were unavailable for a read
	node      *node             // of the last try; nil = none was chosen
	next      *node             // named by the last try; nil = none
	conn      *conn             // of the last try; nil = there was none
	// begun is the fault of a write that may have been carried out, by nodes that know repeats.
	begun   *Error
	unbound int  // tries whose connection did not know the handle of a prepared query any more
	renamed bool // the last try had numbers that its node did not know: the next one names the subjects
	// repeatable says that the last try may be made again whatever became of it.
	repeatable bool
}

// maxAvoided is how many of the nodes that were tried are avoided while there are others.
const maxAvoided = 4

// fault returns the error of the last try.
func (h *history) fault(call *call, stage Stage, err error, unsent bool) *Error {
	e := &Error{Op: call.op, Stage: stage, Err: err, Unsent: unsent}
	if h.node != nil {
		e.Addr = h.node.addr
	}
	return e
}

// again reports whether the call is to be tried again after a fault, and pauses before that where
// it makes sense.
func (c *Client) again(ctx context.Context, call *call, fault *Error, past *history) bool {
	pause, ok := c.retryOf(call, fault, past)
	if !ok {
		return false
	}
	if !call.deadline.IsZero() && time.Until(call.deadline) <= pause {
		return false
	}
	if pause > 0 && !sleep(ctx, c.closing, pause) {
		if err := ctx.Err(); err != nil {
			fault.Err = fmt.Errorf("%w while waiting to retry after: %w", err, fault.Err)
		}
		return false
	}
	return true
}

// maxUnbound is how many connections may have forgotten a prepared query until a request gives up:
// after a node forgot them all, the next try may go to another one of its connections.
const maxUnbound = 8

// retryOf reports whether a fault is worth another try, and after which pause.
func (c *Client) retryOf(call *call, fault *Error, past *history) (pause time.Duration, ok bool) {
	var refused *protocol.Error
	if fault.Stage == StageNode {
		errors.As(fault.Err, &refused)
	}
	if refused != nil && refused.Detail == protocol.ShardUnavailable {
		past.shard = refused
	}
	pauses := backoff{c.o.Retry.Backoff, c.o.Retry.MaxBackoff}
	others := c.others(call, past)
	skipped := past.skip(call, fault, refused)
	switch {
	case call.parts != nil && call.parts.taken:
		return 0, false // the caller has a part of the answer
	case errors.Is(fault.Err, ErrCircuitOpen):
		return 0, false // the caller learns it at once
	case fault.Unsent && errors.Is(fault.Err, errRemoved) && call.via == "":
		return 0, true // the topology has changed already
	case refused != nil && refused.Code == protocol.CodeNotMaster:
		return c.redirect(call, refused, past)
	case refused != nil && refused.Code == protocol.CodeUnknownHandle && past.unbound < maxUnbound:
		past.unbound++
		return 0, true // it will be prepared again
	case past.renamed:
		past.renamed = false
		return 0, true
	case (call.op == protocol.OpWatch || call.op == protocol.OpPanel) && tooOld(fault) && past.tries < maxAvoided && c.elsewhere(call, past):
		return 0, true // during a rolling upgrade
	case waitsForMaster(call, fault, refused, others):
		return c.awaitMaster(call, past)
	case refused != nil && refused.Code == protocol.CodeOverloaded && !c.elsewhere(call, past):
		return c.awaitRoom(fault, refused, pauses, past)
	case skipped && c.o.Retry.Max > 0 && past.retries >= c.o.Retry.Max && c.untried(call, past):
		// More nodes may restart together than Retry.Max covers.
	case past.retries >= c.o.Retry.Max || call.op.Writes() && uncertain(fault) && !past.repeatable:
		return 0, false
	case refused != nil && refused.Detail == protocol.ShardUnavailable && !c.budget.halfFull():
		return 0, false // the rest is for requests that another node can serve
	case errors.Is(fault.Err, ErrConnLost) && fault.Stage != StageDial:
		if past.retries > 0 && !others {
			pause = pauses.pause(past.retries - 1)
		}
	case refused != nil && mayRepeat(call.op, refused.Code):
		if past.retries > 0 || !others {
			pause = pauses.pause(past.retries)
		}
	case errors.Is(fault.Err, errSlowTry):
	case fault.Stage == StageDial && errors.Is(fault.Err, ErrUnreachable) && others:
		// The node is away, another is there.
	default:
		return 0, false
	}
	if !fault.Unsent && !c.afford(fault) {
		return 0, false
	}
	past.retries++
	return pause, true
}

// awaitRoom lets a call that every node is too busy for wait for as long as the last one expects to
// be, before it is made again. Nothing was carried out, so a write may be made again too. A node
// that does not say for how long has met a limit that time does not change.
func (c *Client) awaitRoom(fault *Error, refused *protocol.Error, pauses backoff, past *history) (pause time.Duration, ok bool) {
	busy, err := time.ParseDuration(refused.Detail)
	if err != nil || c.o.PassOverload || past.retries >= c.o.Retry.Max || !c.afford(fault) {
		return 0, false
	}
	pause = pauses.pause(past.retries) + min(max(busy, 0), c.o.Retry.MaxBackoff)
	past.retries++
	return pause, true
}

// afford takes a repetition from the budget, or notes in the fault that it is spent.
func (c *Client) afford(fault *Error) bool {
	if c.budget.take(c.now()) {
		return true
	}
	c.overBudget.Add(1)
	fault.Err = fmt.Errorf("%w; %w", fault.Err, ErrRetryBudget)
	return false
}

// elsewhere reports whether the call can be made at a node that was not asked yet.
func (c *Client) elsewhere(call *call, past *history) bool {
	return call.anyNode() &&
		slices.ContainsFunc(c.topology.Load().nodes, func(n *node) bool { return n.ready() && !slices.Contains(past.nodes[:], n) })
}

// anyNode reports whether every node can serve the call.
func (c *call) anyNode() bool {
	return c.via == "" && !c.op.NeedsMaster() && c.flags&protocol.FlagLinearizable == 0
}

// untried reports whether routing would choose a node that the call has not tried. Unlike
// elsewhere, it excludes the nodes that other calls have just found unavailable.
func (c *Client) untried(call *call, past *history) bool {
	return slices.ContainsFunc(c.topology.Load().nodes, func(n *node) bool { return n.grade(call, past) < tried })
}

// skip records that the node of a read's last try is unavailable, if the fault says so. It returns
// true once for each node, which bounds the tries. A missing shard affects all nodes alike.
func (h *history) skip(call *call, fault *Error, refused *protocol.Error) bool {
	if !call.anyNode() || !notDone(fault, refused) || refused != nil && refused.Detail == protocol.ShardUnavailable ||
		slices.Contains(h.skipped, h.node) {
		return false
	}
	h.skipped = append(h.skipped, h.node)
	return true
}

// waitsForMaster reports whether an election may be all that a call needs: a write that was not
// carried out, or a linearizable read, which a node that has just lost its master refuses.
func waitsForMaster(call *call, fault *Error, refused *protocol.Error, others bool) bool {
	linearizable := call.flags&protocol.FlagLinearizable != 0 && call.via == ""
	if linearizable && refused != nil && refused.Code == protocol.CodeUnavailable {
		return true
	}
	return (call.op.Writes() || linearizable) && others && notDone(fault, refused)
}

// notDone reports whether a call certainly was not carried out, because its node was away or had no
// quorum.
func notDone(fault *Error, refused *protocol.Error) bool {
	if refused != nil {
		return refused.Code == protocol.CodeUnavailable
	}
	return fault.Unsent && errors.Is(fault.Err, ErrUnreachable)
}

// mayRepeat reports whether a request that the node refused with that code may be sent again.
func mayRepeat(op protocol.Op, code protocol.Code) bool {
	if op.Writes() {
		return code == protocol.CodeUnknownOutcome
	}
	return code.Retryable()
}

// uncertain reports whether a write may have been carried out although it failed. A node that
// answers "deadline exceeded" may have ordered it already (section 1.5 of the specification).
func uncertain(fault *Error) bool {
	return !fault.Unsent && (fault.Stage != StageNode || errors.Is(fault.Err, protocol.ErrUnknownOutcome) ||
		errors.Is(fault.Err, protocol.ErrDeadline))
}

// summary returns the error of a request whose last try failed with fault. It says too that an
// earlier try of a write may have been carried out, and that the request waited for a master.
func (h *history) summary(fault *Error) *Error {
	if h.refused != nil && !errors.Is(fault.Err, protocol.ErrNotMaster) {
		fault.Err = fmt.Errorf("%w; before that: %w", fault.Err, h.refused)
	}
	if h.shard != nil && fault.Stage != StageNode { // the last try may have gone to that shard's node
		fault.Err = fmt.Errorf("%w; before that: %w", fault.Err, h.shard)
	}
	if h.begun == nil || h.begun == fault || uncertain(fault) {
		return fault
	}
	both := *h.begun
	both.Err = fmt.Errorf("%w; retried: %w", h.begun.Err, fault.Err)
	return &both
}

// redirect follows a node that does not take writes to the one that it names. Where it names none,
// or one that is away, an election is to come. Such an answer says that nothing was carried out.
func (c *Client) redirect(call *call, refused *protocol.Error, past *history) (pause time.Duration, ok bool) {
	c.redirects.Add(1)
	past.refused = refused
	if call.via != "" {
		return 0, false
	}
	c.master.CompareAndSwap(past.node, nil)
	if refused.Detail == "" {
		return c.awaitMaster(call, past)
	}
	n, err := c.namedMaster(refused.Detail)
	if err != nil {
		c.log.Warn("master "+past.node.addr, "a node reported a master with an unusable address", "addr", past.node.addr, "error", err)
		return 0, false
	}
	if _, _, lost := n.sets[classWrite].outcome(); lost != nil && !n.ready() {
		return c.awaitMaster(call, past)
	}
	c.master.Store(n)
	past.next = n
	if past.redirects++; past.redirects > 1 { // nodes may point at each other for a while
		return c.awaitMaster(call, past)
	}
	return 0, true
}

// Waiting for a master.
const (
	electionPause = 250 * time.Millisecond // between tries, at most
	maxElections  = 64                     // tries of a call without a deadline
)

// awaitMaster lets a call that wants the master wait, and try again until its deadline.
func (c *Client) awaitMaster(call *call, past *history) (pause time.Duration, ok bool) {
	past.elections++
	if call.deadline.IsZero() && past.elections > maxElections {
		return 0, false
	}
	return backoff{c.o.Retry.Backoff, max(electionPause, c.o.Retry.Backoff)}.pause(past.elections), true
}
