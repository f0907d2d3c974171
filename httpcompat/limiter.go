package httpcompat

import (
	"math"
	"strconv"
	"sync/atomic"

	"golang.org/x/time/rate"
)

// group is a group of operations with a common rate limit (docs/internals/spec/semantics.md, rule
// 25).
type group uint8

const (
	unlimited group = iota
	groupDefault
	groupSnapshot
	groupPeriod
	groupRecent
	groupSelection
	groupRows
	groupQuery
	groupCount
)

// limiter limits the rate of a group. A nil limiter has no limit.
type limiter struct {
	bucket atomic.Pointer[bucket] // nil = no limit
}

// bucket is the token bucket of a rate.
type bucket struct {
	rate       Rate
	tokens     *rate.Limiter
	retryAfter string // value of the header Retry-After: seconds until the next token
}

// newLimiters returns the limiter of each group.
func newLimiters(r Rates) (limiters [groupCount]*limiter) {
	for g := range r.groups() {
		limiters[g] = &limiter{}
	}
	changeRates(&limiters, r)
	return limiters
}

// groups returns the rate of each group.
func (r *Rates) groups() map[group]Rate {
	return map[group]Rate{
		groupDefault: r.Default, groupSnapshot: r.Snapshot, groupPeriod: r.Period, groupRecent: r.Recent,
		groupSelection: r.Selection, groupRows: r.Rows, groupQuery: r.Query,
	}
}

// changeRates sets the rate of each limiter. A limiter whose rate stays keeps its bucket.
func changeRates(limiters *[groupCount]*limiter, r Rates) {
	for g, rate := range r.groups() {
		l := limiters[g]
		if b := l.bucket.Load(); b == nil || b.rate != rate {
			l.bucket.Store(newBucket(rate))
		}
	}
}

// newBucket returns the bucket of a rate; nil = no limit.
func newBucket(r Rate) *bucket {
	if r.PerSecond <= 0 {
		return nil
	}
	burst := r.Burst
	if burst == 0 {
		burst = max(1, int(min(r.PerSecond, math.MaxInt32)))
	}
	wait := max(1, int(math.Ceil(min(1/r.PerSecond, 3600))))
	return &bucket{r, rate.NewLimiter(rate.Limit(r.PerSecond), burst), strconv.Itoa(wait)}
}

// allow takes a token, if there is one. Otherwise it returns the value of Retry-After.
func (l *limiter) allow() (retryAfter string, ok bool) {
	if l == nil {
		return "", true
	}
	b := l.bucket.Load()
	if b == nil || b.tokens.Allow() {
		return "", true
	}
	return b.retryAfter, false
}
