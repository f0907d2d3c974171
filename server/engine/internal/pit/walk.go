package pit

import (
	"cmp"
	"slices"
	"unsafe"

	"github.com/kamaitachi/kamaitachi/internal/query/expr"
	"github.com/kamaitachi/kamaitachi/internal/query/running"
	"github.com/kamaitachi/kamaitachi/protocol"
	"github.com/kamaitachi/kamaitachi/server/engine/internal/buffers"
	"github.com/kamaitachi/kamaitachi/server/engine/internal/model"
	"github.com/kamaitachi/kamaitachi/server/engine/internal/series"
	"github.com/kamaitachi/kamaitachi/server/engine/internal/validate"
)

// This file finds the steps of a function over time. The rows at which a walk begins are the outer
// rows: subjects, or the steps of an enclosing function. expr.Walk specifies the walk, and the
// result is a window of steps for each outer row.
//
// Most of the code serves to share steps. In mean(mean(x, 3y), 8q), the inner walk has eight outer
// rows for a subject, one for each quarter. The row of 2024 Q1 needs the first quarters of 2024,
// 2023 and 2022, and the row of 2023 Q1 needs those of 2023, 2022 and 2021. The first quarters form
// a lane, with one cell for each year. Both windows are ranges of that lane, so x is evaluated for
// four reports instead of six.

// walker finds the steps of a function over time (docs/reference/expressions.md). It handles one
// group of rows at a time, which all belong to one subject, in three stages:
//
//  1. It finds step 0 of each row (walk_enter.go).
//  2. It assigns each row to a lane, and to a cell in that lane. A lane is a list of steps that
//     rows can share. For example, a walk in steps of a year through quarterly reports has one lane
//     for each quarter. Step k of a row is k cells after the row's own cell, and all rows of a lane
//     find the same report in a given cell.
//  3. It visits the cells of each lane once, so that overlapping windows share their steps.
//
// A regular series takes a shortcut (walkRegular in walk_days.go).
type walker struct {
	reader *Reader
	// outer holds the rows at which the walk begins.
	outer *steps
	spec  *expr.Walk
	// wanted tells which rows need a window. If it is nil, all rows do.
	wanted []bool
	// out receives the steps and the windows of the current batch.
	out steps

	// inheritsView is true if the view of a step depends only on the view of its outer row, and not
	// on that row's report date. Outer rows with one view then give steps with one view.
	inheritsView bool
	// lastViews caches the last result of inheritedView: the index of an outer row's view, and the
	// index of the view of that row's steps. row is -1 if nothing is cached.
	lastViews struct{ row, step int32 }

	// subject and group identify whose steps are being added. See stepRun.
	subject uint32
	group   int32
	// cursor is the subject's series in out.table.
	cursor series.Cursor
	// company limits the steps in that series (walk_relisted.go).
	company company
	// searches counts the searches of onOrBefore in this series. See searchesBeforeCheck.
	searches int
	// regular is true if the whole series was checked, and is regular. See series.Cursor.Regular.
	regular bool
	// near is the position that was found last. It is the hint for the next search.
	near int
	// lastDay is the day of the table's newest report. It is set only for an Ahead walk by calendar
	// days or months.
	lastDay int64

	// startRanges holds step 0 of the group's rows as ranges. starts holds step 0 of each row
	// separately, and is filled only by walkLanes.
	startRanges []startRange
	starts      []windowStart
	// earlierStarts is the buffer of walkCompanies.
	earlierStarts []startRange
	// unsorted is the buffer of sortStarts.
	unsorted []windowStart
	// cells holds the position of the report in each cell of the current lane.
	cells []int32
	// checksDays is true if the series may have days that expr.Walk.OneADay forbids.
	checksDays bool
	// crowdedCells[i] is the number of cells before cells[i] whose day has several reports. It is
	// filled on demand.
	crowdedCells []int32
	// axis holds the positions of consecutive reports, one for each day. See walkAxis.
	axis []int32
	// dates holds two buffers for report dates. Only matchingDates uses the second buffer.
	dates [2][]int64
	// index speeds up a walk by months through a regular series (walk_days.go).
	index dayIndex
	// entry caches the last step 0 that was found for a row of another table (walk_enter.go).
	entry tableEntry
	// spare is the memory for the results of Table.withLimits.
	spare Table
	// keyed is the memory of a walk to computed keys (walk_keys.go).
	keyed keyedWalk
}

// startRange is a range of consecutive rows whose steps 0 lie at adjacent positions and have the
// same view.
type startRange struct{ row, position, length, view int32 }

// begin starts a batch.
func (w *walker) begin(outer *steps, spec *expr.Walk, wanted []bool) {
	w.reader, w.outer, w.spec, w.wanted = outer.reader, outer, spec, wanted
	w.inheritsView = !spec.OtherFlows && spec.Last.N == 0
	w.lastViews.row = -1
	w.company = wholeSeries
	w.out.reset(w.reader, nil)
	if spec.Table != expr.NoTable {
		w.out.table = w.reader.Table(spec.Table)
	}
	if outer.hindsight {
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

// tableInView returns the table of the walk under the limits of a view, without the reports before
// w.company. The result is valid until w.spare is reused.
func (w *walker) tableInView(view int32) *Table {
	v := &w.out.views[view]
	table := w.out.table.withLimits(v.to, v.known, &w.spare)
	if w.company.since > table.From {
		w.spare = *table
		table = &w.spare
		table.From, table.Newest, table.Shown = w.company.since, false, nil
	}
	return table
}

// walkGroup adds the steps and the windows of one group. row is the index of the group's first row.
func (w *walker) walkGroup(runs []stepRun, row int32) {
	noReports := len(runs) == 1 && runs[0].position == noReport
	if noReports || w.wanted != nil && !w.anyWanted(runs, row) {
		return
	}
	w.subject, w.group = runs[0].subject, runs[0].group
	w.startRanges = w.startRanges[:0]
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
	if relisting := w.relisting(); relisting == model.NoRelisting {
		w.walkStarts()
	} else {
		w.walkCompanies(relisting)
	}
	w.cursor.Release()
}

// walkStarts adds the steps and the windows of the rows in w.startRanges.
func (w *walker) walkStarts() {
	switch {
	case len(w.startRanges) == 0:
		// No row has a step 0.
	case w.spec.Kind == expr.Ahead:
		w.walkAhead()
	case w.spec.Kind == expr.Current || w.spec.Kind == expr.FiscalYear || w.spec.Kind == expr.MonthEnd:
		w.walkSingleSteps()
	default:
		// This is a Counted or Dated walk. Try the fast path first.
		done := w.out.table.Rules().Daily && w.spec.Last.N <= 0 && w.walkRegular()
		if !done {
			w.walkLanes()
		}
	}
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
	for _, s := range w.startRanges {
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

// monthEnd returns the position of the last report in the month that the function eom (end of
// month) asks for, or noReport. It ignores reports that are newer than the given position.
func (w *walker) monthEnd(view int32, position int) int {
	// The months count back from the outer row's own day, which stepView.end holds.
	month, _ := expr.MonthAndDay(w.out.views[view].end)
	month -= int64(w.spec.Last.Months())
	from := expr.DayInMonth(month, 1) * protocol.SecondsPerDay
	to := expr.DayInMonth(month+1, 1)*protocol.SecondsPerDay - 1
	w.near = w.cursor.SearchNear(to, w.near)
	return w.nextInSequence(w.tableInView(view), w.cursor.Report(position), max(position, w.near), from, to)
}

// fiscalYear returns the position of the newest report that ends a fiscal year, or noReport. It
// ignores reports that are newer than the given position.
func (w *walker) fiscalYear(table *Table, position int) int {
	rules, stepZero := table.Rules(), w.cursor.Report(position)
	yearEndMonth := func(date int64) int {
		return cmp.Or(int(w.reader.Root.SubjectAt(w.subject, date).FiscalYearEnd), December)
	}
	if rules.Daily {
		lastYearEnd := expr.LastYearEnd(DayOf(stepZero.Date), yearEndMonth(stepZero.Date))
		// pastHistory is less than noReport, so max maps both to noReport.
		return max(w.onOrBefore(table, stepZero, lastYearEnd), noReport)
	}
	for ; position < w.cursor.Len(); position = w.cursor.NextVisible(position+1, w.cursor.Len(), &table.Filter) {
		r := w.cursor.Report(position)
		if r.Date < table.From {
			break
		}
		if !rules.OneSeries(r.Type(), stepZero.Type()) {
			continue
		}
		calendar := w.reader.calendars.calendarOf(table, w.cursor, w.subject, r.Date)
		period, ok := calendar.Period(DayOf(r.Date))
		if !ok {
			continue
		}
		// A monthly table has no quarters. Its period is a count of months, of which January is 0.
		endsYear := calendar.Quarter(period) == lastQuarter ||
			rules.Monthly && int(period%YearMonths)+1 == yearEndMonth(r.Date)
		if endsYear {
			return position
		}
	}
	return noReport
}

// goesByReports reports whether the walk goes from report to report, instead of counting calendar
// days or months.
func (w *walker) goesByReports() bool { return w.spec.Reports > 0 || w.spec.Kind == expr.Dated }

// walkLanes adds the steps of a Counted or Dated walk in the general case.
func (w *walker) walkLanes() {
	w.checksDays = w.spec.OneADay && w.reader.Root.Table(w.spec.Table).Intraday() && w.cursor.Intraday()
	w.starts = w.starts[:0]
	for _, s := range w.startRanges {
		for i := range s.length {
			if w.wanted == nil || w.wanted[s.row+i] {
				w.addStart(s.row+i, s.position+i, s.view)
			}
		}
	}
	if w.goesByReports() {
		// walkAxis needs the starts in order, whatever the length of the windows.
		const sortFirst = true
		w.eachLane(w.starts, sortFirst, w.walkAxis)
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
// gets its cell here, while walkAxis assigns the cells of a walk from report to report. A row whose
// report belongs to no fiscal period is left out of a walk by periods.
func (w *walker) addStart(row, position, view int32) {
	w.starts = append(w.starts, windowStart{})
	s := &w.starts[len(w.starts)-1]
	rules := w.out.table.Rules()
	s.row, s.position, s.view = row, position, view
	s.count = int32(w.spec.Count)
	s.report = w.cursor.Report(int(s.position))
	months, joined := rules.Months(s.report.Type())
	s.lane.sequence = int64(s.report.Type())
	if joined {
		s.lane.sequence = joinedTypes
	}
	if w.spec.Flows {
		s.months = months
	}
	// Divide the time from a fixed origin to the report by the length of a step. The remainder is
	// the phase of the lane. The quotient, negated so that it increases toward the past, is the
	// cell.
	stepMonths := int64(w.spec.Months)
	day := DayOf(s.report.Date)
	switch {
	case w.goesByReports():
		s.lane.variant = int64(s.months)
	case w.spec.Days > 0:
		stepDays := int64(w.spec.Days)
		daysSinceOrigin := day - DayOf(protocol.MinTime)
		s.lane.phase = daysSinceOrigin % stepDays
		s.cell = -daysSinceOrigin / stepDays
	case rules.Daily:
		// The steps are months through daily data. Rows share steps only if they have the same day
		// of the month.
		month, dayOfMonth := expr.MonthAndDay(day)
		// A 64-bit division would take several times as long.
		s.cell = -int64(int32(month) / int32(stepMonths))
		s.lane.variant = dayOfMonth
		s.lane.phase = month + s.cell*stepMonths
	default:
		// The steps are fiscal periods. Rows share steps only if they have the same end of the
		// fiscal year and the same span, so the variant packs both.
		calendar := w.reader.calendars.calendarOf(w.tableInView(s.view), w.cursor, w.subject, s.report.Date)
		p := w.reader.calendars.period.set(calendar, s.report.Date)
		if !p.ok {
			w.starts = w.starts[:len(w.starts)-1]
			return
		}
		s.lane.variant = int64(calendar.YearEnd)<<8 | int64(s.months)
		s.lane.phase = p.period % stepMonths
		s.cell = -p.period / stepMonths
	}
}

// eachLane calls visit for each range of adjacent starts that have the same view and lane. If
// sortFirst is true, it first sorts the starts, so that each lane is visited once. Windows of a
// single step have little to share, so they are not sorted.
func (w *walker) eachLane(starts []windowStart, sortFirst bool, visit func([]windowStart)) {
	if sortFirst && len(starts) > 1 {
		w.sortStarts(starts)
	}
	for len(starts) > 0 && w.reader.err == nil {
		n := 1
		for n < len(starts) && starts[n].view == starts[0].view && starts[n].lane == starts[0].lane {
			n++
		}
		visit(starts[:n])
		starts = starts[n:]
	}
}

// pastHistory is the position of a step before a subject's first report. It ends a window, whereas
// noReport is only a gap in the window.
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
	// w.cells holds consecutive cells of the lane, whose steps are already in out. w.cells[0] is
	// the cell firstCell, and its step is the row firstRow of out.
	var firstCell int64
	var firstRow int32
	for i := range starts {
		s := &starts[i]
		// A window shares the steps in w.cells if it begins among them or directly after them. If a
		// period has two reports, the row's step 0 may differ from the report in its cell, and then
		// the window cannot share.
		//
		// windowFrom is the index in w.cells of the window's first step.
		windowFrom := s.cell + skip - firstCell
		filled := int64(len(w.cells))
		outside := i == 0 || windowFrom < 0 || windowFrom > filled
		otherStepZero := !outside && skip == 0 && windowFrom < filled && w.cells[windowFrom] != s.position
		if outside || otherStepZero {
			// Begin a new range of cells at this window.
			firstCell = s.cell + skip
			firstRow = int32(out.rows)
			windowFrom = 0
			w.cells, w.crowdedCells = w.cells[:0], w.crowdedCells[:0]
		}
		// Find the steps that the window still lacks.
		for end := windowFrom + int64(s.count); int64(len(w.cells)) < end; {
			position := s.position
			cell := firstCell + int64(len(w.cells))
			step := int(cell - s.cell)
			if step > 0 && indexed && step*w.spec.Months <= maxMonths {
				// This is a shortcut for findStep. It recovers the step's month from the phase and
				// the cell (see addStart). In such a lane, laneKey.variant is the day of the month.
				month := s.lane.phase - cell*int64(w.spec.Months)
				position = int32(w.lookUpDay(expr.DayInMonth(month, s.lane.variant)))
			} else if step > 0 {
				position = int32(w.findStep(table, s, step))
			}
			if position == pastHistory {
				break
			}
			w.cells = append(w.cells, position)
			out.add(stepRun{
				subject:  w.subject,
				group:    w.group,
				position: position,
				length:   1,
				view:     s.view,
				months:   s.months,
			})
		}
		// The window is shorter than s.count if the history has ended.
		windowTo := min(windowFrom+int64(s.count), int64(len(w.cells)))
		switch {
		case windowTo <= windowFrom:
		case w.checksDays && w.isCrowded(table, windowFrom, windowTo), w.spec.Total && w.skipsPeriod(table, s):
			out.crowded = append(out.crowded, s.row)
		default:
			out.windows = append(out.windows, expr.Window{
				Row:  s.row,
				From: firstRow + int32(windowFrom),
				To:   firstRow + int32(windowTo),
			})
		}
	}
	w.checkSteps()
}

// isCrowded reports whether one of the cells [from, to) has a report that follows another visible
// report of its sequence on the same day.
func (w *walker) isCrowded(table *Table, from, to int64) bool {
	if len(w.crowdedCells) == 0 {
		w.crowdedCells = append(w.crowdedCells, 0)
	}
	for cell := len(w.crowdedCells) - 1; int64(cell) < to; cell++ {
		count, position := w.crowdedCells[cell], int(w.cells[cell])
		if position != noReport {
			r := w.cursor.Report(position)
			if w.nextInSequence(table, r, position+1, protocol.DayStart(r.Date), r.Date-1) != noReport {
				count++
			}
		}
		w.crowdedCells = append(w.crowdedCells, count)
	}
	return w.crowdedCells[to] > w.crowdedCells[from]
}

// skipsPeriod reports whether the range of a total has a report of another span on a day without a
// report of the total's own sequence. See expr.Walk.Total.
func (w *walker) skipsPeriod(table *Table, s *windowStart) bool {
	if table.Rules().Monthly || len(w.out.table.oddTypes()) == 0 {
		return false
	}
	from := table.From
	if w.spec.Last.N > 0 {
		from = max(from, EndOfDay(w.spec.Last.Start(w.out.views[s.view].end))+1)
	}
	position := int(s.position)
	for ; position < w.cursor.Len(); position = w.cursor.NextVisible(position+1, w.cursor.Len(), &table.Filter) {
		r := w.cursor.Report(position)
		if r.Date < from {
			break
		}
		if !w.out.table.differInOddSpan(r.Type(), s.report.Type()) {
			continue
		}
		dayEnd := EndOfDay(DayOf(r.Date))
		if w.nextInSequence(table, s.report, w.cursor.Search(dayEnd), protocol.DayStart(r.Date), dayEnd) == noReport {
			return true
		}
	}
	return false
}

// reserveMemory charges the batch so far, and the values that will be computed for it, to the
// query's memory limit.
func (w *walker) reserveMemory() {
	if out := &w.out; w.reader.Query.Limited() {
		// Each step needs spec.Vectors values of 8 bytes. The runs and the starts count twice,
		// because they are copied to pieces and to w.unsorted.
		valueBytes := 8 * out.rows * w.spec.Vectors
		windowBytes := out.impliedWindows*int(unsafe.Sizeof(expr.Window{})) + buffers.Bytes(out.windows)
		stepBytes := 2*buffers.Bytes(out.runs) + buffers.Bytes(out.views) + 2*buffers.Bytes(w.starts)
		out.reservedBytes = w.outer.reservedBytes + valueBytes + windowBytes + stepBytes
		w.reader.Fail(w.reader.Query.Hold(running.Windows, out.reservedBytes))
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
	if w.goesByReports() {
		// This inverts the division by which walkAxis has computed the cell and the phase.
		if index := (int(s.cell)+step)*max(w.spec.Reports, 1) + int(s.lane.phase); index < len(w.axis) {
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
		// This recovers the month of step 0 from the lane and the cell that addStart has computed.
		month := s.lane.phase - s.cell*int64(w.spec.Months)
		return w.onOrBefore(table, s.report, expr.DayInMonth(month-int64(months), s.lane.variant))
	}
	if position := w.reader.calendars.findEarlier(table, w.cursor, w.subject, s.report, months); position != noReport {
		return position
	}
	// The period has no report. Decide whether it is a gap or lies before the history. latestDate
	// is an upper bound for a report date in the period: it counts 30 days a month, and allows
	// three months for both reports' distance from the ends of their periods.
	latestDate := s.report.Date - int64(months-3)*30*protocol.SecondsPerDay
	if latestDate < max(w.cursor.Date(w.cursor.Len()-1), table.From) {
		return pastHistory
	}
	return noReport
}

// maxMonths is the furthest that a walk by months goes back in a daily table.
const maxMonths = 1_200
