package enduser

import (
	"context"
	"slices"
	"time"
)

// pollEvery is the interval at which a waiting request checks that it is still wanted, so that
// abandoned requests do not fill the queue.
const pollEvery = 100 * time.Millisecond

// Ticket is the place of a request in the queue of its user. It is for one goroutine at a time.
type Ticket struct {
	user *User
	turn chan struct{} // closed when the request may run; nil = it could run at once
}

// Enqueue adds an admitted request to the queue of its user, or returns a *LimitError. It does not
// wait. The caller must release the ticket.
func (u *User) Enqueue() (*Ticket, error) {
	a, t := u.authority.accounts, &Ticket{user: u}
	u.account.mu.Lock()
	defer u.account.mu.Unlock()
	switch waiting := len(u.account.queue) - a.limits.ConcurrentRequests; {
	case waiting >= a.limits.burst():
		return nil, a.reject(queueLimit, a.limits.burst(), time.Second)
	case waiting >= 0:
		t.turn = make(chan struct{})
		a.waiting.Add(1)
	default:
		a.running.Add(1)
	}
	u.account.queue = append(u.account.queue, t)
	return t, nil
}

// MustWait reports whether the request has to call Wait before it runs. The ticket may be nil.
func (t *Ticket) MustWait() bool { return t != nil && t.turn != nil }

// Wait returns when the request may run, or returns why it must not: its token is no longer valid,
// the earlier requests take too long or have used up the user's rows, or wanted has returned an
// error.
func (t *Ticket) Wait(wanted func() error) error {
	u, a, began := t.user, t.user.authority.accounts, time.Now()
	defer func() { a.waited.Add(int64(time.Since(began))) }()
	poll := time.NewTicker(pollEvery)
	defer poll.Stop()
	for due := false; !due; {
		select {
		case <-t.turn:
			due = true
		case <-poll.C:
		}
		if err := u.checkToken(); err != nil {
			return err
		}
		if err := wanted(); err != nil {
			return err
		}
		if !due && time.Since(began) >= a.limits.Wait {
			return a.reject(waitLimit, int(a.limits.Wait.Milliseconds()), time.Second)
		}
	}
	return a.checkRows(u.account)
}

// checkToken returns an error if the token has become invalid since it was verified.
func (u *User) checkToken() error {
	if time.Until(u.expires) <= 0 {
		return errExpired
	}
	return context.Cause(u.secret.listed)
}

// Release takes the request out of the queue, and lets the next request run in its place. Count its
// rows first. The ticket may be nil.
func (t *Ticket) Release() {
	if t == nil {
		return
	}
	a, own := t.user.authority.accounts, t.user.account
	own.mu.Lock()
	defer own.mu.Unlock()
	at, running := slices.Index(own.queue, t), a.limits.ConcurrentRequests
	if len(own.queue) > running {
		a.waiting.Add(-1)
		if at < running {
			close(own.queue[running].turn)
		}
	} else {
		a.running.Add(-1)
	}
	own.queue = slices.Delete(own.queue, at, at+1)
}
