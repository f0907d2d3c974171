package job

import (
	"context"
	"fmt"
	"slices"
	"strings"
	"sync"

	"github.com/kamaitachi/kamaitachi/ingest/check"
	"github.com/kamaitachi/kamaitachi/ingest/destination"
	"github.com/kamaitachi/kamaitachi/ingest/detect/roles"
	"github.com/kamaitachi/kamaitachi/internal/query/byname"
	"github.com/kamaitachi/kamaitachi/protocol"
)

// A node must know how many months each report covers, and when each fiscal year ends. It infers
// neither from values or names, so an import stores what its rows have shown.

// writtenTypes collects the report types of a table that the job has created. It is safe for
// concurrent use.
type writtenTypes struct {
	mu sync.Mutex
	// wanted is true if the table is new, and nothing has described its series.
	wanted bool
	names  []string
}

// add notes the types of a batch.
func (w *writtenTypes) add(put *protocol.Put) {
	w.mu.Lock()
	defer w.mu.Unlock()
	for i := 0; w.wanted && i < len(put.Reports) && len(w.names) < protocol.MaxReportTypes; i++ {
		if name := put.Reports[i].Type; name != "" && !slices.Contains(w.names, name) {
			w.names = append(w.names, strings.Clone(name))
		}
	}
}

// series returns the types whose names state their spans. It is empty if a node would treat the
// reports in the same way without a series.
func (w *writtenTypes) series() protocol.Series {
	if !w.wanted {
		return nil
	}
	series, _ := roles.Series(w.names)
	// Quarters that are all there is can be compared, so no annual type is added in advance.
	series = slices.DeleteFunc(series, func(s protocol.Span) bool { return s.Type == "FY" && !slices.Contains(w.names, s.Type) })
	if len(series) == 1 && series[0].Months == protocol.DefaultSpan {
		return nil
	}
	return series
}

// describePeriods stores the series of a new table, and the fiscal years of the written subjects.
func (j *Job) describePeriods(ctx context.Context) error {
	series := j.types.series()
	if _, unlabeled := j.written.Unlabeled(); !unlabeled && len(series) == 0 {
		return nil
	}
	tables, err := j.target.Tables(ctx)
	if err != nil {
		return fmt.Errorf("the rows are imported, but their periods are not described: %w", err)
	}
	t := byname.Find(tables, j.table)
	if t == nil || t.Cadence.Monthly() {
		return nil
	}
	const source = "kamaitachi import"
	if len(series) > 0 && t.Series == "" {
		if err := j.target.PutTables(ctx, &protocol.PutTables{Tables: []protocol.Table{{Name: t.Name, Series: series.String()}}}); err != nil {
			return fmt.Errorf("the rows are imported, but the series %q is not set: %w", series, err)
		}
		j.report.Infof(source, "table %s: set -series to %q, from the names of its report types", t.Name, series)
	}
	sink := &importSink{Target: j.target, importIdentity: j.identity}
	StoreYearEnds(ctx, j.report, source, j.target.Source(), sink, t.Name, &j.written)
	return j.target.Sync()
}

// StoreYearEnds gives the subjects of some written reports the fiscal_year_end that their
// year-to-date values show. The reports are stored already, so a failure is only a warning.
func StoreYearEnds(ctx context.Context, report Messages, path string, from destination.Source, to check.SubjectWriter, table string,
	written *check.Written) {
	dates, unlabeled := written.Unlabeled()
	if !unlabeled {
		return
	}
	var found check.YearEnds
	tables, err := from.Tables(ctx)
	if t := byname.Find(tables, table); err == nil && t != nil {
		found, err = check.StoreYearEnds(ctx, from, to, t, dates)
	}
	if err != nil {
		report.Warnf(path, "%v", err)
	}
	if note := found.Note(); note != "" {
		report.Infof(path, "%s", note)
	}
	if warning := found.Warning(); warning != "" {
		report.Warnf(path, "%s", warning)
	}
}
