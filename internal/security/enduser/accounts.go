package enduser

import (
	"cmp"
	"fmt"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"github.com/hashicorp/golang-lru/simplelru"
	"golang.org/x/time/rate"
)

// Limits apply to each end user in one process. Those without a default must be positive.
type Limits struct {
	RequestsPerSecond int
	RowsPerMinute     int // of responses, and of the first pages of watches
	Rows              int // of a page, and subjects of a list
	Watches           int
	Cursors           int
	// ConcurrentRequests run at a time, and a burst of further requests may wait; 0 = 2.
	ConcurrentRequests int
	// Wait is how long a request may wait for earlier requests; 0 = 10 s.
	Wait time.Duration
}

func (l Limits) burst() int { return burstSeconds * l.RequestsPerSecond }

// IsName reports whether a name, such as the user for whom a gateway asks, is that of an end user.
func IsName(name string) bool { return strings.HasPrefix(name, namePrefix) }

const (
	defaultConcurrentRequests = 2
	// defaultWait is below the timeouts of proxies, which would take the server out of service for
	// all users.
	defaultWait = 10 * time.Second
	// burstSeconds is how many seconds' worth of requests may arrive at once.
	burstSeconds = 5
	// maxAccounts bounds the memory of the accounts. The least recently active user starts afresh.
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
	limits   Limits
	rejected [limitKinds]atomic.Uint64
	waited   atomic.Int64 // in queues, in nanoseconds

	// The requests in the queues of all users.
	running, waiting atomic.Int64

	mu      sync.Mutex
	recent  *simplelru.LRU       // *account by name
	streams map[string][]*Stream // only users with open streams, each of which holds a connection
}

// account is what one user has used. A request looks it up once, and then shares no lock with other
// users.
type account struct {
	requests, rows *rate.Limiter

	mu sync.Mutex
	// queue has the requests in progress, in the order of their arrival. The first
	// Limits.ConcurrentRequests of them may run.
	queue []*Ticket
}

func newAccounts(limits Limits) (*accounts, error) {
	limits.ConcurrentRequests = cmp.Or(limits.ConcurrentRequests, defaultConcurrentRequests)
	limits.Wait = cmp.Or(limits.Wait, defaultWait)
	if limits.Wait < 0 || min(limits.RequestsPerSecond, limits.RowsPerMinute, limits.Rows, limits.Watches, limits.Cursors, limits.ConcurrentRequests) < 1 {
		return nil, fmt.Errorf("the limits of end users must be positive: %+v", limits)
	}
	recent, err := simplelru.NewLRU(maxAccounts, nil)
	return &accounts{limits: limits, recent: recent, streams: map[string][]*Stream{}}, err
}

func (a *accounts) accountOf(name string) *account {
	a.mu.Lock()
	defer a.mu.Unlock()
	if known, ok := a.recent.Get(name); ok {
		return known.(*account)
	}
	r := &account{
		requests: rate.NewLimiter(rate.Limit(a.limits.RequestsPerSecond), a.limits.burst()),
		rows:     rate.NewLimiter(rate.Limit(float64(a.limits.RowsPerMinute)/time.Minute.Seconds()), a.limits.RowsPerMinute),
	}
	a.recent.Add(name, r)
	return r
}

// Admit counts a request, or returns a *LimitError.
func (u *User) Admit() error {
	a := u.authority.accounts
	if err := a.checkRows(u.account); err != nil {
		return err
	}
	if !u.account.requests.Allow() {
		return a.reject(requestLimit, a.limits.RequestsPerSecond, time.Second)
	}
	return nil
}

// checkRows returns a *LimitError if a user has no rows left.
func (a *accounts) checkRows(r *account) error {
	if lacking := 1 - r.rows.Tokens(); lacking > 0 {
		return a.reject(rowLimit, a.limits.RowsPerMinute, time.Duration(lacking/float64(r.rows.Limit())*float64(time.Second)))
	}
	return nil
}

// CountRows counts the rows of a response. They are known only afterwards, so a user may run into
// debt, and then waits until it is paid.
func (u *User) CountRows(n int) {
	rows := u.account.rows
	for ; n > 0; n -= rows.Burst() { // a larger reservation would fail
		rows.ReserveN(time.Now(), min(n, rows.Burst()))
	}
}
