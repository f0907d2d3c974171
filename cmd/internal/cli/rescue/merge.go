package rescue

import (
	"context"
	"errors"
	"fmt"
	"os"

	"github.com/kamaitachi/kamaitachi/protocol"
	"github.com/kamaitachi/kamaitachi/server/backup"
	"github.com/kamaitachi/kamaitachi/server/store"
)

// Shares at one index merge into exactly the state of the cluster. Otherwise the goal is a valid
// store that loses no report which may still be wanted:
//
//  1. The newest shares are merged. They decide the catalog, the subjects and the unsplit tables.
//  2. Each other share adds its reports of split tables (graft.go).
//  3. Records that would claim a complete state are removed or set back: imports and feeds.

// Backup merges the copies, whatever Compare has found, and writes the backup. program is the
// version of this program. It uses the copies up.
func (s *Shares) Backup(ctx context.Context, program string) (backup.Meta, error) {
	scratch, err := s.newPath()
	if err != nil {
		return backup.Meta{}, err
	}
	return backup.Save(s.path, program, sourceFunc(func(dir string) error {
		err := s.merge(ctx, dir)
		for _, c := range s.Chosen {
			if c != nil {
				err = errors.Join(err, os.RemoveAll(c.dir)) // makes room for the archive
			}
		}
		return errors.Join(err, ctx.Err())
	}), scratch)
}

// sourceFunc is a backup.Source.
type sourceFunc func(dir string) error

func (s sourceFunc) Checkpoint(dir string) error { return s(dir) }

// merge creates the whole store dst.
func (s *Shares) merge(ctx context.Context, dst string) error {
	newest := s.newest()
	var level []string
	var others []*Share
	for _, c := range s.Chosen {
		if c != nil && c.level(newest) {
			level = append(level, c.dir)
		} else if c != nil {
			others = append(others, c)
		}
	}
	switch len(s.Chosen) {
	case 1:
		return store.Extract(dst, newest.dir, protocol.Share{}, quiet)
	case len(level):
		return store.Merge(dst, level, quiet)
	}
	dir, err := s.newPath()
	if err != nil {
		return err
	}
	if err := store.MergeSome(dir, level, quiet); err != nil {
		return err
	}
	st, err := store.Open(dir, quiet)
	if err != nil {
		return err
	}
	if err = s.complete(ctx, st, others); err == nil {
		err = st.Checkpoint(dst)
	}
	return errors.Join(err, st.Close())
}

// complete adds the other shares to the merged newest ones.
func (s *Shares) complete(ctx context.Context, st *store.Store, others []*Share) error {
	newest := s.newest()
	for _, c := range others {
		g := &graft{to: st, from: c, newest: newest, warnf: s.warnf}
		if err := g.run(ctx); err != nil {
			return fmt.Errorf("add shard %d, from %s: %w", c.layout.Shard, c.From, err)
		}
	}
	assigned, err := st.ImportTables()
	if err != nil {
		return err
	}
	return commit(st, func(b *store.Batch) {
		if assigned != nil {
			b.PutImportTables(store.ImportTables{})
		}
		for _, m := range newest.imports {
			b.DeleteJournals(m.ID)
			b.DeleteImport(m.ID)
		}
		for _, f := range newest.splitFeeds() {
			if old, ok := s.oldestFeed(f.Name); ok {
				b.PutFeed(&old)
			} else {
				b.DeleteFeed(f.Name)
			}
		}
	})
}

// oldestFeed returns a record of a feed whose cursor all shards have reached, if there is one.
func (s *Shares) oldestFeed(name string) (protocol.Feed, bool) {
	newest := s.newest()
	oldest := newest
	for _, c := range s.Chosen {
		if c == nil || c.numbering.Epoch != newest.numbering.Epoch || c.Index == newest.Index && !c.level(newest) {
			return protocol.Feed{}, false
		}
		if c.Index < oldest.Index {
			oldest = c
		}
	}
	for _, f := range oldest.feeds {
		if f.Name == name {
			return f, true
		}
	}
	return protocol.Feed{}, false
}

// commit changes a store without advancing its index.
func commit(st *store.Store, fill func(*store.Batch)) error {
	b := st.NewBatch()
	fill(b)
	return errors.Join(b.Commit(st.Applied(), false), b.Close())
}
