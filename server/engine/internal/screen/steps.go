package screen

import (
	"github.com/kamaitachi/kamaitachi/internal/query/expr"
	"github.com/kamaitachi/kamaitachi/protocol"
	"github.com/kamaitachi/kamaitachi/server/engine/internal/series"
)

// steps is a sequence of rows, each a report of a subject in one table, stored as runs of adjacent
// positions. It implements expr.Steps. The subjects of a block are steps without a table, so every
// walk leads from steps to steps.
type steps struct {
	universe *universe
	table    *datedTable // nil = the rows have no report
	runs     []stepRun
	views    []stepView
	rows     int
	held     int // bytes of these steps and of those that lead to them
	windows  []expr.Window
	// hindsight says that the steps are those of ahead, or are reached from them.
	hindsight bool

	// current has the latest reports, in the table of the walk, of rows that are a block's
	// subjects. All walks of the block share them. nil = they are searched for.
	current *placedReports

	walker *walker // finds the steps of these; nil until the first walk
	walked int     // the runs that the current walk has finished
	block  stepBlock
}

// noReport is the position of a step without a report.
const noReport = -1

// stepRun is rows at adjacent positions of one series, newest first.
type stepRun struct {
	subject uint32
	// group is equal for the runs that serve one subject of the query. Only they share the steps of
	// a walk, so that a subject's value does not depend on which others are computed with it.
	group            int32
	position, length int32
	view             int32 // in steps.views
	months           uint8 // that the flows of step 0 span; 0 = not needed
}

// moment is the time at which a table is read, in addition to the limits of the query.
type moment struct {
	to, known int64 // the latest report date and declare date, or series.Latest
	day       int64 // from which the age of a report is measured
}

// stepView is what a row's value depends on besides its report. Fields that the expression does not
// need are zero, so that more rows have equal views and can share steps.
type stepView struct {
	to, known int64 // limit the reports of the steps' own table
	// Other tables are read as of the row's report, unless the view has a fixed moment.
	fixed  bool
	moment moment
	// For within: the day of the report at which the table was entered, and the day of that moment.
	entered, asked int64
	end            int64 // the day on which a window with last ends
	origin         int64 // the date of step 0; see expr.Walk.SameSpan
}

// maxKeptRuns limits the memory that steps keep for the next screen.
const maxKeptRuns = 1 << 14

func (s *steps) reset(u *universe, table *datedTable) {
	s.universe, s.table, s.rows, s.current = u, table, 0, nil
	s.runs, s.views, s.windows = s.runs[:0], s.views[:0], s.windows[:0]
	s.hindsight, s.held = false, 0
}

// end lets go of the screen's data.
func (s *steps) end() {
	for s.universe != nil {
		s.reset(nil, nil)
		s.block.list.end()
		k := s.walker
		if k == nil {
			return
		}
		if k.end(); max(cap(k.out.runs), cap(k.out.windows), cap(k.starts), cap(k.index.positions)) > maxKeptRuns {
			s.walker = nil
		}
		s = &k.out
	}
}

// viewOf returns the index of a view. Rows arrive in order, so it is the last one or a new one.
func (s *steps) viewOf(v *stepView) int32 {
	if n := len(s.views); n == 0 || s.views[n-1] != *v {
		s.views = append(s.views, *v)
	}
	return int32(len(s.views) - 1)
}

// add appends rows.
func (s *steps) add(r stepRun) {
	s.rows += int(r.length)
	if n := len(s.runs); n > 0 {
		last := &s.runs[n-1]
		adjacent := last.position == noReport && r.position == noReport || last.position != noReport && last.position+last.length == r.position
		if adjacent && last.group == r.group && last.view == r.view && last.months == r.months {
			last.length += r.length
			return
		}
	}
	s.runs = append(s.runs, r)
}

// momentOf returns when a row with a view and a report date reads other tables. Under a quarterly
// clock only the query limits declare dates, because reports of one quarter are declared long after
// its end, and belong together all the same.
func (s *steps) momentOf(v *stepView, date int64) moment {
	if v.fixed {
		return v.moment
	}
	m := moment{to: endOfDay(dayOf(date)), known: v.known, day: dayOf(date)}
	if s.universe.rules(s.table).monthly {
		m.known = min(m.known, m.to)
	}
	return m
}

func endOfDay(day int64) int64 { return (day+1)*protocol.SecondsPerDay - 1 }

// limited returns the table as a view or a moment sees it: d itself, or a copy in spare.
func (u *universe) limited(d *datedTable, to, known int64, spare *datedTable) *datedTable {
	if to == series.Latest && known == series.Latest {
		return d
	}
	u.rules(d) // so that the copy has them
	*spare = *d
	spare.To, spare.Newest, spare.shown = min(d.To, to), false, nil
	if known != series.Latest && (!d.filter.HasKnown || known < d.filter.Known) {
		spare.filter.HasKnown, spare.filter.Known = true, known
	}
	return spare
}

// costPerSpare is the cost of windows that counts as one uncached value of a quick screen.
const costPerSpare = 512

// Walk implements expr.Walker.
func (s *subjectBlock) Walk(w *expr.Walk, first int, wanted []bool) (expr.Steps, int) {
	u := s.universe
	if s.subjects == nil {
		s.subjects = new(steps)
	}
	if rows := s.subjects; first == 0 {
		rows.reset(u, nil)
		rows.views = append(rows.views, stepView{to: series.Latest, known: series.Latest, fixed: true,
			moment: moment{to: series.Latest, known: series.Latest, day: u.day}})
		for i := range s.len {
			r := stepRun{subject: s.number(i), group: int32(i), length: 1}
			if !s.members.Has(i) {
				r.position = noReport
			}
			rows.runs = append(rows.runs, r)
		}
		rows.rows = s.len
		u.spend(int(min(w.Cost*float64(count(&s.members))/costPerSpare, quickSpare+1)))
		if w.Kind != expr.OtherSubject && u.table(w.Table).shown == nil {
			rows.current = s.place(expr.Place{Table: w.Table})
		}
	}
	return s.subjects.Walk(w, first, wanted)
}

// checkBlocks is how many blocks of steps are evaluated before other queries may run.
const checkBlocks = 32

// batchSteps is the number of steps after which a batch ends, so that its values stay in the
// processor's cache.
const batchSteps = 2048

// Walk implements expr.Walker. A batch ends between two groups.
func (s *steps) Walk(w *expr.Walk, first int, wanted []bool) (expr.Steps, int) {
	u := s.universe
	if s.walker == nil {
		s.walker = new(walker)
	}
	if first == 0 {
		s.walked = 0
	}
	u.proceed()
	k := s.walker
	k.begin(s, w, wanted)
	for s.walked < len(s.runs) && k.out.rows < batchSteps && u.err == nil {
		runs, rows := s.runs[s.walked:], 0
		for i := range runs {
			if runs[i].group != runs[0].group {
				runs = runs[:i]
				break
			}
			rows += int(runs[i].length)
		}
		k.walk(runs, int32(first))
		s.walked, first = s.walked+len(runs), first+rows
	}
	k.hold()
	u.work.Steps += k.out.rows
	if u.failure() != nil {
		k.out.reset(u, nil)
		return &k.out, s.rows
	}
	if w.Kind == expr.Ahead {
		k.out.seeAll()
	}
	return &k.out, first
}

// Len implements expr.Steps, as Windows, Column and Block do.
func (s *steps) Len() int { return s.rows }

func (s *steps) Windows() []expr.Window { return s.windows }

func (s *steps) Column(at expr.Place, column int, dst []float64) {
	b, row := &s.block, int32(0)
	b.steps, b.pieces, b.first, b.gaps = s, b.pieces[:0], true, false
	for i := range s.runs {
		r := &s.runs[i]
		if r.position == noReport {
			b.gaps = true
		} else {
			b.pieces = append(b.pieces, stepPiece{*r, row})
		}
		row += r.length
	}
	b.Numbers(at, column, dst)
}

func (s *steps) Block(i int) expr.Block {
	b := &s.block
	if i == 0 {
		b.steps, b.run, b.offset = s, 0, 0
	}
	if i%checkBlocks == checkBlocks-1 {
		s.universe.proceed() // an error ends the next walk
	}
	n := min(expr.BlockSize, s.rows-i*expr.BlockSize)
	members := expr.FirstBits(n)
	b.pieces = b.pieces[:0]
	for row := int32(0); int(row) < n; {
		p := stepPiece{stepRun: s.runs[b.run], row: row}
		rest := p.length - b.offset
		if p.length = min(rest, int32(n)-row); p.position != noReport {
			p.position += b.offset
			b.pieces = append(b.pieces, p)
		}
		for k := row; p.position == noReport && k < row+p.length; k++ {
			members[k/64] &^= 1 << (k % 64)
		}
		if row, b.offset = row+p.length, b.offset+p.length; p.length == rest {
			b.run, b.offset = b.run+1, 0
		}
	}
	b.len, b.members, b.first, b.gaps = n, members, i == 0, members != expr.FirstBits(n)
	return expr.Block{Source: b, Len: n, Members: members}
}
