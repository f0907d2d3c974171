package pit

import "github.com/kamaitachi/kamaitachi/internal/query/expr"

// steps is a sequence of rows, each a report of a subject in one table, stored as runs of adjacent
// positions. It implements expr.Steps. The subjects of a block are steps without a table, so every
// walk leads from steps to steps.
type steps struct {
	reader  *Reader
	table   *Table // nil = the rows have no report
	runs    []stepRun
	views   []stepView
	rows    int
	held    int // bytes of these steps and of those that lead to them
	windows []expr.Window
	folded  int // windows of several steps that Window.More stands for; a reducer may expand them
	// hindsight says that the steps are those of ahead, or are reached from them.
	hindsight bool

	// current has the latest reports, in the table of the walk, of rows that are a block's
	// subjects. All walks of the block share them. nil = they are searched for.
	current *Reports

	walker *walker // finds the steps of these; nil until the first walk
	walked int     // the runs that the current walk has finished
	block  stepBlock
}

// The machine looks for these interfaces at run time.
var (
	_ expr.StoredSteps   = (*steps)(nil)
	_ expr.StretchSteps  = (*steps)(nil)
	_ expr.SectionSource = (*stepBlock)(nil)
)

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

// maxKeptRuns limits the memory that steps keep for the next query.
const maxKeptRuns = 1 << 14

func (s *steps) reset(r *Reader, table *Table) {
	s.reader, s.table, s.rows, s.current = r, table, 0, nil
	s.runs, s.views, s.windows = s.runs[:0], s.views[:0], s.windows[:0]
	s.hindsight, s.held, s.folded = false, 0, 0
}

// end lets go of the query's data.
func (s *steps) end() {
	for s.reader != nil {
		s.reset(nil, nil)
		s.block.list.End()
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
	m := moment{to: EndOfDay(DayOf(date)), known: v.known, day: DayOf(date)}
	if s.table.Rules().Monthly {
		m.known = min(m.known, m.to)
	}
	return m
}

// checkBlocks is how many blocks of steps are evaluated before other queries may run.
const checkBlocks = 32

// batchSteps is the number of steps after which a batch ends, so that its values stay in the
// processor's cache.
const batchSteps = 2048

// Walk implements expr.Walker. A batch ends between two groups.
func (s *steps) Walk(w *expr.Walk, first int, wanted []bool) (expr.Steps, int) {
	r := s.reader
	if s.walker == nil {
		s.walker = new(walker)
	}
	if first == 0 {
		s.walked = 0
	}
	r.Proceed()
	k := s.walker
	k.begin(s, w, wanted)
	for s.walked < len(s.runs) && k.out.rows < batchSteps && r.err == nil {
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
	r.work.Steps += k.out.rows
	if r.Failure() != nil {
		k.out.reset(r, nil)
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
			b.pieces = append(b.pieces, Piece{*r, row})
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
		s.reader.Proceed() // an error ends the next walk
	}
	n := min(expr.BlockSize, s.rows-i*expr.BlockSize)
	members := expr.FirstBits(n)
	b.pieces = b.pieces[:0]
	for row := int32(0); int(row) < n; {
		p := Piece{stepRun: s.runs[b.run], row: row}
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

// Stretch implements expr.StretchSteps.
func (s *steps) Stretch() (expr.Stretch, bool) {
	if len(s.runs) != 1 || s.table == nil || s.hindsight {
		return expr.Stretch{}, false
	}
	r := &s.runs[0]
	v := &s.views[r.view]
	at := expr.Stretch{Series: expr.SeriesView{Table: s.table.Slot, Subject: r.subject, To: v.to, Known: v.known}, Position: int(r.position)}
	return at, r.position != noReport && r.months == 0 && *v == stepView{to: v.to, known: v.known}
}
