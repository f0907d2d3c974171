package raftfiles

import (
	"errors"
	"fmt"
	"io/fs"
	"strings"

	"github.com/cockroachdb/pebble/v2/vfs"
	"github.com/hashicorp/raft"
)

// Report is the result of Verify.
type Report struct {
	Exists      bool   // there is a log
	First, Last uint64 // readable entries; 0, 0: none
	Entries     int    // that were read and checked, including deleted ones
	Snapshots   int
	Snapshot    uint64    // index of the newest snapshot, if known; 0: none
	Problems    []*Damage // of every file, including files with an intact copy
	Notes       []*Damage // unexpected files and bytes that do not matter

	unknown bool // the index of a snapshot is not known
}

// copied is appended to the damage of a file that has an intact copy.
const copied = "; the next start restores it from its copy"

// Verify reads all files of the log in dir without changing them. The node must not run. If there
// are problems the error wraps ErrDamaged; if a process has locked the directory it wraps
// ErrLocked.
func Verify(fsys vfs.FS, dir string) (Report, error) {
	var r Report
	if _, err := fsys.Stat(dir); errors.Is(err, fs.ErrNotExist) {
		return r, nil
	}
	lock, err := Lock(fsys, dir)
	if err != nil {
		return r, err
	}
	defer lock.Close()
	r.Exists = true
	for _, check := range []func(vfs.FS, string) error{r.state, r.snapshots, r.log, r.names} {
		if err := check(fsys, dir); err != nil {
			return r, fmt.Errorf("verify %s: %w", dir, err)
		}
	}
	if n := len(r.Problems); n > 0 {
		return r, fmt.Errorf("verify %s: %d problems, the first: %w", dir, n, r.Problems[0])
	}
	return r, nil
}

func (r *Report) problem(d *Damage) { r.Problems = append(r.Problems, d) }

// repairable records damaged files that the next start recreates.
func (r *Report) repairable(reason string, files []*Damage) {
	for _, d := range files {
		r.problem(&Damage{File: d.File, Offset: d.Offset, Reason: d.Reason + reason})
	}
}

// state checks the votes.
func (r *Report) state(fsys vfs.FS, dir string) error {
	found, err := ReadState(fsys, dir)
	if err != nil {
		return err
	}
	if found.Exists {
		r.repairable(copied, found.Wrong)
		r.repairable("; its content is complete, and the next start rewrites it", found.Odd)
		return nil
	}
	var damage *Damage
	switch old, err := ReadBolt(fsys, dir); {
	case errors.As(err, &damage):
		r.problem(damage)
	case err != nil:
		return err
	case old == nil:
		r.Problems = append(r.Problems, found.Wrong...)
	}
	return nil
}

// log checks the entries and the marks.
func (r *Report) log(fsys vfs.FS, dir string) error {
	path := fsys.PathJoin(dir, LogDir)
	if pebbleIn(fsys, path) {
		damage, err := ScanPebble(fsys, dir, func(e *raft.Log) error {
			if r.Entries++; r.First == 0 {
				r.First = e.Index
			}
			r.Last = e.Index
			return nil
		})
		if damage != nil {
			r.problem(damage)
		}
		return err
	}
	found, err := Scan(fsys, path)
	if err != nil {
		return err
	}
	r.First, r.Last = found.Readable()
	r.Entries = found.Entries
	r.repairable(copied, found.Wrong)
	r.Problems = append(r.Problems, found.All...)
	r.Notes = append(r.Notes, found.Odd...)
	switch {
	case !found.Exists:
		r.problem(whole(path, "the log is missing"))
	case found.Damage == nil && !r.unknown && r.Last > 0 && r.First > r.Snapshot+1:
		r.problem(whole(path, "it begins at entry %d, and there is no snapshot of the earlier entries", r.First))
	}
	return nil
}

// names records files that do not belong to the log.
func (r *Report) names(fsys vfs.FS, dir string) error {
	known := map[string]string{ // "": checked elsewhere
		"LOCK": "", LogDir: "", snapshotsDir: "", StateNames[0]: "", StateNames[1]: "", BoltName: "",
		newLog: unfinished, oldLog: unfinished, "scratch": unfinished,
	}
	segments := func(name string) bool { _, ok := segmentNumber(name); return ok }
	log := fsys.PathJoin(dir, LogDir)
	if err := r.unexpected(fsys, dir, known, func(string) bool { return false }); err != nil || pebbleIn(fsys, log) {
		return err
	}
	return r.unexpected(fsys, log, map[string]string{markNames[0]: "", markNames[1]: "", "LOCK": ""}, segments)
}

// unfinished is the note of files that a crash left unfinished.
const unfinished = "it was never finished; the next start removes it"

// unexpected records names that are neither in known nor accepted by fits. A text in known is
// recorded as a note.
func (r *Report) unexpected(fsys vfs.FS, dir string, known map[string]string, fits func(name string) bool) error {
	names, err := list(fsys, dir)
	for _, name := range names {
		reason, ok := known[name]
		switch {
		case ok || fits(name):
		case strings.HasSuffix(name, tempSuffix):
			reason = unfinished
		default:
			reason = "it is not one of the node's files; it is ignored"
		}
		if reason != "" {
			r.Notes = append(r.Notes, whole(fsys.PathJoin(dir, name), "%s", reason))
		}
	}
	return err
}

// snapshots checks all snapshots.
func (r *Report) snapshots(fsys vfs.FS, dir string) error {
	base := fsys.PathJoin(dir, snapshotsDir)
	names, err := list(fsys, base)
	if err != nil {
		return err
	}
	for _, name := range names {
		path := fsys.PathJoin(base, name)
		switch {
		case strings.HasSuffix(name, tempSuffix):
			r.Notes = append(r.Notes, whole(path, unfinished))
		case strings.HasSuffix(name, damagedSuffix):
			r.Notes = append(r.Notes, whole(path, "it was abandoned; it is removed after the next snapshot"))
		default:
			if err := r.snapshot(fsys, path); err != nil {
				return err
			}
		}
	}
	return nil
}

// snapshot checks one snapshot.
func (r *Report) snapshot(fsys vfs.FS, path string) error {
	m, wrong, err := readMeta(fsys, path)
	if err != nil {
		return err
	}
	if m == nil {
		if m, err = (&Snapshots{fs: fsys}).readOld(path); err != nil {
			return err
		}
		if m == nil {
			r.unknown = true
			r.Problems = append(r.Problems, wrong...)
			return nil
		}
		wrong = nil
	}
	r.repairable(copied, wrong)
	r.Snapshots++
	r.Snapshot = max(r.Snapshot, m.Index)
	var damage *Damage
	if err := checkState(fsys, path, m); errors.As(err, &damage) {
		r.problem(damage)
	} else if err != nil {
		return err
	}
	return r.unexpected(fsys, path, map[string]string{stateFile: "", metaNames[0]: "", metaNames[1]: "", oldMeta: ""},
		func(string) bool { return false })
}
