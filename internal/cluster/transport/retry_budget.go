package transport

import (
	"math"
	"sync"
	"sync/atomic"
)

// What a retry budget has besides its share of the requests.
const (
	budgetBurst  = 1_000 // repetitions that may be made at once: what is in flight on a node that dies
	budgetSecond = 10    // repetitions a second at least
)

// retryBudget bounds repetitions to a share of the requests, so that a cluster in trouble is not
// asked several times as much. It is a bucket of tokens: each request adds a part of one, each
// repetition takes one.
type retryBudget struct {
	share  int64        // of a token that a request adds, in 1/1000; < 0 = no bound
	tokens atomic.Int64 // in 1/1000

	mu   sync.Mutex
	last int64 // when tokens were last added for time, ns
}

func newRetryBudget(share float64) *retryBudget {
	b := &retryBudget{share: int64(math.Round(share * 1000))}
	b.tokens.Store(budgetBurst * 1000)
	return b
}

// addRequests counts n requests. With a full bucket it costs one load.
func (r *retryBudget) addRequests(n int) {
	if r.tokens.Load() < budgetBurst*1000 {
		r.tokens.Add(int64(n) * max(r.share, 0))
	}
}

// ample reports whether a token is likely to be left for a repetition that is made later.
func (r *retryBudget) ample() bool { return r.share < 0 || r.tokens.Load() >= budgetBurst*1000/10 }

// halfFull reports whether at least half of the tokens are left.
func (r *retryBudget) halfFull() bool { return r.share < 0 || r.tokens.Load() >= budgetBurst*1000/2 }

// spent reports whether there is no token, as far as that can be said without taking one.
func (r *retryBudget) spent() bool { return r.share >= 0 && r.tokens.Load() < 1000 }

// take takes a token for a repetition and reports whether there was one.
func (r *retryBudget) take(now int64) bool {
	if r.share < 0 {
		return true
	}
	r.mu.Lock()
	defer r.mu.Unlock()
	const perToken = 1e9 / (budgetSecond * 1000) // ns for 1/1000 of a token
	if grown := (now - r.last) / perToken; grown > 0 {
		r.last += grown * perToken
		r.tokens.Store(min(r.tokens.Load()+grown, budgetBurst*1000))
	}
	if r.tokens.Load() < 1000 {
		return false
	}
	r.tokens.Add(-1000)
	return true
}
