package replica

import (
	"errors"

	"github.com/hashicorp/raft"

	"github.com/kamaitachi/kamaitachi/server/disk"
	"github.com/kamaitachi/kamaitachi/server/replica/raftfiles"
)

// Scrub reads the files of the log, the votes and the newest snapshot against their checksums while
// they are in use, and mends them: votes and marks from memory, a snapshot and a segment of the log
// by a new snapshot of the machine, which has applied what they hold. It returns the damaged files.
//
// pace is called before so many bytes are read, and may wait. Its error ends the reading and is
// returned.
func (r *Raft) Scrub(pace func(bytes int) error) ([]*raftfiles.Damage, error) {
	fsys := disk.Pace(r.o.FS, pace)
	damaged, err := r.files.State.Scrub(r.o.FS, r.o.Dir)
	if err != nil {
		return damaged, err
	}
	marks, err := r.entries.ScrubMarks()
	damaged = append(damaged, marks...)
	for _, d := range damaged {
		r.o.Logger.Warn("a file of the log was damaged and is rewritten", "file", d.File, "reason", d.Reason)
	}
	if err != nil {
		return damaged, err
	}
	segment, err := r.scrubEntries(fsys)
	if segment != nil {
		damaged = append(damaged, segment)
	}
	if err != nil {
		return damaged, err
	}
	var snapshot *raftfiles.Damage
	if err = r.snaps.Scrub(fsys); errors.As(err, &snapshot) && fsys.Stopped() == nil {
		r.snapshotDamaged(err)
		return append(damaged, snapshot), nil
	}
	return damaged, err
}

// scrubEntries reads the segments of the log. If one is damaged, a snapshot replaces all entries
// that the machine has applied.
func (r *Raft) scrubEntries(fsys *disk.Paced) (*raftfiles.Damage, error) {
	damage, err := r.entries.Scrub(fsys)
	if damage != nil && err == nil {
		damage, err = r.entries.Scrub(fsys) // the disk may have erred once
	}
	if damage == nil || err != nil {
		return nil, err
	}
	r.o.Logger.Error("a segment of the log is damaged; a snapshot of the data replaces it", "file", damage.File, "offset", damage.Offset,
		"reason", damage.Reason)
	err = r.replaceEntries()
	if errors.Is(err, raft.ErrNothingNewToSnapshot) {
		r.o.Logger.Info("the segment is replaced after the next write", "file", damage.File)
		err = nil
	}
	return damage, err
}

// replaceEntries takes a snapshot and deletes all entries that it covers.
func (r *Raft) replaceEntries() error {
	if !r.snapping.CompareAndSwap(false, true) {
		return nil // the next round finds the segment again
	}
	defer r.snapping.Store(false)
	r.entries.EndSegment()
	lib := r.lib()
	c := lib.ReloadableConfig()
	c.TrailingLogs = 0
	if err := lib.ReloadConfig(c); err != nil {
		return err
	}
	err := lib.Snapshot().Error()
	c.TrailingLogs = r.o.TrailingLogs
	return errors.Join(err, lib.ReloadConfig(c))
}
