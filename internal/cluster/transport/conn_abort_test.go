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

func TestAbortIsSentOnceAndOnlyForReads(t *testing.T) {
	c := newConn("node", nil, &protocol.Welcome{}, &Options{Pool: Pool{MaxInFlight: 8}})
	c.submit(newCall(protocol.OpScreen)) // its caller still waits
	for _, op := range []protocol.Op{protocol.OpScreen, protocol.OpPut} {
		given := newCall(op)
		c.submit(given)
		c.abandon(given, context.Canceled)
	}
	c.sweep(time.Now(), &Options{})
	c.sweep(time.Now(), &Options{})
	if got := c.table.used(); got != 4 {
		t.Errorf("%d requests are in flight, want the three calls and one ABORT", got)
	}
}
