package replica

import (
	"context"
	"fmt"
	"slices"
	"sync"

	"github.com/hashicorp/raft"
)

// Only a master can change an address in the configuration, and none can be elected at the old
// addresses once a majority has moved. A node without a master therefore looks for the members at
// RaftOptions.Peers. It uses the addresses that it finds until a master has recorded them.

// addressBook has the members that were found at another address than the configuration has. The
// zero value is empty.
type addressBook struct {
	mu    sync.Mutex
	moves map[raft.ServerID]relocation
}

type relocation struct{ from, to raft.ServerAddress }

// vacated returns the placeholder for the address of a member whose address another member has
// taken: the library rejects an address that occurs twice. It has no port, so it is never dialed.
func vacated(node raft.ServerID) raft.ServerAddress { return "moved-" + raft.ServerAddress(node) }

// find returns where a member is, given its address in the configuration.
func (a *addressBook) find(node raft.ServerID, configured raft.ServerAddress) raft.ServerAddress {
	a.mu.Lock()
	defer a.mu.Unlock()
	if m, ok := a.moves[node]; ok && (configured == m.from || configured == vacated(node)) {
		return m.to
	}
	return configured
}

// note records that a member is at an address.
func (a *addressBook) note(s raft.Server, at raft.ServerAddress) {
	a.mu.Lock()
	defer a.mu.Unlock()
	if a.moves == nil {
		a.moves = map[raft.ServerID]relocation{}
	}
	a.moves[s.ID] = relocation{s.Address, at}
}

// prune forgets the members whose address in the configuration has changed.
func (a *addressBook) prune(c raft.Configuration) {
	a.mu.Lock()
	defer a.mu.Unlock()
	for _, s := range c.Servers {
		if m, ok := a.moves[s.ID]; ok && s.Address != m.from && s.Address != vacated(s.ID) {
			delete(a.moves, s.ID)
		}
	}
}

// locateWhenDue looks for the members while there is no master.
func (r *Raft) locateWhenDue() {
	if len(r.o.Peers) == 0 {
		return
	}
	r.book.prune(r.members())
	if master, _ := r.leader(); master != "" || !r.locating.CompareAndSwap(false, true) {
		return
	}
	started := r.workers.spawn(func() {
		defer r.locating.Store(false)
		r.locate(r.members())
	})
	if !started {
		r.locating.Store(false)
	}
}

// locate probes the peers and the configured addresses. The handshake proves the cluster, the
// secret and the id. An id that two processes have keeps its configured address (duplicate.go).
func (r *Raft) locate(c raft.Configuration) {
	addresses := slices.Concat(r.o.Peers, r.otherAddresses())
	slices.Sort(addresses)
	addresses = slices.Compact(addresses)
	holders := make([]*holder, len(addresses))
	var probing sync.WaitGroup
	for i, address := range addresses {
		probing.Go(func() { holders[i] = r.holderAt(raft.ServerAddress(address)) })
	}
	probing.Wait()
	for _, s := range c.Servers {
		var found []raft.ServerAddress
		for _, h := range holders {
			if h != nil && h.node == string(s.ID) && h.node != r.node.String() {
				found = append(found, raft.ServerAddress(h.address))
			}
		}
		switch found = slices.Compact(found); {
		case len(found) > 1:
			r.book.note(s, s.Address)
			r.lines.Warn("copies "+string(s.ID), "several peers have the same id; stop the copy", "node", s.ID, "addresses", found)
		case len(found) == 1 && found[0] != "" && found[0] != r.book.find(s.ID, s.Address):
			r.book.note(s, found[0])
			r.o.Logger.Info("found a member at a new address", "node", s.ID, "old", s.Address, "new", found[0])
		}
	}
}

// recordMoves has the master write the addresses that it has found into the configuration.
func (r *Raft) recordMoves() {
	for _, s := range r.members().Servers {
		at := r.book.find(s.ID, s.Address)
		if at == s.Address || r.probe(at, string(s.ID)) == nil {
			continue
		}
		ctx, cancel := context.WithTimeout(r.ctx, controlTimeout)
		if err := r.Join(ctx, string(s.ID), string(at)); err != nil {
			r.lines.Warn("move "+string(s.ID), "cannot record the new address of a member yet", "node", s.ID, "error", err)
		}
		cancel()
	}
}

// vacate takes an address from the member that had it, if another member now responds there. The
// former keeps its vote. This lets fixed peers exchange their addresses.
func (r *Raft) vacate(ctx context.Context, address raft.ServerAddress, successor raft.ServerID) error {
	c := r.members()
	i := slices.IndexFunc(c.Servers, func(s raft.Server) bool { return s.Address == address && s.ID != successor })
	if i < 0 {
		return nil
	}
	s := c.Servers[i]
	if len(r.o.Peers) == 0 || !isIn(c, successor) || r.probe(address, string(successor)) == nil {
		return fmt.Errorf("%w: %s is the address of node %s; remove that first if it will not come back", ErrMember, address, s.ID)
	}
	return r.readdress(ctx, s, func() raft.Future { return r.lib().AddNonvoter(s.ID, vacated(s.ID), 0, controlTimeout) })
}

// sealVote keeps the stored vote from being granted again. The library records a candidate by its
// address, which may belong to another fixed peer after a restart.
func (r *Raft) sealVote() error {
	if len(r.o.Peers) == 0 {
		return nil
	}
	if candidate, _ := r.files.Get(keyVote); len(candidate) == 0 { // the only error is "not found"
		return nil
	}
	return r.files.State.Set(keyVote, []byte("sealed"))
}
