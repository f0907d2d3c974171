package job

import (
	"cmp"
	"context"

	"github.com/kamaitachi/kamaitachi/ingest/dataset"
	"github.com/kamaitachi/kamaitachi/ingest/importer"
	"github.com/kamaitachi/kamaitachi/protocol"
)

// mirrorRun is an import with -mirror: the destination of its writes, and its outcome.
type mirrorRun struct {
	*importSink
	options importer.MirrorOptions
	sum     importer.MirrorSummary
}

func (m *mirrorRun) run(ctx context.Context, src dataset.Source, o importer.Options) (_ importer.Summary, err error) {
	m.sum, err = importer.Mirror(ctx, src, m, o, m.options)
	return m.sum.Summary, err
}

// Remove removes reports as a part of the import, so that undoing it restores them.
func (m *mirrorRun) Remove(ctx context.Context, table string, removals []protocol.Removal) error {
	put := protocol.Put{Table: table, Import: m.id, Source: m.source, Undoable: true}
	err := m.Feed(ctx, &protocol.FeedWrite{Removals: removals, Put: put})
	m.noteOutcome(err)
	return err
}

// mirrorFile is transfer with -mirror.
func (f *file) mirrorFile(ctx context.Context, o dataset.SourceOptions, pass importer.Options) (err error) {
	if pass.Limits, err = f.limitsFor(ctx); err != nil {
		return err
	}
	catalog, err := f.target.Tables(ctx)
	if err != nil {
		return err
	}
	pass.DryRun, pass.Ratios = f.o.DryRun, importer.RatiosIn(&pass.Table, catalog)
	pass.Undo = f.budgetUndo(ctx, &pass, pass.Limits.Subjects)
	options := importer.MirrorOptions{Subjects: pass.Limits.Subjects, OfFile: true, Yes: f.o.Yes}
	m := &mirrorRun{importSink: f.identity.sink(f.target), options: options}
	if err := f.migration.begin(ctx); err != nil {
		return err
	}
	m.copies = true
	sum, _, err := f.pass(ctx, m, "mirror", o, pass)
	f.report.EndRejects(f.path)
	if err = cmp.Or(err, f.target.Sync()); err == nil || m.wrote.Load() {
		f.summarize(&pass.Table, &sum, err)
	}
	if err == nil {
		f.report.Mirrored(f.path, &m.sum)
	}
	if err == nil && !f.o.DryRun {
		err = f.definitions.write(ctx, f.report, f.target, f.path, pass.Table.Name)
	}
	return err
}
