package transport

import (
	"time"

	"github.com/kamaitachi/kamaitachi/internal/query/operation"
	"github.com/kamaitachi/kamaitachi/protocol"
)

// Requester is the caller of a call that has no context. It is polled while the call is on a
// connection, under the lock of that connection.
type Requester interface {
	// Gone reports that the response is no longer needed.
	Gone() bool
}

func (c *call) unwanted() bool {
	return c.requester != nil && operation.Reads(c.op) && c.requester.Gone()
}

var cancelFeature = protocol.FeatureSetOf(protocol.FeatureCancel)

// abortAbandoned tells the node of the reads that nobody waits for. Most of those end before a tick
// finds them, and cost no message. The lock is held.
func (c *conn) abortAbandoned(now time.Time) {
	if c.features&cancelFeature == 0 || c.err != nil {
		return
	}
	for i := 0; i < len(c.table.entries) && c.table.used() < c.maxInFlight; i++ {
		if e := &c.table.entries[i]; e.taken && !e.aborted && operation.Reads(e.op) && (e.call == nil || e.op == protocol.OpPrepare && e.call.unwanted()) {
			e.aborted = true
			abort := protocol.Abort{ID: c.table.idOf(i)}
			c.send(&call{done: make(chan struct{}, 1), op: protocol.OpAbort, ping: true, payload: abort.AppendTo(nil)}, now)
		}
	}
}

// mayTakeLong reports whether the time of an operation depends on the request more than on the
// node. Such a read is hedged, but not started again after Timeouts.Try, and being late does not
// count against the node: slow screens would open the breaker for small ones. A watch has no hedge,
// so subscribe does start it again.
func mayTakeLong(op protocol.Op) bool {
	switch op {
	case protocol.OpPrepare, protocol.OpScreen, protocol.OpExecuteScreen, protocol.OpExplain, protocol.OpGroups, protocol.OpBacktest, protocol.OpReturns,
		protocol.OpPage, protocol.OpPanel, protocol.OpWatch:
		return true
	}
	return false
}

// errUnwanted ends a call whose Requester has gone.
var errUnwanted = stopped(protocol.Errorf(protocol.CodeDeadline, "the client no longer waits for the response"))
