package replica

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"slices"
	"time"

	"github.com/hashicorp/raft"

	"github.com/kamaitachi/kamaitachi/internal/base/pause"
	"github.com/kamaitachi/kamaitachi/protocol"
)

// removedTries is how often a removed node is told so, a second apart, until it answers: it may be
// cut off, and would answer with old data for ever.
const removedTries = 30

// members returns the newest configuration.
func (r *Raft) members() raft.Configuration { return r.lib().GetConfiguration().Configuration() }

// count returns the number of voters and of other members.
func count(c raft.Configuration) (voters, others int) {
	for _, s := range c.Servers {
		if s.Suffrage == raft.Voter {
			voters++
		} else {
			others++
		}
	}
	return voters, others
}

// Join adds a node to the cluster without a vote. The node gets a vote when it has caught up,
// unless it asked to be a read copy. address is where other nodes reach it; a member that joins
// again with another address has moved, unless it still runs at the old one. A node that was
// removed cannot join under its old id. Only the master can add a node. Errors are those of Append,
// or wrap ErrMember or ErrDuplicate.
func (r *Raft) Join(ctx context.Context, node, address string) error {
	who, err := parseID(node)
	if err != nil {
		return fmt.Errorf("%w: %w", ErrMember, err)
	}
	if address == "" || len(address) > maxAddress {
		return fmt.Errorf("%w: the address of node %s has %d bytes, must have 1 to %d", ErrMember, node, len(address), maxAddress)
	}
	if err := r.awaitMark(ctx); err != nil { // then it knows every removal
		return err
	}
	if err := r.vacate(ctx, raft.ServerAddress(address), raft.ServerID(node)); err != nil {
		return err
	}
	for _, s := range r.members().Servers {
		switch {
		case string(s.ID) == node && string(s.Address) == address:
			r.book.note(s, s.Address)
			return nil
		case string(s.ID) == node:
			return r.move(ctx, s, address)
		}
	}
	if err := r.refuseRemoved(who, address); err != nil {
		return err
	}
	return r.change(ctx, func() raft.Future {
		return r.addSupporting(ctx, raft.Server{ID: raft.ServerID(node), Address: raft.ServerAddress(address)})
	})
}

// move gives a member another address. It keeps its vote.
func (r *Raft) move(ctx context.Context, s raft.Server, to string) error {
	if err := r.checkMove(ctx, s, to); err != nil {
		return err
	}
	return r.readdress(ctx, s, func() raft.Future {
		return r.addSupporting(ctx, raft.Server{ID: s.ID, Address: raft.ServerAddress(to)})
	})
}

// readdress makes a change of a member's address, while replication to the old address is stopped.
func (r *Raft) readdress(ctx context.Context, s raft.Server, begin func() raft.Future) error {
	return r.change(ctx, func() raft.Future {
		if !slices.Contains(r.members().Servers, s) { // adding would bring back a removed member
			return failedFuture{fmt.Errorf("node %s was changed or removed concurrently", s.ID)}
		}
		var moved raft.Future
		r.commits.moving.during(s, func() {
			moved = begin()
			_ = moved.Error() // waits; change reports it
		})
		return moved
	})
}

// failedFuture is a change that was not begun.
type failedFuture struct{ err error }

// Error implements raft.Future.
func (f failedFuture) Error() error { return f.err }

// Remove removes a node from the cluster, and tells the node if it is reachable: the node then
// stops answering queries. A node that lost its data joins again under a new id. Errors are those
// of Join.
func (r *Raft) Remove(ctx context.Context, node string) error {
	if !r.leads() {
		return r.notMaster()
	}
	for _, s := range r.members().Servers {
		if string(s.ID) == node {
			err := r.change(ctx, func() raft.Future { return r.lib().RemoveServer(s.ID, 0, controlTimeout) })
			if err == nil {
				r.notifyRemoved(s)
			}
			return err
		}
	}
	return fmt.Errorf("%w: there is no node %q", ErrMember, node)
}

// notifyMissing tells the nodes that the configuration c lacks, and the notes still have, that they
// were removed, if this node is the master. The one that removed them may have lost the lead or
// ended before it could do so.
func (r *Raft) notifyMissing(c raft.Configuration) {
	for _, s := range r.missing(c) {
		if r.leads() {
			r.notifyRemoved(s)
		}
	}
}

// withServers returns a configuration with those of the servers too that it lacks. A node that
// starts notes its members so: the newest configuration may have a removal that is not committed
// yet, and the master that commits it notifies the nodes that only the notes have.
func withServers(c raft.Configuration, servers []raft.Server) raft.Configuration {
	all := slices.Clone(c.Servers)
	for _, s := range servers {
		if !isIn(c, s.ID) {
			all = append(all, s)
		}
	}
	return raft.Configuration{Servers: all}
}

// notedServers returns the members that the notes have; nil: there are none yet.
func (r *Raft) notedServers() []raft.Server {
	noted, err := r.files.Get(keyServers)
	if err != nil {
		return nil // the first start
	}
	return raft.DecodeConfiguration(noted).Servers
}

func isIn(c raft.Configuration, id raft.ServerID) bool {
	return slices.ContainsFunc(c.Servers, func(s raft.Server) bool { return s.ID == id })
}

// notifyRemoved tells a node that it was removed. The log tells only members.
func (r *Raft) notifyRemoved(s raft.Server) {
	node, err := parseID(string(s.ID))
	if err != nil {
		return // unreachable: the id was parsed when the node joined
	}
	if node == r.node {
		r.leave()
		return
	}
	r.workers.spawn(func() {
		var err error
		for range removedTries {
			if isIn(r.members(), s.ID) {
				return // it has joined again
			}
			ctx, cancel := context.WithTimeout(r.ctx, controlTimeout)
			_, err = r.control.ask(ctx, string(s.Address), askRemoved, node[:])
			cancel()
			if err == nil || pause.For(r.ctx, time.Second) != nil {
				return
			}
		}
		r.o.Logger.Info("cannot notify the removed node", "node", s.ID, "error", err)
	})
}

// leave records that this node was removed.
func (r *Raft) leave() {
	r.gone.Do(func() {
		_ = r.files.Set(keyGone, []byte{1}) // Set reports errors as fatal
		r.o.Logger.Warn("the node was removed from its cluster; restart it to join as a new member")
		r.ready.Store(false)
		close(r.removed)
	})
}

// Removed returns a channel that is closed when this node learns that it was removed from its
// cluster. Its data are out of date from then on.
func (r *Raft) Removed() <-chan struct{} { return r.removed }

// isMember reports whether this node is a member, as far as it knows.
func (r *Raft) isMember() bool {
	select {
	case <-r.removed:
		return false
	default:
		return true
	}
}

// change changes the configuration and waits until a majority has it.
func (r *Raft) change(ctx context.Context, begin func() raft.Future) error {
	done := make(chan error, 1)
	started := r.workers.spawn(func() {
		r.deciding.Lock()
		defer r.deciding.Unlock()
		done <- begin().Error()
	})
	if !started {
		return ErrClosed
	}
	select {
	case err := <-done:
		switch {
		case err == nil:
			return nil
		case errors.Is(err, raft.ErrNotLeader), errors.Is(err, raft.ErrLeadershipLost),
			errors.Is(err, raft.ErrLeadershipTransferInProgress):
			return r.refusal(err)
		}
		return fmt.Errorf("%w: %w", ErrMember, err)
	case <-ctx.Done():
		return protocol.Errorf(protocol.CodeUnknownOutcome, "the membership change started but did not finish in time")
	}
}

// JoinBy asks the nodes at the addresses to add this node, one after the other, and follows their
// answers to the master. A member may call it again, for example after it has moved. If the master
// rejects it with ErrDuplicate the node stops (RaftOptions.Fatal).
func (r *Raft) JoinBy(ctx context.Context, addresses ...string) error {
	if !r.isMember() {
		return fmt.Errorf("%w: the node was removed from its cluster; restart it to join as a new member", ErrMember)
	}
	question := append(append([]byte{}, r.node[:]...), flags(r.o.Learner, r.o.Prefer))
	question = append(question, r.Addr()...)
	errs := []error{ErrMember}
	for _, address := range addresses {
		if ctx.Err() != nil {
			break
		}
		for range 2 { // first the given address, then the master that it names
			err := r.checkPeer(ctx, address, "")
			if err == nil {
				_, err = r.control.ask(ctx, address, askJoin, question)
			}
			if err == nil {
				return nil
			}
			if errors.Is(err, ErrDuplicate) {
				r.stopDuplicate(err)
				return err
			}
			errs = append(errs, err)
			var elsewhere *notMaster
			if !errors.As(err, &elsewhere) || elsewhere.address == "" || elsewhere.address == address {
				break
			}
			address = elsewhere.address
		}
	}
	return errors.Join(errs...)
}

// setVoter gives a member a vote, or another address. The library would add a node that is none,
// and so bring back one that was removed since somebody looked.
func (r *Raft) setVoter(node raft.ServerID, address raft.ServerAddress) error {
	r.deciding.Lock()
	defer r.deciding.Unlock()
	if !isIn(r.members(), node) {
		return fmt.Errorf("%w: node %s was removed concurrently", ErrMember, node)
	}
	return r.lib().AddVoter(node, address, 0, controlTimeout).Error()
}

// correctAddress updates the configuration if this node, the master, has another address there.
func (r *Raft) correctAddress(servers raft.Configuration) {
	for _, s := range servers.Servers {
		if string(s.ID) == r.node.String() && string(s.Address) != r.Addr() {
			if err := r.rival(servers); err != nil {
				r.stopDuplicate(err)
				return
			}
			own := raft.ServerAddress(r.Addr())
			err := r.vacate(r.ctx, own, s.ID)
			if err == nil {
				err = r.setVoter(s.ID, own)
			}
			if err != nil {
				r.lines.Warn("address", "the other nodes do not know this one's address yet", "error", err)
			}
		}
	}
}

// promote gives a vote to one node that has caught up.
func (r *Raft) promote(servers raft.Configuration) {
	for _, s := range servers.Servers {
		if s.Suffrage == raft.Voter || !r.peers.caughtUp(string(s.ID), r.o.PromoteAfter) {
			continue
		}
		r.lines.Report(slog.LevelInfo, "promote "+string(s.ID), "a node has caught up and becomes a voter", "node", s.ID)
		if err := r.setVoter(s.ID, s.Address); err != nil {
			r.lines.Warn("vote "+string(s.ID), "cannot promote the node to a voter", "node", s.ID, "error", err)
		}
		return // one change at a time
	}
}
