package replica

import (
	"fmt"
	"sync"
	"time"

	"github.com/hashicorp/raft"

	"github.com/kamaitachi/kamaitachi/internal/base/notifier"
)

// The library's VerifyLeader (1.8.0) does not prove leadership. It counts the responses of
// non-voters towards the quorum of voters, and responses to requests that were sent before the
// call. It is therefore used only to send heartbeats at once, and the responses are counted here.

// acks records which heartbeats each member has accepted. The zero value works.
//
// Time is divided into numbered epochs. A request belongs to the epoch in which it was sent, so an
// accepted request of epoch n proves that the member followed this master after n began.
type acks struct {
	mu      sync.Mutex
	epoch   uint64
	latest  map[raft.ServerID]ack
	changed notifier.Notifier
}

// ack identifies an accepted request.
type ack struct{ term, epoch uint64 }

// begin starts a new epoch and returns its number.
func (a *acks) begin() uint64 {
	a.mu.Lock()
	defer a.mu.Unlock()
	a.epoch++
	return a.epoch
}

// current returns the epoch of a request that is about to be sent.
func (a *acks) current() uint64 {
	a.mu.Lock()
	defer a.mu.Unlock()
	return a.epoch
}

// record notes that a member has accepted a request.
func (a *acks) record(node raft.ServerID, accepted ack) {
	a.mu.Lock()
	defer a.mu.Unlock()
	known := a.latest[node]
	if accepted.term < known.term || accepted.term == known.term && accepted.epoch <= known.epoch {
		return
	}
	if a.latest == nil || len(a.latest) >= maxKnown {
		a.latest = map[raft.ServerID]ack{}
	}
	a.latest[node] = accepted
	a.changed.Notify()
}

// has reports whether a member has accepted a request of that term and of that epoch or a later
// one.
func (a *acks) has(node raft.ServerID, since ack) bool {
	a.mu.Lock()
	defer a.mu.Unlock()
	known := a.latest[node]
	return known.term == since.term && known.epoch >= since.epoch
}

// quorum reports whether a majority of the voters has accepted such a request. The master, self,
// counts if it is a voter.
func (a *acks) quorum(c raft.Configuration, self raft.ServerID, since ack) bool {
	confirmed := 0
	for _, s := range c.Servers {
		if s.Suffrage == raft.Voter && (s.ID == self || a.has(s.ID, since)) {
			confirmed++
		}
	}
	voters, _ := count(c)
	return confirmed > voters/2
}

// AppendEntries implements raft.Transport. It records accepted requests, and fails while a write of
// this node waits for space.
func (k keptTransport) AppendEntries(id raft.ServerID, target raft.ServerAddress, args *raft.AppendEntriesRequest,
	resp *raft.AppendEntriesResponse) error {
	if err := stuck(k.disk); err != nil {
		return err
	}
	if k.commits.moving.rejects(id, target, args) {
		return errMoving
	}
	began, sent := time.Now(), ack{term: args.Term, epoch: k.acks.current()}
	err := k.NetworkTransport.AppendEntries(id, k.target(id, target), args, resp)
	if err == nil && resp.Success && resp.Term == sent.term {
		k.acks.record(id, sent)
	}
	if err != nil && !isHeartbeat(args) {
		k.await(id, args.Term, began)
	}
	return err
}

// confirmLead returns nil once a majority of the voters has confirmed, after the call began, that
// this node is the master of the term. Errors are the library's, or say that the time ran out.
func (r *Raft) confirmLead(term uint64) error {
	lib, since := r.lib(), ack{term: term, epoch: r.acks.begin()}
	if err := lib.VerifyLeader().Error(); err != nil {
		return err
	}
	for began := time.Now(); time.Since(began) < controlTimeout; {
		changed := r.acks.changed.Changed()
		if lib.State() != raft.Leader || lib.CurrentTerm() != term {
			return raft.ErrNotLeader
		}
		if r.acks.quorum(r.members(), raft.ServerID(r.node.String()), since) {
			return nil
		}
		select {
		case <-changed:
		case <-time.After(markEvery): // it may have lost its leadership
		case <-r.ctx.Done():
			return raft.ErrRaftShutdown
		}
	}
	return fmt.Errorf("too few voters have confirmed the master within %v", controlTimeout)
}
