package transport

import (
	"context"
	"testing"
	"time"

	"github.com/kamaitachi/kamaitachi/protocol"
)

// The first page of a watch may wait for the other watches of its end user.
func TestASlowWatchDoesNotCountAgainstItsNode(t *testing.T) {
	for op, want := range map[protocol.Op]outcome{protocol.OpWatch: nothing, protocol.OpSnapshot: failure} {
		for _, err := range []error{errSlowTry, context.DeadlineExceeded} {
			var c call
			c.op = op
			if got := outcomeOf(&c, &Error{Op: op, Stage: StageRead, Err: err}, time.Minute); got != want {
				t.Errorf("%s, %v: got the outcome %d, want %d", op, err, got, want)
			}
		}
	}
}
