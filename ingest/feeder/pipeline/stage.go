package pipeline

import (
	"context"
	"fmt"
	"slices"

	"github.com/kamaitachi/kamaitachi/ingest/feeder/fault"
	"github.com/kamaitachi/kamaitachi/ingest/importer"
	"github.com/kamaitachi/kamaitachi/protocol"
)

// Stage stands between the rows of a feed and its writer. It adds provisional reports, which it
// makes of the rows of a second table, and which give way to the feed's own reports.
type Stage interface {
	// Table names the second table at the source.
	Table() string
	// Fingerprint identifies the stage's options.
	Fingerprint() string
	// Marker returns the indicator for which only provisional reports have a value.
	Marker() string
	// Reserve adds the stage's indicators to a plan, and lists them in Plan.Reserved.
	Reserve(*Plan) error
	// Newest returns the date of the newest provisional report if the table has a retention, which
	// counts from that date. Otherwise it returns protocol.MinTime.
	Newest(context.Context, *Plan) (int64, error)
	// HasFinal reports whether any of some subjects has a report that is not provisional.
	HasFinal(ctx context.Context, table string, keys []string) (bool, error)
	// Skipped counts and describes the rows of the second table that degrade the feed.
	Skipped() (count int, reason string)
	// Verify adds the second table to a comparison. newest has the date of each subject's last row.
	Verify(ctx context.Context, p *Plan, newest map[string]int64, sum *importer.MirrorSummary) error
}

// Merger is a Stage during one attempt of its feed. All writes of reports go through it, whether
// they come from a copy or from a batch. It is safe for concurrent use.
type Merger interface {
	// Columns returns the indicators of its reports.
	Columns() []string
	// Merge replaces the stage's rows among changes by their effects, and passes the result on.
	Merge(ctx context.Context, changes []Change, write func([]Change) error) error
}

// Tables returns the names of the source's tables that the feed reads.
func (f *Feed) Tables() []string {
	if f.Stage == nil {
		return []string{f.From}
	}
	return []string{f.From, f.Stage.Table()}
}

// ReportChange returns the put or the removal of a report.
func ReportChange(r protocol.Report, removes bool) Change { return Change{report: r, removes: removes} }

// StageChange returns a change that carries a row of a stage. Its subject is the row's ID, which
// the stage resolves itself.
func StageChange(id string, row any) Change {
	return Change{report: protocol.Report{Subject: id}, staged: row}
}

// Report returns the report of a change; nil if it updates a subject.
func (c *Change) Report() *protocol.Report {
	if c.subject != nil {
		return nil
	}
	return &c.report
}

// Removes reports whether the change is a removal.
func (c *Change) Removes() bool { return c.removes }

// Staged returns the row of a StageChange; nil for any other change.
func (c *Change) Staged() any { return c.staged }

// StageRows is the part of a batch that takes the changed rows of a stage, so that both tables of
// a transaction reach the cluster together.
type StageRows struct {
	open  *transaction
	blank []float64 // gives a row the size of its report
}

// StageRows returns that part of the batch.
func (b *Batch) StageRows() StageRows {
	return StageRows{&b.staged, widened(nil, len(b.plan.Columns()))}
}

// Put adds a StageChange. version is as for Batch.Remove.
func (s StageRows) Put(c Change, version uint64) {
	c.report.Values = s.blank
	s.open.put(c, version)
}

// Remove adds the StageChange of a deleted row.
func (s StageRows) Remove(c Change, version uint64) {
	c.removes = true
	s.open.remove(c, version)
}

// Reset replaces the rows of the open transaction by one change, which precedes any later rows.
func (s StageRows) Reset(c Change) { *s.open = transaction{described: []Change{c}} }

// merge passes changes to a writer, through the stage if there is one.
func (s *Session) merge(ctx context.Context, changes []Change, write func([]Change) error) error {
	if s.Merger == nil || len(changes) == 0 {
		return write(changes)
	}
	return s.Merger.Merge(ctx, changes, write)
}

// putCopied writes reports of a copy.
func (s *Session) putCopied(ctx context.Context, w *protocol.Put) error {
	s.Feed.Warn.ofActions(w)
	if s.Merger == nil {
		return s.Put(ctx, w)
	}
	if !slices.Equal(w.IDs, s.Merger.Columns()) {
		return fmt.Errorf("%w: the indicators of the table have changed", fault.ErrRestart)
	}
	changes := make([]Change, len(w.Reports))
	for i, r := range w.Reports {
		changes[i].report = r
	}
	return s.mergeCopied(ctx, changes)
}

// removeCopied writes removals of a copy.
func (s *Session) removeCopied(ctx context.Context, table string, removals []protocol.Removal) error {
	if s.Merger == nil {
		return s.Remove(ctx, table, removals)
	}
	changes := make([]Change, len(removals))
	for i, r := range removals {
		changes[i] = ReportChange(protocol.Report{Subject: r.Subject, ReportDate: r.ReportDate, Type: r.Type, DeclareDate: r.DeclareDate}, true)
	}
	return s.mergeCopied(ctx, changes)
}

func (s *Session) mergeCopied(ctx context.Context, changes []Change) error {
	return s.merge(ctx, changes, func(merged []Change) error { return s.WriteChanges(ctx, s.Merger.Columns(), merged) })
}
