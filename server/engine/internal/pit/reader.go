package pit

import (
	"cmp"
	"context"
	"fmt"
	"slices"

	"github.com/kamaitachi/kamaitachi/internal/query/expr"
	"github.com/kamaitachi/kamaitachi/internal/query/running"
	"github.com/kamaitachi/kamaitachi/protocol"
	"github.com/kamaitachi/kamaitachi/server/engine/internal/model"
	"github.com/kamaitachi/kamaitachi/server/engine/internal/series"
	"github.com/kamaitachi/kamaitachi/server/engine/internal/timeindex"
)

// This file holds the Reader, which carries the state of one query: the root, the point in time,
// the first error, and the tables that the query has opened. Reader.Table turns the point into the
// limits of one table. The interfaces Views, Sections and Ends are implemented by the callers,
// which own the caches that this package knows nothing of.

// Point is the point in time at which a query reads.
type Point struct {
	// At is the latest report date that the query sees.
	At protocol.Instant
	// Known is the latest declare date that the query sees.
	Known protocol.Instant
	// Day is the day of the query, in days since 1970-01-01. Splits apply up to this day, and the
	// ages of reports are measured from it.
	Day int64

	// Own is the slot of the query's own table, which is the table that the request names. It is
	// negative if the query has no such table.
	Own int
	// OwnKnown replaces Known for the own table; see KnownIn. It differs from Known only when the
	// history of a formula is computed, and is then the later time.
	OwnKnown protocol.Instant
	// Types lists the report types to read from the own table. If it is empty, the table's default
	// types apply.
	Types []string

	// Period is set when the query computes a cross-section of a monthly or quarterly table (see
	// periods.go). A monthly period replaces At in the monthly tables, and a quarterly period
	// replaces At in the quarterly tables.
	Period model.Period

	// Shares, if given, replaces Day and Known in the adjustment for splits. A value that was filed
	// after Shares.Day is converted back to the shares of that day.
	Shares model.ShareBasis

	model.Visibility
}

// Views supplies snapshots of tables at a past point in time. Such a snapshot holds the current
// reports, which saves a search in each series. It is unrelated to stepView.
type Views interface {
	// AsOf returns a table whose newest reports are the current reports of t, or nil if it has no
	// such table.
	AsOf(t *Table) (*model.Table, error)
}

// Sections supplies the values of cross-sections. A cross-section is a function of the universe,
// such as a rank, that is nested in a function over time.
type Sections interface {
	// Section implements expr.SectionSource.Section for a block of steps, which consists of the
	// given pieces of t.
	Section(r *Reader, run *expr.SectionRun, t *Table, pieces []Piece, dst []float64) []float64
}

// Ends tells where the data of each table ends. The value of ahead() is missing beyond that day.
type Ends interface {
	// LastDay returns the day of a table's newest report, of any subject, type and shard.
	LastDay(r *Reader, slot int) int64
}

// Work counts what a Reader has computed.
type Work struct {
	// Steps counts the steps of functions over time.
	Steps int
	// Flows counts the computed values of sq and ttm.
	Flows int
}

// Reader reads one root for one query. Call Start, then MoveTo for each date, and then End. A
// Reader must not be copied after Start.
type Reader struct {
	// Point is set by MoveTo.
	Point
	Root *model.Root
	// Query accounts for the memory of the query. It may be nil.
	Query *running.Query
	// Sections is required only by expressions that have cross-sections.
	Sections Sections
	// Ends is required only by expressions for which expr.Inputs.Ends is set.
	Ends Ends
	// NewestDays is required only to tell which reports are overdue.
	NewestDays NewestDays

	ctx     context.Context
	history *series.Reader
	views   Views
	err     error
	work    Work

	// If pastAttributes is true, subjects have their attributes as of the time attributesAt instead
	// of today's.
	pastAttributes bool
	attributesAt   int64

	// tables holds the tables that were opened at the current point.
	tables    []*Table
	index     timeindex.Reader
	calendars calendarCache
	splits    splitCache
	// decoded is taken from decodedPool at its first use.
	decoded *series.Decoded
}

// Start begins a query on a root. history loads evicted series. views may be nil.
func (r *Reader) Start(ctx context.Context, root *model.Root, history *series.Reader, views Views) {
	r.ctx = ctx
	r.Query = running.From(ctx)
	r.Root, r.history, r.views = root, history, views
	r.calendars.root = root
	r.splits.reader = r
}

// MoveTo sets the point in time, and clears the error. Tables of the previous point become invalid.
func (r *Reader) MoveTo(p Point) {
	r.Point = p
	r.err = nil
	r.closeTables()
	r.index.Forget()
}

// closeTables empties the open tables, and keeps their memory for addTable.
func (r *Reader) closeTables() {
	for _, t := range r.tables {
		*t = Table{}
	}
	r.tables = r.tables[:0]
}

// End releases the root, and returns the work since Start.
func (r *Reader) End() Work {
	work := r.work
	r.MoveTo(Point{})
	r.ctx, r.Query, r.Sections, r.Ends, r.NewestDays = nil, nil, nil, nil, nil
	r.Root, r.history, r.views = nil, nil, nil
	r.pastAttributes = false
	r.work = Work{}
	r.calendars.root = nil
	r.calendars.inferredFor = visibleReports{}
	r.splits.end()
	r.index.End()
	r.releaseDecoded()
	return work
}

// Fail records an error, unless there is an earlier error. err may be nil.
func (r *Reader) Fail(err error) {
	if r.err == nil {
		r.err = err
	}
}

// Err returns the error that Fail has recorded. Loops use it to end early.
func (r *Reader) Err() error { return r.err }

// Failure returns the error that Fail has recorded, or else any error from loading evicted history.
func (r *Reader) Failure() error {
	if r.err != nil {
		return r.err
	}
	return r.history.Err()
}

// Proceed lets other queries run, and reports whether this query may continue.
func (r *Reader) Proceed() bool {
	if err := cmp.Or(r.Query.Check(), r.ctx.Err()); err != nil {
		r.Fail(fmt.Errorf("the screen did not finish: %w", err))
	}
	return r.err == nil
}

// KnownIn returns the time by which the reports of a table must have been declared.
func (p *Point) KnownIn(slot int) protocol.Instant {
	if slot == p.Own {
		return p.OwnKnown
	}
	return p.Known
}

// Limit returns the limit on the report dates of a table. It also narrows f, which must have the
// table's limit on declare dates.
func (p *Point) Limit(rt *model.Root, slot int, f *series.Filter) protocol.Instant {
	return p.Narrow(rt, slot, p.Period.Limit(rt.Catalog(), slot, p.At), f)
}

// splitLimits returns the last day on which splits apply, and the time by which the splits in the
// given table must have been declared.
func (r *Reader) splitLimits(slot int) (day int64, known protocol.Instant) {
	if r.Shares.Given {
		return r.Shares.Day, r.Shares.Known
	}
	return r.Day, r.SplitsKnownIn(slot)
}

// SplitsKnownIn is KnownIn for the split ratios of a table.
func (r *Reader) SplitsKnownIn(slot int) protocol.Instant {
	return r.SplitsKnown(r.Root.Catalog(), slot, r.KnownIn(slot))
}

// Table returns the table in a slot as it is seen at the reader's point.
func (r *Reader) Table(slot int) *Table {
	for _, t := range r.tables {
		if t.Slot == slot {
			return t
		}
	}
	t := r.addTable(slot, series.Filter{HasKnown: r.Known.Given, Known: r.Known.Seconds})
	if slot == r.Own {
		chooseTypes(r.Root, r.Types, &t.Filter)
	}
	r.Root.DefaultTypes(slot, &t.Filter)
	at := r.Limit(r.Root, slot, &t.Filter)
	err := t.Base.ResolveDates(&t.DateRange, &t.Filter, at, &protocol.Range{})
	switch {
	case err != nil:
		// The error is recorded below.
	case t.Empty:
		// No report is visible.
		t.Shown = &model.Table{}
	case t.Newest:
		// The limits hide nothing, so the newest reports are the current reports.
		t.Shown = t.Base
	case r.views != nil && !t.Filter.Delays():
		t.Shown, err = r.views.AsOf(t)
	}
	r.Fail(err)
	return t
}

// OwnTable returns the query's own table.
func (r *Reader) OwnTable() *Table { return r.Table(r.Own) }

// SelectOwn sets the filter and the dates of the query's own table, instead of deriving them from
// the point. Rankings and formulas use it, because they have resolved both already. It must
// directly follow MoveTo.
func (r *Reader) SelectOwn(filter series.Filter, dates model.DateRange) {
	t := r.addTable(r.Own, filter)
	t.DateRange = dates
	if t.Newest {
		t.Shown = t.Base
	}
}

// addTable adds a table whose range of dates is not set yet. It reuses a Table of an earlier point
// if it can.
func (r *Reader) addTable(slot int, filter series.Filter) *Table {
	n := len(r.tables)
	r.tables = slices.Grow(r.tables, 1)[:n+1]
	if r.tables[n] == nil {
		r.tables[n] = new(Table)
	}
	*r.tables[n] = Table{reader: r, Slot: slot, Base: r.Root.Table(slot), Filter: filter}
	return r.tables[n]
}

// chooseTypes restricts a filter to the named report types. An empty list of names leaves the
// filter open. If none of the names exists, the filter accepts no report.
func chooseTypes(root *model.Root, names []string, f *series.Filter) {
	for _, name := range names {
		if n, ok := root.FindType(name); ok {
			f.Types = append(f.Types, n)
		}
	}
	// Equal sets of types must give equal slices, so that they share cached columns.
	slices.Sort(f.Types)
	f.Types = slices.Compact(f.Types)
	f.NoTypes = len(names) > 0 && len(f.Types) == 0
}

// openSeries returns a cursor on a subject's series in a table, which the caller must release. If
// this shard has no such series, it uses the copy that the query has borrowed from another shard,
// if any.
func (r *Reader) openSeries(slot int, number uint32) series.Cursor {
	cursor, err := r.Root.OpenSeries(r.history, slot, number)
	if err != nil {
		r.Fail(err)
	} else if !cursor.Exists() {
		if b := r.Root.Borrowed(slot, number); b != nil {
			return r.history.Open(b.Series)
		}
	}
	return cursor
}
