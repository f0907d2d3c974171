package screen

import (
	"cmp"
	"slices"

	"github.com/kamaitachi/kamaitachi/internal/query/expr"
	"github.com/kamaitachi/kamaitachi/protocol"
	"github.com/kamaitachi/kamaitachi/server/engine/internal/model"
	"github.com/kamaitachi/kamaitachi/server/engine/internal/series"
)

// A back-test reads some columns at many dates. Date by date, each report would come from memory
// again for every date at which it counts. So the columns that are not cached are computed for many
// dates at once, subject by subject (BenchmarkBacktest, over other dates).
const (
	// maxAhead bounds the dates whose columns are computed before the first of them is answered.
	maxAhead = 128
	// aheadRows is how many subjects are looked at together. Their values fill a cache line of each
	// column, and their reports stay in the nearest cache while the dates go by.
	aheadRows = 8
)

// columnsAhead computes the columns of some dates.
type columnsAhead struct {
	reader  *series.Reader
	columns []int       // of the table; those of each date follow the report date
	dates   []dateAhead // the latest first
	rows    [aheadRows]rowAhead
	values  [][aheadRows]float64 // of the report that counts now of each row: its date and the columns
}

// dateAhead is a date whose columns are computed before its turn.
type dateAhead struct {
	to, known int64 // reports count up to this date, if they were known by then
	derived   []*derivedColumn
	views     []*columnView // their parts of a chunk; nil = it is cached
}

// rowAhead is a subject, with its report that counts at a date.
type rowAhead struct {
	of          series.Cursor
	at          int    // the report
	date, known int64  // of it, and from when it is known; lowest = none counts
	read        uint64 // see series.Cursor.Preload
}

// computeAhead computes the columns that a back-test reads at its dates from done on, where they
// are not cached, and returns how many dates it has looked at. What it leaves out is computed in
// its turn.
func (s *Session) computeAhead(q *protocol.Backtest, done int, p *screenProgram) int {
	a := columnsAhead{reader: s.Reader, columns: p.picks.Columns(s.own)}
	room := s.service.columns.limit / 2 / (max(s.Blocks(), 1) * (1 + len(a.columns)))
	dates := min(len(q.Dates)-done, maxAhead, room)
	if dates < 2 {
		return len(q.Dates) - done
	}
	for i := range dates {
		single := q.Single(done + i)
		if _, err := s.open(&single); err != nil || !s.chunked {
			break
		}
		if d := s.table(s.own); d.shown == nil && d.filter.Types == nil {
			a.dates = append(a.dates, s.dateAhead(d, a.columns))
		}
	}
	if len(a.dates) < 2 || !s.chunked {
		return dates
	}
	slices.SortFunc(a.dates, func(x, y dateAhead) int { return cmp.Or(cmp.Compare(y.to, x.to), cmp.Compare(y.known, x.known)) })
	a.values = make([][aheadRows]float64, 1+len(a.columns))
	table := s.Root.Table(s.own)
	for i := 0; i < s.Blocks() && s.proceed(); i++ {
		number := i
		if len(s.masks) > 0 {
			number = int(s.chunks[i])
		}
		if c := table.Chunk(number); c != nil {
			a.compute(c, number, &s.service.columns)
		}
	}
	return dates
}

func (s *Session) dateAhead(d *datedTable, columns []int) dateAhead {
	a := dateAhead{to: d.To, known: series.Latest}
	if d.filter.HasKnown {
		a.known = d.filter.Known
	}
	a.derived = append(a.derived, s.derivedColumn(d, derivedID{column: attributeColumn(expr.ReportDate)}, nil).derivedColumn)
	for _, column := range columns {
		a.derived = append(a.derived, s.derivedColumn(d, derivedID{column: column}, nil).derivedColumn)
	}
	a.views = make([]*columnView, len(a.derived))
	return a
}

// compute computes the parts of all columns that belong to a chunk. It leaves out those that are
// cached, and the whole chunk where a series is not on the heap.
func (c *columnsAhead) compute(from *model.Chunk, number int, cache *columnCache) {
	reported := reportedRows(from)
	for row := range model.ChunkRows {
		if reported.Has(row) && from.Resident(row) == nil {
			return
		}
	}
	if !beginViews(from, number, c.dates) {
		return
	}
	for first := 0; first < model.ChunkRows; first += aheadRows {
		for i := range c.rows {
			of := c.reader.Open(from.Resident(first + i))
			c.rows[i] = rowAhead{of: of, at: -1}
			if of.Exists() {
				c.rows[i].read = of.Preload()
			}
			c.goBack(i, &c.dates[0])
		}
		for i := range c.dates {
			c.fill(&c.dates[i], first)
		}
	}
	if c.reader.Err() != nil {
		return
	}
	for i := range c.dates {
		for _, v := range c.dates[i].views {
			if v != nil {
				cache.put(v, nil)
			}
		}
	}
}

// beginViews makes the parts of columns that are not cached, and reports whether there are any.
func beginViews(c *model.Chunk, number int, dates []dateAhead) (some bool) {
	for i := range dates {
		for k, d := range dates[i].derived {
			dates[i].views[k] = nil
			if at := &d.views[number]; at.Load() == nil {
				v := &columnView{at: at, of: c.Version()}
				v.used.Store(true) // or those that follow would evict it before it is read
				dates[i].views[k], some = v, true
			}
		}
	}
	return some
}

// fill fills in what some subjects have at a date, from a row on. Mostly it is what they had at the
// date after it.
func (c *columnsAhead) fill(d *dateAhead, first int) {
	for i := range c.rows {
		if r := &c.rows[i]; r.date > d.to || r.known > d.known {
			c.goBack(i, d)
		}
	}
	for k, v := range d.views {
		if v != nil {
			values := c.values[k] // a copy, so that there is no call for memory that may overlap
			*(*[aheadRows]float64)(v.values[first:]) = values
		}
	}
}

// goBack takes over the values of a row's next report that counts at a date. A report that does not
// count at a date counts at no earlier one, so each is looked at once.
func (c *columnsAhead) goBack(i int, d *dateAhead) {
	r := &c.rows[i]
	for r.at++; r.of.Exists() && r.at < r.of.Len(); r.at++ {
		head := r.of.Report(r.at)
		if r.date, r.known = head.Date, head.KnownFrom(); r.date > d.to {
			r.at = r.of.SearchNear(d.to, r.at+1) - 1
			continue
		}
		if r.known > d.known {
			continue
		}
		c.values[0][i] = float64(dayOf(r.date))
		for k, column := range c.columns {
			c.values[k+1][i] = r.of.Value(r.at, column)
		}
		return
	}
	r.date, r.known = series.Earliest, series.Earliest
	for k := range c.values {
		c.values[k][i] = protocol.Missing
	}
}
