package transport

import (
	"time"

	"github.com/kamaitachi/kamaitachi/internal/query/operation"
	"github.com/kamaitachi/kamaitachi/protocol"
)

// Requester lets a read be canceled without a context. The connection polls Gone, with its lock
// held, while the call is waiting or in flight.
type Requester interface {
	// Gone reports that the response is no longer needed.
	Gone() bool
}

// unwanted reports whether the call is a read whose Requester no longer needs the response.
func (c *call) unwanted() bool {
	return c.requester != nil && operation.Reads(c.op) && c.requester.Gone()
}

// abortAbandoned sends an ABORT for each read whose response is no longer needed. It mainly runs at
// the keeper's ticks. Most abandoned reads finish before the next tick, and so cost no message.
// c.mu must be held.
func (c *conn) abortAbandoned(now time.Time) {
	if c.err != nil {
		return
	}
	for i := 0; i < len(c.table.entries) && c.table.used() < c.maxInFlight; i++ {
		e := &c.table.entries[i]
		if !e.taken || e.aborted || !operation.Reads(e.op) {
			continue
		}
		// An unwanted PREPARE keeps its call, because the node may still return a handle that must
		// be released.
		abandoned := e.call == nil || (e.op == protocol.OpPrepare && e.call.unwanted())
		if abandoned {
			e.aborted = true
			abort := protocol.Abort{ID: c.table.idOf(i)}
			c.send(&call{done: make(chan struct{}, 1), op: protocol.OpAbort, noCaller: true, payload: abort.AppendTo(nil)}, now)
		}
	}
}

// mayTakeLong reports whether an operation's duration depends more on the request than on the
// node's health. Such a read is hedged, but is not restarted after Timeouts.Try. Its timeouts do
// not count against the node, or else slow screens would open the circuit breaker for fast screens.
//
// Watches are the exception: they cannot be hedged, so Stream.subscribe does restart them after
// Timeouts.Try.
func mayTakeLong(op protocol.Op) bool {
	switch op {
	case protocol.OpPrepare, protocol.OpScreen, protocol.OpExecuteScreen, protocol.OpExplain, protocol.OpGroups,
		protocol.OpBacktest, protocol.OpReturns, protocol.OpPage, protocol.OpPanel, protocol.OpWatch:
		return true
	}
	return false
}

// errUnwanted ends a call whose Requester has gone.
var errUnwanted = stoppedError(protocol.Errorf(protocol.CodeDeadline, "the client no longer waits for the response"))
