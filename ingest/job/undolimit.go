package job

import (
	"context"
	"errors"
	"fmt"
	"time"

	"github.com/kamaitachi/kamaitachi/ingest/importer"
	"github.com/kamaitachi/kamaitachi/protocol"
)

// ErrUndoLimit means that an import would overwrite values for good, without Options.NoUndo.
var ErrUndoLimit = errors.New("the import could not be undone")

// undoLimit follows how much of its limit the undo of a job has used.
type undoLimit struct {
	budget importer.UndoBudget
	own    int // The bytes that a shard keeps for one import.
	total  int // The bytes that it keeps for all imports.

	shards int // The number of shards that share the records; 0 until the first file.
	limit  int // The bytes that the other imports leave to this import on each shard.
	used   int // The bytes of the earlier files on the fullest shard.

	// listErr is why the destination did not list its imports, at the time listFailed. The forecast
	// does not ask again.
	listErr    error
	listFailed time.Time
}

// relistAfter is the time after a failed list of imports at which the end of the import asks again.
// Each attempt waits for a shard that is down, which would double the time of a short import.
const relistAfter = 30 * time.Second

// listImports returns the destination's imports, or the error of a recent attempt.
func (j *Job) listImports(ctx context.Context) ([]protocol.Import, error) {
	u := &j.undoLimit
	if u.listErr != nil && time.Since(u.listFailed) < relistAfter {
		return nil, u.listErr
	}
	list, err := j.target.Imports(ctx)
	u.listErr, u.listFailed = err, time.Now()
	return list, err
}

// budgetUndo returns the budget for the undo records of the file.
func (f *file) budgetUndo(ctx context.Context, pass *importer.Options, subjects importer.Lister) *importer.UndoBudget {
	u := &f.undoLimit
	if u.shards == 0 {
		u.shards, u.limit = 1, u.own
		if t := importer.Planned(pass.Table, pass.About); t.Placement == protocol.PlacementSplit {
			u.shards = f.target.Shards(ctx)
		}
		u.budget.Empty = pass.Table.Number == 0 || hasNoReports(ctx, subjects, pass.Table.Name)
	}
	u.used += u.budget.NextFile() / u.shards
	if !u.budget.Empty {
		f.readUndoUse(ctx)
	}
	u.budget.Room, u.budget.Continues = (u.limit-u.used)*u.shards, f.continues()
	u.budget.OnExceed, u.budget.Refuse = f.warnOfUndoLimit, f.undoLimitError
	if f.o.NoUndo {
		u.budget.OnExceed, u.budget.Refuse = func() {}, nil
	}
	return &u.budget
}

// hasNoReports reports whether a table is known to be empty.
func hasNoReports(ctx context.Context, subjects importer.Lister, table string) bool {
	var list protocol.SubjectList
	err := subjects(ctx, &protocol.ListSubjects{Table: table, MinReports: 1, Limit: 1}, &list)
	return err == nil && len(list.Subjects) == 0
}

// readUndoUse replaces the estimates by the destination's own numbers. A restricted user cannot
// list imports, and nobody can while a shard is down; the estimates then remain.
func (f *file) readUndoUse(ctx context.Context) {
	u := &f.undoLimit
	if u.listErr != nil {
		return
	}
	list, err := f.listImports(ctx)
	if err != nil {
		return
	}
	left := u.total
	for i := range list {
		if m := &list[i]; m.ID != f.identity.id {
			left -= m.UndoBytes
		} else if m.Undo == protocol.UndoAvailable {
			u.used = m.UndoBytes
		}
	}
	u.limit = min(u.own, left)
}

// mebibytes returns the room for the import's undo records on all shards.
func (u *undoLimit) mebibytes() int { return max(u.limit, 0) * u.shards >> 20 }

func (f *file) undoLimitError() error {
	remedy := "import smaller files with one command each"
	if f.done > 0 {
		remedy = "import the files from this one on with another command"
	}
	return fmt.Errorf("%w: it overwrites stored values, and with %s its changes exceed the %d MiB that are kept for an undo; %s, "+
		"or take a backup and add -no-undo", ErrUndoLimit, f.path, f.undoLimit.mebibytes(), remedy)
}

// warnOfUndoLimit is for the files that go on: those that are not checked first, and those that
// overwrite no value.
func (f *file) warnOfUndoLimit() {
	lost := "the import cannot be undone"
	if f.done > 0 {
		lost += fmt.Sprintf(", including the %s before this one", countFiles(f.done))
	}
	f.report.Warnf(f.path, "with this file, the changes of the import will probably exceed the %d MiB that are kept for its undo; then %s",
		f.undoLimit.mebibytes(), lost)
}
