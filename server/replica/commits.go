package replica

import (
	"sync"
	"time"

	"github.com/hashicorp/raft"
)

// tellAfter is the time from a commit until slaves are told of it, in which a following entry may
// tell them instead.
const tellAfter = time.Millisecond

// entryID identifies an entry of the log: no two entries have the same index and term.
type entryID struct{ index, term uint64 }

// commits tells slaves early that entries are committed. The library tells them with the next
// entry, or else after RaftOptions.CommitEvery to twice that: so long a slave would not show a
// write that was acknowledged. The zero value works.
type commits struct {
	mu        sync.Mutex
	pipelines map[*pipeline]struct{} // those to the slaves of this master
	moving    fence
}

// note takes the newest committed entry. It does not wait for the network.
func (c *commits) note(newest entryID) {
	c.mu.Lock()
	defer c.mu.Unlock()
	for p := range c.pipelines {
		p.committed.Store(&newest)
		select {
		case p.news <- struct{}{}:
		default:
		}
	}
}

func (c *commits) add(p *pipeline) {
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.pipelines == nil {
		c.pipelines = map[*pipeline]struct{}{}
	}
	c.pipelines[p] = struct{}{}
}

func (c *commits) remove(p *pipeline) {
	c.mu.Lock()
	defer c.mu.Unlock()
	delete(c.pipelines, p)
}

// sentEntries is the end of what a pipeline has sent.
type sentEntries struct {
	request raft.AppendEntriesRequest // without entries, behind the last one
	last    entryID
}

// after returns the state of a pipeline after a request.
func after(r *raft.AppendEntriesRequest) sentEntries {
	s := sentEntries{request: *r, last: entryID{r.PrevLogEntry, r.PrevLogTerm}}
	if n := len(r.Entries); n > 0 {
		s.last = entryID{r.Entries[n-1].Index, r.Entries[n-1].Term}
	}
	s.request.Entries, s.request.PrevLogEntry, s.request.PrevLogTerm = nil, s.last.index, s.last.term
	return s
}

// AppendEntries sends entries. It fails while a write of this node waits for space.
func (p *pipeline) AppendEntries(r *raft.AppendEntriesRequest, answer *raft.AppendEntriesResponse) (raft.AppendFuture, error) {
	if err := stuck(p.disk); err != nil {
		return nil, err
	}
	if p.commits.moving.at(p.to.ID, p.to.Address) != nil {
		return nil, errMoving
	}
	p.sending.Lock()
	defer p.sending.Unlock()
	f, err := p.AppendPipeline.AppendEntries(r, answer)
	p.sent = after(r)
	p.rounds.Add(1)
	return f, err
}

// tell tells the slave of commits until the pipeline is closed.
func (p *pipeline) tell() {
	for {
		select {
		case <-p.news:
		case <-p.closed:
			return
		}
		select {
		case <-time.After(tellAfter):
		case <-p.closed:
			return
		}
		p.tellOnce()
	}
}

// tellOnce sends the commit index if all entries that were sent are committed and the slave does
// not know it. Otherwise a later request does: that of the next entry, or that of its commit. The
// request is one of the library's without entries, so its answer may go to the library.
//
// The last entry that was sent is the committed one, and the slave accepts the request only if it
// has that entry: so this is safe also if this node is no longer the master.
func (p *pipeline) tellOnce() {
	p.sending.Lock()
	defer p.sending.Unlock()
	newest := p.committed.Load()
	if *newest != p.sent.last || p.sent.request.LeaderCommitIndex >= newest.index {
		return
	}
	p.sent.request.LeaderCommitIndex = newest.index
	r := p.sent.request
	_, _ = p.AppendPipeline.AppendEntries(&r, &raft.AppendEntriesResponse{}) // the library's next request fails too
}
