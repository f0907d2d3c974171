package destination

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"sync"
	"time"

	"github.com/cockroachdb/pebble/v2/vfs"

	"github.com/kamaitachi/kamaitachi/conf"
	"github.com/kamaitachi/kamaitachi/ingest/importer"
	"github.com/kamaitachi/kamaitachi/internal/data/filekind"
	"github.com/kamaitachi/kamaitachi/internal/data/topics"
	"github.com/kamaitachi/kamaitachi/internal/query/logstep"
	"github.com/kamaitachi/kamaitachi/internal/query/shipped"
	"github.com/kamaitachi/kamaitachi/internal/sys/private"
	"github.com/kamaitachi/kamaitachi/protocol"
	"github.com/kamaitachi/kamaitachi/server"
	"github.com/kamaitachi/kamaitachi/server/engine"
	"github.com/kamaitachi/kamaitachi/server/store"
)

// Local writes into a data directory without a node. It syncs once for each file: an import that
// ends early is repeated.
type Local struct {
	store  *store.Store
	mu     sync.Mutex // guards the rest while writes are in flight
	engine *engine.Engine
	since  protocol.Instant // of the engine's options
	loads  int              // how often an engine was opened
}

// OpenLocal opens a data directory. With check nothing is created: a missing or empty directory is
// replaced by one in memory.
func OpenLocal(dir string, check bool) (*Local, error) {
	if err := filekind.CheckDataDir(dir); err != nil {
		return nil, err
	}
	private.NewFiles()
	o := store.Options{Bulk: true}
	if entries, err := os.ReadDir(dir); check && len(entries) == 0 && (err == nil || errors.Is(err, fs.ErrNotExist)) {
		o.FS = vfs.NewMem()
	}
	st, err := store.Open(dir, o)
	if err != nil {
		return nil, err
	}
	if st.Member() {
		return nil, errors.Join(fmt.Errorf("%s: %w, so its log would miss the import: import into the running cluster with -addr",
			dir, server.ErrMember), st.Close())
	}
	l := &Local{store: st}
	if err := l.load(protocol.At(protocol.MaxTime)); err != nil {
		return nil, errors.Join(err, st.Close())
	}
	if len(l.engine.Catalog().Tables) == 0 {
		tables, err := conf.LoadCatalog("")
		if err == nil {
			err = l.write(&protocol.Write{Tables: &protocol.PutTables{Tables: tables}})
		}
		if err != nil {
			return nil, errors.Join(fmt.Errorf("fill the catalog: %w", err), st.Close())
		}
	}
	return l, nil
}

// CatalogOf returns the catalog of an engine that is open already.
func CatalogOf(e *engine.Engine) Catalog { return &Local{engine: e} }

// write applies a write as the next log entry.
func (l *Local) write(w *protocol.Write) error {
	w.Time, w.Level = time.Now().Unix(), protocol.StrictLevel
	l.mu.Lock()
	defer l.mu.Unlock()
	w, err := l.engine.Localize(w)
	if err == nil {
		err = l.cover(w)
	}
	if err == nil {
		err = l.engine.Admit(context.Background(), w, func(context.Context) error { return nil })
	}
	if err != nil {
		return fmt.Errorf("%w: %w", importer.ErrNotWritten, err)
	}
	if w.Remove == nil { // nothing waits for a delete here, but a new import may need steps
		steps := logstep.Log{Append: l.applyStep}
		if _, err := l.engine.Divide(context.Background(), w, steps); err != nil {
			return fmt.Errorf("%w: %w", importer.ErrNotWritten, err)
		}
	}
	outcomes, err := l.engine.Apply(l.engine.Applied()+1, []*protocol.Write{w})
	if err == nil && outcomes[0] != nil {
		return fmt.Errorf("%w: %w", importer.ErrNotWritten, outcomes[0])
	}
	for table, left := l.engine.Backlog(); left && err == nil; table, left = l.engine.Backlog() {
		err = l.applyStep(&protocol.Write{Time: w.Time, Level: w.Level, Remove: &protocol.Remove{Kind: protocol.RemoveExpired, Table: table}})
	}
	return err
}

// applyStep applies a write that the engine has asked for.
func (l *Local) applyStep(w *protocol.Write) error {
	outcomes, err := l.engine.Apply(l.engine.Applied()+1, []*protocol.Write{w})
	return errors.Join(err, outcomes[0])
}

func (l *Local) PutTables(ctx context.Context, w *protocol.PutTables) error {
	w, err := withStoredSplits(ctx, l, w)
	if err != nil {
		return err
	}
	l.mu.Lock()
	// If the write is invalid for another reason, applying it reports that.
	w, _ = shipped.MakeWay(l.engine.Catalog().Tables, w, func(w *protocol.PutTables) error { return l.engine.Check(&protocol.Write{Tables: w}) })
	l.mu.Unlock()
	return l.write(&protocol.Write{Tables: w})
}

func (l *Local) PutSubjects(ctx context.Context, w *protocol.PutSubjects) error {
	_, err := topics.Put(ctx, w, topics.Destination{
		Read: func(context.Context, *protocol.PutSubjects) (topics.Stored, error) { return l.storedSubject, nil },
		Write: func(_ context.Context, w *protocol.PutSubjects) (uint64, error) {
			return 0, l.write(&protocol.Write{Subjects: w})
		},
	})
	return err
}

// storedSubject holds the lock, because a concurrent write may replace the engine.
func (l *Local) storedSubject(key string) (*protocol.Subject, []protocol.SubjectVersion) {
	l.mu.Lock()
	defer l.mu.Unlock()
	return l.engine.StoredSubject(key)
}

func (l *Local) Put(_ context.Context, w *protocol.Put) error {
	return l.write(&protocol.Write{Put: w})
}

func (l *Local) Stored(_ context.Context, q *protocol.Period, res *protocol.Result) error {
	e, err := l.engineFrom(q.Range.From)
	if err != nil {
		return err
	}
	return e.Query(q, res)
}

func (l *Local) Tables(context.Context) ([]*protocol.Table, error) {
	return l.engine.Catalog().Tables, nil
}

// Sync makes all writes durable by a synced commit.
func (l *Local) Sync() error {
	b := l.store.NewBatch()
	return notDurable(errors.Join(b.Commit(l.store.Applied(), true), b.Close()))
}

func (l *Local) Close() error { return notDurable(l.store.Close()) }

func notDurable(err error) error {
	if err != nil {
		return fmt.Errorf("the written data may not be durable; import it again: %w", err)
	}
	return nil
}

func (l *Local) Feed(_ context.Context, w *protocol.FeedWrite) error {
	return l.write(&protocol.Write{Feed: w})
}

func (l *Local) Feeds(context.Context) ([]protocol.Feed, error) { return l.engine.Feeds().Feeds, nil }

func (l *Local) Limit(_ context.Context, limits *importer.Limits) error {
	limits.Subjects = func(_ context.Context, q *protocol.ListSubjects, list *protocol.SubjectList) error {
		return l.subjects(q, list)
	}
	return nil
}

// Shards returns 1, because a data directory that is open for imports belongs to no cluster.
func (l *Local) Shards(context.Context) int { return 1 }

func (l *Local) Expired(_ context.Context, w *protocol.Remove) (protocol.Removed, error) {
	return l.engine.Preview(&protocol.Write{Remove: w})
}

func (l *Local) Imports(context.Context) ([]protocol.Import, error) {
	return l.engine.Imports().Imports, nil
}

func (l *Local) Undo(_ context.Context, id protocol.ImportID, dry bool) (protocol.Removed, error) {
	w := &protocol.Write{Level: protocol.StrictLevel, Remove: &protocol.Remove{Kind: protocol.RemoveImport, Import: id, Undo: true}}
	if err := l.engine.Check(w); err != nil {
		return protocol.Removed{}, err
	}
	if dry {
		l.mu.Lock()
		defer l.mu.Unlock()
		if err := l.cover(w); err != nil {
			return protocol.Removed{}, err
		}
		return l.engine.Preview(w)
	}
	if err := l.write(w); err != nil {
		return protocol.Removed{}, err
	}
	w.Removed.Index = l.engine.Applied()
	return w.Removed, l.Sync()
}
