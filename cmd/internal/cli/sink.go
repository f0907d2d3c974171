package cli

import (
	"context"
	"crypto/rand"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"os/user"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"github.com/cockroachdb/pebble/v2/vfs"

	"github.com/kamaitachi/kamaitachi/client"
	"github.com/kamaitachi/kamaitachi/conf"
	"github.com/kamaitachi/kamaitachi/internal/base/pause"
	"github.com/kamaitachi/kamaitachi/internal/base/suggest"
	"github.com/kamaitachi/kamaitachi/internal/data/dataset"
	"github.com/kamaitachi/kamaitachi/internal/data/dataset/importer"
	"github.com/kamaitachi/kamaitachi/internal/data/dataset/sqldb"
	"github.com/kamaitachi/kamaitachi/internal/data/filekind"
	"github.com/kamaitachi/kamaitachi/internal/query/logstep"
	"github.com/kamaitachi/kamaitachi/internal/security/credentials"
	"github.com/kamaitachi/kamaitachi/internal/sys/private"
	"github.com/kamaitachi/kamaitachi/protocol"
	"github.com/kamaitachi/kamaitachi/server"
	"github.com/kamaitachi/kamaitachi/server/engine"
	"github.com/kamaitachi/kamaitachi/server/store"
)

// destination is the destination of an import: a running node, or the data directory of a stopped
// one.
type destination interface {
	importer.Sink
	undoer
	feed(ctx context.Context, w *protocol.FeedWrite) error
	tables(ctx context.Context) ([]*protocol.Table, error)
	stored(ctx context.Context, q *protocol.Period, res *protocol.Result) error
	expired(ctx context.Context, dry *protocol.Remove) (protocol.Removed, error)
	limit(ctx context.Context, limits *importer.Limits) error // adds what is known of its limits
	sync() error                                              // makes all writes durable
	close() error
}

// tableOf returns the table of a flag, by number or name. With create an unknown name is a new
// table.
func tableOf(ctx context.Context, d destination, ref string, create bool) (protocol.Table, error) {
	tables, err := d.tables(ctx)
	if err != nil {
		return protocol.Table{}, err
	}
	at, err := findTable(tables, ref)
	switch {
	case err == nil:
		return *tables[at], nil
	case create:
		return newTable(ref)
	}
	return protocol.Table{}, err
}

// findTable returns the index of a table by its number or name.
func findTable(tables []*protocol.Table, ref string) (int, error) {
	known := make([]string, 0, len(tables))
	for at, t := range tables {
		if t.Name == ref || fmt.Sprint(t.Number) == ref {
			return at, nil
		}
		known = append(known, t.Name)
	}
	return 0, unknownTable(ref, known)
}

// newTable returns a table that an import creates. Its name is checked before a file is, so that a
// dry run says what would be refused.
func newTable(name string) (protocol.Table, error) {
	if err := protocol.CheckName(name); err != nil {
		return protocol.Table{}, fmt.Errorf("%q cannot be the name of a new table: %w", name, err)
	}
	if strings.Trim(name, "0123456789") == "" {
		return protocol.Table{}, fmt.Errorf("there is no table number %s, and the name of a new table cannot consist only of digits", name)
	}
	return protocol.Table{Name: name}, nil
}

// unknownTable returns the error about an unknown table, with the known ones.
func unknownTable(ref string, known []string) error {
	return fmt.Errorf("%w %q; the tables are %s%s", errUnknownTable, ref, strings.Join(known, ", "),
		suggest.Hint(ref, slices.Values(known)))
}

// importSink is a destination that marks its puts with the id of one import.
type importSink struct {
	destination
	id      protocol.ImportID
	source  string
	wrote   atomic.Bool // a put succeeded, or may have
	support undoSupport
}

func newImportSink(d destination, path string) *importSink {
	m := &importSink{destination: d, source: sourceOf(path)}
	rand.Read(m.id[:]) // never fails: it ends the process instead
	return m
}

// sourceOf describes the source of an import: file, user and host.
func sourceOf(path string) string {
	text := path
	if path == dataset.Stdin {
		text = "standard input"
	} else if whole, err := filepath.Abs(path); err == nil && !sqldb.IsURL(path) {
		text = whole
	}
	if who, err := user.Current(); err == nil {
		text += " by " + who.Username
	}
	if host, err := os.Hostname(); err == nil {
		text += " on " + host
	}
	if protocol.CheckText(text) != nil {
		return "a file whose name is no text"
	}
	return text
}

// remote writes through the SDK.
type remote struct{ c *client.Client }

// importTimeout bounds one write of an import. The node may be busy.
const importTimeout = time.Minute

func openRemote(ctx context.Context, addr string) (*remote, error) {
	c, err := client.Connect(ctx, client.Options{Addresses: credentials.List(addr), Name: "kamaitachi import", Timeouts: client.Timeouts{Request: importTimeout}})
	if err != nil {
		return nil, err
	}
	return &remote{c}, nil
}

// overloadPause is how long an import waits before it repeats what the node had no time for.
const overloadPause = 200 * time.Millisecond

// patiently repeats a request that the node refuses because it has too much to do, and so has not
// begun. An import has time, and is often what keeps the node busy.
func patiently(ctx context.Context, ask func() error) error {
	for began := time.Now(); ; {
		err := ask()
		if !errors.Is(err, protocol.ErrOverloaded) || time.Since(began) > importTimeout || pause.For(ctx, overloadPause) != nil {
			return err
		}
	}
}

func (r *remote) PutTables(ctx context.Context, w *protocol.PutTables) error {
	return patiently(ctx, func() error {
		_, err := r.c.PutTables(ctx, w)
		return err
	})
}

func (r *remote) PutSubjects(ctx context.Context, w *protocol.PutSubjects) error {
	return patiently(ctx, func() error {
		_, err := r.c.PutSubjects(ctx, w)
		return err
	})
}

func (r *remote) Put(ctx context.Context, w *protocol.Put) error {
	return markNotWritten(patiently(ctx, func() error {
		_, err := r.c.Put(ctx, w)
		return err
	}))
}

// markNotWritten adds importer.ErrNotWritten to the error of a write that certainly failed.
func markNotWritten(err error) error {
	if e, ok := errors.AsType[*client.Error](err); ok && !e.Uncertain() {
		return fmt.Errorf("%w: %w", importer.ErrNotWritten, err)
	}
	return err
}

// stored queries reports. It sees all earlier writes.
func (r *remote) stored(ctx context.Context, q *protocol.Period, res *protocol.Result) error {
	return patiently(ctx, func() error { return r.c.Period(ctx, q, res, client.Linearizable()) })
}

func (r *remote) tables(ctx context.Context) ([]*protocol.Table, error) {
	var catalog protocol.Catalog
	err := patiently(ctx, func() error { return r.c.Catalog(ctx, &catalog) })
	return catalog.Tables, err
}

func (r *remote) sync() error { return nil } // each was when it was acknowledged

func (r *remote) close() error { return r.c.Close() }

// local writes into a data directory without a node. It syncs once for each file: an import that
// ends early is repeated.
type local struct {
	store  *store.Store
	mu     sync.Mutex // guards the rest while writes are in flight
	engine *engine.Engine
	since  protocol.Instant // of the engine's options
	loads  int              // how often an engine was opened
}

// openLocal opens a data directory. With check nothing is created: a missing or empty directory is
// replaced by one in memory.
func openLocal(dir string, check bool) (*local, error) {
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
	l := &local{store: st}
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

// write applies a write as the next log entry.
func (l *local) write(w *protocol.Write) error {
	w.Time = time.Now().Unix()
	l.mu.Lock()
	defer l.mu.Unlock()
	if err := l.cover(w); err != nil {
		return fmt.Errorf("%w: %w", importer.ErrNotWritten, err)
	}
	if w.Remove == nil { // nothing waits for a delete here, but a new import may need steps
		steps := logstep.Log{Allowed: func(string) bool { return true }, Append: l.applyStep}
		if _, err := l.engine.Divide(context.Background(), w, steps); err != nil {
			return fmt.Errorf("%w: %w", importer.ErrNotWritten, err)
		}
	}
	outcomes, err := l.engine.Apply(l.engine.Applied()+1, []*protocol.Write{w})
	if err == nil && outcomes[0] != nil {
		return fmt.Errorf("%w: %w", importer.ErrNotWritten, outcomes[0])
	}
	for table, left := l.engine.Backlog(); left && err == nil; table, left = l.engine.Backlog() {
		err = l.applyStep(&protocol.Write{Time: w.Time, Remove: &protocol.Remove{Kind: protocol.RemoveExpired, Table: table}})
	}
	return err
}

// applyStep applies a write that the engine has asked for.
func (l *local) applyStep(w *protocol.Write) error {
	outcomes, err := l.engine.Apply(l.engine.Applied()+1, []*protocol.Write{w})
	return errors.Join(err, outcomes[0])
}

func (l *local) PutTables(_ context.Context, w *protocol.PutTables) error {
	l.mu.Lock()
	// If the write is invalid for another reason, applying it reports that.
	w, _ = makingWay(l.engine.Catalog().Tables, w, func(w *protocol.PutTables) error { return l.engine.Check(&protocol.Write{Tables: w}) })
	l.mu.Unlock()
	return l.write(&protocol.Write{Tables: w})
}

func (l *local) PutSubjects(_ context.Context, w *protocol.PutSubjects) error {
	return l.write(&protocol.Write{Subjects: w})
}

func (l *local) Put(_ context.Context, w *protocol.Put) error {
	return l.write(&protocol.Write{Put: w})
}

func (l *local) stored(_ context.Context, q *protocol.Period, res *protocol.Result) error {
	e, err := l.engineFrom(q.Range.From)
	if err != nil {
		return err
	}
	return e.Query(q, res)
}

func (l *local) tables(context.Context) ([]*protocol.Table, error) {
	return l.engine.Catalog().Tables, nil
}

// sync makes all writes durable by a synced commit.
func (l *local) sync() error {
	b := l.store.NewBatch()
	return notDurable(errors.Join(b.Commit(l.store.Applied(), true), b.Close()))
}

func (l *local) close() error { return notDurable(l.store.Close()) }

func notDurable(err error) error {
	if err != nil {
		return fmt.Errorf("the written data may not be durable; import it again: %w", err)
	}
	return nil
}
