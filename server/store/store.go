package store

import (
	"fmt"
	"log/slog"
	"sync"
	"sync/atomic"

	"github.com/cockroachdb/pebble/v2"
	"github.com/cockroachdb/pebble/v2/vfs"

	"github.com/kamaitachi/kamaitachi/internal/base/throttle"
	"github.com/kamaitachi/kamaitachi/protocol"
	"github.com/kamaitachi/kamaitachi/server/disk"
)

// Store is an open store. Its methods are safe for concurrent use.
type Store struct {
	db       *pebble.DB
	cache    *pebble.Cache // of db
	lock     *pebble.Lock
	dir      string
	fs       vfs.FS
	disk     *disk.Disk // nil: not watched
	letGo    func()     // ends what expect began; nil: nothing
	log      *slog.Logger
	lines    *throttle.Log // throttled
	readOnly bool
	meta     meta
	applied  atomic.Uint64
	catalog  atomic.Uint64
	member   atomic.Bool
	format   atomic.Uint32 // see meta.format
	// damage is what Pebble found in the background; nil: nothing. The store writes nothing after
	// damage.
	damage atomic.Pointer[error]

	listed  atomic.Bool   // Pebble has written to a manifest since the database was opened
	flushed chan struct{} // has a token when a flush has ended
	stop    func()        // stops the keeper and waits for it; nil: no keeper runs
	// the content of DURABLE; zero: there is no file. Owned by the keeper while it runs
	marked       mark
	dirty        atomic.Bool // something was committed since opening
	history      history     // of the logs, when the store was opened
	found        promised    // the content of SYNCED, when the store was opened
	synced       syncedFile  // writes SYNCED
	nonce        string      // of SYNCED, in hexadecimal; "": there is no file yet
	options      string      // name and checksum of Pebble's options file, for DURABLE
	lossAccepted bool        // the operator accepts the loss of what cannot be read

	copying sync.Mutex // held by Checkpoint

	committing sync.Mutex // held during a commit, so that the applied index only grows
	note       []byte     // buffer for notes; guarded by committing
	parts      bool       // Lists of created reports may have parts. It is guarded by committing.

	merger *merger

	snapshots sync.Map // the open ones, as keys of type *Snapshot

	bulk   bool       // there is no log (bulk.go)
	behind sync.Mutex // held while commitBehind commits

	endWait func() // stops the goroutine of awaitRoom and waits for it; nil: it was not started

	mu      sync.Mutex
	idle    sync.Cond // on mu: users became 0, or changing or closed changed
	users   int       // number of calls that use db
	closed  bool
	longest longest
	// changing is true while db is being replaced. Calls wait for the end of that.
	changing bool
}

// use is enter for a call that reads: it waits for the commits before it.
func (s *Store) use() error {
	if s.bulk {
		s.awaitBehind()
	}
	return s.enter()
}

// enter keeps the database open until done is called. After an error done must not be called.
func (s *Store) enter() error {
	s.mu.Lock()
	defer s.mu.Unlock()
	for s.changing && !s.closed {
		s.idle.Wait()
	}
	if s.closed {
		return fmt.Errorf("%s: %w", s.dir, ErrClosed)
	}
	if s.db == nil {
		return fmt.Errorf("%s: %w: it could not be reopened", s.dir, ErrClosed)
	}
	s.users++
	return nil
}

func (s *Store) done() {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.users--
	if s.users == 0 {
		s.idle.Broadcast()
	}
}

// Applied returns the index of the newest commit.
func (s *Store) Applied() uint64 { return s.applied.Load() }

// CatalogVersion returns the index of the latest commit that changed a table.
func (s *Store) CatalogVersion() uint64 { return s.catalog.Load() }

// ClusterID returns the id of the cluster: 32 hexadecimal digits, chosen at random when the cluster
// was created.
func (s *Store) ClusterID() string { return s.meta.cluster }

// NodeID returns the id of this copy of the data: 32 hexadecimal digits, chosen at random when it
// was created.
func (s *Store) NodeID() string { return s.meta.node }

// Tables returns the tables ordered by number. The caller owns the result.
func (s *Store) Tables() ([]protocol.Table, error) {
	var tables []protocol.Table
	err := s.each([]byte{prefixTable}, []byte{prefixTable + 1}, func(key, value []byte) error {
		number, ok := parseTableKey(key)
		if !ok {
			return damagedKey(key, "malformed table key")
		}
		t, err := decodeTable(number, value)
		if err != nil {
			return damagedKey(key, "%w", err)
		}
		tables = append(tables, t)
		return nil
	})
	return tables, err
}

// EachSubject calls fn for every subject in the order of keys, with its attributes from the
// beginning and their dated versions. fn may keep both but must not change topics and tags, which
// subjects share. It stops at the first error of fn and returns
// it.
func (s *Store) EachSubject(fn func(*protocol.Subject, []protocol.SubjectVersion) error) error {
	var a subjectInterner
	return s.each([]byte{prefixSubject}, []byte{prefixSubject + 1}, func(key, value []byte) error {
		if !validName(key[1:]) {
			return damagedKey(key, "malformed subject key")
		}
		subject, versions, err := decodeSubject(string(key[1:]), value, &a)
		if err != nil {
			return damagedKey(key, "%w", err)
		}
		return fn(subject, versions)
	})
}

// each calls fn for every record from lower (inclusive) to upper (exclusive). key and value are
// valid only during the call.
func (s *Store) each(lower, upper []byte, fn func(key, value []byte) error) error {
	if err := s.use(); err != nil {
		return err
	}
	defer s.done()
	return s.eachOf(s.db, lower, upper, fn)
}

// eachOf is each for the database or a snapshot of it. The caller must have called use.
func (s *Store) eachOf(db pebble.Reader, lower, upper []byte, fn func(key, value []byte) error) error {
	it, err := db.NewIter(&pebble.IterOptions{LowerBound: lower, UpperBound: upper})
	if err != nil {
		return readError("read "+s.dir, err)
	}
	defer it.Close()
	for ok := it.First(); ok; ok = it.Next() {
		value, err := it.ValueAndErr()
		if err != nil {
			return readError("read "+s.dir, err)
		}
		if err := fn(it.Key(), value); err != nil {
			return err
		}
	}
	return readError("read "+s.dir, it.Error())
}
