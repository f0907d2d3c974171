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

// Point is the point in time at which a query reads.
type Point struct {
	At    protocol.Instant // the latest report date
	Known protocol.Instant // the latest declare date
	Day   int64            // since 1970-01-01; splits apply up to this day, and ages are measured from it

	Own      int              // the slot of the query's own table; negative = it has none
	OwnKnown protocol.Instant // Known for that table; it is later only in the history of a formula
	Types    []string         // the report types of that table; empty = its default types

	Period model.Period // of a cross-section; it may replace At in some tables

	// Shares replaces Day and Known for splits, if it is given. It also undoes the splits between
	// its day and a later filing.
	Shares model.ShareBasis
}

// Views supplies tables that hold the current reports, which saves a search in each series.
type Views interface {
	// AsOf returns a table whose newest reports are the current reports of t, or nil.
	AsOf(t *Table) (*model.Table, error)
}

// Sections supplies the functions of the universe that stand inside functions over time.
type Sections interface {
	// Section is expr.SectionSource.Section for the pieces of a block of steps in a table.
	Section(r *Reader, run *expr.SectionRun, t *Table, pieces []Piece, dst []float64) []float64
}

// Ends supplies the ends of tables, beyond which the function ahead is missing.
type Ends interface {
	// LastDay returns the day of a table's newest report, of any subject, type and shard.
	LastDay(r *Reader, slot int) int64
}

// Work counts what a Reader has computed.
type Work struct {
	Steps int // of functions over time
	Flows int // values of sq and ttm
}

// Reader reads one root for one query. Call Start, then MoveTo for each date, and then End. A
// Reader must not be copied after Start.
type Reader struct {
	Point    // set by MoveTo
	Root     *model.Root
	Query    *running.Query // holds the memory of the query; may be nil
	Sections Sections       // required only by expressions that have cross-sections
	Ends     Ends           // required only by expressions that have expr.Inputs.Ends

	ctx     context.Context
	history *series.Reader
	views   Views
	err     error
	work    Work

	past         bool // subjects have the attributes of the time attributesAt, not those of today
	attributesAt int64

	tables    []*Table
	index     timeindex.Reader
	calendars calendars
	splits    splitCache
	decoded   *series.Decoded // nil until it is needed
}

// Start begins a query on a root. history loads evicted series. views may be nil.
func (r *Reader) Start(ctx context.Context, rt *model.Root, history *series.Reader, views Views) {
	r.ctx, r.Query = ctx, running.From(ctx)
	r.Root, r.history, r.views = rt, history, views
	r.calendars.root, r.splits.reader = rt, r
}

// MoveTo sets the point in time, and clears the error. Tables of the previous point become invalid.
func (r *Reader) MoveTo(p Point) {
	r.Point, r.err = p, nil
	r.closeTables()
	r.index.Forget()
}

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
	r.ctx, r.Query, r.Sections, r.Ends = nil, nil, nil, nil
	r.Root, r.history, r.views = nil, nil, nil
	r.past, r.work = false, Work{}
	r.calendars.root, r.calendars.of = nil, visibleReports{}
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

// Failure returns Err, or else the error of loading evicted history.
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

// sharesIn returns the day whose shares values count, and the time by which the splits in a table
// must have been declared.
func (p *Point) sharesIn(slot int) (day int64, known protocol.Instant) {
	if p.Shares.Given {
		return p.Shares.Day, p.Shares.Known
	}
	return p.Day, p.KnownIn(slot)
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
	err := t.Base.ResolveDates(&t.DateRange, &t.Filter, r.Period.Limit(r.Root.Catalog(), slot, r.At), &protocol.Range{})
	switch {
	case err != nil:
	case t.Empty:
		t.Shown = &model.Table{}
	case t.Newest:
		t.Shown = t.Base
	case r.views != nil:
		t.Shown, err = r.views.AsOf(t)
	}
	r.Fail(err)
	return t
}

// OwnTable returns the query's own table.
func (r *Reader) OwnTable() *Table { return r.Table(r.Own) }

// SelectOwn gives the query's own table the reports that a ranking or a formula has resolved, in
// place of those that follow from the point. It must directly follow MoveTo.
func (r *Reader) SelectOwn(filter series.Filter, dates model.DateRange) {
	t := r.addTable(r.Own, filter)
	t.DateRange = dates
	if t.Newest {
		t.Shown = t.Base
	}
}

// addTable adds a table without dates, in the memory of an earlier table if there is one.
func (r *Reader) addTable(slot int, filter series.Filter) *Table {
	n := len(r.tables)
	r.tables = slices.Grow(r.tables, 1)[:n+1]
	if r.tables[n] == nil {
		r.tables[n] = new(Table)
	}
	*r.tables[n] = Table{reader: r, Slot: slot, Base: r.Root.Table(slot), Filter: filter}
	return r.tables[n]
}

// chooseTypes restricts a filter to the named report types, if there are any names.
func chooseTypes(rt *model.Root, names []string, f *series.Filter) {
	for _, name := range names {
		if n, ok := rt.FindType(name); ok {
			f.Types = append(f.Types, n)
		}
	}
	slices.Sort(f.Types) // equal sets share cached columns
	f.Types, f.NoTypes = slices.Compact(f.Types), len(names) > 0 && len(f.Types) == 0
}

// seriesIn is Table.open for the table in a slot. The series may be borrowed from another shard.
func (r *Reader) seriesIn(slot int, number uint32) series.Cursor {
	of, err := r.Root.OpenSeries(r.history, slot, number)
	if err != nil {
		r.Fail(err)
	} else if !of.Exists() {
		if b := r.Root.Borrowed(slot, number); b != nil {
			return r.history.Open(b.Series)
		}
	}
	return of
}
