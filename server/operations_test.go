package server

import (
	"errors"
	"testing"

	"github.com/kamaitachi/kamaitachi/internal/query/operation"
	"github.com/kamaitachi/kamaitachi/protocol"
)

// TestEveryOperationIsAnswered compares the node with the table of operations: one that is added
// there is answered here.
func TestEveryOperationIsAnswered(t *testing.T) {
	n, _ := startNode(t, memory())
	for op := range protocol.MaxOp + 1 {
		o, hd := op.Operation(), &handlers[op]
		if !o.Spoken() || op == protocol.OpHello || op == protocol.OpWatch || op == protocol.OpUnwatch || op == protocol.OpAbort { // the listener's
			if hd.answer != nil {
				t.Errorf("%s has a handler, and the table no such operation", op)
			}
			continue
		}
		if o.Kind == protocol.KindQuery {
			q, ok := o.Request().(protocol.Query)
			if !ok || q.Op() != op {
				t.Errorf("%s: its request is %T, no query of that operation", op, o.Request())
				continue
			}
			if v := q.Asked(); v != nil {
				v.IDs = []string{"operating_income"} // without one it is refused before the engine looks at the operation
			}
			if err := n.Query(t.Context(), q, &protocol.Result{}); errors.Is(err, protocol.ErrUnsupported) {
				t.Errorf("%s: the engine answers %v", op, err)
			}
			if cost := costOf(n.engine, q, &noChange); o.Cost == protocol.CostEstimated && cost == forWorkers {
				t.Errorf("%s: its cost is to be estimated, and costOf does not know it", op)
			}
			continue
		}
		if o.Kind == protocol.KindListing || o.Kind == protocol.KindWrite {
			c := operation.Call{Op: op, Request: o.Request(), Response: o.Reply(), Each: func() error { return nil }}
			if _, err := n.Call(t.Context(), c); errors.Is(err, protocol.ErrUnsupported) {
				t.Errorf("%s has no handler in the engine: %v", op, err)
			}
		} else if hd.answer == nil {
			t.Errorf("%s has no handler", op)
		}
		if (hd.cost != nil) != (o.Cost == protocol.CostEstimated) {
			t.Errorf("%s: its class of cost is %d, it has an estimate: %t", op, o.Cost, hd.cost != nil)
		}
	}
}
