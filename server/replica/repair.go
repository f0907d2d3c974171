package replica

import (
	"context"
	"encoding/binary"
	"errors"
	"fmt"
	"time"

	"github.com/hashicorp/raft"

	"github.com/kamaitachi/kamaitachi/server/replica/raftfiles"
)

// A node whose log has lost acknowledged entries must not vote, since the candidate might lack the
// same entries, and it must not lead. It drops the damaged part of its log, records that a repair
// is running, and has the master send the missing entries or a snapshot. Until the repair ends it
// answers no vote requests (voteFilter, votes), does not stand for election (noElection), is not
// given leadership (report), and is not ready.
//
// The repair ends when the node provably has everything that was committed. It asks the master for
// the end of the master's log. The master answers only after a majority has confirmed, later than
// the end was read, that it still is the master. The repair then ends when the node's own log is
// committed up to that index. The end of the log is needed, not the master's commit index, because
// the master may count earlier acknowledgements of this node for entries that it commits next.
// Entries that the node acknowledged to earlier masters are in the current master's log if they
// were committed, since this node has no part in electing it.

// wayOut tells an operator what to do with a directory that cannot be opened.
const wayOut = "kamaitachi verify -db DIR lists what is damaged. " + saveThenRejoin

// saveThenRejoin is the remedy for a node that cannot start. Its directory may be the last copy.
const saveThenRejoin = "First save the node's data: kamaitachi backup -db DIR FILE. If the cluster has a majority without this node, " +
	"remove the node from it, move its directory away and let it join anew; otherwise restore FILE as a new cluster " +
	"(docs/operate/recovery.md, Recover from the loss of a majority)"

// noElection is the heartbeat timeout of a node that repairs its log, so that it never stands for
// election.
const noElection = 1000 * time.Hour

// errRepairing is why a node that repairs its log does not vote.
var errRepairing = errors.New("the node is repairing its log and does not vote")

// Repairing returns what is damaged while the node repairs its log; "": no repair is running.
func (r *Raft) Repairing() string {
	if reason := r.repairing.Load(); reason != nil {
		return *reason
	}
	return ""
}

func (r *Raft) setRepairing(reason string) { r.repairing.Store(&reason) }

// salvage opens the usable part of a damaged log. If acknowledged entries may be missing it starts
// a repair. If no other node could supply them it returns an error and changes nothing.
func (r *Raft) salvage(d *onDisk) (err error) {
	base := d.snapshotIndex()
	if d.log != nil && d.damage == d.log.Damage && !d.log.MarkLost {
		if first, _ := d.log.Behind(); first > 0 && first <= base+1 {
			r.o.Logger.Warn("dropped a damaged part of the log that a snapshot already covers", "file", d.damage.File,
				"reason", d.damage.Reason, "first", first)
			r.entries, err = d.log.KeepBehind(r.fatal)
			return err
		}
	}
	if r.alone(d) {
		return fmt.Errorf("%w: %w; no other node has a copy. %s", ErrDamaged, d.damage, wayOut)
	}
	if err := r.files.State.Set(keyRepairing, []byte(d.damage.Error())); err != nil {
		return err
	}
	r.setRepairing(d.damage.Error())
	r.o.Logger.Error("the log is damaged; the node does not vote or lead until it has repaired it from the other nodes",
		"file", d.damage.File, "reason", d.damage.Reason)
	if err := r.forgetDoubtful(d); err != nil {
		return err
	}
	return r.dropDamaged(d)
}

// dropDamaged opens the part of the log before the damage if that follows the snapshot, else an
// empty log.
func (r *Raft) dropDamaged(d *onDisk) (err error) {
	if d.broken != "" {
		if err := r.snaps.Discard(d.broken); err != nil {
			return err
		}
	}
	for _, w := range d.wrong {
		if err := r.snaps.Discard(r.o.FS.PathBase(r.o.FS.PathDir(w.File))); err != nil {
			return err
		}
	}
	if d.pebble {
		if _, err := raftfiles.ConvertPebble(r.o.FS, r.o.Dir, true, r.o.Logger); err != nil {
			return err
		}
		if d.log, err = raftfiles.Scan(r.o.FS, r.o.FS.PathJoin(r.o.Dir, raftfiles.LogDir)); err != nil {
			return err
		}
		r.entries, err = d.log.Open(r.fatal)
		return err
	}
	base := d.snapshotIndex()
	if first, last := d.log.Readable(); first > 0 && first <= base+1 && last >= base {
		r.entries, err = d.log.KeepReadable(r.fatal)
		return err
	}
	r.entries, err = d.log.Drop(r.fatal)
	return err
}

// alone reports whether the cluster has no other voter, as far as this node knows.
func (r *Raft) alone(d *onDisk) bool {
	_, node := r.o.Machine.Identity()
	servers, known := raft.Configuration{}, true
	switch noted, err := r.files.Get(keyServers); {
	case err == nil:
		servers = raft.DecodeConfiguration(noted)
	case d.log != nil && d.log.Servers != nil:
		servers = raft.DecodeConfiguration(d.log.Servers)
	case d.snapshot != nil:
		servers = d.snapshot.Configuration
	default:
		known = false
	}
	for _, s := range servers.Servers {
		if s.Suffrage == raft.Voter && string(s.ID) != node {
			return false
		}
	}
	return known || r.o.Expect <= 1
}

// repairStep asks the master up to which index the log must reach, and ends the repair when it
// does.
func (r *Raft) repairStep() {
	if r.Repairing() == "" || !r.isMember() {
		return
	}
	target, lib := r.repairTo.Load(), r.lib()
	if target > 0 {
		if lib.CommitIndex() >= target && lib.LastIndex() >= target && r.o.Machine.Applied() >= target {
			r.repaired(target)
		}
		return
	}
	if !r.asking.CompareAndSwap(false, true) {
		return
	}
	started := r.workers.spawn(func() {
		defer r.asking.Store(false)
		index, err := r.askEnd()
		if err != nil {
			r.o.Logger.Debug("the log cannot be repaired yet", "error", err)
			return
		}
		r.repairTo.Store(max(index, 1))
	})
	if !started {
		r.asking.Store(false)
	}
}

// askEnd asks the master for the end of its log.
func (r *Raft) askEnd() (uint64, error) {
	address, node := r.leader()
	if address == "" || node == r.node.String() {
		return 0, fmt.Errorf("%w: there is no master", ErrNoQuorum)
	}
	answer, err := r.control.ask(r.ctx, address, askEnd, nil)
	if err == nil && len(answer) != 8 {
		err = fmt.Errorf("invalid last log index of %d bytes", len(answer))
	}
	if err != nil {
		return 0, err
	}
	return binary.BigEndian.Uint64(answer), nil
}

// end returns, on the master, the index of the last entry of its log, once a majority has confirmed
// that it still is the master.
func (r *Raft) end(ctx context.Context) (uint64, error) {
	if err := r.awaitMark(ctx); err != nil {
		return 0, err
	}
	term := r.marked.Load()
	index := r.lib().LastIndex()
	if err := r.confirmLead(term); err != nil {
		return 0, fmt.Errorf("%w: %w", ErrNoQuorum, err)
	}
	return index, nil
}

// repaired ends the repair.
func (r *Raft) repaired(target uint64) {
	if err := r.files.State.Set(keyRepairing, nil); err != nil {
		return // SetAll has reported it as fatal
	}
	reason := r.Repairing()
	r.repairing.Store(nil)
	lib := r.lib()
	c := lib.ReloadableConfig()
	c.HeartbeatTimeout, c.ElectionTimeout = r.o.Heartbeat, r.o.Election
	if err := lib.ReloadConfig(c); err != nil {
		r.fatal(fmt.Errorf("resume voting after the repair: %w", err))
		return
	}
	r.o.Logger.Info("the log is repaired; the node votes again", "index", target, "damage", reason)
	r.notifier.Notify()
}

// votes is the library's StableStore. While the log is being repaired it stores no vote, so the
// library gives none.
type votes struct {
	*raftfiles.State
	repairing func() bool
}

// Set sets a value.
func (v *votes) Set(key, value []byte) error {
	if v.repairing() && string(key) == string(keyVote) {
		return errRepairing
	}
	return v.State.Set(key, value)
}

// SetUint64 sets a number.
func (v *votes) SetUint64(key []byte, value uint64) error {
	if v.repairing() && string(key) == string(keyVoteTerm) {
		return errRepairing
	}
	return v.State.SetUint64(key, value)
}
