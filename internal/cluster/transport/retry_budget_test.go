package transport

import (
	"testing"
	"time"

	"github.com/kamaitachi/kamaitachi/protocol"
)

func TestTheRetryBudgetIsAShareOfTheRequests(t *testing.T) {
	b := newRetryBudget(0.1)
	spend := func() (n int) {
		for b.take(0) {
			n++
		}
		return n
	}
	if got := spend(); got != budgetBurst {
		t.Errorf("%d at once, want %d", got, budgetBurst)
	}
	for range 500 {
		b.addRequests(1)
	}
	if got := spend(); got != 50 {
		t.Errorf("%d for 500 requests, want 50", got)
	}
	if !b.take(int64(time.Second)) {
		t.Error("time brings nothing")
	}
	unbound := newRetryBudget(-1)
	for range 5 * budgetBurst {
		if !unbound.take(0) {
			t.Fatal("an unbound budget is spent")
		}
	}
}

func TestAMissingShardCostsOtherRequestsNeitherRetriesNorANode(t *testing.T) {
	c := &Client{opts: Options{Retry: Retry{Max: 2, Backoff: time.Millisecond, MaxBackoff: time.Second}}, budget: newRetryBudget(0.1), started: time.Now()}
	c.topology.Store(&topology{})
	read := &call{op: protocol.OpSnapshot}
	fault := func(detail string) *Error {
		return &Error{Stage: StageNode, Err: &protocol.Error{Code: protocol.CodeUnavailable, Detail: detail}}
	}
	for i := range 2 * budgetBurst {
		if _, again := c.decideRetry(read, fault(protocol.ShardUnavailable), &attemptHistory{}); i == 0 && !again {
			t.Error("the first read is not retried, although another node may reach the shard")
		}
	}
	if _, again := c.decideRetry(read, fault(""), &attemptHistory{}); !again || !c.budget.ample() {
		t.Error("other reads have no retries left")
	}
	var past attemptHistory
	c.decideRetry(read, fault(protocol.ShardUnavailable), &past)
	if err := past.finalError(&Error{Stage: StageDial, Err: ErrUnreachable}); protocol.AsError(err).Detail != protocol.ShardUnavailable {
		t.Errorf("a retry at the dead node hides the shard: %v", err)
	}
	if got := outcomeOf(read, fault(protocol.ShardUnavailable), time.Second); got != nothing {
		t.Errorf("the node that reports it gets the outcome %d", got)
	}
}
