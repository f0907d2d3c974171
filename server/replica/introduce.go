package replica

import (
	"sync"

	"github.com/hashicorp/raft"
)

// Nodes learn each other's client addresses from the greeting of a connection, but Raft connects
// two slaves only in an election. So each slave connects once to every other slave, which tells
// both sides. The master's polls do the same for the master.

// introductions records which members know this node's client address.
type introductions struct {
	round sync.Mutex // held while members are contacted
	told  sync.Map   // raft.ServerID to the address that the member was told
}

// strangers returns the slaves that have not been told the node's current client address.
func (r *Raft) strangers() (strangers []raft.Server) {
	native := r.Native()
	_, master := r.leader()
	if native == "" || r.leads() {
		return nil
	}
	for _, s := range r.members().Servers {
		if told, _ := r.greeted.told.Load(s.ID); told != native && string(s.ID) != master && string(s.ID) != r.node.String() {
			strangers = append(strangers, s)
		}
	}
	return strangers
}

// introduce connects to all strangers, and waits until each has responded or timed out.
func (r *Raft) introduce() {
	native := r.Native()
	var probing sync.WaitGroup
	for _, s := range r.strangers() {
		probing.Go(func() {
			if r.probe(r.book.find(s.ID, s.Address), string(s.ID)) != nil {
				r.greeted.told.Store(s.ID, native)
			}
		})
	}
	probing.Wait()
}

// introduceWhenDue contacts, in the background, the members that are new or were unreachable when
// the node became ready.
func (r *Raft) introduceWhenDue() {
	round := &r.greeted.round
	if !r.ready.Load() || len(r.strangers()) == 0 || !round.TryLock() {
		return
	}
	started := r.workers.spawn(func() {
		defer round.Unlock()
		r.introduce()
	})
	if !started {
		round.Unlock()
	}
}
