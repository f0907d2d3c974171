package transport

import (
	"context"
	"testing"
	"time"

	"github.com/kamaitachi/kamaitachi/protocol"
)

func TestOnlyALateRankingCountsAgainstItsNode(t *testing.T) {
	late := &Error{Stage: StageRead, Err: context.DeadlineExceeded}
	for op, want := range map[protocol.Op]outcome{protocol.OpSnapshot: failure, protocol.OpScreen: nothing, protocol.OpReturns: nothing} {
		if got := outcomeOf(&call{op: op}, late, time.Minute); got != want {
			t.Errorf("%s: outcome %d, want %d", op, got, want)
		}
	}
}

func TestAbortIsSentOnceForReadsToNodesThatKnowIt(t *testing.T) {
	for feature, want := range map[string]int{protocol.FeatureCancel: 1, protocol.FeatureWatch: 0} {
		c := newConn("node", nil, &protocol.Welcome{Features: []string{feature}}, &Options{Pool: Pool{MaxInFlight: 8}})
		c.submit(newCall(protocol.OpScreen)) // its caller still waits
		for _, op := range []protocol.Op{protocol.OpScreen, protocol.OpPut} {
			given := newCall(op)
			c.submit(given)
			c.abandon(given, context.Canceled)
		}
		c.sweep(time.Now(), &Options{})
		if c.sweep(time.Now(), &Options{}); c.table.used() != 3+want {
			t.Errorf("with %s, %d requests are in flight, want %d", feature, c.table.used(), 3+want)
		}
	}
}
