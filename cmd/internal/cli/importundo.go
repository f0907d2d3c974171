package cli

import (
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"slices"
	"sync"
	"time"

	"github.com/kamaitachi/kamaitachi/client"
	"github.com/kamaitachi/kamaitachi/internal/data/dataset/importer"
	"github.com/kamaitachi/kamaitachi/internal/data/times"
	"github.com/kamaitachi/kamaitachi/protocol"
)

// undoer lists and undoes imports.
type undoer interface {
	imports(ctx context.Context) ([]protocol.Import, error) // it sees all earlier writes
	undo(ctx context.Context, id protocol.ImportID, dry bool) (protocol.Removed, error)
}

// shardedListTimeout bounds the listing of imports if tables are split. It follows each import, and
// needs all shards, which the import may not have needed.
const shardedListTimeout = 3 * time.Second

// imports takes two requests, since a linearizable listing would wait for a shard that is down.
func (r *remote) imports(ctx context.Context) ([]protocol.Import, error) {
	var catalog protocol.Catalog
	if err := patiently(ctx, func() error { return r.c.Catalog(ctx, &catalog, client.Linearizable()) }); err != nil {
		return nil, err
	}
	timeout := importTimeout
	if slices.ContainsFunc(catalog.Tables, func(t *protocol.Table) bool { return t.Placement == protocol.PlacementSplit }) {
		timeout = shardedListTimeout
	}
	var l protocol.ImportList
	err := patiently(ctx, func() error {
		ctx, cancel := context.WithTimeout(ctx, timeout)
		defer cancel()
		return r.c.Imports(ctx, &l, client.AtLeast(r.c.Applied()))
	})
	return l.Imports, err
}

func (r *remote) undo(ctx context.Context, id protocol.ImportID, dry bool) (protocol.Removed, error) {
	return r.c.UndoImport(ctx, id, dry)
}

func (l *local) imports(context.Context) ([]protocol.Import, error) {
	return l.engine.Imports().Imports, nil
}

func (l *local) undo(_ context.Context, id protocol.ImportID, dry bool) (protocol.Removed, error) {
	w := &protocol.Write{Remove: &protocol.Remove{Kind: protocol.RemoveImport, Import: id, Undo: true}}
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
	return w.Removed, l.sync()
}

// undoSupport finds out with the first write of an import whether its writes can be undoable. They
// cannot until a gateway and all members of the cluster support it.
type undoSupport struct {
	mu       sync.Mutex
	known    bool
	rejected error // why they cannot
}

// send calls write, and once more if it must not be undoable.
func (u *undoSupport) send(write func(undoable bool) error) error {
	u.mu.Lock()
	if u.known {
		u.mu.Unlock()
		return write(u.rejected == nil)
	}
	defer u.mu.Unlock()
	err := write(true)
	if !errors.Is(err, protocol.ErrUnsupported) {
		u.known = err == nil
		return err
	}
	u.known, u.rejected = true, err
	return write(false)
}

// Put writes reports with the id and source of the import.
func (i *importSink) Put(ctx context.Context, w *protocol.Put) error {
	w.Import, w.Source = i.id, i.source
	return i.send(func(undoable bool) error {
		w.Undoable = undoable
		return i.destination.Put(ctx, w)
	})
}

// send sends a write that belongs to the import whether or not it is undoable.
func (i *importSink) send(write func(undoable bool) error) error {
	err := i.support.send(write)
	if !errors.Is(err, importer.ErrNotWritten) {
		i.wrote.Store(true)
	}
	return err
}

// PutSubjects writes attributes, which belong to the import only if it is undoable.
func (i *importSink) PutSubjects(ctx context.Context, w *protocol.PutSubjects) error {
	return i.support.send(func(undoable bool) error {
		marked := *w
		if undoable {
			marked.Import, marked.Source = i.id, i.source
		}
		err := i.destination.PutSubjects(ctx, &marked)
		if undoable && err == nil {
			i.wrote.Store(true)
		}
		return err
	})
}

// printUndo prints the id of an import that wrote something, and how to undo it or why that is not
// possible. After a failure it does not ask the destination, which may be unreachable.
func (i *importSink) printUndo(ctx context.Context, s Streams, path string, failed bool) {
	if !i.wrote.Load() {
		return
	}
	state := protocol.UndoAvailable
	if e, ok := errors.AsType[*protocol.Error](i.support.rejected); ok {
		fmt.Fprintf(s.Err, "%s: warning: imported without undo, because the attempt with it was rejected: %s\n", path, e.Message)
	}
	if i.support.rejected != nil {
		state = protocol.UndoNotRecorded
	} else if !failed {
		list, err := i.imports(ctx)
		if at := slices.IndexFunc(list, func(m protocol.Import) bool { return m.ID == i.id }); at >= 0 {
			state = list[at].Undo
		} else if err != nil && !errors.Is(err, protocol.ErrForbidden) { // a user of some tables can neither list nor undo
			fmt.Fprintf(s.Err, "%s: warning: could not check that the import can be undone: %v\n", path, err)
		}
	}
	if state == protocol.UndoAvailable {
		fmt.Fprintf(s.Out, "%s: import %s; kamaitachi import -undo %[2]s undoes it\n", path, i.id)
		return
	}
	fmt.Fprintf(s.Out, "%s: import %s; it cannot be undone: %s; kamaitachi delete -import %[2]s deletes only the reports that it created\n",
		path, i.id, state.Reason())
}

// runUndo is the command with -undo or -list.
func (i *importFlags) runUndo(ctx context.Context, args []string, s Streams) error {
	id, err := protocol.ParseImportID(i.undo)
	switch {
	case len(args) > 0:
		return usageError("-undo and -list take no file")
	case i.list && i.undo != "":
		return usageError("-undo and -list exclude each other")
	case !i.list && err != nil:
		return usageError("-undo: %v; -list shows the imports", err)
	}
	var d destination
	if i.db == "" {
		d, err = openRemote(ctx, i.addr)
	} else if _, err = os.Stat(i.db); err == nil {
		d, err = openLocal(i.db, true)
	}
	if err != nil {
		return err
	}
	if !i.list {
		return errors.Join(undoImport(ctx, s, d, id, confirmation{dry: i.dryRun, yes: i.yes}), d.close())
	}
	list, err := d.imports(ctx)
	if err == nil {
		printImports(s.Out, list)
	}
	return errors.Join(err, d.close())
}

// undoImport counts what an undo would change, asks for confirmation, and undoes the import.
func undoImport(ctx context.Context, s Streams, u undoer, id protocol.ImportID, c confirmation) error {
	would, err := u.undo(ctx, id, true)
	if err != nil {
		return err
	}
	fmt.Fprintln(s.Out, undoCounts(&would, "would restore", "remove", "leave"))
	switch {
	case c.dry:
		return nil
	case nothing(&would) && would.Restored == 0 && would.RestoredSubjects == 0:
		fmt.Fprintln(s.Out, "nothing to do")
		return nil
	}
	if err := c.confirm(s); err != nil {
		return err
	}
	did, err := u.undo(ctx, id, false)
	switch {
	case err != nil:
		return err
	case did.Repeated:
		_, err = fmt.Fprintf(s.Out, "undone, by log entry %d; the response was lost, so the counts are unknown\n", did.Index)
	default:
		_, err = fmt.Fprintf(s.Out, "%s, by log entry %d\n", undoCounts(&did, "restored", "removed", "left"), did.Index)
	}
	return err
}

func undoCounts(r *protocol.Removed, restore, remove, leave string) string {
	return fmt.Sprintf("%s %d reports and %d subjects, %s %d reports and %d subjects, and %s %d reports and %d subjects because of later writes",
		restore, r.Restored, r.RestoredSubjects, remove, r.Reports, r.Subjects, leave, r.Left, r.LeftSubjects)
}

// printImports lists imports, newest last.
func printImports(w io.Writer, list []protocol.Import) {
	for i := range list {
		m := &list[i]
		more := ""
		if m.Removed > 0 {
			more = fmt.Sprintf(", %d removed", m.Removed)
		}
		if m.Undo != protocol.UndoAvailable {
			more += fmt.Sprintf(", no undo (%s)", m.Undo)
		}
		fmt.Fprintf(w, "%s  %s  %d reports, %d created, %d changed%s  %s\n", m.ID, times.Format(m.First), m.Reports, m.Created, m.Changed,
			more, m.Source)
	}
	if len(list) == 0 {
		fmt.Fprintln(w, "no import can be undone")
	}
}
