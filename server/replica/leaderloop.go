package replica

import (
	"context"
	"errors"
	"time"

	"github.com/hashicorp/raft"
)

// leaderLoop does the periodic work of the node; on the master also that for the other nodes.
func (r *Raft) leaderLoop() {
	tick := time.NewTicker(r.o.PollEvery)
	defer tick.Stop()
	for {
		select {
		case <-r.ctx.Done():
			return
		case <-r.lib().LeaderCh():
		case <-r.reset:
			if err := r.startAnew(); err != nil {
				r.fatal(err)
				return
			}
		case <-tick.C:
			r.snapshotWhenDue()
			r.repairStep()
			r.mendStep()
			r.checkStalled()
			r.catchUp()
			r.introduceWhenDue()
			r.locateWhenDue()
			r.joinAgain()
			r.releaseWriters()
			if r.leads() {
				r.lookAfterOthers()
			}
		}
		if r.leads() {
			r.mark()
		} else {
			r.ledSince = time.Time{}
			r.disks.full.Store(nil)
			r.compare.disagree.Store(nil)
		}
		r.notifier.Notify()
	}
}

// watch reports a fatal error when the disk hangs. It must not wait for anything that waits for the
// disk.
func (r *Raft) watch() {
	dog := watchdog{log: r.logs}
	tick := time.NewTicker(max(r.o.DiskTimeout/watchLooks, time.Millisecond))
	defer tick.Stop()
	for {
		select {
		case <-r.ctx.Done():
			return
		case <-tick.C:
			if err := dog.look(r.o.DiskTimeout); err != nil {
				r.fatal(err)
				return
			}
		}
	}
}

// catchUp finds out whether the node has everything that was acknowledged before the call.
func (r *Raft) catchUp() {
	if r.ready.Load() || r.duplicate.Load() || !r.isMember() || r.Repairing() != "" || !r.catching.CompareAndSwap(false, true) {
		return
	}
	started := r.workers.spawn(func() {
		defer r.catching.Store(false)
		ctx, cancel := context.WithTimeout(r.ctx, controlTimeout)
		defer cancel()
		if r.Barrier(ctx) != nil {
			return
		}
		r.introduce() // a ready node must be able to pass on the cursors of the others
		if r.isMember() && !r.duplicate.Load() {
			r.ready.Store(true)
			r.notifier.Notify()
		}
	})
	if !started {
		r.catching.Store(false)
	}
}

// Ready reports whether the node has caught up with its cluster since it was opened, and has not
// been left behind since (stalled.go). Otherwise its answers may be old.
func (r *Raft) Ready() bool { return r.ready.Load() }

// snapshotWhenDue takes a snapshot if the log has many bytes. The library itself counts only
// entries.
func (r *Raft) snapshotWhenDue() {
	bytes, entries := r.fsm.bytes.Load(), r.fsm.entries.Load()
	limit := r.o.SnapshotBytes
	if newest, err := r.snaps.newest(); err == nil && newest != nil {
		limit = max(limit, newest.Size)
	}
	if (bytes < limit || entries == 0) && !r.retake.Load() || !r.snapping.CompareAndSwap(false, true) {
		return
	}
	started := r.workers.spawn(func() {
		defer r.snapping.Store(false)
		err := r.snapshot(bytes / int64(max(entries, 1)))
		if err == nil {
			r.retake.Store(false)
			r.lines.Ended("snapshot", "snapshots succeed again")
		} else if !errors.Is(err, raft.ErrNothingNewToSnapshot) {
			r.lines.Warn("snapshot", "cannot take a snapshot", "error", err)
		}
	})
	if !started {
		r.snapping.Store(false)
	}
}

// minTrailing is the fewest entries that stay in the log behind a snapshot, however large they are.
const minTrailing = 16

// snapshot takes a snapshot. size is the mean size of an entry in bytes.
func (r *Raft) snapshot(size int64) error {
	lib := r.lib()
	c := lib.ReloadableConfig()
	c.TrailingLogs = min(r.o.TrailingLogs, max(minTrailing, uint64(r.o.TrailingBytes/max(size, 1))))
	if err := lib.ReloadConfig(c); err != nil {
		return err
	}
	return lib.Snapshot().Error()
}

// lookAfterOthers is the periodic work of a master.
func (r *Raft) lookAfterOthers() {
	if r.ledSince.IsZero() {
		r.ledSince = time.Now()
	}
	servers := r.members()
	r.commits.closeMoved(servers)
	r.poll(servers)
	r.noteRoom(servers)
	r.compareWhenDue(servers)
	if !r.changing.CompareAndSwap(false, true) {
		return
	}
	started := r.workers.spawn(func() {
		defer r.changing.Store(false)
		r.correctAddress(servers)
		r.recordMoves()
		r.promote(r.members())
		r.upgradeWhenDue(r.members())
	})
	if !started {
		r.changing.Store(false)
	}
	r.yield(servers)
}

// poll asks the other members for their reports.
func (r *Raft) poll(servers raft.Configuration) {
	ctx, cancel := context.WithTimeout(r.ctx, max(r.o.PollEvery, time.Second))
	defer cancel()
	done := make(chan struct{}, len(servers.Servers))
	asked := 0
	for _, s := range servers.Servers {
		if string(s.ID) == r.node.String() {
			continue
		}
		ask := func() {
			defer func() { done <- struct{}{} }()
			answer, err := r.control.ask(ctx, string(r.book.find(s.ID, s.Address)), askReport, []byte(*r.stream.native.Load()))
			if err != nil {
				return // the previous report stands until it is too old
			}
			if p, err := parseReport(answer); err == nil {
				r.peers.reported(string(s.ID), p, r.behind(p), r.o.PromoteLag)
			}
		}
		if r.workers.spawn(ask) {
			asked++
		}
	}
	for range asked {
		<-done
	}
}

// behind returns how many entries the reporting node is behind this one.
func (r *Raft) behind(p report) uint64 {
	applied := r.o.Machine.Applied()
	return applied - min(applied, p.applied)
}
