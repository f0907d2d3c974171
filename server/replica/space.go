package replica

import (
	"fmt"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"github.com/hashicorp/raft"

	"github.com/kamaitachi/kamaitachi/protocol"
	"github.com/kamaitachi/kamaitachi/server/disk"
)

// What a cluster does about full disks:
//
//	below the reserve   the node says so in its reports. A master hands leadership over to a voter with room, and refuses writes
//	                    if there is none; if a majority of the voters is low, no master accepts writes
//	below the floor     the node refuses entries of its master: the call fails and the master retries, while the others are a
//	                    majority without it. The node still answers reads, and catches up when there is space
//	no byte free        writes that must happen (votes, Pebble's log) wait; a waiting master sends nothing, so others elect
//
// No process ends. A master with a slow disk hands leadership over to a voter with a faster one.

const (
	// smallEntry is the size, in bytes, up to which entries are accepted below the floor: those of
	// the library, without which there is no master, and the mark of a master.
	smallEntry = 32
	// reliefEvery is the least time between two handovers because of a full disk.
	reliefEvery = 5 * time.Second
	// releaseAfter is how long writers wait for an entry that cannot be committed because disks are
	// full.
	releaseAfter = 2 * time.Second
	// stuckFor is how long a write of a master may wait for space until the master stops sending.
	stuckFor = 500 * time.Millisecond
)

// room returns ErrDiskFull unless the disk has room for the entries.
func (w *watchedLog) room(logs []*raft.Log) error {
	bytes := 0
	for _, l := range logs {
		if size := len(l.Data) + len(l.Extensions); l.Type == raft.LogCommand && size > smallEntry {
			bytes += size
		}
	}
	if bytes == 0 {
		return nil
	}
	if err := w.disk.RoomFor(int64(bytes)); err != nil {
		return fmt.Errorf("%w: %w", ErrDiskFull, err)
	}
	return nil
}

// roomForSnapshot returns an error unless a snapshot of the size of the newest one, plus what was
// written since, fits above the floor. A snapshot that does not fit would use up the space of
// everything else before it fails.
func (f *fsm) roomForSnapshot() error {
	need := f.bytes.Load()
	newest, err := f.r.snaps.newest()
	if err != nil {
		return err
	}
	if newest != nil {
		need += newest.Size
	}
	if err := f.r.o.Log.Disk.RoomFor(need); err != nil {
		return fmt.Errorf("take a snapshot of about %d bytes: %w", need, err)
	}
	return nil
}

func diskFlags(low, slow bool) (f byte) {
	if low {
		f |= flagLow
	}
	if slow {
		f |= flagSlow
	}
	return f
}

// clusterDisks is what a master knows about the disks of its cluster. Only the leader loop writes
// it.
type clusterDisks struct {
	full   atomic.Pointer[protocol.Error] // a majority has no room; nil: it has
	relief atomic.Bool                    // another voter has room and can lead
	// time of the latest handover; owned by the leader loop
	attempted time.Time
	// since when no entry can be committed; zero: entries can be. Owned by the leader loop
	since time.Time
}

// inFlight has the groups of writers whose entries are on their way, in order.
type inFlight struct {
	mu     sync.Mutex
	groups [][]*queued
}

func (i *inFlight) add(group []*queued) {
	i.mu.Lock()
	defer i.mu.Unlock()
	i.groups = append(i.groups, group)
}

// remove removes the oldest group.
func (i *inFlight) remove() {
	i.mu.Lock()
	defer i.mu.Unlock()
	i.groups = slices.Delete(i.groups, 0, 1)
}

// answer answers all writers with err, whatever happens to their entries.
func (i *inFlight) answer(err error) {
	i.mu.Lock()
	defer i.mu.Unlock()
	for _, group := range i.groups {
		for _, e := range group {
			e.finish(0, nil, err)
		}
	}
}

// releaseWriters answers writers whose entries could not be committed for some time because disks
// are full. Their writes are already encoded, so the writers may reuse the memory.
func (r *Raft) releaseWriters() {
	full := r.disks.full.Load()
	if full == nil && r.o.Log.Disk.Stuck() == 0 {
		r.disks.since = time.Time{}
		return
	}
	if r.disks.since.IsZero() {
		r.disks.since = time.Now()
	}
	if time.Since(r.disks.since) >= releaseAfter {
		r.inFlight.answer(ErrDiskFilled)
	}
}

// room returns nil, or why no write is accepted because of full disks.
func (r *Raft) room() error {
	if full := r.disks.full.Load(); full != nil {
		return full
	}
	err := r.o.Log.Disk.Room()
	switch {
	case err == nil:
		return nil
	case r.disks.relief.Load():
		return fmt.Errorf("%w: %w", ErrHandover, err)
	}
	return fmt.Errorf("%w: %w", ErrDiskFull, err)
}

// noteRoom finds out whether a majority of the voters has room for writes.
func (r *Raft) noteRoom(servers raft.Configuration) {
	var low []string
	voters := 0
	for _, s := range servers.Servers {
		if s.Suffrage != raft.Voter {
			continue
		}
		voters++
		if string(s.ID) == r.node.String() {
			if r.o.Log.Disk.State().Low {
				low = append(low, "this node")
			}
		} else if p, ok := r.peers.get(string(s.ID)); ok && p.fresh() && p.report.low {
			low = append(low, fmt.Sprintf("node %s at %s", s.ID, s.Address))
		}
	}
	if voters-len(low) > voters/2 {
		r.disks.full.Store(nil)
		return
	}
	r.disks.full.Store(protocol.Errorf(protocol.CodeDiskFull, "nothing was written: the disks of %d of %d voters are below their "+
		"reserve (%s); free space there to resume writes", len(low), voters, strings.Join(low, ", ")))
}

// relieve hands leadership over if this node's disk is full or slow and another voter's is not. It
// reports whether this node's disk is full or slow.
func (r *Raft) relieve(servers raft.Configuration) bool {
	own := r.o.Log.Disk.State()
	if !own.Low && !own.Slow {
		r.disks.relief.Store(false)
		return false
	}
	to := r.reliever(servers, own)
	r.disks.relief.Store(own.Low && to != nil)
	every := reliefEvery
	if !own.Low {
		every = r.o.TransferEvery
	}
	if last := r.disks.attempted; to == nil || r.o.Log.Disk.Stuck() > 0 || !last.IsZero() && time.Since(last) < every {
		return true
	}
	r.disks.attempted = time.Now()
	why := "the disk is slow"
	if own.Low {
		why = "the disk is full"
	}
	r.o.Logger.Warn("transferring leadership to a node with a better disk", "why", why, "node", to.ID, "free", own.Free,
		"reserve", own.Reserve, "sync", own.Sync)
	if err := r.transferTo(*to); err != nil {
		r.disks.relief.Store(false)
		r.o.Logger.Warn("cannot transfer leadership", "node", to.ID, "error", err)
	}
	return true
}

// reliever returns the voter that is to lead instead of this node: one that is close behind and has
// room. It prefers a voter whose disk is not slow, and accepts a slow one only if this node's disk
// is full. nil: there is none.
func (r *Raft) reliever(servers raft.Configuration, own disk.State) (best *raft.Server) {
	for _, s := range servers.Servers {
		p, ok := r.peers.get(string(s.ID))
		if s.Suffrage != raft.Voter || string(s.ID) == r.node.String() || !ok || !p.fresh() || p.close.IsZero() || p.report.low ||
			p.report.repairing || !r.mayTransferTo(s.ID) {
			continue
		}
		switch {
		case !p.report.slow:
			return &s
		case own.Low && best == nil:
			best = &s
		}
	}
	return best
}

// stuck returns an error while a write of this node waits for space. The library is stuck then,
// though it still sends heartbeats, alone and through its pipelines: both have to fail, for the
// other nodes must not consider it a working master.
func stuck(d *disk.Disk) error {
	if d.Stuck() > stuckFor {
		return fmt.Errorf("%w: a write waits for space", disk.ErrFull)
	}
	return nil
}
