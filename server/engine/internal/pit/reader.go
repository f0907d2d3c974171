package pit

import (
	"cmp"
	"context"
	"fmt"
	"slices"

	"github.com/kamaitachi/kamaitachi/internal/query/expr"
	"github.com/kamaitachi/kamaitachi/internal/query/running"
	"github.com/kamaitachi/kamaitachi/server/engine/internal/asof"
	"github.com/kamaitachi/kamaitachi/server/engine/internal/model"
	"github.com/kamaitachi/kamaitachi/server/engine/internal/series"
	"github.com/kamaitachi/kamaitachi/server/engine/internal/timeindex"
)

// This file holds the Reader, which carries the state of one query: the root, the moment, the
// first error, and the tables that the query has opened. Reader.Table opens a table under the
// limits of the moment. The interfaces Views, Sections and Ends are implemented by the callers,
// which own the caches that this package knows nothing of.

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
	// Moment is set by MoveTo.
	asof.Moment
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

	// typeNames is set by ChooseTypes.
	typeNames []string
	// tables holds the tables that were opened at the current moment.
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

// MoveTo sets the moment, and clears the error. Tables of the previous moment become invalid.
func (r *Reader) MoveTo(m asof.Moment) {
	r.Moment = m
	r.typeNames = nil
	r.err = nil
	r.closeTables()
	r.index.Forget()
}

// ChooseTypes names the report types to read from the query's own table. If there are none, the
// table's default types apply. It must directly follow MoveTo.
func (r *Reader) ChooseTypes(names []string) { r.typeNames = names }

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
	r.MoveTo(asof.Moment{})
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

// Table returns the table in a slot as it is seen at the reader's moment.
func (r *Reader) Table(slot int) *Table {
	for _, t := range r.tables {
		if t.Slot == slot {
			return t
		}
	}
	return r.openTable(slot)
}

// openTable adds a table under the limits of the moment.
func (r *Reader) openTable(slot int) *Table {
	var types series.TypeChoice
	if slot == r.Own() {
		types = findTypes(r.Root, r.typeNames)
	}
	r.Root.DefaultTypes(slot, &types)
	limits, err := r.In(r.Root, slot)
	filter, dates := limits.Select(types)
	t := r.addTable(slot, filter, dates)
	switch {
	case err != nil:
		// The error is recorded below.
	case t.Empty:
		// No report is visible.
		t.Shown = &model.Table{}
	case t.Newest:
		// The limits hide nothing, so the newest reports are the current reports.
		t.Shown = t.Base
	case r.views != nil && !t.Filter.Delays() && !t.Estimates.Given:
		t.Shown, err = r.views.AsOf(t)
	}
	r.Fail(err)
	return t
}

// OwnTable returns the query's own table.
func (r *Reader) OwnTable() *Table { return r.Table(r.Own()) }

// SelectOwn sets the filter and the dates of the query's own table, instead of deriving them from
// the moment. Rankings and formulas use it, because they have resolved their report types already.
// It must directly follow MoveTo.
func (r *Reader) SelectOwn(filter series.Filter, dates model.DateRange) {
	t := r.addTable(r.Own(), filter, dates)
	if t.Newest {
		t.Shown = t.Base
	}
}

// addTable adds a table. It reuses a Table of an earlier moment if it can.
func (r *Reader) addTable(slot int, filter series.Filter, dates model.DateRange) *Table {
	n := len(r.tables)
	r.tables = slices.Grow(r.tables, 1)[:n+1]
	if r.tables[n] == nil {
		r.tables[n] = new(Table)
	}
	*r.tables[n] = Table{reader: r, Slot: slot, Base: r.Root.Table(slot), Filter: filter, DateRange: dates}
	return r.tables[n]
}

// findTypes returns the choice of the named report types. An empty list of names chooses all. If
// none of the names exists, the choice accepts no report.
func findTypes(root *model.Root, names []string) (t series.TypeChoice) {
	for _, name := range names {
		if n, ok := root.FindType(name); ok {
			t.Types = append(t.Types, n)
		}
	}
	// Equal sets of types must give equal slices, so that they share cached columns.
	slices.Sort(t.Types)
	t.Types = slices.Compact(t.Types)
	t.NoTypes = len(names) > 0 && len(t.Types) == 0
	return t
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
