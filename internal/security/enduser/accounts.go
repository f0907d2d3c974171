package enduser

import (
	"fmt"
	"sync"
	"time"

	"github.com/hashicorp/golang-lru/simplelru"
	"golang.org/x/time/rate"
)

// Limits apply to each end user in one process. All must be positive.
type Limits struct {
	RequestsPerSecond int
	RowsPerMinute     int // of responses, and of the first pages of watches
	Rows              int // of a page, and subjects of a list
	Watches           int
	Cursors           int
}

const (
	// burstSeconds is how many seconds' worth of requests may arrive at once.
	burstSeconds = 5
	// maxAccounts bounds the memory of the rates. The least recently active user starts afresh.
	maxAccounts = 50_000
)

// LimitError rejects a request that exceeds a limit of its user.
type LimitError struct {
	Limit      int
	Of         string
	RetryAfter time.Duration
}

func (l *LimitError) Error() string {
	return fmt.Sprintf("the user has reached the limit of %d %s", l.Limit, l.Of)
}

// accounts tracks what each user has used.
type accounts struct {
	limits Limits

	mu      sync.Mutex
	rates   *simplelru.LRU       // *rates by name
	streams map[string][]*Stream // only users with open streams, each of which holds a connection
}

type rates struct{ requests, rows *rate.Limiter }

func newAccounts(limits Limits) (*accounts, error) {
	if min(limits.RequestsPerSecond, limits.RowsPerMinute, limits.Rows, limits.Watches, limits.Cursors) < 1 {
		return nil, fmt.Errorf("the limits of end users must be positive: %+v", limits)
	}
	recent, err := simplelru.NewLRU(maxAccounts, nil)
	return &accounts{limits: limits, rates: recent, streams: map[string][]*Stream{}}, err
}

func (a *accounts) ratesOf(name string) *rates {
	a.mu.Lock()
	defer a.mu.Unlock()
	if known, ok := a.rates.Get(name); ok {
		return known.(*rates)
	}
	r := &rates{
		requests: rate.NewLimiter(rate.Limit(a.limits.RequestsPerSecond), burstSeconds*a.limits.RequestsPerSecond),
		rows:     rate.NewLimiter(rate.Limit(float64(a.limits.RowsPerMinute)/time.Minute.Seconds()), a.limits.RowsPerMinute),
	}
	a.rates.Add(name, r)
	return r
}

// Admit counts a request, or returns a *LimitError.
func (u *User) Admit() error {
	r := u.authority.accounts.ratesOf(u.name)
	if lacking := 1 - r.rows.Tokens(); lacking > 0 {
		return &LimitError{u.Limits().RowsPerMinute, "rows per minute", time.Duration(lacking / float64(r.rows.Limit()) * float64(time.Second))}
	}
	if !r.requests.Allow() {
		return &LimitError{u.Limits().RequestsPerSecond, "requests per second", time.Second}
	}
	return nil
}

// CountRows counts the rows of a response. They are known only afterwards, so a user may run into
// debt, and then waits until it is paid.
func (u *User) CountRows(n int) {
	rows := u.authority.accounts.ratesOf(u.name).rows
	for ; n > 0; n -= rows.Burst() { // a larger reservation would fail
		rows.ReserveN(time.Now(), min(n, rows.Burst()))
	}
}
