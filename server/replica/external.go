package replica

import "github.com/kamaitachi/kamaitachi/protocol"

// Queue is the bounded queue and group commit of this package's logs, for a Log of another
// package. It implements Append, Admit and Stats.
type Queue struct{ queue }

// NewQueue returns an empty queue.
func NewQueue(o Options) (*Queue, error) {
	if err := o.Validate(); err != nil {
		return nil, err
	}
	return &Queue{newQueue(o)}, nil
}

// Next waits for the writes of the next entry. It returns false once the queue is closed and empty.
// busy reports whether an earlier entry is in flight; call Wake when that changes. Only one
// goroutine may call Next.
func (q *Queue) Next(busy func() bool) (Group, bool) {
	for {
		q.gather(busy)
		members, more := q.take(nil)
		if len(members) > 0 || !more {
			return Group{&q.queue, members}, more
		}
		<-q.wake
	}
}

// Wake makes Next call busy again.
func (q *Queue) Wake() { q.signal() }

// Shut rejects further writes. Next still returns those in the queue.
func (q *Queue) Shut() { q.shut() }

// Group is the writes of one entry. Their callers wait until Finish or Fail.
type Group struct {
	queue   *queue
	members []*queued
}

// Writes returns the writes, and an estimate of their size in bytes.
func (g Group) Writes() (writes []*protocol.Write, bytes int) {
	for _, m := range g.members {
		writes, bytes = append(writes, m.write), bytes+m.bytes
	}
	return writes, bytes
}

// Halves divides a group that is too large for one entry.
func (g Group) Halves() (Group, Group) {
	half := len(g.members) / 2
	return Group{g.queue, g.members[:half]}, Group{g.queue, g.members[half:]}
}

// Finish responds to the callers with the outcomes of their writes in the entry index.
func (g Group) Finish(index uint64, outcomes []error) {
	g.queue.count(len(g.members))
	g.queue.expect(len(g.members))
	for i, m := range g.members {
		m.finish(index, outcomes[i], nil)
	}
}

// Fail responds to the callers with an error.
func (g Group) Fail(err error) {
	g.queue.expect(len(g.members))
	for _, m := range g.members {
		m.finish(0, nil, err)
	}
}
