package rescue

import (
	"context"
	"errors"
	"fmt"
	"io"
	"log/slog"
	"os"
	"path/filepath"
	"slices"
	"strconv"

	"github.com/kamaitachi/kamaitachi/protocol"
	"github.com/kamaitachi/kamaitachi/server"
	"github.com/kamaitachi/kamaitachi/server/backup"
	"github.com/kamaitachi/kamaitachi/server/store"
)

// ErrNotOnStream means that a directory belongs to a standalone node or to the built-in log.
var ErrNotOnStream = errors.New("it does not belong to a cluster on JetStream; back it up by itself")

// quiet are the options of temporary stores.
var quiet = store.Options{Logger: slog.New(slog.DiscardHandler)}

// Shares collects the newest copy of each shard of one cluster, and makes a backup of them.
type Shares struct {
	// Chosen has the copies by shard, with nil for a shard that has none.
	Chosen []*Share
	// Damage describes damage for which writes were left out, or is empty.
	Damage string

	path   string // of the backup
	temp   string
	copies int
	warn   func(string)
}

// Share is a temporary copy of one shard's store.
type Share struct {
	From  string // where it came from
	Index uint64 // of its last log record

	dir, cluster string
	layout       protocol.Share
	mark         string // identifies the log up to Index; "" = unknown
	time         int64  // of its last write, in UTC seconds
	catalog      uint64 // the index of the last change of a table
	numbering    store.Numbering
	written      store.Written
	tables       []protocol.Table
	imports      []protocol.Import
	feeds        []protocol.Feed
	slots        map[string]uint16 // of renamed subjects
}

// NewShares prepares a backup to path. Until Close, the copies lie beside it. warn receives what
// the operator must know about the result.
func NewShares(path string, warn func(string)) (*Shares, error) {
	if info, err := os.Stat(path); err == nil { // Backup would find out only after all copying
		if entries, _ := os.ReadDir(path); !info.IsDir() || len(entries) > 0 {
			return nil, fmt.Errorf("%s: %w", path, backup.ErrNotEmpty)
		}
	}
	return &Shares{path: path, warn: warn}, nil
}

// noteDamage reports damage for which writes are left out.
func (s *Shares) noteDamage(text string) {
	s.Damage = text
	s.warn(text)
}

// Close removes the copies.
func (s *Shares) Close() error { return os.RemoveAll(s.temp) }

func (s *Shares) parent() string { return filepath.Dir(filepath.Clean(s.path)) }

// newPath returns an unused temporary path.
func (s *Shares) newPath() (_ string, err error) {
	if s.temp == "" {
		if s.temp, err = os.MkdirTemp(s.parent(), ".kamaitachi-shares-"); err != nil {
			return "", fmt.Errorf("create a temporary directory for the copies: %w", err)
		}
	}
	s.copies++
	return filepath.Join(s.temp, strconv.Itoa(s.copies)), nil
}

// AddDir copies the directory of a stopped node, without changing it.
func (s *Shares) AddDir(ctx context.Context, dir string) error {
	switch err := s.addDir(ctx, dir); {
	case errors.Is(err, ErrNoData):
		s.warn(dir + " holds no data, and is left out")
	case errors.Is(err, store.ErrDamaged):
		return fmt.Errorf("read %s: %w; leave it out, and use another node of its shard or -checkpoints", dir, err)
	case err != nil:
		return fmt.Errorf("read %s: %w", dir, err)
	}
	return nil
}

func (s *Shares) addDir(ctx context.Context, dir string) error {
	if err := checkDir(dir); err != nil {
		return err
	}
	if _, err := os.Stat(filepath.Join(dir, server.LogDir)); err == nil {
		return ErrNotOnStream
	}
	if err := CheckOutside(dir, s.parent()); err != nil {
		return err
	}
	unlock, err := lockAll(dir)
	if err != nil {
		return err
	}
	defer unlock()
	to, err := s.newPath()
	if err != nil {
		return err
	}
	accepted, err := copyStore(ctx, dir, to)
	if err != nil {
		return fmt.Errorf("copy the store to %s: %w", to, err)
	}
	if accepted {
		s.noteDamage(dir + " has the file " + acceptLoss + ", so commits that cannot be read are left out")
	}
	return s.add(ctx, &Share{From: dir, dir: to})
}

// AddNode copies the share of the running node at addr.
func (s *Shares) AddNode(ctx context.Context, addr string, pull backup.Pull) error {
	to, err := s.newPath()
	if err != nil {
		return err
	}
	in, out := io.Pipe()
	pulled := make(chan error, 1)
	go func() {
		err := pull(ctx, out)
		out.CloseWithError(err)
		pulled <- err
	}()
	_, err = backup.Write(to+string(filepath.Separator), in)
	in.CloseWithError(err) // unblocks a writer
	if cause := <-pulled; cause != nil {
		return cause
	} else if err != nil {
		return err
	}
	files, err := os.ReadDir(to)
	for _, f := range files {
		if !isStoreFile(f.Name()) {
			err = errors.Join(err, os.Remove(filepath.Join(to, f.Name())))
		}
	}
	if err != nil {
		return err
	}
	return s.add(ctx, &Share{From: addr, dir: to})
}

// add keeps a copy if it is the newest of its shard.
func (s *Shares) add(ctx context.Context, c *Share) error {
	if err := c.inspect(ctx); err != nil {
		return err
	}
	switch other := s.newest(); {
	case other == nil:
		s.Chosen = make([]*Share, max(c.layout.Shards, 1))
	case other.cluster != c.cluster:
		return fmt.Errorf("%w: it belongs to cluster %s, and %s to %s", store.ErrShares, c.cluster, other.From, other.cluster)
	case max(c.layout.Shards, 1) != len(s.Chosen) || !slices.Equal(c.layout.Owners, other.layout.Owners):
		return fmt.Errorf("%w: its slot map differs from that of %s", store.ErrShares, other.From)
	}
	if chosen := &s.Chosen[c.layout.Shard]; *chosen == nil || (*chosen).Index < c.Index {
		c, *chosen = *chosen, c
	}
	if c == nil {
		return nil
	}
	return os.RemoveAll(c.dir)
}

// inspect verifies the checksums of a copy, and reads its description. It opens the store for
// writing, which completes the recovery from a crash.
func (s *Share) inspect(ctx context.Context) (err error) {
	st, err := store.Open(s.dir, quiet)
	if err != nil {
		return err
	}
	defer func() { err = errors.Join(err, st.Close()) }()
	s.Index, s.cluster, s.layout, s.time, s.catalog = st.Applied(), st.ClusterID(), st.Share(), st.Time(), st.CatalogVersion()
	switch {
	case s.Index == 0:
		return ErrNoData
	case !st.Member():
		return ErrNotOnStream
	}
	if damaged, err := st.Scrub(func(int) error { return ctx.Err() }); err != nil {
		return err
	} else if len(damaged) > 0 {
		return damaged[0]
	}
	return errors.Join(read(&s.mark, st.LogMark), read(&s.numbering, st.Numbering), read(&s.written, st.Written), read(&s.tables, st.Tables),
		read(&s.imports, st.Imports), read(&s.feeds, st.Feeds), read(&s.slots, st.Slots))
}

func read[T any](to *T, from func() (T, error)) (err error) {
	*to, err = from()
	return err
}

// newest returns the first copy with the highest index, or nil.
func (s *Shares) newest() (found *Share) {
	for _, c := range s.Chosen {
		if c != nil && (found == nil || c.Index > found.Index) {
			found = c
		}
	}
	return found
}

// level reports whether two copies have applied the same records.
func (s *Share) level(other *Share) bool {
	return s.Index == other.Index && (s.mark == other.mark || s.mark == "" || other.mark == "")
}

// owner returns the shard that holds a subject's reports, as of this copy.
func (s *Share) owner(subject string) int {
	slot, renamed := s.slots[subject]
	if !renamed {
		slot = protocol.SlotOf(subject)
	}
	return s.layout.Owner(slot)
}
