package pit

import (
	"slices"

	"github.com/kamaitachi/kamaitachi/internal/query/expr"
)

// This file holds steps, the result of a walk. For mean(close, 3d), the walk from a block of
// subjects gives each subject three steps, which are its three newest visible reports, and one
// window, which is the range of these steps. Package expr evaluates the argument close on the
// steps, and reduces each window to one value. If the argument is itself a function over time, the
// steps become the rows of a nested walk.
//
// The steps are stored as runs of adjacent reports. Each run has a view (stepView), which holds the
// limits under which its rows read, and a group, which stands for the subject of the query that the
// run serves. A walk returns its steps in batches of whole groups, to limit its memory.

// steps is a sequence of rows, each of which is a report of a subject in one table. The rows are
// stored as runs of adjacent positions. It implements expr.Steps.
//
// The subjects of a Block are represented as steps without a table, so every walk leads from steps
// to steps.
type steps struct {
	reader *Reader
	// table is nil if the rows are subjects without reports.
	table *Table
	runs  []stepRun
	views []stepView
	// rows is the total length of the runs.
	rows int
	// reservedBytes is the memory that these steps and the steps of all outer walks have reserved.
	reservedBytes int
	// windows assigns these steps to the rows from which the walk began.
	windows []expr.Window
	// crowded holds the rows that have no window because of expr.Walk.OneADay or Total.
	crowded []int32
	// impliedWindows counts the windows of several steps that Window.More implies, and that are
	// therefore not stored. Package expr may expand these windows, so they count toward
	// reservedBytes.
	impliedWindows int
	// hindsight is true if the steps ignore the query's limits. That holds for the steps of
	// ahead(), and for all steps that are reached from them.
	hindsight bool

	// ofBlock is true if the rows are the subjects of a Block.
	ofBlock bool
	// current is set only if the rows are the subjects of a Block. It holds their current reports
	// in the table of the walk, which all walks of the block share. If it is nil, the walk searches
	// for the reports.
	current *Reports

	// walker runs the walks that begin at these steps. It is nil until the first walk.
	walker *walker
	// walkedRuns is the number of runs that the current walk has finished.
	walkedRuns int
	// block is the memory of the block that Block or Column has read last.
	block stepBlock
}

// Package expr looks for these interfaces at run time, so the compiler would not otherwise check
// them.
var (
	_ expr.StoredSteps   = (*steps)(nil)
	_ expr.StretchSteps  = (*steps)(nil)
	_ expr.SectionSource = (*stepBlock)(nil)
)

// noReport is the position of a step without a report.
const noReport = -1

// stepRun is a run of rows whose reports lie at adjacent positions of one series, newest first.
type stepRun struct {
	subject uint32
	// group is equal for the runs that serve the same subject of the query. Only the rows of one
	// group share the steps of a walk, so that a subject's value does not depend on which other
	// subjects are computed with it.
	group int32
	// position is the position of the first row's report, or noReport if the rows have no reports.
	// length is the number of rows.
	position, length int32
	// view is an index into steps.views.
	view int32
	// months is the number of months that the flows of step 0 span, or 0 if the expression does not
	// need it.
	months uint8
}

// moment is the time as of which a row reads another table. Its limits apply in addition to those
// of the query.
type moment struct {
	// to and known are the latest report date and the latest declare date. series.Latest means no
	// limit.
	to, known int64
	// day is the day from which the age of a report is measured.
	day int64
}

// stepView holds everything that a row's value depends on besides its report. Fields that the
// expression does not need are zero, so that more rows have equal views and can share steps.
type stepView struct {
	// to and known limit the report dates and the declare dates in the steps' own table.
	to, known int64
	// If fixed is true, other tables are read as of stepView.moment. Otherwise they are read as of
	// the date of the row's report. See momentOf.
	fixed  bool
	moment moment
	// enteredDay and askedDay give the age of a report that a row reads from another table, which
	// the option "within" limits. askedDay is the row's day, and enteredDay is the day of the
	// newest report that the row sees in that table.
	enteredDay, askedDay int64
	// end is the day on which the window ends, for a walk with expr.Walk.Last.
	end int64
	// origin is the report date of step 0. A nested walk with expr.Walk.SameSpan compares spans as
	// of this date.
	origin int64
}

// maxKeptRuns limits the memory that steps keep for the next query.
const maxKeptRuns = 1 << 14

// reset empties the steps for a walk through a table, and keeps their memory.
func (s *steps) reset(r *Reader, table *Table) {
	s.reader, s.table = r, table
	s.runs, s.views, s.windows = s.runs[:0], s.views[:0], s.windows[:0]
	s.crowded = s.crowded[:0]
	s.rows, s.reservedBytes, s.impliedWindows = 0, 0, 0
	s.current = nil
	s.hindsight = false
}

// end releases the query's data in these steps and in the steps of all nested walks. It drops any
// walker whose buffers have grown too large to keep.
func (s *steps) end() {
	// Each iteration descends to the next nested walk. Steps without a reader were not used by this
	// query.
	for s.reader != nil {
		s.reset(nil, nil)
		s.block.list.End()
		nested := s.walker
		if nested == nil {
			return
		}
		nested.end()
		largest := max(cap(nested.out.runs), cap(nested.out.windows), cap(nested.starts), cap(nested.index.positions))
		if largest > maxKeptRuns {
			s.walker = nil
		}
		s = &nested.out
	}
}

// viewOf returns the index of v in s.views, and appends v unless it equals the last view. Rows
// arrive in order, so earlier views are not compared.
func (s *steps) viewOf(v *stepView) int32 {
	if n := len(s.views); n == 0 || s.views[n-1] != *v {
		s.views = append(s.views, *v)
	}
	return int32(len(s.views) - 1)
}

// add appends a run, or merges it into the last run if it continues that run.
func (s *steps) add(r stepRun) {
	s.rows += int(r.length)
	if n := len(s.runs); n > 0 {
		last := &s.runs[n-1]
		adjacent := last.position == noReport && r.position == noReport ||
			last.position != noReport && last.position+last.length == r.position
		if adjacent && last.group == r.group && last.view == r.view && last.months == r.months {
			last.length += r.length
			return
		}
	}
	s.runs = append(s.runs, r)
}

// momentOf returns the moment as of which a row reads other tables, given the row's view and report
// date.
//
// A row of a daily or monthly table sees only what was declared by the end of its day. A row of a
// quarterly table has no such limit, because the reports of one quarter belong together although
// they are declared long after its end.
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

// checkBlocks is the number of blocks of steps that are evaluated before other queries get a turn.
const checkBlocks = 32

// batchSteps is the number of steps after which a batch ends, so that its values stay in the
// processor's cache.
const batchSteps = 2048

// Walk implements expr.Walker. It walks whole groups, beginning at the row first, until the batch
// has at least batchSteps steps. It returns the batch, and the row at which the next batch begins.
func (s *steps) Walk(w *expr.Walk, first int, wanted []bool) (expr.Steps, int) {
	r := s.reader
	if s.walker == nil {
		s.walker = new(walker)
	}
	if first == 0 {
		s.walkedRuns = 0
	}
	// If the query must stop, the reader keeps the error, which the loop below checks.
	r.Proceed()
	nested := s.walker
	nested.begin(s, w, wanted)
	for s.walkedRuns < len(s.runs) && nested.out.rows < batchSteps && r.err == nil {
		// Collect the runs of the next group, and count their rows.
		runs, rows := s.runs[s.walkedRuns:], 0
		for i := range runs {
			if runs[i].group != runs[0].group {
				runs = runs[:i]
				break
			}
			rows += int(runs[i].length)
		}
		nested.walkGroup(runs, int32(first))
		s.walkedRuns += len(runs)
		first += rows
	}
	if w.Picks {
		nested.out.keepPicked(w.Nth)
	}
	nested.reserveMemory()
	r.work.Steps += nested.out.rows
	if r.Failure() != nil {
		// Return no steps, and skip all remaining rows.
		nested.out.reset(r, nil)
		return &nested.out, s.rows
	}
	// An Ahead walk finds step 0 under the query's limits, but its steps are read without them.
	if w.Kind == expr.Ahead {
		nested.out.useHindsight()
	}
	return &nested.out, first
}

// keepPicked takes the reports from all steps but one of each window. An explanation picks single
// steps of nested windows, whose inner windows would otherwise be computed at every step.
func (s *steps) keepPicked(nth int) {
	picked := make([]bool, s.rows)
	for _, w := range s.windows {
		if first, ok := w.Step(nth); ok {
			for i := range int(w.More) + 1 {
				picked[first+i] = true
			}
		}
	}
	runs := slices.Clone(s.runs)
	s.runs, s.rows = s.runs[:0], 0
	for _, r := range runs {
		for i := range r.length {
			step := r
			step.position, step.length = r.position+i, 1
			if r.position == noReport || !picked[s.rows] {
				step.position = noReport
			}
			s.add(step)
		}
	}
}

// Len implements expr.Steps.
func (s *steps) Len() int { return s.rows }

// Windows implements expr.Steps.
func (s *steps) Windows() []expr.Window { return s.windows }

// Crowded implements expr.Steps.
func (s *steps) Crowded() []int32 { return s.crowded }

// Column implements expr.Steps. It reads all runs as one block, which may be longer than
// expr.BlockSize.
func (s *steps) Column(at expr.Place, column int, dst []float64) {
	b := &s.block
	b.steps = s
	b.pieces = b.pieces[:0]
	b.first = true
	b.gaps = false
	row := int32(0)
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

// Block implements expr.Steps. It cuts the runs into the pieces of block i, continuing where the
// previous block ended. Rows without a report are not members of the block.
func (s *steps) Block(i int) expr.Block {
	b := &s.block
	if i == 0 {
		b.steps = s
		b.nextRun, b.nextOffset = 0, 0
	}
	if i%checkBlocks == checkBlocks-1 {
		// If the query must stop, the reader keeps the error, which ends the next walk.
		s.reader.Proceed()
	}
	n := min(expr.BlockSize, s.rows-i*expr.BlockSize)
	members := expr.FirstBits(n)
	b.pieces = b.pieces[:0]
	for row := int32(0); int(row) < n; {
		p := Piece{stepRun: s.runs[b.nextRun], row: row}
		rest := p.length - b.nextOffset
		p.length = min(rest, int32(n)-row)
		if p.position != noReport {
			p.position += b.nextOffset
			b.pieces = append(b.pieces, p)
		} else {
			for k := row; k < row+p.length; k++ {
				// Remove row k from the members.
				members[k/64] &^= 1 << (k % 64)
			}
		}
		row += p.length
		b.nextOffset += p.length
		if p.length == rest {
			b.nextRun++
			b.nextOffset = 0
		}
	}
	b.len = n
	b.members = members
	b.first = i == 0
	b.gaps = members != expr.FirstBits(n)
	return expr.Block{Source: b, Len: n, Members: members}
}

// Stretch implements expr.StretchSteps. A stretch is a range of adjacent reports whose values
// depend only on the series and its limits, so that other windows can reuse them. The steps are a
// stretch if they are one run of reports, and their view has nothing but limits.
func (s *steps) Stretch() (expr.Stretch, bool) {
	if len(s.runs) != 1 || s.table == nil || s.hindsight {
		return expr.Stretch{}, false
	}
	r := &s.runs[0]
	v := &s.views[r.view]
	at := expr.Stretch{
		Series:   expr.SeriesView{Table: s.table.Slot, Subject: r.subject, To: v.to, Known: v.known},
		Position: int(r.position),
	}
	onlyLimits := *v == stepView{to: v.to, known: v.known}
	return at, r.position != noReport && r.months == 0 && onlyLimits
}
