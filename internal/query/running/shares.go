package running

import (
	"sync"
	"time"
)

// The queries of one end user compute on at most half of the processors, whether they are short or
// long. Otherwise two queries of 40 ms would hold both workers of a small node. A query waits for
// its user's share without a worker and without a turn, and gives the share up whenever it gives up
// a turn, so shares cannot deadlock either.

// shareAfter is how long a query computes without a share. Most queries end sooner.
const shareAfter = time.Millisecond

// share is the processors of one end user.
type share struct {
	computing chan struct{} // has an item for each processor in use; senders are served in order
	queries   int           // guarded by shares.mu
}

// shares has the shares that queries use or wait for.
type shares struct {
	mu         sync.Mutex
	processors int // of each share
	byUser     map[string]*share
}

func (s *shares) join(user string) *share {
	s.mu.Lock()
	defer s.mu.Unlock()
	own := s.byUser[user]
	if own == nil {
		own = &share{computing: make(chan struct{}, s.processors)}
		s.byUser[user] = own
	}
	own.queries++
	return own
}

func (s *shares) leave(user string) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.byUser[user].queries--; s.byUser[user].queries == 0 {
		delete(s.byUser, user)
	}
}

// tryShare reports whether the query has a processor of its user's share, or needs none. It takes a
// free processor.
func (q *Query) tryShare() bool {
	if !q.origin.EndUser || q.hasShare {
		return true
	}
	if q.share == nil {
		q.share = q.scheduler.shares.join(q.origin.User)
	}
	select {
	case q.share.computing <- struct{}{}:
		q.hasShare = true
	default:
	}
	return q.hasShare
}

// awaitShare waits for a processor of the user's share. The query must have no turn.
func (q *Query) awaitShare() error {
	if q.tryShare() {
		return nil
	}
	began := time.Now()
	if q.Vacate(); q.long == nil && q.origin.OnLong != nil {
		q.origin.OnLong()
	}
	select {
	case q.share.computing <- struct{}{}:
		q.hasShare = true
	case <-q.Done():
	}
	q.waited += time.Since(began)
	return q.Err()
}

// yieldShare passes the query's processor, if it has one, to the next query of its user.
func (q *Query) yieldShare() {
	if q.hasShare {
		q.hasShare = false
		<-q.share.computing
	}
}

// leaveShare is yieldShare for a query that ends.
func (q *Query) leaveShare() {
	if q.yieldShare(); q.share != nil {
		q.scheduler.shares.leave(q.origin.User)
		q.share = nil
	}
}
