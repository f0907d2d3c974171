package job

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"strings"

	"github.com/kamaitachi/kamaitachi/ingest/dataset"
	"github.com/kamaitachi/kamaitachi/ingest/importer"
	"github.com/kamaitachi/kamaitachi/internal/query/feedstate"
	"github.com/kamaitachi/kamaitachi/protocol"
)

// stateIntent lets the importer reject what the file probably does not mean. A legacy database is
// copied as it is, since its server has answered from it.
func (f *file) stateIntent(ctx context.Context, o *dataset.SourceOptions, pass *importer.Options) error {
	if f.migration != nil {
		return nil
	}
	if f.subjects.Subjects == nil {
		var limits importer.Limits
		if err := f.target.Limit(ctx, &limits); err != nil {
			return err
		}
		f.subjects.Subjects = limits.Subjects
	}
	if pass.Table.Number != 0 {
		f.subjects.Table = pass.Table.Name
	}
	o.MarksAbsent = !f.o.Replace && !f.o.Mirror
	pass.MergesAmendments = f.created == nil || !f.created.isExport
	pass.Intent = &importer.Intent{File: f.path, Keys: &f.subjects, Checked: f.o.Mirror, EmptyClears: f.o.Replace && !f.o.Mirror,
		Stream: !readableTwice(f.path) && !f.o.Check && !f.o.Mirror}
	feeds, err := f.target.Feeds(ctx)
	if err != nil {
		return fmt.Errorf("list the feeds: %w", err)
	}
	pass.Intent.Owned = feedstate.CheckUnowned(feeds, pass.Table.Name)
	var mapped protocol.Table
	if o.Mapping != nil {
		o.Mapping.Describe(&mapped)
	}
	if pass.Table.Number == 0 || len(pass.Table.ReportTypes) > 0 || len(mapped.ReportTypes) == 0 {
		return nil
	}
	// The default types of a mapping could hide stored reports, so only an empty table takes them.
	hasReports, err := f.subjects.Subjects.HasReports(ctx, pass.Table.Name)
	if !hasReports {
		pass.Intent.PreferredTypes = mapped.ReportTypes
	}
	return err
}

// locateConflict adds both lines to an error about conflicting rows, by reading the file again.
// It returns any other outcome unchanged.
func (f *file) locateConflict(ctx context.Context, failure error, o dataset.SourceOptions) error {
	conflict, ok := errors.AsType[*importer.ConflictError](failure)
	if !ok || !readableTwice(f.path) && f.spools[f.path] == nil {
		return failure
	}
	src, err := f.sources.open(ctx, f.stdin, f.report, f.path, o)
	if err != nil {
		return errors.Join(failure, err)
	}
	defer src.Close()
	lines, err := dataset.ConflictingLines(ctx, src, &conflict.Report, cmp.Or(o.Table.DefaultReportType, protocol.DefaultReportType))
	if err != nil || lines[0] == 0 {
		return errors.Join(failure, err)
	}
	before, after, _ := strings.Cut(failure.Error(), conflict.Error())
	conflict.Lines = lines
	return fmt.Errorf("%s%w%s", before, conflict, after)
}
