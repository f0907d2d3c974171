package replica

import (
	"encoding/binary"
	"errors"
	"fmt"

	"github.com/cockroachdb/pebble/v2/vfs"
	"github.com/hashicorp/raft"

	"github.com/kamaitachi/kamaitachi/server/replica/raftfiles"
)

// logFormat is the newest format of the files of the log, the votes and the snapshots (FORMAT.md).
// It rises when an older version could not read them.
const logFormat = 2

// formatFor returns the format of a directory that requires a write level. Format 2 adds only that
// level, so a directory without one stays in format 1, which release 0.1.0 opens.
func formatFor(required uint64) uint64 {
	if required == 0 {
		return 1
	}
	return logFormat
}

// keyFormat is the key of the format of the directory; without a value it is 1.
var keyFormat = []byte("kamaitachi/format")

// onDisk describes the files in the directory of the log, before anything is changed.
type onDisk struct {
	pebble   bool                  // the log is of an older version and cannot be read completely
	log      *raftfiles.Found      // nil if pebble is true
	damage   *raftfiles.Damage     // of the log or of a snapshot; nil: none
	state    *raftfiles.FoundState // the votes
	old      map[string][]byte     // the votes of an older version; nil: none
	snapshot *raft.SnapshotMeta    // the newest readable snapshot; nil: none
	// id of the newest snapshot if its state is damaged; "": it is not
	broken string
	wrong  []*raftfiles.Damage // snapshots that cannot be read at all
	// the machine has the data of a snapshot that the cluster may not have (doubt.go)
	doubtful bool
}

// openFiles opens the log, the votes and the snapshots. A damaged file is replaced by its copy or,
// if other nodes can repair the log, dropped (repair.go). Otherwise the error names the file and
// nothing is changed.
func (r *Raft) openFiles() (err error) {
	fsys, dir := r.o.FS, r.o.Dir
	if err := fsys.MkdirAll(dir, 0o700); err != nil {
		return err
	}
	if r.lock, err = raftfiles.Lock(fsys, dir); err != nil {
		return err
	}
	if err := fsys.RemoveAll(fsys.PathJoin(dir, scratchName)); err != nil {
		return err
	}
	d, err := r.examine()
	if err != nil {
		return err
	}
	if err := r.openState(d); err != nil {
		return err
	}
	if err := r.openEntries(d); err != nil {
		return err
	}
	if err := r.endDoubt(d); err != nil {
		return err
	}
	r.logs = &watchedLog{LogStore: r.entries, disk: r.o.Log.Disk, overtaken: r.overtaken}
	format := binary.BigEndian.AppendUint64(nil, formatFor(r.levels.required.Load()))
	return r.files.State.SetAll(map[string][]byte{string(keyLog): {1}, string(keyFormat): format})
}

// examine reads all files in the directory.
func (r *Raft) examine() (*onDisk, error) {
	d := &onDisk{}
	fsys, dir := r.o.FS, r.o.Dir
	var err error
	if d.state, err = raftfiles.ReadState(fsys, dir); err != nil {
		return nil, err
	}
	if err := checkFormat(d.state.Uint64(string(keyFormat))); err != nil {
		return nil, err
	}
	if err := r.loadLevels(d.state); err != nil {
		return nil, err
	}
	snaps, wrong, err := raftfiles.OpenSnapshots(fsys, dir, r.o.Logger)
	if err != nil {
		return nil, err
	}
	d.wrong = wrong
	r.snaps = &snapshotStore{Snapshots: snaps, damaged: r.snapshotDamaged, begins: r.noteDoubtful}
	if d.snapshot, err = r.snaps.newest(); err != nil {
		return nil, err
	}
	if err := r.examineLog(d); err != nil {
		return nil, err
	}
	if !d.state.Exists {
		if d.old, err = raftfiles.ReadBolt(fsys, dir); err != nil {
			return nil, fmt.Errorf("%w: %w; %s", ErrDamaged, err, wayOut)
		}
	}
	if err := r.examineSnapshot(d); err != nil {
		return nil, err
	}
	r.examineDoubtful(d)
	return d, nil
}

// examineLog reads the log. It converts the log of an older version if that is readable.
func (r *Raft) examineLog(d *onDisk) (err error) {
	fsys, dir := r.o.FS, r.o.Dir
	if d.pebble, err = raftfiles.IsPebble(fsys, dir); err != nil {
		return err
	}
	if d.pebble {
		if d.damage, err = raftfiles.ConvertPebble(fsys, dir, false, r.o.Logger); err != nil || d.damage != nil {
			return err
		}
		d.pebble = false
	}
	if d.log, err = raftfiles.Scan(fsys, fsys.PathJoin(dir, raftfiles.LogDir)); err != nil {
		return err
	}
	for _, w := range d.log.Wrong {
		r.o.Logger.Warn("a file of the log is damaged and is restored from its copy", "file", w.File, "reason", w.Reason)
	}
	d.damage = d.log.Damage
	return nil
}

// examineSnapshot checks that the newest snapshot is readable if the machine lacks its data, and
// that the log reaches back to it.
func (r *Raft) examineSnapshot(d *onDisk) error {
	applied := r.o.Machine.Applied()
	if d.snapshot != nil && d.snapshot.Index > applied {
		err := r.snaps.Check(d.snapshot.ID)
		var damage *raftfiles.Damage
		if errors.As(err, &damage) {
			d.broken, d.snapshot = d.snapshot.ID, nil
			d.note(damage)
		} else if err != nil {
			return err
		}
	}
	if d.snapshot == nil && len(d.wrong) > 0 {
		d.note(d.wrong[0])
	}
	if d.log == nil {
		return nil
	}
	logDir := r.o.FS.PathJoin(r.o.Dir, raftfiles.LogDir)
	first, last := d.log.Readable()
	switch {
	case !d.log.Exists && d.state.Get(string(keyLog)) != nil:
		d.note(&raftfiles.Damage{File: logDir, Offset: -1, Reason: "the log is missing"})
	case last > 0 && first > d.snapshotIndex()+1:
		d.note(&raftfiles.Damage{File: logDir, Offset: -1,
			Reason: fmt.Sprintf("it begins at entry %d, and there is no snapshot of the earlier entries", first)})
	}
	return nil
}

// note records damage. Only the first damage counts.
func (o *onDisk) note(damage *raftfiles.Damage) {
	if o.damage == nil {
		o.damage = damage
	}
}

func (o *onDisk) snapshotIndex() uint64 {
	if o.snapshot == nil {
		return 0
	}
	return o.snapshot.Index
}

// fresh reports whether this node cannot have voted yet, because it never had a log.
func (r *Raft) fresh(d *onDisk) bool {
	if r.o.Machine.Member() || d.snapshot != nil || len(d.wrong) > 0 || d.pebble {
		return false
	}
	return d.log.Damage == nil && d.log.Entries == 0
}

// openState opens the votes, or converts those of an older version.
func (r *Raft) openState(d *onDisk) error {
	fsys, dir := r.o.FS, r.o.Dir
	if !d.state.Exists && d.old == nil && !r.fresh(d) {
		return fmt.Errorf("%w: the votes are lost: %w; %w; without them the node could vote twice. %s", ErrStateLost,
			d.state.Wrong[0], d.state.Wrong[1], wayOut)
	}
	values, err := r.convertVotes(d)
	if err != nil {
		return err
	}
	for _, w := range d.state.Wrong {
		if d.state.Exists {
			r.o.Logger.Warn("a file of the votes is damaged and is restored from its copy", "file", w.File, "reason", w.Reason)
		}
	}
	state, err := d.state.Open(fsys, dir, r.fatal)
	if err != nil {
		return err
	}
	r.files = &votes{State: state, repairing: func() bool { return r.Repairing() != "" }}
	if values != nil {
		if err := state.SetAll(values); err != nil {
			return err
		}
		r.o.Logger.Info("converted the votes to the current format", "dir", dir)
	}
	if reason, err := state.Get(keyRepairing); err == nil {
		r.setRepairing(string(reason))
	}
	return raftfiles.RemoveBolt(fsys, dir) // also one that a crash left after the conversion
}

// openEntries opens the log, or the part of a damaged log that is kept.
func (r *Raft) openEntries(d *onDisk) (err error) {
	if d.damage == nil {
		r.entries, err = d.log.Open(r.fatal)
		return err
	}
	err = r.salvage(d)
	return err
}

// Verify reads all files of the log in dir, which no node may have open. It changes nothing. See
// raftfiles.Verify and CheckFormat.
func Verify(dir string) (raftfiles.Report, error) {
	if err := CheckFormat(dir); err != nil {
		return raftfiles.Report{}, fmt.Errorf("verify %s: %w", dir, err)
	}
	return raftfiles.Verify(vfs.Default, dir)
}
