// Package state is the replicated state of a node: an engine over a store, driven by a log. It can
// be copied to another node, and be replaced by a copy from another node.
//
//	log -> State.ApplyAll -> engine -> store
//	State.Checkpoint(dir)  = the files of the store, by hard links
//	State.Restore(dir)     = those files become a store of this node; the engine reads it, from one query to the next
//
// A restored store lies in a sub-directory of the node's directory. Replacing one small file makes
// it the current store (store.Activate), so a crash at any point leaves either the old store or the
// new one.
package state

import (
	"context"
	"crypto/rand"
	"encoding/hex"
	"errors"
	"fmt"
	"log/slog"
	"sync"

	"github.com/cockroachdb/pebble/v2/vfs"

	"github.com/kamaitachi/kamaitachi/internal/base/crashpoint"
	"github.com/kamaitachi/kamaitachi/protocol"
	"github.com/kamaitachi/kamaitachi/server/engine"
	"github.com/kamaitachi/kamaitachi/server/store"
)

// ErrOtherCluster is returned if a copy, or the id that a node is to adopt, belongs to another
// cluster than its data.
var ErrOtherCluster = errors.New("the data belongs to another cluster")

// State is an open state. Its methods are safe for concurrent use, except that calls of Restore and
// Adopt must not overlap each other or calls of Apply.
type State struct {
	dir    string
	o      store.Options // FS is set
	engine *engine.Engine

	mu    sync.Mutex
	store *store.Store // the current store
}

// Open opens the state in dir and removes files that an interrupted restore left there.
func Open(dir string, so store.Options, eo engine.Options) (*State, error) {
	st, err := store.Open(dir, so)
	if err != nil {
		return nil, err
	}
	if so.FS == nil {
		so.FS = vfs.Default
	}
	if err := store.Tidy(so.FS, dir); err != nil {
		return nil, errors.Join(fmt.Errorf("remove old data from %s: %w", dir, err), st.Close())
	}
	e, err := engine.Open(st, eo)
	if err != nil {
		return nil, errors.Join(fmt.Errorf("open the state in %s: %w", dir, err), st.Close())
	}
	return &State{dir: dir, o: so, engine: e, store: st}, nil
}

// Engine returns the engine. It stays the same when the state is restored.
func (s *State) Engine() *engine.Engine { return s.engine }

// Store returns the current store. A restore closes it.
func (s *State) Store() *store.Store {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.store
}

// Applied returns the index of the newest applied log entry.
func (s *State) Applied() uint64 { return s.engine.Applied() }

// Tables returns the catalog, from which a log learns which releases can use the state.
func (s *State) Tables() (tables []protocol.Table) {
	for _, t := range s.engine.Catalog().Tables {
		tables = append(tables, *t)
	}
	return tables
}

// WaitApplied waits until the log entry index is applied. Its only error is that of ctx.
func (s *State) WaitApplied(ctx context.Context, index uint64) error {
	return s.engine.WaitApplied(ctx, index)
}

// Time returns the timestamp of the newest applied log entry, in UTC seconds.
func (s *State) Time() int64 { return s.engine.Time() }

// Apply calls engine.Apply.
func (s *State) Apply(index uint64, writes []*protocol.Write) ([]error, error) {
	return s.engine.Apply(index, writes)
}

// ApplyAll calls engine.ApplyAll.
func (s *State) ApplyAll(entries []protocol.Entry) ([][]error, error) {
	return s.engine.ApplyAll(entries)
}

// Identity returns the id of the cluster and the id of this copy of its data.
func (s *State) Identity() (cluster, node string) {
	st := s.Store()
	return st.ClusterID(), st.NodeID()
}

// Adopt changes the cluster id of a state that has no data yet.
func (s *State) Adopt(cluster string) error {
	ours, node := s.Identity()
	if ours == cluster {
		return nil
	}
	if s.Applied() > 0 || s.Member() {
		return fmt.Errorf("%s: %w: found cluster %s, expected %s", s.dir, ErrOtherCluster, ours, cluster)
	}
	return s.Store().Identify(cluster, node)
}

// Renew gives this copy of the data another id.
func (s *State) Renew() error {
	var id [16]byte
	rand.Read(id[:]) // it never returns an error
	cluster, _ := s.Identity()
	return s.Store().Identify(cluster, hex.EncodeToString(id[:]))
}

// Member reports whether the state belongs to a replicated log, which lies beside it.
func (s *State) Member() bool { return s.Store().Member() }

// SetMember records that the state belongs to a replicated log.
func (s *State) SetMember() error { return s.Store().SetMember() }

// Mark returns the mark that SetMark set last; "": none.
func (s *State) Mark() (string, error) { return s.Store().Mark() }

// SetMark marks the data. A restored state has the mark of the node that it was copied from.
func (s *State) SetMark(mark string) error { return s.Store().SetMark(mark) }

// Checkpoint copies the current state to dir, which must not exist. If dir is below the state's
// directory the copy costs only hard links. All applied entries are durable on return.
func (s *State) Checkpoint(dir string) error { return s.Store().Checkpoint(dir) }

// Restore replaces the state with a copy that Checkpoint made on a node of the same cluster. It
// moves the directory from into its own directory, which must be on the same file system. Running
// queries finish with the old state. After an error the old state stays.
//
// index is the log entry up to which the copy has applied the log; 0: as the files say. The files
// of a backup have the index of another log.
func (s *State) Restore(from string, index uint64) error { return s.replace(from, index, true) }

// Clear replaces the state with an empty one of the same cluster and node, which has applied
// nothing.
func (s *State) Clear() error {
	empty, err := store.NextDir(s.o.FS, s.dir)
	if err != nil {
		return err
	}
	st, err := store.Open(empty, s.o)
	if err != nil {
		return err
	}
	if err := errors.Join(st.Identify(s.Identity()), st.Close()); err != nil {
		return err
	}
	return s.Restore(empty, 0)
}

// Replace is Restore for a state without a replicated log.
func (s *State) Replace(from string, index uint64) error { return s.replace(from, index, false) }

func (s *State) replace(from string, index uint64, member bool) error {
	next, err := store.NextDir(s.o.FS, s.dir)
	if err != nil {
		return err
	}
	if err := s.o.FS.Rename(from, next); err != nil {
		return err
	}
	crashpoint.At(crashpoint.StoreMoved)
	old := s.Store()
	st, err := s.enter(next, index, member)
	if err != nil {
		return fmt.Errorf("restore the state: %w", errors.Join(err, s.o.FS.RemoveAll(next)))
	}
	s.mu.Lock()
	s.store = st
	s.mu.Unlock()
	crashpoint.At(crashpoint.StoreActivated)
	// The new state is current from here on. Files that cannot be removed now are removed at the
	// next start.
	if err := errors.Join(old.Close(), store.Tidy(s.o.FS, s.dir)); err != nil {
		s.logger().Warn("cannot remove the old data after the restore", "dir", s.dir, "error", err)
	}
	return nil
}

// enter opens a restored store, switches the engine to it, and makes it current.
func (s *State) enter(dir string, index uint64, member bool) (_ *store.Store, err error) {
	st, err := store.Open(dir, s.o)
	if err != nil {
		return nil, err
	}
	if index != 0 && index != st.Applied() {
		to := store.Origin{Cluster: st.ClusterID(), Node: st.NodeID(), Applied: index}
		if err := errors.Join(st.Close(), store.Renumber(dir, s.o, to)); err != nil {
			return nil, err
		}
		if st, err = store.Open(dir, s.o); err != nil {
			return nil, err
		}
	}
	defer func() {
		if err != nil {
			err = errors.Join(err, st.Close())
		}
	}()
	cluster, node := s.Identity()
	if st.ClusterID() != cluster {
		return nil, fmt.Errorf("%w: %s, but this node belongs to %s", ErrOtherCluster, st.ClusterID(), cluster)
	}
	if err := st.Identify(cluster, node); err != nil {
		return nil, err
	}
	old := s.Store()
	if member {
		if err := st.SetMember(); err != nil {
			return nil, err
		}
	}
	if err := s.engine.Swap(st); err != nil {
		return nil, err
	}
	crashpoint.At(crashpoint.StoreSwitched)
	if err := store.Activate(s.o.FS, s.dir, dir); err != nil {
		return nil, errors.Join(err, s.engine.Swap(old))
	}
	return st, nil
}

// Scrub reads the files of the current store against their checksums (store.Scrub), and the file
// that says which store is current.
func (s *State) Scrub(pace func(bytes int) error) ([]*store.Damage, error) {
	damaged, err := s.Store().Scrub(pace)
	var damage *store.Damage
	if err == nil && errors.As(store.CheckActive(s.o.FS, s.dir), &damage) {
		damaged = append(damaged, damage)
	}
	return damaged, err
}

// Damaged returns the damage that the current store has found while it was used; nil: none.
func (s *State) Damaged() error { return s.Store().Damaged() }

// ViewRows returns the rows as they are now: a function that hashes a piece of them
// (store.RowView), and one that ends the view.
func (s *State) ViewRows() (hash func(from []byte) (sum [32]byte, next []byte, err error), end func(), err error) {
	v, err := s.Store().ViewRows()
	if err != nil {
		return nil, nil, err
	}
	return v.Hash, func() {
		if err := v.Close(); err != nil {
			s.logger().Debug("closing a view of the rows", "error", err)
		}
	}, nil
}

func (s *State) logger() *slog.Logger {
	if s.o.Logger == nil {
		return slog.Default()
	}
	return s.o.Logger
}

// Close closes the store. The log must be closed.
func (s *State) Close() error { return s.Store().Close() }
