package job

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"maps"
	"os"
	"time"

	"github.com/kamaitachi/kamaitachi/ingest/dataset"
	"github.com/kamaitachi/kamaitachi/ingest/destination"
	"github.com/kamaitachi/kamaitachi/ingest/formats/files"
	"github.com/kamaitachi/kamaitachi/ingest/importer"
	"github.com/kamaitachi/kamaitachi/ingest/sample/generator"
	"github.com/kamaitachi/kamaitachi/internal/query/byname"
	"github.com/kamaitachi/kamaitachi/protocol"
)

// file is the import of one argument.
type file struct {
	*Job
	path        string
	stdin       io.Reader
	definitions fileDefinitions
	migration   *migration // It is nil unless the file is a database of the legacy server.
}

// load finds the table and the mapping of the file, and imports it.
func (f *file) load(ctx context.Context) (err error) {
	table, err := destination.TableOf(ctx, f.target, f.o.Table, f.o.Create)
	if errors.Is(err, destination.ErrUnknownTable) {
		return fmt.Errorf("%w; -create creates it", err)
	}
	if err != nil {
		return err
	}
	o := dataset.SourceOptions{Create: f.o.Create, Live: !f.o.Mirror && !f.o.DryRun, OnNote: f.noteOnce}
	if o.Mapping, err = f.reading(); err != nil {
		return err
	}
	if o.Edit, err = f.rekeying(ctx, o.Mapping); err != nil {
		return err
	}
	if f.readsTwice(o.Mapping) {
		if f.stdin, err = f.rereadable(ctx, f.path, f.stdin); err != nil {
			return err
		}
	}
	layout := f.o.Layout.With(o.Mapping)
	if err := f.planMigration(ctx, o.Mapping, &table, &layout); err != nil {
		return err
	}
	err = f.loadInto(ctx, table, layout, o)
	if errors.Is(err, errSpooled) {
		return f.load(ctx)
	}
	return err
}

// readsTwice reports whether the import needs a copy of a stream.
func (j *Job) readsTwice(m *dataset.Mapping) bool {
	form := m.Form()
	return j.o.Check || j.o.hasLegacyFlag() || m.Adjusted() != nil || form.Format == dataset.FormatSQLite && form.Query == ""
}

// loadInto imports the file into a table, which may be new.
func (f *file) loadInto(ctx context.Context, table protocol.Table, layout Layout, o dataset.SourceOptions) (err error) {
	pass := importer.Options{MaxErrors: f.o.MaxErrors, Replace: f.o.Replace, InFlight: InFlight,
		Mapping: o.Mapping, Indicators: map[string]protocol.Indicator{},
		Stored: f.target.Stored, Instants: f.target.Stored, OnReject: f.report.Reject, AfterOthers: f.followsWrites()}
	if f.migration != nil {
		maps.Copy(pass.Indicators, f.migration.indicators)
	}
	if o.Mapping != nil {
		f.definitions.offered = o.Mapping.Formulas()
		o.Mapping.Describe(&table)
	}
	if err := layout.Apply(&table); err != nil {
		return err
	}
	if err := f.shareSplits(ctx, o.Mapping, &table); err != nil {
		return err
	}
	f.definitions.isNew = f.created != nil && table.Number != 0
	if f.created != nil && table.Number == 0 {
		table, pass.Survey = importer.Planned(table, &f.created.described), &f.created.survey
	}
	o.Table, pass.Table = table, table
	if pass.About, err = f.o.About(table.Name); err != nil {
		return err
	}
	o.Expect(pass.About)
	if err := f.restoreAsTraded(ctx, &o, &pass); err != nil {
		return err
	}
	if err := f.stateIntent(ctx, &o, &pass); err != nil {
		return err
	}
	if !f.o.Yes {
		pass.StoredAtEnd = f.target.Stored
	}
	pass.MayDescribe = func(d *importer.Described) error { return f.mayDescribe(ctx, d) }
	pass.Latest = &f.latest
	if table.Number == 0 && table.Series == "" {
		f.types.wanted = true
	}
	defer f.latest.NextFile()
	f.table, pass.OnBatch = table.Name, f.noteBatch
	write := f.transfer
	if f.o.Mirror {
		write = f.mirrorFile
	}
	return f.locateConflict(ctx, write(ctx, o, pass), o)
}

// noteOnce prints a note, unless an earlier file or pass has had it.
func (f *file) noteOnce(text string) {
	if !f.said[text] {
		f.said[text] = true
		f.report.Infof(f.path, "note: %s", text)
	}
}

// warnOnce prints the first warning about a topic.
func (f *file) warnOnce(topic, format string, args ...any) {
	if !f.said[topic] {
		f.said[topic] = true
		f.report.Warnf(f.path, format, args...)
	}
}

// noteBatch keeps leads for CheckClaims and describePeriods.
func (f *file) noteBatch(put *protocol.Put) {
	if !f.o.DryRun {
		f.written.Add(put)
		f.types.add(put)
	}
}

// transfer checks and writes the rows of a file, and reports the outcome.
func (f *file) transfer(ctx context.Context, o dataset.SourceOptions, pass importer.Options) error {
	limits, err := f.limitsFor(ctx)
	if err != nil {
		return err
	}
	retained, err := newRetainedImport(ctx, f.target, &pass)
	if err != nil {
		return err
	}
	pass.Undo = f.budgetUndo(ctx, &pass, limits.Subjects)
	var read importer.Kept
	began := time.Now()
	if f.checksFirst() {
		check := pass
		check.OnBatch, check.Forecast = nil, pass.Stored
		check.DryRun, check.Stored, check.Keep, check.Limits = true, nil, &read, limits
		checked, columns, err := f.pass(ctx, f.target, "check", o, check)
		f.report.EndRejects(f.path)
		if err = cmp.Or(err, retained.admit(checked.Days)); err != nil {
			return err // it says how far the check came
		}
		o.Columns, pass.OnReject = columns, nil // the check has reported bad rows
		pass.Unique = checked.Unique()
		if pass.Intent != nil {
			pass.Intent.Checked = true
		}
	} else if f.o.DryRun {
		pass.Limits = limits
	}
	if err := f.migration.begin(ctx); err != nil {
		return err
	}
	pass.DryRun, pass.Pace = f.o.DryRun, limits.Pace
	sink := f.identity.sink(retained.before(f.target))
	sink.copies = f.migration != nil
	var sum importer.Summary
	if read.Whole() {
		sum, err = f.write(ctx, sink, &read, pass)
	} else {
		sum, _, err = f.pass(ctx, sink, "", o, pass)
		f.report.EndRejects(f.path)
	}
	if errors.Is(err, errSpooled) {
		return err
	}
	err = cmp.Or(err, f.target.Sync())
	sum.Elapsed = time.Since(began)
	f.summarize(&pass.Table, &sum, err)
	if err == nil {
		err = retained.finish(f.report, f.path, sum.Days)
	}
	if err == nil && !f.o.DryRun {
		err = f.definitions.write(ctx, f.report, f.target, f.path, pass.Table.Name)
	}
	return f.suggestCheck(err, sink.wrote.Load() || sum.Prefix.Rows > 0 || len(sum.Created) > 0)
}

// summarize reports the outcome of the file.
func (f *file) summarize(t *protocol.Table, sum *importer.Summary, err error) {
	if f.o.Layout.Amendments != "" { // The user has chosen the rule.
		sum.Hiding = ""
	}
	f.report.Summary(f.path, t, sum, err)
}

// reading returns the mapping of a file, with the flags that say how it is read; nil = it is
// canonical.
func (j *Job) reading() (*dataset.Mapping, error) {
	if j.o.Map == "" && len(j.o.Words) == 0 {
		return nil, nil
	}
	return dataset.ReadMapping(j.o.Map, j.o.Words)
}

// pass reads a file once. It also returns the columns of its values.
func (f *file) pass(ctx context.Context, to destination.Target, what string, o dataset.SourceOptions,
	pass importer.Options) (sum importer.Summary, columns []string, err error) {
	o.Indicators = pass.Indicators
	o.OnWarning = func(text string) { f.report.Warnf(f.path, "%s", text) }
	pass.OnWarning = o.OnWarning
	if f.o.Create && pass.About == nil {
		o.OnAbout = func(t *protocol.Table) { pass.About = byname.Renamed(t, pass.Table.Name) }
	}
	label := f.path
	if what != "" {
		label = what + " " + f.path
	}
	meter := f.report.Meter(label)
	var src *files.File
	o.OnRead = func(rows int) { // before the first report
		done, total := src.Progress()
		meter.Show(rows, done, total, 0)
	}
	if src, err = f.sources.open(ctx, f.stdin, f.report, f.path, o); err != nil {
		return sum, nil, err
	}
	defer src.Close()
	if err := f.attach(ctx, src); err != nil {
		return sum, nil, err
	}
	if first := what != "" || !f.checksFirst(); first && src.Note() != "" {
		f.report.Infof(f.path, "%s", src.Note())
	}
	pass.OnProgress = func(p importer.Progress) { meter.Show(p.Rows, p.Done, p.Total, p.Rejected) }
	if err := f.definitions.describe(ctx, f.target, &pass); err != nil {
		return sum, nil, err
	}
	pass.OnFirstRow = func(subject string) {
		if generator.IsMarket(src.Columns(), subject) && o.Mapping.Empty() && pass.About == nil {
			f.definitions.offered, f.definitions.optional = generator.Formulas(), true
		}
	}
	if m, ok := to.(*mirrorRun); ok {
		sum, err = m.run(ctx, src, pass)
	} else {
		sum, err = importer.Import(ctx, src, to, pass)
	}
	meter.Finish()
	if pass.About != nil { // An export is copied as it is, also if its table has no series.
		f.types.wanted = false
	}
	return sum, src.Columns(), err
}

// write imports what the check of a file has kept.
func (f *file) write(ctx context.Context, to destination.Target, read *importer.Kept, o importer.Options) (importer.Summary, error) {
	meter := f.report.Meter(f.path)
	defer meter.Finish()
	o.OnProgress = func(p importer.Progress) { meter.Show(p.Rows, p.Done, p.Total, p.Rejected) }
	return read.Import(ctx, to, o)
}

// InFlight is the number of concurrent writes of an import: enough for the group commit of
// the log.
const InFlight = 8

// checksFirst reports whether a file is checked in full before its first row is written.
func (f *file) checksFirst() bool {
	return !f.o.Partial && (f.o.Check || f.migration != nil || readableTwice(f.path))
}

// suggestCheck adds the remedy to the error of a stream that was written in part.
func (f *file) suggestCheck(err error, wrote bool) error {
	if err == nil || !wrote || f.o.DryRun || f.o.Partial || f.checksFirst() {
		return err
	}
	return fmt.Errorf("%w; a pipe is written as it is read: -check checks all of it before anything is written", err)
}

// readableTwice reports whether path can be read twice: a regular file, not standard input or a
// pipe.
func readableTwice(path string) bool {
	info, err := os.Stat(path)
	return path != dataset.Stdin && (err != nil || info.Mode().IsRegular())
}
