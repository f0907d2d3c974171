package transport

import (
	"testing"
	"time"

	"pgregory.net/rapid"

	"github.com/kamaitachi/kamaitachi/protocol"
)

func TestReadIsOverdueAfterThe99thPercentileOfItsKind(t *testing.T) {
	t.Parallel()
	var l latencyHistogram
	if got := l.p99(); got != initialHedgeDelay {
		t.Errorf("without answers it is overdue after %v, want %v", got, initialHedgeDelay)
	}
	rapid.Check(t, func(t *rapid.T) {
		slow := time.Duration(rapid.Int64Range(int64(minHedgeDelay), int64(20*time.Second)).Draw(t, "slow"))
		many := rapid.IntRange(2, 50).Draw(t, "slow answers in a hundred")
		l := latencyHistogram{}
		for i := range 3_200 {
			took := time.Millisecond
			if i%100 < many {
				took = slow
			}
			l.record(int64(i), int64(took), 1)
		}
		if got := l.p99(); got < slow || got > slow*5/4+latencyUnit {
			t.Errorf("%d %% of the answers took %v: overdue after %v", many, slow, got)
		}
		for range 16 {
			l.decay()
		}
		for i := range 3_200 {
			l.record(int64(i), int64(time.Millisecond), 1)
		}
		if got := l.p99(); got != minHedgeDelay {
			t.Errorf("after quick answers only it is overdue after %v, want %v", got, minHedgeDelay)
		}
	})
}

// A call is ended once: by its own node or by another one.
func TestCallIsClaimedOnce(t *testing.T) {
	t.Parallel()
	c, _, _ := pipeConn(t, 4)
	first := submitPing(c)
	c.mu.Lock()
	id := c.table.idOf(first.entry)
	c.mu.Unlock()
	other, _, _ := pipeConn(t, 4)
	if got := c.claim(id); got != first {
		t.Fatalf("claimed %p, want %p", got, first)
	}
	first.finishFromHedge(other, protocol.ReplyHeader{Applied: 7}, nil)
	<-first.done
	if first.header.Applied != 7 || first.hedgeConn != other || first.err != nil {
		t.Errorf("the call has %+v of %p: %v", first.header, first.hedgeConn, first.err)
	}
	if got := c.claim(id); got != nil {
		t.Errorf("it was claimed again: %p", got)
	}
	c.mu.Lock()
	defer c.mu.Unlock()
	if _, known := c.table.take(id); !known {
		t.Error("the late reply of its own node belongs to no call, which would break the connection")
	}
}
