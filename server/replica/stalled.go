package replica

import (
	"context"
	"sync/atomic"
	"time"
)

// A node that gets no entries cannot tell an idle cluster from one that has left it behind:
// heartbeats may still arrive, and carry no commit index. So a ready node that makes no progress
// asks the master for that index. If the master is ahead and the node still gets nothing, it stops
// being ready until it has caught up (catchUp).
//
// A node that reaches no master stays ready, since the whole cluster may have lost its majority.
// So does one that takes no entries because its disk is full or its data are being replaced; it
// reports that itself.

const (
	// idleBeats is the number of heartbeat timeouts without progress after which the master is
	// asked.
	idleBeats = 3
	// stalledBeats is the number of heartbeat timeouts for which a node may then be behind without
	// progress. The library waits up to 10 s before it sends entries again after failures.
	stalledBeats = 20
)

// stall is the state of the check. The leader loop owns the fields that are not atomic.
type stall struct {
	progress uint64    // the index that the node has reached
	checked  time.Time // when it reached that, or last asked the master
	behind   time.Time // since when the master is known to be ahead; zero: it is not
	master   atomic.Uint64
	asking   atomic.Bool
}

// checkStalled ends the readiness of a node to which the master does not replicate.
func (r *Raft) checkStalled() {
	s, now := &r.stall, time.Now()
	progress := max(r.lib().CommitIndex(), r.o.Machine.Applied())
	switch {
	case progress != s.progress || !r.ready.Load() || r.leads() || r.Mending() != "" || r.o.Log.Disk.State().Low:
		s.progress, s.checked, s.behind = progress, now, time.Time{}
	case s.master.Load() <= progress:
		if now.Sub(s.checked) >= idleBeats*r.o.Heartbeat {
			s.checked = now
			r.askCommitted()
		}
	case s.behind.IsZero():
		s.behind = now
	case now.Sub(s.behind) >= stalledBeats*r.o.Heartbeat:
		r.ready.Store(false)
		r.o.Logger.Warn("the master does not replicate to this node; it is not ready until it has caught up. Check that the master "+
			"reaches it at its replication address", "address", r.Addr(), "index", progress, "master_index", s.master.Load())
	}
}

// askCommitted fetches the master's commit index in the background. A node that knows no master
// tries every member.
func (r *Raft) askCommitted() {
	s := &r.stall
	if !s.asking.CompareAndSwap(false, true) {
		return
	}
	addresses := r.otherAddresses()
	if master, _ := r.leader(); master != "" {
		addresses = []string{master}
	}
	started := r.workers.spawn(func() {
		defer s.asking.Store(false)
		for _, address := range addresses {
			ctx, cancel := context.WithTimeout(r.ctx, probeTimeout)
			index, err := r.askIndexOf(ctx, address)
			cancel()
			if err == nil {
				s.master.Store(index)
			}
			if err == nil || r.ctx.Err() != nil {
				return
			}
		}
	})
	if !started {
		s.asking.Store(false)
	}
}
