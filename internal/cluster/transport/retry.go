package transport

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"github.com/kamaitachi/kamaitachi/protocol"
)

// attemptHistory records a request's attempts so far. Routing and the decision to retry depend on
// it.
type attemptHistory struct {
	// attempts counts the finished attempts.
	attempts int
	// retries counts the retries that are subject to Retry.Max.
	retries int
	// redirects counts the "not master" responses that named a usable master.
	redirects int
	// elections counts the attempts that failed because there was no master.
	elections int
	// notMaster is the latest "not master" rejection, or nil.
	notMaster *protocol.Error
	// shardUnavailable is the latest "shard unavailable" rejection, or nil.
	shardUnavailable *protocol.Error
	// recentNodes holds the nodes of the latest attempts, which routing avoids.
	recentNodes [maxAvoided]*node
	// unavailable lists every node that a read has found unavailable.
	unavailable []*node
	// node is the last attempt's node, or nil if none was chosen.
	node *node
	// redirectTarget is the master to which the last attempt was redirected, or nil.
	redirectTarget *node
	// conn is the last attempt's connection, or nil if it got none.
	conn *conn
	// uncertainWrite is the error of an earlier attempt of a write that may have been applied.
	uncertainWrite *Error
	// lostHandles counts the attempts whose node no longer knew the prepared query's handle.
	lostHandles int
	// resendWithKeys is set if the last attempt's node did not recognize its subject numbers.
	resendWithKeys bool
	// stale is the verdict in the final response, or nil.
	stale *protocol.Staleness
}

// maxAvoided is the number of recently tried nodes that routing avoids while other nodes are
// available.
const maxAvoided = 4

// fault builds an *Error for the current attempt.
func (a *attemptHistory) fault(call *call, stage Stage, err error, unsent bool) *Error {
	e := &Error{Op: call.op, Stage: stage, Err: err, Unsent: unsent}
	if a.node != nil {
		e.Addr = a.node.addr
	}
	return e
}

// waitToRetry reports whether a failed call should be retried. If so, it first sleeps for the
// backoff.
func (c *Client) waitToRetry(ctx context.Context, call *call, fault *Error, history *attemptHistory) bool {
	pause, ok := c.decideRetry(call, fault, history)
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

// maxLostHandles is how often a request is retried because the node no longer knows its prepared
// query. Once is not enough: after a node has dropped all handles, the retry may use another
// connection with a stale handle.
const maxLostHandles = 8

// decideRetry is the retry policy. It reports whether a failed attempt should be retried, and after
// what pause.
//
// The first matching case decides. A case that does not return allows an ordinary retry, which
// counts against Retry.Max and, if the request may have been sent, against the retry budget.
//
// A call whose field via is set is pinned to the node with that address, and never goes elsewhere.
func (c *Client) decideRetry(call *call, fault *Error, history *attemptHistory) (pause time.Duration, ok bool) {
	// rejection stays nil unless the node responded with an error.
	var rejection *protocol.Error
	if fault.Stage == StageNode {
		errors.As(fault.Err, &rejection)
	}
	if rejection != nil && rejection.Detail == protocol.ShardUnavailable {
		history.shardUnavailable = rejection
	}
	pauses := backoff{c.opts.Retry.Backoff, c.opts.Retry.MaxBackoff}
	hasAlternative := c.hasAlternative(call, history)
	// This also records the node in the history, whichever case applies below.
	newlyUnavailable := history.markUnavailable(call, fault, rejection)
	isStream := call.op == protocol.OpWatch || call.op == protocol.OpPanel
	retriesUsedUp := history.retries >= c.opts.Retry.Max
	// The history remembers only maxAvoided nodes. After more attempts, a node that was already
	// tried could look like a new alternative.
	remembersAllNodes := history.attempts < maxAvoided
	switch {
	case call.parts != nil && call.parts.delivered:
		return 0, false // The caller has already received a part of the result.
	case errors.Is(fault.Err, ErrCircuitOpen):
		return 0, false // An open circuit is meant to fail fast.
	case fault.Unsent && errors.Is(fault.Err, errRemoved) && call.via == "":
		return 0, true // The topology has already changed, so routing will choose another node.
	case rejection != nil && rejection.Code == protocol.CodeNotMaster:
		return c.redirect(call, rejection, history)
	case rejection != nil && rejection.Code == protocol.CodeUnknownHandle && history.lostHandles < maxLostHandles:
		history.lostHandles++
		return 0, true // The next attempt prepares the query again.
	case history.resendWithKeys:
		history.resendWithKeys = false
		return 0, true
	case isStream && lacksFeature(fault) && remembersAllNodes && c.hasConnectedAlternative(call, history):
		return 0, true // During a rolling upgrade, another node may have the feature.
	case waitsForMaster(call, fault, rejection, hasAlternative):
		return c.pauseForElection(call, history)
	case rejection != nil && rejection.Code == protocol.CodeOverloaded && !c.hasConnectedAlternative(call, history):
		return c.pauseForOverload(fault, rejection, pauses, history)
	case newlyUnavailable && c.opts.Retry.Max > 0 && retriesUsedUp && c.routesToUntriedNode(call, history):
		// Retry although Retry.Max is used up, because more than Retry.Max nodes may restart at the
		// same time.
	case retriesUsedUp:
		return 0, false
	case rejection != nil && rejection.Detail == protocol.ShardUnavailable && !c.budget.halfFull():
		return 0, false // Keep the rest of the budget for requests that another node can serve.
	case errors.Is(fault.Err, ErrConnLost) && fault.Stage != StageDial:
		// The connection broke. Retry immediately, unless the call has been retried before and has
		// no other node to go to.
		if history.retries > 0 && !hasAlternative {
			pause = pauses.pause(history.retries - 1)
		}
	case rejection != nil && mayRetry(call.op, rejection.Code):
		// The rejection is temporary. Only a first retry at another node needs no pause.
		if history.retries > 0 || !hasAlternative {
			pause = pauses.pause(history.retries)
		}
	case errors.Is(fault.Err, errSlowTry):
		// The node was too slow, so try another node immediately.
	case fault.Stage == StageDial && errors.Is(fault.Err, ErrUnreachable) && hasAlternative:
		// The node is unreachable, so try another node immediately.
	default:
		return 0, false
	}
	if !fault.Unsent && !c.takeRetryToken(fault) {
		return 0, false
	}
	history.retries++
	return pause, true
}

// pauseForOverload decides the retry of a call that was rejected as overloaded and has no other
// node to go to. The pause is the usual backoff plus the time for which the node expects to stay
// busy, of which at most Retry.MaxBackoff counts. If the node gives no such time, it has hit a
// limit that waiting does not lift, and the call is not retried. An overloaded node has executed
// nothing, so writes can be retried too.
func (c *Client) pauseForOverload(fault *Error, rejection *protocol.Error, pauses backoff, history *attemptHistory) (pause time.Duration, ok bool) {
	busyFor, err := time.ParseDuration(rejection.Detail)
	if err != nil || c.opts.PassOverload || history.retries >= c.opts.Retry.Max || !c.takeRetryToken(fault) {
		return 0, false
	}
	pause = pauses.pause(history.retries) + min(max(busyFor, 0), c.opts.Retry.MaxBackoff)
	history.retries++
	return pause, true
}

// takeRetryToken takes a token from the retry budget. If none is left, it adds ErrRetryBudget to
// the fault and returns false.
func (c *Client) takeRetryToken(fault *Error) bool {
	if c.budget.take(c.now()) {
		return true
	}
	c.overBudget.Add(1)
	fault.Err = fmt.Errorf("%w; %w", fault.Err, ErrRetryBudget)
	return false
}

// hasConnectedAlternative reports whether the call could go to a connected node that none of its
// latest attempts used.
func (c *Client) hasConnectedAlternative(call *call, history *attemptHistory) bool {
	return call.anyNode() && slices.ContainsFunc(c.topology.Load().nodes, func(n *node) bool {
		return n.ready() && !slices.Contains(history.recentNodes[:], n)
	})
}

// anyNode reports whether every node can serve the call.
func (c *call) anyNode() bool {
	return c.via == "" && !c.op.NeedsMaster() && c.flags&protocol.FlagLinearizable == 0
}

// routesToUntriedNode reports whether routing would choose a node that the call has not tried.
// Unlike hasConnectedAlternative, it excludes the nodes that other calls have just found
// unavailable.
func (c *Client) routesToUntriedNode(call *call, history *attemptHistory) bool {
	// Grades are ordered from best to worst. Every grade before tried means a usable, untried node.
	return slices.ContainsFunc(c.topology.Load().nodes, func(n *node) bool { return n.grade(call, history) < tried })
}

// markUnavailable records the last attempt's node if a read found it unavailable. It returns true
// only the first time for each node, which bounds the number of attempts. An unavailable shard does
// not count, because it affects all nodes alike.
func (a *attemptHistory) markUnavailable(call *call, fault *Error, rejection *protocol.Error) bool {
	if !call.anyNode() || !nodeWasUnavailable(fault, rejection) {
		return false
	}
	shardUnavailable := rejection != nil && rejection.Detail == protocol.ShardUnavailable
	if shardUnavailable || slices.Contains(a.unavailable, a.node) {
		return false
	}
	a.unavailable = append(a.unavailable, a.node)
	return true
}

// waitsForMaster reports whether the call may succeed after an election. That applies to a write
// that was not executed, and to a linearizable read, which a node rejects when it has just lost its
// master.
func waitsForMaster(call *call, fault *Error, rejection *protocol.Error, hasAlternative bool) bool {
	linearizable := call.flags&protocol.FlagLinearizable != 0 && call.via == ""
	if linearizable && rejection != nil && rejection.Code == protocol.CodeUnavailable {
		return true
	}
	return (call.op.Writes() || linearizable) && hasAlternative && nodeWasUnavailable(fault, rejection)
}

// nodeWasUnavailable reports whether the call was certainly not executed, because its node was
// unreachable or responded "unavailable", as it does without a quorum.
func nodeWasUnavailable(fault *Error, rejection *protocol.Error) bool {
	if rejection != nil {
		return rejection.Code == protocol.CodeUnavailable
	}
	return fault.Unsent && errors.Is(fault.Err, ErrUnreachable)
}

// mayRetry reports whether a request that a node rejected with the given code may be sent again.
func mayRetry(op protocol.Op, code protocol.Code) bool {
	if op.Writes() {
		return code == protocol.CodeUnknownOutcome
	}
	return code.Retryable()
}

// uncertain reports whether a failed write may nevertheless have been applied. A node that responds
// "deadline exceeded" may already have put the write into the log (protocol/SPEC.md, section 1.5).
func uncertain(fault *Error) bool {
	return !fault.Unsent && (fault.Stage != StageNode || errors.Is(fault.Err, protocol.ErrUnknownOutcome) ||
		errors.Is(fault.Err, protocol.ErrDeadline))
}

// finalError returns the error of a request whose last attempt failed with fault. It adds what
// earlier attempts revealed: that there was no master, that a shard was unavailable, or that a
// write may have been applied.
func (a *attemptHistory) finalError(fault *Error) *Error {
	if a.notMaster != nil && !errors.Is(fault.Err, protocol.ErrNotMaster) {
		fault.Err = fmt.Errorf("%w; before that: %w", fault.Err, a.notMaster)
	}
	// The last attempt may have gone to a node of the unavailable shard, and so got no response.
	// The earlier rejection is then the only error that mentions the shard.
	if a.shardUnavailable != nil && fault.Stage != StageNode {
		fault.Err = fmt.Errorf("%w; before that: %w", fault.Err, a.shardUnavailable)
	}
	if a.uncertainWrite == nil || a.uncertainWrite == fault || uncertain(fault) {
		return fault
	}
	combined := *a.uncertainWrite
	combined.Err = fmt.Errorf("%w; retried: %w", a.uncertainWrite.Err, fault.Err)
	return &combined
}

// redirect decides the retry after a "not master" rejection, which guarantees that nothing was
// executed. The next attempt goes to the master that the rejection names. If it names no master, or
// an unreachable one, the call waits for an election.
func (c *Client) redirect(call *call, rejection *protocol.Error, history *attemptHistory) (pause time.Duration, ok bool) {
	c.redirects.Add(1)
	history.notMaster = rejection
	if call.via != "" {
		return 0, false
	}
	c.master.CompareAndSwap(history.node, nil)
	if rejection.Detail == "" {
		return c.pauseForElection(call, history)
	}
	n, err := c.namedMaster(rejection.Detail)
	if err != nil {
		c.log.Warn("master "+history.node.addr, "a node reported a master with an unusable address", "addr", history.node.addr, "error", err)
		return 0, false
	}
	// The named master is unreachable if its last connection for writes failed, and it is not
	// connected now.
	if _, _, connErr := n.sets[classWrite].outcome(); connErr != nil && !n.ready() {
		return c.pauseForElection(call, history)
	}
	c.master.Store(n)
	history.redirectTarget = n
	history.redirects++
	if history.redirects > 1 { // During an election, nodes may name each other for a while.
		return c.pauseForElection(call, history)
	}
	return 0, true
}

const (
	// electionPause is the maximum pause between attempts while a call waits for a master. If
	// Retry.Backoff is longer, it is the maximum instead.
	electionPause = 250 * time.Millisecond
	// maxElections limits those attempts for a call without a deadline.
	maxElections = 64
)

// pauseForElection decides the retry of a call that needs a master while there is none. The call is
// retried with backoff until its deadline, regardless of Retry.Max and the retry budget.
func (c *Client) pauseForElection(call *call, history *attemptHistory) (pause time.Duration, ok bool) {
	history.elections++
	if call.deadline.IsZero() && history.elections > maxElections {
		return 0, false
	}
	pauses := backoff{c.opts.Retry.Backoff, max(electionPause, c.opts.Retry.Backoff)}
	return pauses.pause(history.elections), true
}
