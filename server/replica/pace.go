package replica

import (
	"context"
	"time"
)

// pace is how quickly the log takes entries while more writes wait than one entry has room for.
type pace struct {
	behind bool          // the latest entry has left writes in the queue
	was    bool          // behind, when the entry before was through
	last   time.Time     // when that was
	entry  time.Duration // recent time from one entry to the next
}

// through notes that an entry is through.
func (p *pace) through(now time.Time) {
	if p.was && p.behind {
		took := now.Sub(p.last)
		if p.entry == 0 {
			p.entry = took
		}
		p.entry += (took - p.entry) / 4
	}
	p.was, p.last = p.behind, now
}

// Admit implements Log.
func (q *queue) Admit(left time.Duration) error {
	q.mu.Lock()
	defer q.mu.Unlock()
	return q.admit(left)
}

// admit is Admit with the lock held. A write waits for the entries that those before it fill; that
// it also waits for the one that is on its way is the usual thing.
func (q *queue) admit(left time.Duration) error {
	ahead := max(len(q.mu.queue)/q.o.EntryWrites, (q.mu.bytes-q.o.BurstBytes)/q.o.EntryBytes)
	return q.gate.Admit(time.Duration(ahead)*q.mu.pace.entry, left)
}

// leftOf returns the time until the deadline of a context; 0 = it has none.
func leftOf(ctx context.Context) time.Duration {
	deadline, ok := ctx.Deadline()
	if !ok {
		return 0
	}
	return max(time.Until(deadline), 1)
}
