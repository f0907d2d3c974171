package raftfiles

import (
	"bufio"
	"bytes"
	"cmp"
	"encoding/json"
	"errors"
	"fmt"
	"hash/crc32"
	"hash/crc64"
	"io"
	"io/fs"
	"log/slog"
	"slices"
	"strings"
	"time"

	"github.com/cockroachdb/pebble/v2/vfs"
	"github.com/hashicorp/raft"

	"github.com/kamaitachi/kamaitachi/internal/base/newer"
	"github.com/kamaitachi/kamaitachi/internal/sys/durable"
)

const (
	snapshotsDir  = "snapshots"
	stateFile     = "state.bin"
	oldMeta       = "meta.json" // of the library's own store; it has no checksum
	maxMeta       = 4 << 20     // bytes
	damagedSuffix = ".damaged"
	sumLine       = "crc32c "
)

// metaNames are the names of the two copies of a snapshot's metadata.
var metaNames = [2]string{"META.a", "META.b"}

// Snapshots implements raft.SnapshotStore. Each snapshot has a directory:
//
//	snapshots/TERM-INDEX-MILLISECONDS/state.bin         the state
//	snapshots/TERM-INDEX-MILLISECONDS/META.a, META.b    the metadata, with the size and CRC-64 of state.bin, as one line of
//	                                                    JSON and the line "crc32c 89abcdef" with the CRC-32C of that
//
// The directory gets its name when all files are on disk. Only the newest snapshot is kept.
type Snapshots struct {
	fs  vfs.FS
	dir string
	log *slog.Logger
}

var _ raft.SnapshotStore = (*Snapshots)(nil)

// meta is the metadata of a snapshot, in the form of the library's own store.
type meta struct {
	raft.SnapshotMeta
	CRC []byte
}

var ecma = crc64.MakeTable(crc64.ECMA)

// OpenSnapshots opens the snapshots in dir/snapshots. It repairs metadata from their copy, removes
// unfinished snapshots, and returns the damage of those that cannot be read.
func OpenSnapshots(fsys vfs.FS, dir string, log *slog.Logger) (*Snapshots, []*Damage, error) {
	s := &Snapshots{fs: fsys, dir: fsys.PathJoin(dir, snapshotsDir), log: log}
	if err := durable.MakeDir(fsys, s.dir); err != nil {
		return nil, nil, err
	}
	names, err := list(fsys, s.dir)
	if err != nil {
		return nil, nil, err
	}
	var wrong []*Damage
	for _, name := range names {
		path := fsys.PathJoin(s.dir, name)
		switch {
		case strings.HasSuffix(name, tempSuffix) || name == "permTest":
			err = fsys.RemoveAll(path)
		case strings.HasSuffix(name, damagedSuffix):
		default:
			var damage *Damage
			if damage, err = s.repair(path); damage != nil {
				wrong = append(wrong, damage)
			}
		}
		if err != nil {
			return nil, nil, err
		}
	}
	return s, wrong, nil
}

// repair makes META.a and META.b of a snapshot equal, or creates them from the metadata of the
// library's own store.
func (s *Snapshots) repair(path string) (*Damage, error) {
	m, wrong, err := readMeta(s.fs, path)
	if err != nil || len(wrong) == 0 {
		return nil, err
	}
	if m == nil {
		if m, err = s.readOld(path); m == nil {
			return wrong[0], err
		}
		wrong = nil
	}
	for _, d := range wrong {
		s.log.Warn("a file of a snapshot is damaged and is restored from its copy", "file", d.File, "reason", d.Reason)
	}
	if err := s.writeMeta(path, m); err != nil {
		return nil, err
	}
	if err := s.fs.Remove(s.fs.PathJoin(path, oldMeta)); err != nil && !errors.Is(err, fs.ErrNotExist) {
		return nil, err
	}
	return nil, durable.SyncDir(s.fs, path)
}

// readOld reads the metadata of the library's own store; nil if they do not match the directory's
// name and the state.
func (s *Snapshots) readOld(path string) (*meta, error) {
	b, err := readFile(s.fs, s.fs.PathJoin(path, oldMeta), maxMeta)
	if errors.Is(err, fs.ErrNotExist) || errors.Is(err, ErrDamaged) {
		return nil, nil
	}
	if err != nil {
		return nil, err
	}
	var m meta
	if json.Unmarshal(b, &m) != nil || !fits(&m, s.fs.PathBase(path)) {
		return nil, nil
	}
	if err := checkState(s.fs, path, &m); err != nil {
		return nil, ignoreDamage(err)
	}
	return &m, nil
}

// fits reports whether m can be the metadata of a snapshot with that name.
func fits(m *meta, name string) bool {
	return m.ID == name && strings.HasPrefix(name, fmt.Sprintf("%d-%d-", m.Term, m.Index)) && m.Index > 0 &&
		m.Version >= raft.SnapshotVersionMin && m.Version <= raft.SnapshotVersionMax
}

// readMeta reads the metadata of a snapshot from either copy; nil if both are damaged. wrong are
// the damaged copies.
func readMeta(fsys vfs.FS, path string) (found *meta, wrong []*Damage, err error) {
	for _, name := range metaNames {
		file := fsys.PathJoin(path, name)
		b, err := readFile(fsys, file, maxMeta)
		var damage *Damage
		switch {
		case errors.Is(err, fs.ErrNotExist):
			wrong = append(wrong, whole(file, "it is missing"))
			continue
		case errors.As(err, &damage):
			wrong = append(wrong, damage)
			continue
		case err != nil:
			return nil, nil, err
		}
		if m := parseMeta(b); m != nil && m.Version > raft.SnapshotVersionMax {
			return nil, nil, fmt.Errorf("file %s: %w", file, newer.Errorf("the snapshot has version %d", m.Version))
		} else if m == nil || !fits(m, fsys.PathBase(path)) {
			wrong = append(wrong, whole(file, "its content or checksum is wrong"))
		} else {
			found = m
		}
	}
	return found, wrong, nil
}

func formatMeta(m *meta) ([]byte, error) {
	b, err := json.Marshal(m)
	if err != nil {
		return nil, err
	}
	b = append(b, '\n')
	return fmt.Appendf(b, "%s%08x\n", sumLine, crc32.Checksum(b, castagnoli)), nil
}

// parseMeta parses the text of formatMeta; nil if it is anything else.
func parseMeta(b []byte) *meta {
	end := bytes.IndexByte(b, '\n') + 1
	if string(b[end:]) != fmt.Sprintf("%s%08x\n", sumLine, crc32.Checksum(b[:end], castagnoli)) {
		return nil
	}
	m := &meta{}
	if json.Unmarshal(b[:end], m) != nil {
		return nil
	}
	return m
}

func (s *Snapshots) writeMeta(path string, m *meta) error {
	b, err := formatMeta(m)
	if err != nil {
		return err
	}
	for _, name := range metaNames {
		if err := durable.ReplaceFile(s.fs, path, name+tempSuffix, name, b); err != nil {
			return err
		}
	}
	return nil
}

// checkState checks the state of a snapshot against its checksum.
func checkState(fsys vfs.FS, path string, m *meta) error {
	file := fsys.PathJoin(path, stateFile)
	f, err := fsys.Open(file, vfs.SequentialReadsOption)
	if errors.Is(err, fs.ErrNotExist) {
		return whole(file, "it is missing")
	}
	if err != nil {
		return err
	}
	defer f.Close()
	sum := crc64.New(ecma)
	n, err := io.Copy(sum, bufio.NewReaderSize(f, 1<<20))
	switch {
	case err != nil:
		return fmt.Errorf("read %s: %w", file, err)
	case n != m.Size:
		return whole(file, "it has %d bytes, %d were written", n, m.Size)
	case !bytes.Equal(sum.Sum(nil), m.CRC):
		return whole(file, "it has a checksum mismatch")
	}
	return nil
}

// all returns the readable snapshots, newest first.
func (s *Snapshots) all() ([]*meta, error) {
	names, err := list(s.fs, s.dir)
	if err != nil {
		return nil, err
	}
	var found []*meta
	for _, name := range names {
		if isLeftover(name) {
			continue
		}
		m, _, err := readMeta(s.fs, s.fs.PathJoin(s.dir, name))
		if err != nil {
			return nil, err
		}
		if m != nil {
			found = append(found, m)
		}
	}
	slices.SortFunc(found, func(a, b *meta) int {
		return cmp.Or(cmp.Compare(b.Term, a.Term), cmp.Compare(b.Index, a.Index), strings.Compare(b.ID, a.ID))
	})
	return found, nil
}

// isLeftover reports whether a directory is that of a snapshot which is unfinished or given up.
func isLeftover(name string) bool {
	return strings.HasSuffix(name, tempSuffix) || strings.HasSuffix(name, damagedSuffix)
}

// List implements raft.SnapshotStore.
func (s *Snapshots) List() ([]*raft.SnapshotMeta, error) {
	found, err := s.all()
	if err != nil || len(found) == 0 {
		return nil, err
	}
	return []*raft.SnapshotMeta{&found[0].SnapshotMeta}, nil
}

// Open implements raft.SnapshotStore. It checks the whole snapshot before it returns; the error is
// a Damage if the snapshot is damaged.
func (s *Snapshots) Open(id string) (*raft.SnapshotMeta, io.ReadCloser, error) {
	path := s.fs.PathJoin(s.dir, id)
	m, wrong, err := readMeta(s.fs, path)
	if err != nil {
		return nil, nil, err
	}
	if m == nil {
		return nil, nil, wrong[0]
	}
	if err := checkState(s.fs, path, m); err != nil {
		return nil, nil, err
	}
	f, err := s.fs.Open(s.fs.PathJoin(path, stateFile), vfs.SequentialReadsOption)
	if err != nil {
		return nil, nil, err
	}
	return &m.SnapshotMeta, &reader{Reader: bufio.NewReaderSize(f, 256<<10), file: f}, nil
}

// Check checks a snapshot. The error is a Damage if the snapshot is damaged.
func (s *Snapshots) Check(id string) error {
	_, r, err := s.Open(id)
	if err != nil {
		return err
	}
	return r.Close()
}

// Discard marks a snapshot as invalid. Its files are removed when there is a newer snapshot.
func (s *Snapshots) Discard(id string) error {
	path := s.fs.PathJoin(s.dir, id)
	if err := errors.Join(s.fs.RemoveAll(path+damagedSuffix), s.fs.Rename(path, path+damagedSuffix)); err != nil {
		return err
	}
	return durable.SyncDir(s.fs, s.dir)
}

// reader is an open snapshot.
type reader struct {
	io.Reader
	file vfs.File // nil: it is closed
}

// Close closes the snapshot. The library does so again after Restore has done it.
func (r *reader) Close() error {
	if r.file == nil {
		return nil
	}
	f := r.file
	r.file = nil
	return f.Close()
}

// reap removes all snapshots except one.
func (s *Snapshots) reap(id string) error {
	names, err := list(s.fs, s.dir)
	if err != nil {
		return err
	}
	var errs []error
	for _, name := range names {
		if name != id && !strings.HasSuffix(name, tempSuffix) {
			errs = append(errs, s.remove(s.fs.PathJoin(s.dir, name)))
		}
	}
	return errors.Join(errs...)
}

// remove removes a snapshot. Windows cannot do that while the state is being sent or scrubbed. The
// snapshot then stays whole until the next reap, because a part of it would count as damage.
func (s *Snapshots) remove(path string) error {
	if durable.InUse(s.fs.Remove(s.fs.PathJoin(path, stateFile))) {
		return nil
	}
	return durable.RemoveAll(s.fs, path) // meets any other error again
}

// snapshotName returns the id of a snapshot taken now.
func snapshotName(term, index uint64) string {
	return fmt.Sprintf("%d-%d-%d", term, index, time.Now().UnixMilli())
}
