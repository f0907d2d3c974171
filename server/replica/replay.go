package replica

import (
	"context"
	"encoding/binary"
	"encoding/hex"
	"errors"
	"fmt"
	"os"
	"path/filepath"

	"github.com/cockroachdb/pebble/v2/vfs"
	"github.com/hashicorp/raft"

	"github.com/kamaitachi/kamaitachi/protocol"
	"github.com/kamaitachi/kamaitachi/server/archive"
	"github.com/kamaitachi/kamaitachi/server/replica/raftfiles"
)

// A node does not store its commit index, so without a majority it is unknown which entries
// after its applied index were committed. Replay applies them all: leaving out a committed entry
// loses an acknowledged write, whereas an uncommitted one is a write whose client was told that its
// outcome is unknown. The result is always the state after a gapless prefix of the node's log.

// replayBytes is the amount of entry data that Replay applies at once.
const replayBytes = 4 << 20

// Replayed describes what Replay added to a machine.
type Replayed struct {
	// Snapshot is the index of the snapshot that replaced the machine's older data; 0: none did.
	Snapshot uint64
	// First and Last are the range of applied entries, which may be uncommitted; 0, 0: none.
	First, Last uint64
	// Writes is the number of writes in those entries.
	Writes int
	// Term is the term of the last entry that the machine now has; 0: unknown.
	Term uint64
	// Warnings describe damage, entries that were left out, and doubts about the node's data.
	Warnings []string
}

// replay is the state of one Replay.
type replay struct {
	Replayed
	log     *raftfiles.Stored
	machine Machine
	decoder fsm    // stamps entries as a running node does
	reached uint64 // index of the last entry that was applied, is in batch, or changes nothing
	stale   bool   // the remaining entries are from a history that the snapshot replaced
	batch   []protocol.Entry
	bytes   int // of batch
}

// Replay applies to m what the log in dir has beyond m's applied index: a newer snapshot, and then
// the entries up to the end of the log or the first damage. It does not change or lock dir, which
// no node may use meanwhile. m must be a copy of the node's data, or empty, and must never join
// that cluster again. scratch is a path on m's file system at which nothing exists.
func Replay(ctx context.Context, dir string, m Machine, scratch string) (Replayed, error) {
	log, err := raftfiles.ReadStored(vfs.Default, dir)
	if err != nil {
		return Replayed{}, err
	}
	r := &replay{log: log, machine: m}
	if err := checkFormat(r.number(keyFormat)); err != nil {
		return Replayed{}, err
	}
	if err := checkLevel(r.number(keyRequired), maxLevel); err != nil {
		return Replayed{}, err
	}
	if ours, err := r.identify(); err != nil || !ours {
		return r.Replayed, err
	}
	if err := r.restore(scratch); err != nil {
		return Replayed{}, fmt.Errorf("restore the snapshot at index %d: %w", log.Snapshot.Index, err)
	}
	r.reached, r.decoder.time = m.Applied(), m.Time()
	if s := log.Snapshot; s != nil && s.Index == r.reached {
		r.Term = s.Term
	}
	err = log.Entries(r.reached, func(l *raft.Log) error { return errors.Join(ctx.Err(), r.add(l)) })
	if err == nil {
		err = r.flush()
	}
	if err != nil {
		return Replayed{}, err
	}
	r.report()
	return r.Replayed, nil
}

func (r *replay) warn(format string, args ...any) {
	r.Warnings = append(r.Warnings, fmt.Sprintf(format, args...))
}

// number returns a number among the votes; 0: none.
func (r *replay) number(key []byte) uint64 {
	if v := r.log.Values[string(key)]; len(v) == 8 {
		return binary.BigEndian.Uint64(v)
	}
	return 0
}

// identify gives an empty machine the cluster id of the log, and reports whether the two match.
func (r *replay) identify() (bool, error) {
	logged := hex.EncodeToString(r.log.Values[string(keyCluster)])
	switch cluster, _ := r.machine.Identity(); {
	case logged == "" || logged == cluster:
		return true, nil
	case r.machine.Applied() == 0 && !r.machine.Member():
		return true, r.machine.Adopt(logged)
	default:
		r.warn("the log is left out: it belongs to cluster %s, the store to cluster %s", logged, cluster)
		return false, nil
	}
}

// restore replaces the machine's data with the snapshot if that is newer and intact.
func (r *replay) restore(scratch string) error {
	s, applied := r.log.Snapshot, r.machine.Applied()
	if s == nil || s.Index <= applied {
		return nil
	}
	if applied > 0 && s.Index == r.number(keyDoubtful) {
		r.warn("the snapshot at index %d is left out: it is from a restore that did not finish", s.Index)
		r.log.Snapshot = nil
		return nil
	}
	state, err := r.log.OpenSnapshot()
	if damage, ok := errors.AsType[*raftfiles.Damage](err); ok {
		r.log.Damage = append(r.log.Damage, damage)
		return nil
	}
	if err != nil {
		return err
	}
	defer state.Close()
	if err := os.Mkdir(scratch, 0o700); err != nil {
		return err
	}
	if err := archive.ReadDir(state, vfs.Default, scratch); err != nil {
		return err
	}
	if err := os.RemoveAll(filepath.Join(scratch, removedName)); err != nil {
		return err
	}
	r.Snapshot = s.Index
	return r.machine.Restore(scratch, s.Index)
}

// add applies an entry if it continues the machine's history.
func (r *replay) add(l *raft.Log) error {
	if s := r.log.Snapshot; s != nil && (l.Index == s.Index && l.Term != s.Term || l.Index > s.Index && l.Term < s.Term) {
		r.stale = true // see recover.go
	}
	if r.stale || l.Index > r.reached+1 {
		return nil
	}
	if r.Term = l.Term; l.Index <= r.reached {
		return nil
	}
	r.reached = l.Index
	if l.Type != raft.LogCommand {
		return nil
	}
	var e protocol.Entry
	if err := r.decoder.decode(&e, l); err != nil {
		return fmt.Errorf("decode log entry %d: %w", l.Index, err)
	}
	if r.First == 0 {
		r.First = l.Index
	}
	r.Last, r.Writes = l.Index, r.Writes+len(e.Writes)
	r.batch = append(r.batch, e)
	if r.bytes += len(l.Data); r.bytes < replayBytes {
		return nil
	}
	return r.flush()
}

// flush applies the batch. A write that the machine rejects was rejected on every node.
func (r *replay) flush() error {
	if len(r.batch) == 0 {
		return nil
	}
	_, err := r.machine.ApplyAll(r.batch)
	r.batch, r.bytes = nil, 0
	return err
}

// report adds the warnings about what the machine still lacks.
func (r *replay) report() {
	for _, d := range r.log.Damage {
		r.warn("the log is damaged: %v", d)
	}
	last := r.log.Last
	if r.stale {
		r.warn("the log's entries up to %d are left out: the snapshot shows that they were never committed", last)
		last = 0
	}
	if r.log.Snapshot != nil {
		last = max(last, r.log.Snapshot.Index)
	}
	if last > r.reached {
		r.warn("entries %d to %d are missing, because entry %d cannot be read; they may hold acknowledged writes", r.reached+1, last, r.reached+1)
	}
	if index := r.number(keyDoubtful); index != 0 && index == r.machine.Applied() {
		r.warn("the data are those of a restore that did not finish; the other nodes may have the data from before it")
	}
	if why := r.log.Values[string(keyRepairing)]; len(why) > 0 {
		r.warn("the node was repairing its log, so acknowledged writes may be missing: %s", why)
	}
	if why := r.log.Values[string(keyDiffers)]; len(why) > 0 {
		r.warn("the node's rows differed from those of the other nodes: %s", why)
	}
	if len(r.log.Values[string(keyGone)]) > 0 {
		r.warn("the node was removed from its cluster, and lacks the writes since then")
	}
}
