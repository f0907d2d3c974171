package replica

import (
	"errors"
	"log/slog"
	"sync"
	"sync/atomic"
	"time"

	"github.com/hashicorp/raft"
)

// To transfer leadership, the library (1.8.0) asks the goroutine that replicates to the heir to
// catch up. The request goes through a channel with room for one, and stays there if the transfer
// times out. A second transfer to that member then blocks on the channel, and the master rejects
// writes meanwhile. If the master loses leadership in that state, the transfer never ends, and the
// node rejects every write whenever it leads again. So after a failed transfer, leadership goes
// only to a member whose goroutine has had time to empty the channel.

// roundsAfterFailure is the number of requests that the library must send on a member's pipeline
// after a failed transfer. Before each request it selects among the channel and at most one other
// ready case, so the chance that the channel is still full is at most 2 to the minus this number.
const roundsAfterFailure = 16

// errHeirNotReady is the error of a transfer that was not started.
var errHeirNotReady = errors.New("an earlier transfer failed, and replication to the node has not resumed since")

// handovers is the state of the transfers of leadership.
type handovers struct {
	mu sync.Mutex // serializes transfers
	// failedTerm is the latest term in which a transfer has failed.
	failedTerm atomic.Uint64
}

// mayTransferTo reports whether the library can safely start a transfer to a member.
func (r *Raft) mayTransferTo(member raft.ServerID) bool {
	return !r.transferFailed() || r.commits.rounds(member) >= roundsAfterFailure
}

// transferFailed reports whether a transfer has failed in the current term.
func (r *Raft) transferFailed() bool { return r.handovers.failedTerm.Load() == r.lib().CurrentTerm() }

// transferTo transfers leadership to a voter, and waits for the outcome.
func (r *Raft) transferTo(heir raft.Server) error {
	r.handovers.mu.Lock()
	defer r.handovers.mu.Unlock()
	if !r.mayTransferTo(heir.ID) {
		return errHeirNotReady
	}
	return r.awaitTransfer(r.lib().LeadershipTransferToServer(heir.ID, heir.Address))
}

// awaitTransfer waits for the outcome of a transfer, and records a failure. The caller holds
// handovers.mu.
func (r *Raft) awaitTransfer(transfer raft.Future) error {
	err := transfer.Error()
	if err != nil {
		r.commits.resetRounds()
		r.handovers.failedTerm.Store(r.lib().CurrentTerm())
	}
	return err
}

// yield hands leadership over to a node that prefers to lead. A new master leads for at least
// TransferEvery, which bounds the rate of handovers.
func (r *Raft) yield(servers raft.Configuration) {
	if r.relieve(servers) || r.o.Prefer || time.Since(r.ledSince) < r.o.TransferEvery {
		return
	}
	for _, s := range servers.Servers {
		if s.Suffrage != raft.Voter || !r.peers.prefers(string(s.ID)) || !r.mayTransferTo(s.ID) {
			continue
		}
		r.ledSince = time.Now()
		r.lines.Report(slog.LevelInfo, "prefer "+string(s.ID), "transferring leadership to a preferred node", "node", s.ID)
		if err := r.transferTo(s); err != nil {
			r.lines.Warn("yield "+string(s.ID), "cannot transfer leadership", "node", s.ID, "error", err)
		}
		return
	}
}

// HandOver gives leadership to another voter, if this node leads and there is one. It returns when
// that has succeeded or failed.
func (r *Raft) HandOver() {
	r.handovers.mu.Lock()
	defer r.handovers.mu.Unlock()
	if voters, _ := count(r.members()); !r.leads() || voters < 2 {
		return
	}
	var transfer raft.Future
	switch heir, someRepair := r.successor(); {
	case !someRepair && !r.transferFailed():
		// Any voter may lead, and the library knows best which of them has the most entries.
		transfer = r.lib().LeadershipTransfer()
	case heir != nil:
		transfer = r.lib().LeadershipTransferToServer(heir.ID, heir.Address)
	default:
		return
	}
	if err := r.awaitTransfer(transfer); err != nil {
		r.o.Logger.Info("cannot transfer leadership; the other nodes will hold an election", "error", err)
	}
}

// successor returns the voter that has applied most among those that may lead next, or nil.
// someRepair reports whether a voter repairs its log, and therefore must not lead.
func (r *Raft) successor() (heir *raft.Server, someRepair bool) {
	applied := uint64(0)
	for _, s := range r.members().Servers {
		p, known := r.peers.get(string(s.ID))
		if s.Suffrage != raft.Voter || string(s.ID) == r.node.String() || !known || !p.fresh() {
			continue
		}
		if p.report.repairing {
			someRepair = true
		} else if r.mayTransferTo(s.ID) && (heir == nil || p.report.applied > applied) {
			heir, applied = &s, p.report.applied
		}
	}
	return heir, someRepair
}

// rounds returns the number of requests that the library has sent on the open pipeline to a member
// since resetRounds, or 0 if there is no such pipeline.
func (c *commits) rounds(member raft.ServerID) (rounds uint64) {
	c.mu.Lock()
	defer c.mu.Unlock()
	for p := range c.pipelines {
		if p.to.ID == member {
			rounds = max(rounds, p.rounds.Load())
		}
	}
	return rounds
}

// resetRounds starts the count of requests again on all pipelines.
func (c *commits) resetRounds() {
	c.mu.Lock()
	defer c.mu.Unlock()
	for p := range c.pipelines {
		p.rounds.Store(0)
	}
}
