package store

import (
	"bytes"
	"encoding/binary"
	"encoding/hex"
	"errors"
	"fmt"
	"io/fs"

	"github.com/cockroachdb/pebble/v2"

	"github.com/kamaitachi/kamaitachi/internal/sys/durable"
)

// Identify changes the ids of the store, 32 hexadecimal digits each: a copy of another node's data
// needs a node id of its own, and a node that joins a cluster needs the id of the cluster. The
// change is durable on return. Nothing else may use the store meanwhile.
func (s *Store) Identify(cluster, node string) error {
	if s.readOnly {
		return fmt.Errorf("identify %s: %w", s.dir, ErrReadOnly)
	}
	if cluster == s.meta.cluster && node == s.meta.node {
		return nil
	}
	if err := s.identify(cluster, node); err != nil {
		return fmt.Errorf("identify %s: %w", s.dir, err)
	}
	return nil
}

func (s *Store) identify(cluster, node string) error {
	b := s.db.NewBatch()
	defer b.Close()
	for key, id := range map[string]string{string(keyCluster): cluster, string(keyNode): node} {
		raw, err := hex.DecodeString(id)
		if err != nil || len(raw) != idBytes {
			return fmt.Errorf("%w: the id %q must have %d hexadecimal digits", ErrInvalid, id, 2*idBytes)
		}
		if err := b.Set([]byte(key), raw, nil); err != nil {
			return err
		}
	}
	s.stop()
	defer s.startKeeper()
	// DURABLE has the ids too. Without the file the store opens, with wrong ids it does not. It is
	// written again below.
	if err := s.fs.Remove(s.fs.PathJoin(s.dir, durableName)); err != nil && !errors.Is(err, fs.ErrNotExist) {
		return err
	}
	s.marked = mark{}
	if err := s.write(b); err != nil {
		return err
	}
	s.meta.cluster, s.meta.node = cluster, node
	return s.advanceMark()
}

// Origin identifies the data of a store and their position in the log of the cluster.
type Origin struct {
	Cluster, Node string // ids, 32 hexadecimal digits each
	Applied       uint64 // index of the newest applied log entry
	Epoch         uint64 // of the subjects' numbers; 0 = it stays
}

// Renumber changes the node, the cluster and the position in the log of the store in dir, which
// must not be open. It replaces or deletes everything that depends on the log: indexes, recorded
// writes and the membership. Rows stay. It is for data from a backup. After a crash in between the
// directory must be filled again.
func Renumber(dir string, o Options, to Origin) error {
	s, err := Open(dir, o)
	if err != nil {
		return err
	}
	if err := errors.Join(s.renumber(to), s.Close()); err != nil {
		return fmt.Errorf("renumber %s: %w", dir, err)
	}
	if err := s.removeMarks(); err != nil {
		return fmt.Errorf("renumber %s: %w", dir, err)
	}
	return nil
}

// removeMarks removes the files that describe the previous state of a closed store whose ids or
// index were replaced. The store opens without them and recreates them.
func (s *Store) removeMarks() error {
	for _, name := range markFiles {
		if err := s.fs.Remove(s.fs.PathJoin(s.dir, name)); err != nil && !errors.Is(err, fs.ErrNotExist) {
			return err
		}
	}
	return durable.SyncDir(s.fs, s.dir)
}

func (s *Store) renumber(to Origin) error {
	b := s.db.NewBatch()
	defer b.Close()
	index := binary.BigEndian.AppendUint64(nil, to.Applied)
	for _, r := range []struct {
		key  []byte
		text string
		is   []byte // expected content; nil: text in hexadecimal
	}{{keyCluster, to.Cluster, nil}, {keyNode, to.Node, nil}, {keyApplied, "", index}, {keyCatalog, "", index}} {
		if r.is == nil {
			raw, err := hex.DecodeString(r.text)
			if err != nil || len(raw) != idBytes {
				return fmt.Errorf("%w: the id %q must have %d hexadecimal digits", ErrInvalid, r.text, 2*idBytes)
			}
			r.is = raw
		}
		if err := b.Set(r.key, r.is, nil); err != nil {
			return err
		}
	}
	if err := s.renumbered(b, to); err != nil {
		return err
	}
	behind := append(bytes.Clone(prefixRepeat[:len(prefixRepeat)-1]), prefixRepeat[len(prefixRepeat)-1]+1)
	err := errors.Join(b.Delete(keyMember, nil), s.renumberMark(b, to), b.Delete(keyKept, nil), b.Delete(keyLog, nil),
		b.DeleteRange(prefixRepeat, behind, nil))
	if err != nil {
		return err
	}
	if err := s.commit(b, true); err != nil {
		return err
	}
	return s.flush()
}

// Member reports whether the store belongs to a node of a cluster. It must then be used only with
// the log beside it.
func (s *Store) Member() bool { return s.member.Load() }

// SetMember records that the store belongs to a node of a cluster. The change is durable on return.
func (s *Store) SetMember() error {
	if s.Member() {
		return nil
	}
	if err := s.use(); err != nil {
		return err
	}
	defer s.done()
	if err := s.set(keyMember, []byte{0, 0, 0, 0, 0, 0, 0, 1}); err != nil {
		return fmt.Errorf("write to %s: %w", s.dir, err)
	}
	// nothing would reveal the loss of this record from a damaged log
	if err := s.flush(); err != nil {
		return fmt.Errorf("write to %s: %w", s.dir, err)
	}
	s.member.Store(true)
	return nil
}

// markBytes is the length of a mark; as text it has twice as many digits.
const markBytes = idBytes

// Mark returns the mark that SetMark set last; "": none.
func (s *Store) Mark() (string, error) {
	if err := s.use(); err != nil {
		return "", err
	}
	defer s.done()
	m, err := readMarkRecord(s.db)
	if err != nil || m.mark == [markBytes]byte{} {
		return "", err
	}
	return hex.EncodeToString(m.mark[:]), nil
}

// SetMark replaces the mark of the store, 32 hexadecimal digits. A mark distinguishes files that
// were derived from this store from those that were derived from a copy of it. The change is
// durable on return.
func (s *Store) SetMark(mark string) error {
	return s.editMarkRecord(func(m *markRecord) error {
		raw, err := hex.DecodeString(mark)
		if err != nil || len(raw) != markBytes {
			return fmt.Errorf("%w: the mark %q must have %d hexadecimal digits", ErrInvalid, mark, 2*markBytes)
		}
		m.mark = [markBytes]byte(raw)
		return nil
	})
}

// Checkpoint copies the store to dir, which must not exist, as of the beginning of the call. On the
// same file system it only creates hard links. Everything that was committed before is durable on
// return, in the store and in the copy.
func (s *Store) Checkpoint(dir string) error {
	if err := s.use(); err != nil {
		return err
	}
	defer s.done()
	s.copying.Lock()
	defer s.copying.Unlock()
	if err := s.beginManifest(); err != nil {
		return fmt.Errorf("copy %s to %s: %w", s.dir, dir, err)
	}
	applied := s.applied.Load()
	inFiles, err := durableApplied(s.db) // the copy has these data files, or newer ones
	if err != nil {
		return readError("read the applied index", err)
	}
	if err := s.db.Checkpoint(dir, pebble.WithFlushedWAL()); err != nil {
		return fmt.Errorf("copy %s to %s: %w", s.dir, dir, err)
	}
	if err := s.markCopy(dir, inFiles); err != nil {
		return fmt.Errorf("copy %s to %s: %w", s.dir, dir, err)
	}
	if err := s.synced.promise(applied); err != nil {
		return fmt.Errorf("copy %s to %s: %w", s.dir, dir, err)
	}
	return nil
}

// beginManifest has Pebble write a manifest if it has written none since the database was opened,
// as after a start that was cut short. Pebble (2.1.7) copies only what it has written itself, and
// the copy would have none.
func (s *Store) beginManifest() error {
	if s.readOnly || s.listed.Load() {
		return nil
	}
	if err := s.set(keyKept, keptValue); err != nil { // it is there already; a flush needs a record
		return err
	}
	return s.flush()
}
