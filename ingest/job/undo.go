package job

import (
	"context"
	"crypto/rand"
	"errors"
	"fmt"
	"os"
	"os/user"
	"path/filepath"
	"slices"
	"sync/atomic"

	"github.com/kamaitachi/kamaitachi/ingest/dataset"
	"github.com/kamaitachi/kamaitachi/ingest/destination"
	"github.com/kamaitachi/kamaitachi/ingest/formats/sqldb"
	"github.com/kamaitachi/kamaitachi/ingest/importer"
	"github.com/kamaitachi/kamaitachi/internal/base/shellword"
	"github.com/kamaitachi/kamaitachi/protocol"
)

// importIdentity is what all writes of one import share.
type importIdentity struct {
	id      protocol.ImportID
	source  string
	reused  []string     // These former keys are taken by new subjects.
	written atomic.Bool  // A write of any file succeeded, or may have.
	current *importSink  // It is nil until the current file begins to write.
	reports atomic.Int64 // This many reports were in the writes that succeeded.
}

func newImportIdentity(paths, reused []string) *importIdentity {
	i := &importIdentity{source: sourceOf(paths), reused: reused}
	rand.Read(i.id[:]) // never fails: it ends the process instead
	return i
}

// importSink is the destination of one file. It marks its writes with the ID of the import.
type importSink struct {
	destination.Target
	*importIdentity
	wrote atomic.Bool // A write of this file succeeded, or may have.
	// copies says that the table is to have the reports of the source as they are, as for a mirror
	// or a legacy database, even if the node takes one for a correction without a declare date.
	copies bool
}

func (i *importIdentity) sink(d destination.Target) *importSink {
	i.current = &importSink{Target: d, importIdentity: i}
	return i.current
}

func (i *importSink) noteWritten() {
	i.wrote.Store(true)
	i.written.Store(true)
}

func countFiles(n int) string {
	if n == 1 {
		return "1 file"
	}
	return fmt.Sprintf("%d files", n)
}

// sourceOf describes the source of an import: its first file, the number of others, user and host.
func sourceOf(paths []string) string {
	path := paths[0]
	text := path
	if path == dataset.Stdin {
		text = "standard input"
	} else if whole, err := filepath.Abs(path); err == nil && !sqldb.IsURL(path) {
		text = whole
	}
	if len(paths) > 1 {
		text += " and " + countFiles(len(paths)-1) + " more"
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

// Put writes reports with the id and source of the import.
func (i *importSink) Put(ctx context.Context, w *protocol.Put) error {
	w.Import, w.Source, w.Undoable = i.id, i.source, true
	names := func(key string) bool {
		return slices.ContainsFunc(w.Reports, func(r protocol.Report) bool { return r.Subject == key })
	}
	err := i.reusingKeys(ctx, names, func() error { return i.Target.Put(ctx, w) })
	if i.copies && protocol.IsAmbiguous(err) {
		err = i.Feed(ctx, &protocol.FeedWrite{Put: *w})
	}
	if err == nil {
		i.reports.Add(int64(len(w.Reports)))
	}
	i.noteOutcome(err)
	return err
}

// reusingKeys sends a write. If a former key gets it rejected, it creates the subjects of the
// reused keys that the write names, and sends the write again.
func (i *importSink) reusingKeys(ctx context.Context, names func(key string) bool, send func() error) error {
	err := send()
	if !protocol.IsFormerKeyWrite(err) {
		return err
	}
	created := &protocol.PutSubjects{Import: i.id, Source: i.source, ReuseKeys: true}
	for _, key := range i.reused {
		if names(key) {
			created.Subjects = append(created.Subjects, protocol.SubjectUpdate{Subject: protocol.Subject{Key: key}})
		}
	}
	if len(created.Subjects) == 0 {
		return err
	}
	if err := i.Target.PutSubjects(ctx, created); err != nil {
		return err
	}
	i.noteWritten()
	return send()
}

// noteOutcome notes a write of reports, unless it has certainly failed.
func (i *importSink) noteOutcome(err error) {
	if !errors.Is(err, importer.ErrNotWritten) {
		i.noteWritten()
	}
}

// PutSubjects writes attributes with the id and source of the import.
func (i *importSink) PutSubjects(ctx context.Context, w *protocol.PutSubjects) error {
	marked := *w
	marked.Import, marked.Source = i.id, i.source
	names := func(key string) bool {
		return slices.ContainsFunc(w.Subjects, func(u protocol.SubjectUpdate) bool { return u.Key == key })
	}
	err := i.reusingKeys(ctx, names, func() error { return i.Target.PutSubjects(ctx, &marked) })
	if err == nil {
		i.noteWritten()
	}
	return err
}

// importedFiles names the files that the ID of the import covers. A file that has failed counts if
// a part of it was written.
func (j *Job) importedFiles() string {
	if len(j.paths) == 1 {
		return j.paths[0]
	}
	n := j.done
	if sink := j.identity.current; sink != nil && sink.wrote.Load() {
		n++
	}
	if n < len(j.paths) {
		return fmt.Sprintf("%d of %d files", n, len(j.paths))
	}
	return countFiles(n)
}

// reportUndo gives the id of an import that wrote something, and how to undo it or why that is not
// possible. After a failure it asks the destination, which may be unreachable, only if the undo has
// probably exceeded its limit.
func (j *Job) reportUndo(ctx context.Context, failed bool) {
	i, report, path := j.identity, j.report, j.importedFiles()
	if !i.written.Load() {
		return
	}
	state := protocol.UndoAvailable
	if !failed || j.undoLimit.budget.Exceeded() {
		list, err := j.listImports(ctx)
		if at := slices.IndexFunc(list, func(m protocol.Import) bool { return m.ID == i.id }); at >= 0 {
			state = list[at].Undo
			if sent := int(i.reports.Load()); list[at].Reports < sent {
				report.Warnf(path, "newer imports displaced the record of this one while it ran, so its undo covers only the last %d of %d reports; "+
					"a table keeps %d imports, so run fewer at a time", list[at].Reports, sent, protocol.MaxImports)
			}
		} else if err != nil && !errors.Is(err, protocol.ErrForbidden) { // a user of some tables can neither list nor undo
			report.Warnf(path, "could not check that the import can be undone: %v", err)
		}
	}
	if state == protocol.UndoAvailable {
		report.Infof(path, "import %s; kamaitachi import -undo %s undoes it", i.id, shellword.Quote(i.id.String()))
		return
	}
	report.Infof(path, "import %s; it cannot be undone: %s; kamaitachi delete -import %s deletes only the reports that it created",
		i.id, state.Reason(), shellword.Quote(i.id.String()))
}
