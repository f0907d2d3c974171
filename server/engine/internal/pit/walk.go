package pit

import (
	"cmp"
	"slices"
	"unsafe"

	"github.com/kamaitachi/kamaitachi/internal/query/expr"
	"github.com/kamaitachi/kamaitachi/internal/query/running"
	"github.com/kamaitachi/kamaitachi/protocol"
	"github.com/kamaitachi/kamaitachi/server/engine/internal/buffers"
	"github.com/kamaitachi/kamaitachi/server/engine/internal/series"
	"github.com/kamaitachi/kamaitachi/server/engine/internal/validate"
)

// walker finds the steps of a function over time (docs/reference/expressions.md). It handles one
// group of rows at a time, which all belong to one subject, in three stages:
//
//  1. It finds step 0 of each row (walk_enter.go).
//  2. It assigns each row to a lane, and to a slot in that lane. A lane is a sequence of steps that
//     rows can share. For example, a walk in steps of a year through quarterly reports has one lane
//     for each quarter. Step k of a row is k slots after the row's own slot, and all rows of a lane
//     find the same report in a given slot.
//  3. It visits the slots of each lane once, so that overlapping windows share their steps.
//
// A regular series takes a shortcut (walkRegular in walk_days.go).
type walker struct {
	reader *Reader
	// from holds the rows at which the walk begins.
	from *steps
	spec *expr.Walk
	// wanted tells which rows need a window. If it is nil, all rows do.
	wanted []bool
	// out receives the steps and the windows of the current batch.
	out steps

	// plain is true if the view of a step depends only on the view of its row.
	plain bool
	// lastViews caches the last result of plainView: the index of a row's view, and the index of
	// its steps' view.
	lastViews struct{ row, step int32 }

	subject uint32
	group   int32
	// cursor is the subject's series in out.table.
	cursor series.Cursor
	// searches counts the searches of onOrBefore in this series.
	searches int
	// regular is true if the whole series was checked, and is regular. See series.Cursor.Regular.
	regular bool
	// near is the position that was found last. It is the hint for the next search.
	near int
	// lastDay is the day of the table's newest report. It is set only for an Ahead walk by calendar
	// days or months.
	lastDay int64

	// spans holds step 0 of the group's rows as ranges, and starts holds it for each row.
	spans  []startSpan
	starts []windowStart
	// unsorted is the buffer of sortStarts.
	unsorted []windowStart
	// slots holds the position of the report in each slot of the current lane.
	slots []int32
	// axis holds the positions of consecutive reports, one for each day. See walkAxis.
	axis  []int32
	dates [2][]int64
	index dayIndex
	entry tableEntry
	// spare is the memory for the results of Table.withLimits.
	spare Table
	keyed keyedWalk
}

// startSpan is a range of consecutive rows whose steps 0 lie at adjacent positions and have the
// same view.
type startSpan struct{ row, position, length, view int32 }

// begin starts a batch.
func (w *walker) begin(from *steps, spec *expr.Walk, wanted []bool) {
	w.reader, w.from, w.spec, w.wanted = from.reader, from, spec, wanted
	w.plain = !spec.OtherFlows && spec.Last.N == 0
	w.lastViews.row = -1
	w.out.reset(w.reader, nil)
	if spec.Table != expr.NoTable {
		w.out.table = w.reader.Table(spec.Table)
	}
	if from.hindsight {
		w.out.useHindsight()
	}
}

// end releases the query's data.
func (w *walker) end() {
	w.reader, w.spec, w.wanted = nil, nil, nil
	w.cursor = series.Cursor{}
	w.spare = Table{}
	w.out.block.spare = Table{}
}

// tableInView returns the table of the walk under the limits of a view. The result is valid until
// w.spare is reused.
func (w *walker) tableInView(view int32) *Table {
	v := &w.out.views[view]
	return w.out.table.withLimits(v.to, v.known, &w.spare)
}

// walkGroup adds the steps and the windows of one group. row is the index of the group's first row.
func (w *walker) walkGroup(runs []stepRun, row int32) {
	noReports := len(runs) == 1 && runs[0].position == noReport
	if noReports || w.wanted != nil && !w.anyWanted(runs, row) {
		return
	}
	w.subject, w.group = runs[0].subject, runs[0].group
	w.spans = w.spans[:0]
	if w.spec.Keys != nil {
		w.walkToKeys(runs, row)
		return
	}
	if w.spec.Kind == expr.OtherSubject {
		w.walkToSubject(w.spec.Subject, runs, row)
		return
	}
	if w.out.table.Empty {
		return
	}
	w.cursor = w.out.table.open(w.subject)
	if !w.cursor.Exists() {
		return
	}
	w.searches = 0
	w.regular = false
	w.index.positions = w.index.positions[:0]
	w.findStarts(runs, row)
	switch {
	case len(w.spans) == 0:
		// No row has a step 0.
	case w.spec.Kind == expr.Ahead:
		w.walkAhead()
	case w.spec.Kind == expr.Current || w.spec.Kind == expr.FiscalYear || w.spec.Kind == expr.MonthEnd:
		w.walkSingleSteps()
	default:
		done := w.out.table.Rules().Daily && w.spec.Last.N <= 0 && w.walkRegular()
		if !done {
			w.walkLanes()
		}
	}
	w.cursor.Release()
}

// anyWanted reports whether any row of a group needs a window.
func (w *walker) anyWanted(runs []stepRun, row int32) bool {
	end := row
	for i := range runs {
		end += runs[i].length
	}
	return slices.Contains(w.wanted[row:end], true)
}

// addSingleStep gives a row a window of one step. If the last step that was added is the same, the
// row shares it.
func (w *walker) addSingleStep(row int32, position int, view int32) {
	out := &w.out
	r := stepRun{subject: w.subject, group: w.group, position: int32(position), length: 1, view: view}
	if n := len(out.runs); n == 0 || !out.runs[n-1].endsWith(&r) {
		out.add(r)
	}
	out.windows = append(out.windows, expr.Window{Row: row, From: int32(out.rows - 1), To: int32(out.rows)})
}

// endsWith reports whether the last row of s equals r, which is a run of one row.
func (s *stepRun) endsWith(r *stepRun) bool {
	return s.subject == r.subject && s.view == r.view && s.position+s.length-1 == r.position && s.group == r.group
}

// walkSingleSteps adds the steps of a Current, FiscalYear or MonthEnd walk, whose windows have one
// step each.
func (w *walker) walkSingleSteps() {
	for _, s := range w.spans {
		for i := range s.length {
			position := int(s.position + i)
			switch w.spec.Kind {
			case expr.FiscalYear:
				position = w.fiscalYear(w.tableInView(s.view), position)
			case expr.MonthEnd:
				position = w.monthEnd(s.view, position)
			}
			if position != noReport {
				w.addSingleStep(s.row+i, position, s.view)
			}
		}
	}
}

// monthEnd returns the position of the last report in the month that the function eom asks for, or
// noReport. It ignores reports that are newer than the given position.
func (w *walker) monthEnd(view int32, position int) int {
	month, _ := expr.MonthAndDay(w.out.views[view].end)
	month -= int64(w.spec.Last.Months())
	from := expr.DayInMonth(month, 1) * protocol.SecondsPerDay
	to := expr.DayInMonth(month+1, 1)*protocol.SecondsPerDay - 1
	w.near = w.cursor.SearchNear(to, w.near)
	return w.nextInSeries(w.tableInView(view), w.cursor.Report(position), max(position, w.near), from, to)
}

// fiscalYear returns the position of the newest report that ends a fiscal year, or noReport. It
// ignores reports that are newer than the given position.
func (w *walker) fiscalYear(table *Table, position int) int {
	rules, first := table.Rules(), w.cursor.Report(position)
	yearEnd := func(date int64) int {
		return cmp.Or(int(w.reader.Root.SubjectAt(w.subject, date).FiscalYearEnd), December)
	}
	if rules.Daily {
		lastYearEnd := expr.LastYearEnd(DayOf(first.Date), yearEnd(first.Date))
		// max turns pastHistory into noReport.
		return max(w.onOrBefore(table, first, lastYearEnd), noReport)
	}
	for ; position < w.cursor.Len(); position = w.cursor.NextVisible(position+1, w.cursor.Len(), &table.Filter) {
		r := w.cursor.Report(position)
		if r.Date < table.From {
			break
		}
		if !rules.OneSeries(r.Type(), first.Type()) {
			continue
		}
		calendar := w.reader.calendars.calendarOf(table, w.cursor, w.subject, r.Date)
		period, ok := calendar.Period(DayOf(r.Date))
		if !ok {
			continue
		}
		if calendar.Quarter(period) == lastQuarter || rules.Monthly && int(period%YearMonths)+1 == yearEnd(r.Date) {
			return position
		}
	}
	return noReport
}

// walkLanes adds the steps of a Counted or Dated walk in the general case.
func (w *walker) walkLanes() {
	w.starts = w.starts[:0]
	for _, s := range w.spans {
		for i := range s.length {
			if w.wanted == nil || w.wanted[s.row+i] {
				w.addStart(s.row+i, s.position+i, s.view)
			}
		}
	}
	if w.spec.Reports > 0 || w.spec.Kind == expr.Dated {
		w.eachLane(w.starts, true, w.walkAxis)
		return
	}
	if len(w.starts) >= minIndexedStarts && w.out.table.Rules().Daily {
		// With this many rows, the check for a regular series pays off at once. onOrBefore need not
		// repeat it.
		w.searches = searchesBeforeCheck
		w.regular = w.cursor.Regular(0, w.cursor.Len())
	}
	w.eachLane(w.starts, w.spec.Count > 1, w.walkLane)
}

// addStart appends step 0 of a row to w.starts, and assigns its lane. A walk by days or months also
// gets its slot here, while walkAxis assigns the slots of a walk from report to report. A row whose
// report belongs to no fiscal period is left out of a walk by periods.
func (w *walker) addStart(row, position, view int32) {
	w.starts = append(w.starts, windowStart{})
	s := &w.starts[len(w.starts)-1]
	rules := w.out.table.Rules()
	s.row, s.position, s.view = row, position, view
	s.count = int32(w.spec.Count)
	s.report = w.cursor.Report(int(s.position))
	months, inSeries := rules.Months(s.report.Type())
	s.lane.series = int64(s.report.Type())
	if inSeries {
		s.lane.series = -1
	}
	if w.spec.Flows {
		s.months = months
	}
	// Slots increase toward the past, so each slot is a negated number of steps since a fixed
	// origin.
	step := int64(w.spec.Months)
	day := DayOf(s.report.Date)
	switch {
	case w.spec.Reports > 0 || w.spec.Kind == expr.Dated:
		s.lane.variant = int64(s.months)
	case w.spec.Days > 0:
		days := int64(w.spec.Days)
		since := day - DayOf(protocol.MinTime)
		s.lane.phase = since % days
		s.slot = -since / days
	case rules.Daily:
		month, dayOfMonth := expr.MonthAndDay(day)
		// A 64-bit division would take several times as long.
		s.slot = -int64(int32(month) / int32(step))
		s.lane.variant = dayOfMonth
		s.lane.phase = month + s.slot*step
	default:
		calendar := w.reader.calendars.calendarOf(w.tableInView(s.view), w.cursor, w.subject, s.report.Date)
		p := w.reader.calendars.period.set(calendar, s.report.Date)
		if !p.ok {
			w.starts = w.starts[:len(w.starts)-1]
			return
		}
		s.lane.variant = int64(calendar.YearEnd)<<8 | int64(s.months)
		s.lane.phase = p.period % step
		s.slot = -p.period / step
	}
}

// eachLane calls walk for each run of starts that have the same view and lane. If sort is true, it
// first sorts the starts, so that each lane is one run. Windows of a single step do not need that.
func (w *walker) eachLane(starts []windowStart, sort bool, walk func([]windowStart)) {
	if sort && len(starts) > 1 {
		w.sortStarts(starts)
	}
	for len(starts) > 0 && w.reader.err == nil {
		n := 1
		for n < len(starts) && starts[n].view == starts[0].view && starts[n].lane == starts[0].lane {
			n++
		}
		walk(starts[:n])
		starts = starts[n:]
	}
}

// pastHistory is the position of a step before a subject's first report.
const pastHistory = -2

// maxSteps limits the steps of a batch. It guards against data that gives more steps than the
// expression compiler has estimated.
const maxSteps = 1 << 22

// walkLane adds the steps and the windows for the starts of one lane.
func (w *walker) walkLane(starts []windowStart) {
	table := w.tableInView(starts[0].view)
	out := &w.out
	skip := int64(w.spec.Skip)
	indexed := w.usesDayIndex(table)
	// w.slots[0] belongs to the slot firstSlot, and to the row firstRow of out.
	var firstSlot int64
	var firstRow int32
	for i := range starts {
		s := &starts[i]
		// A window shares the steps in w.slots if it begins among them or directly after them. If a
		// period has two reports, the row's step 0 may differ from the report in its slot, and then
		// the window cannot share.
		from := s.slot + skip - firstSlot
		filled := int64(len(w.slots))
		outside := i == 0 || from < 0 || from > filled
		if outside || skip == 0 && from < filled && w.slots[from] != s.position {
			firstSlot = s.slot + skip
			firstRow = int32(out.rows)
			from = 0
			w.slots = w.slots[:0]
		}
		// Find the steps that the window still lacks.
		for end := from + int64(s.count); int64(len(w.slots)) < end; {
			position := s.position
			slot := firstSlot + int64(len(w.slots))
			step := int(slot - s.slot)
			if step > 0 && indexed && step*w.spec.Months <= maxMonths {
				month := s.lane.phase - slot*int64(w.spec.Months)
				position = int32(w.lookUpDay(expr.DayInMonth(month, s.lane.variant)))
			} else if step > 0 {
				position = int32(w.findStep(table, s, step))
			}
			if position == pastHistory {
				break
			}
			w.slots = append(w.slots, position)
			out.add(stepRun{
				subject:  w.subject,
				group:    w.group,
				position: position,
				length:   1,
				view:     s.view,
				months:   s.months,
			})
		}
		if to := min(from+int64(s.count), int64(len(w.slots))); to > from {
			out.windows = append(out.windows, expr.Window{
				Row:  s.row,
				From: firstRow + int32(from),
				To:   firstRow + int32(to),
			})
		}
	}
	w.checkSteps()
}

// reserveMemory charges the batch so far, and the values that will be computed for it, to the
// query's memory limit.
func (w *walker) reserveMemory() {
	if out := &w.out; w.reader.Query.Limited() {
		valueBytes := 8 * out.rows * w.spec.Vectors
		windowBytes := out.folded*int(unsafe.Sizeof(expr.Window{})) + buffers.Bytes(out.windows)
		stepBytes := 2*buffers.Bytes(out.runs) + buffers.Bytes(out.views) + 2*buffers.Bytes(w.starts)
		out.held = w.from.held + valueBytes + windowBytes + stepBytes
		w.reader.Fail(w.reader.Query.Hold(running.Windows, out.held))
	}
}

// checkSteps enforces the limits on a large batch: the query's memory, its cancellation, and
// maxSteps.
func (w *walker) checkSteps() {
	if w.out.rows > checkBlocks*expr.BlockSize {
		w.reserveMemory()
		w.reader.Proceed()
	}
	if w.out.rows > maxSteps {
		w.reader.Fail(validate.BadRequest(
			"nested functions over time need more than %d steps for %s; use shorter windows",
			maxSteps, w.reader.Root.Subject(w.subject).Key))
	}
}

// findStep returns the position of the given step of a start, noReport, or pastHistory. step must
// be positive.
func (w *walker) findStep(table *Table, s *windowStart, step int) int {
	if w.spec.Reports > 0 || w.spec.Kind == expr.Dated {
		if index := (int(s.slot)+step)*max(w.spec.Reports, 1) + int(s.lane.phase); index < len(w.axis) {
			return int(w.axis[index])
		}
		return pastHistory
	}
	if w.spec.Days > 0 {
		return w.onOrBefore(table, s.report, w.spec.Back(DayOf(s.report.Date), step))
	}
	months := step * w.spec.Months
	if table.Rules().Daily {
		if months > maxMonths {
			return pastHistory
		}
		// This recovers the month of step 0 from the lane and the slot that addStart has computed.
		month := s.lane.phase - s.slot*int64(w.spec.Months)
		return w.onOrBefore(table, s.report, expr.DayInMonth(month-int64(months), s.lane.variant))
	}
	if position := w.reader.calendars.findEarlier(table, w.cursor, w.subject, s.report, months); position != noReport {
		return position
	}
	// The period has no report. Decide whether it is a gap or lies before the history. latest is an
	// upper bound for a report date in the period: it counts 30 days a month, and allows three
	// months for both reports' distance from the ends of their periods.
	latest := s.report.Date - int64(months-3)*30*protocol.SecondsPerDay
	if latest < max(w.cursor.Date(w.cursor.Len()-1), table.From) {
		return pastHistory
	}
	return noReport
}

// maxMonths is the furthest that a walk by months goes back in a daily table.
const maxMonths = 1_200
