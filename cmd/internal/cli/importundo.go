package cli

import (
	"context"
	"errors"
	"fmt"
	"io"
	"os"

	"github.com/kamaitachi/kamaitachi/ingest/destination"
	"github.com/kamaitachi/kamaitachi/internal/data/times"
	"github.com/kamaitachi/kamaitachi/protocol"
)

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
	var d destination.Target
	if i.db == "" {
		d, err = destination.OpenRemote(ctx, i.addr)
	} else if _, err = os.Stat(i.db); err == nil {
		d, err = destination.OpenLocal(i.db, true)
	}
	if err != nil {
		return err
	}
	if !i.list {
		return errors.Join(undoImport(ctx, s, d, id, confirmation{dry: i.options.DryRun, yes: i.options.Yes}), d.Close())
	}
	list, err := d.Imports(ctx)
	if err == nil {
		printImports(s.Out, list)
	}
	return errors.Join(err, d.Close())
}

// undoImport counts what an undo would change, asks for confirmation, and undoes the import.
func undoImport(ctx context.Context, s Streams, u destination.Undoer, id protocol.ImportID, c confirmation) error {
	would, err := u.Undo(ctx, id, true)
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
	did, err := u.Undo(ctx, id, false)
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
