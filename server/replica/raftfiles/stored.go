package raftfiles

import (
	"errors"
	"io"
	"io/fs"

	"github.com/cockroachdb/pebble/v2/vfs"
	"github.com/hashicorp/raft"
)

// Stored reads the log of a stopped node, in any format. It writes nothing and takes no lock: the
// caller keeps nodes out of the directory.
type Stored struct {
	// Snapshot is the newest snapshot whose metadata can be read; nil: none.
	Snapshot *raft.SnapshotMeta
	// Values are the votes and notes of the node; nil if they cannot be read.
	Values map[string][]byte
	// Damage is the damage of entries and snapshots that has been found so far.
	Damage []*Damage
	// Last is the highest index that the log had, readable or not. Entries sets it.
	Last uint64

	fs       vfs.FS
	dir      string
	snapshot *meta
}

// unlocked is a file system that creates no lock files.
type unlocked struct{ vfs.FS }

// Lock implements vfs.FS.
func (unlocked) Lock(string) (io.Closer, error) { return io.NopCloser(nil), nil }

// ReadStored reads the votes and the snapshot metadata in dir. Its error is that of the file
// system.
func ReadStored(fsys vfs.FS, dir string) (*Stored, error) {
	s := &Stored{fs: unlocked{fsys}, dir: dir}
	state, err := ReadState(fsys, dir)
	if err != nil {
		return nil, err
	}
	if s.Values = state.values; !state.Exists {
		// The entries can be read without the votes.
		if s.Values, err = ReadBolt(fsys, dir); ignoreDamage(err) != nil {
			return nil, err
		}
	}
	names, err := list(fsys, fsys.PathJoin(dir, snapshotsDir))
	if err != nil {
		return nil, err
	}
	for _, name := range names {
		if isLeftover(name) || name == "permTest" {
			continue
		}
		if err := s.readSnapshot(fsys.PathJoin(dir, snapshotsDir, name)); err != nil {
			return nil, err
		}
	}
	return s, nil
}

// readSnapshot records the snapshot at path if it is the newest so far.
func (s *Stored) readSnapshot(path string) error {
	m, wrong, err := readMeta(s.fs, path)
	if err == nil && m == nil {
		m, err = (&Snapshots{fs: s.fs}).readOld(path)
	}
	switch newest := s.snapshot; {
	case err != nil:
		return err
	case m == nil:
		s.Damage = append(s.Damage, wrong[0])
	case newest == nil || m.Term > newest.Term || m.Term == newest.Term && m.Index > newest.Index:
		s.snapshot, s.Snapshot = m, &m.SnapshotMeta
	}
	return nil
}

// OpenSnapshot checks and opens the state of Snapshot. The error is a Damage if it is damaged.
func (s *Stored) OpenSnapshot() (io.ReadCloser, error) {
	path := s.fs.PathJoin(s.dir, snapshotsDir, s.snapshot.ID)
	if err := checkState(s.fs, path, s.snapshot); err != nil {
		return nil, err
	}
	return s.fs.Open(s.fs.PathJoin(path, stateFile), vfs.SequentialReadsOption)
}

// Entries calls each with the readable entries from index from on, in order. Of a damaged log it
// reads the part after the damage if that has entry from+1, and otherwise the part before it. The
// error is that of each or of the file system.
func (s *Stored) Entries(from uint64, each func(*raft.Log) error) error {
	path := s.fs.PathJoin(s.dir, LogDir)
	if pebbleIn(s.fs, path) {
		damage, err := ScanPebble(s.fs, s.dir, func(e *raft.Log) error {
			if s.Last = e.Index; e.Index < from {
				return nil
			}
			return each(e)
		})
		if damage != nil {
			s.Damage = append(s.Damage, damage)
		}
		return err
	}
	if _, err := s.fs.Stat(path); errors.Is(err, fs.ErrNotExist) {
		path = s.fs.PathJoin(s.dir, newLog) // a conversion may have stopped between its two renames
	}
	found, err := Scan(s.fs, path)
	if err != nil {
		return err
	}
	if s.Damage = append(s.Damage, found.All...); !found.Exists {
		s.Damage = append(s.Damage, whole(s.fs.PathJoin(s.dir, LogDir), "the log is missing"))
	}
	part := found.prefix
	_, s.Last = found.Readable()
	if found.Damage != nil {
		first, last := found.Behind()
		if s.Last = max(s.Last, last, found.mark.index); first > 0 && first <= from+1 {
			part = found.suffix
		}
	}
	return found.each(part, from, each)
}

// each calls visit with the entries of part from index from on.
func (f *Found) each(part stretch, from uint64, visit func(*raft.Log) error) (err error) {
	l := &Log{fs: f.fs, dir: f.dir, entries: part.entries, open: map[uint64]vfs.File{}}
	defer func() { err = errors.Join(err, l.abandon()) }()
	for _, x := range part.segments {
		file, err := f.fs.Open(segmentPath(f.fs, f.dir, x.number))
		if err != nil {
			return err
		}
		l.open[x.number] = file
	}
	first, last := part.range_()
	for index := max(first, from, 1); index <= last; index++ {
		e, err := l.read(index)
		if err == nil {
			err = visit(&e)
		}
		if err != nil {
			return err
		}
	}
	return nil
}
