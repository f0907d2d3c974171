package transport

import (
	"math"
	"sync"
	"sync/atomic"
)

const (
	// budgetBurst is the bucket's capacity in tokens. It is enough to retry everything in flight on
	// a node that dies.
	budgetBurst = 1_000
	// minRetriesPerSecond is the rate at which tokens are added even without any requests.
	minRetriesPerSecond = 10
	// wholeToken is one token in the unit of the bucket, which counts thousandths of a token.
	wholeToken = 1000
)

// retryBudget limits retries to a share of the requests, so that retries do not multiply the load
// on a cluster in trouble. It is a token bucket: each request adds a fraction of a token, and each
// retry takes a whole token.
type retryBudget struct {
	// share is what each request adds, in thousandths of a token. A negative share disables the
	// budget.
	share int64
	// tokens is the bucket's content, in thousandths of a token.
	tokens atomic.Int64

	mu sync.Mutex
	// refilledAt is the time up to which tokens have been added for elapsed time, on the clock of
	// Client.now.
	refilledAt int64
}

func newRetryBudget(share float64) *retryBudget {
	b := &retryBudget{share: int64(math.Round(share * wholeToken))}
	b.tokens.Store(budgetBurst * wholeToken)
	return b
}

// addRequests adds the share of n requests. While the bucket is full, it costs only one atomic
// load.
func (r *retryBudget) addRequests(n int) {
	if r.tokens.Load() < budgetBurst*wholeToken {
		r.tokens.Add(int64(n) * max(r.share, 0))
	}
}

// ample reports whether at least a tenth of the tokens is left, so that a later retry will probably
// get a token.
func (r *retryBudget) ample() bool {
	return r.share < 0 || r.tokens.Load() >= budgetBurst*wholeToken/10
}

// halfFull reports whether at least half of the tokens are left.
func (r *retryBudget) halfFull() bool {
	return r.share < 0 || r.tokens.Load() >= budgetBurst*wholeToken/2
}

// exhausted reports whether less than one token is left. Unlike take, it does not refill the bucket
// first.
func (r *retryBudget) exhausted() bool { return r.share >= 0 && r.tokens.Load() < wholeToken }

// take refills the bucket for the elapsed time, takes one token, and reports whether there was a
// token to take.
func (r *retryBudget) take(now int64) bool {
	if r.share < 0 {
		return true
	}
	r.mu.Lock()
	defer r.mu.Unlock()
	const nanosPerThousandth = 1e9 / (minRetriesPerSecond * wholeToken)
	if refill := (now - r.refilledAt) / nanosPerThousandth; refill > 0 {
		r.refilledAt += refill * nanosPerThousandth
		r.tokens.Store(min(r.tokens.Load()+refill, budgetBurst*wholeToken))
	}
	if r.tokens.Load() < wholeToken {
		return false
	}
	r.tokens.Add(-wholeToken)
	return true
}
