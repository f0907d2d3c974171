package pit

import (
	"github.com/kamaitachi/kamaitachi/internal/query/expr"
	"github.com/kamaitachi/kamaitachi/protocol"
	"github.com/kamaitachi/kamaitachi/server/engine/internal/buffers"
	"github.com/kamaitachi/kamaitachi/server/engine/internal/series"
)

// This file finds steps by days and by reports. It has four parts:
//
//   - onOrBefore finds the report for a calendar day, as in ago(close, 1w). A slightly older report
//     stands in for a day without a report.
//   - dayIndex caches these results, if many rows need them.
//   - walkRegular is the fast path for consecutive reports of a regular series, as in mean(close,
//     50d).
//   - walkAxis handles consecutive reports of any other series. It first lists the reports that
//     count, one for each day. That list is the axis.
//
// A Counted walk takes a fixed number of steps. A Dated walk takes all reports within a length of
// time.

// maxDaysEarlier is the maximum age in days of a report that stands in for a day without a report,
// such as a holiday.
const maxDaysEarlier = 10

// searchesBeforeCheck is the number of searches in a series after which it pays to check whether
// the series is regular.
const searchesBeforeCheck = 16

// onOrBefore returns the position of the newest visible report up to a day. It considers only
// reports of the same sequence as stepZero. It returns noReport if the report is more than
// maxDaysEarlier days older than the day, and pastHistory if the company begins after the day.
func (w *walker) onOrBefore(table *Table, stepZero series.Report, day int64) int {
	w.near = w.cursor.SearchNear(min(table.To, EndOfDay(day)), w.near)
	if w.near == w.cursor.Len() || EndOfDay(day) < w.company.since {
		return pastHistory
	}
	w.searches++
	if w.searches == searchesBeforeCheck {
		w.regular = w.cursor.Regular(0, w.cursor.Len())
	}
	from := (day - maxDaysEarlier) * protocol.SecondsPerDay
	switch {
	case !w.regular:
		return w.nextInSequence(table, stepZero, w.near, from, series.Latest)
	case w.cursor.Date(w.near) < max(from, table.From):
		return noReport
	}
	// In a regular series, the report is visible without a check of the filter. It has the type of
	// stepZero, and either it was known before stepZero, which is visible, or the walk reads in
	// hindsight.
	return w.near
}

// dayIndex holds the result of onOrBefore for each calendar day of a regular series. It begins at
// the day of the newest step 0, and grows toward the past on demand.
type dayIndex struct {
	// newest is the day of positions[0]. positions[i] belongs to the day i days earlier.
	newest    int64
	positions []int32
	// next is the position of the newest report that is not indexed yet.
	next int
}

// minIndexedStarts is the minimum number of rows for which a dayIndex pays off. With that many
// rows, a walk by months visits most days.
const minIndexedStarts = 20

// usesDayIndex reports whether the steps of the current starts are looked up in the dayIndex.
func (w *walker) usesDayIndex(table *Table) bool {
	shortMonthlySteps := w.spec.Months > 0 && w.spec.Months <= QuarterMonths
	return w.regular && len(w.starts) >= minIndexedStarts && shortMonthlySteps && table.From == series.Earliest
}

// lookUpDay returns the same result as onOrBefore from the dayIndex, which it extends as needed.
// The series must be regular, and the day must precede a step 0.
func (w *walker) lookUpDay(day int64) int {
	index := &w.index
	if len(index.positions) == 0 {
		// Begin the index at the newest step 0.
		index.next = w.cursor.Len()
		for _, s := range w.startRanges {
			index.next = min(index.next, int(s.position))
		}
		index.newest = DayOf(w.cursor.Date(index.next))
	}
	for index.newest-day >= int64(len(index.positions)) {
		if index.next == w.cursor.Len() {
			return pastHistory
		}
		w.dates[0] = buffers.Sized(w.dates[0], min(regularCheckLength, w.cursor.Len()-index.next))
		w.cursor.Dates(w.dates[0], index.next)
		positions, next := index.positions, index.next
		for _, date := range w.dates[0] {
			// The report stands for its own day, and for the later days that have no entry yet. age
			// is the age of the report on each of these days.
			for age := index.newest - int64(len(positions)) - DayOf(date); age >= 0; age-- {
				positions = append(positions, int32(next))
				if age > maxDaysEarlier {
					positions[len(positions)-1] = noReport
				}
			}
			next++
		}
		index.positions, index.next = positions, next
	}
	// The offset is negative only if the series has failed to load.
	return int(index.positions[max(index.newest-day, 0)])
}

// nextInSequence returns the first position, at or after the given position, whose report is
// visible, is dated in [from, to], and belongs to the same sequence as r. It returns noReport if
// there is none.
func (w *walker) nextInSequence(table *Table, r series.Report, position int, from, to int64) int {
	position = w.cursor.NextVisible(position, w.cursor.Len(), &table.Filter)
	for ; position < w.cursor.Len(); position = w.cursor.NextVisible(position+1, w.cursor.Len(), &table.Filter) {
		found := w.cursor.Report(position)
		if found.Date < max(from, table.From) {
			break
		}
		if found.Date <= to && table.Rules().OneSeries(found.Type(), r.Type()) {
			return position
		}
	}
	return noReport
}

// beforeWindow returns the last second before the window of a Dated walk whose step 0 has the given
// date.
func (w *walker) beforeWindow(date int64) int64 {
	return EndOfDay(w.spec.Back(DayOf(date), 1))
}

// walkRegular is the fast path for regular reports, and reports whether it has handled the group.
// Each position is then a step, so it adds the steps of all rows as one run, and computes the
// windows by arithmetic. If the fast path does not apply, it adds nothing.
func (w *walker) walkRegular() bool {
	spec, out := w.spec, &w.out
	view := w.startRanges[0].view
	dated := spec.Kind == expr.Dated
	// Each window must be a range of adjacent reports. A counted window is such a range if its
	// steps are one report apart, or if it has only one step.
	windowsAreRanges := dated || spec.Reports != 0 && (spec.Reports <= 1 || spec.Count <= 1)
	if !windowsAreRanges || max(out.table.From, w.company.since) != series.Earliest {
		return false
	}
	// Find the range of positions [newest, oldest] that holds step 0 of all rows.
	newest, oldest, rows := w.cursor.Len(), 0, 0
	for _, s := range w.startRanges {
		if s.view != view {
			return false
		}
		newest = min(newest, int(s.position))
		oldest = max(oldest, int(s.position+s.length-1))
		rows += int(s.length)
	}
	// The steps are the positions [newest+skip, end).
	skip := spec.Skip * spec.Reports
	end := min(oldest+skip+spec.Count, w.cursor.Len())
	if dated {
		end = w.cursor.Search(w.beforeWindow(w.cursor.Date(oldest)))
	}
	// If the rows lie further apart on average than a window is long, most steps of a single run
	// would be in no window.
	stepsPerRow := max(end-oldest-skip+1, 2)
	tooSparse := oldest-newest > rows*stepsPerRow
	// The check includes the next older report, which might be on the same day as the last step.
	if tooSparse || !w.cursor.Regular(newest, min(end+1, w.cursor.Len())) {
		return false
	}
	minSteps := max(spec.Least, 1)
	if newest+skip+minSteps > end {
		// The history is too short for any window.
		return true
	}
	// The step of the report at position p will be row p+offset of w.out.
	offset := int32(out.rows - newest - skip)
	out.add(stepRun{
		subject:  w.subject,
		group:    w.group,
		position: int32(newest + skip),
		length:   int32(end - newest - skip),
		view:     view,
	})
	for _, s := range w.startRanges {
		if dated {
			w.addDated(s, offset, end)
		} else {
			first := s.position + int32(skip)
			// The oldest rows get no window if fewer than minSteps steps remain for them.
			rowsWithWindow := min(s.length, int32(end-minSteps+1)-first)
			out.addCounted(s.row, first+offset, rowsWithWindow, int32(spec.Count))
		}
	}
	w.checkSteps()
	return true
}

// addCounted adds windows of count steps for the rows [row, row+rows). The first window begins at
// firstStep, and each following window begins one step later. The windows of full length are stored
// as one expr.Window. The remaining windows are cut off at the last step.
func (s *steps) addCounted(row, firstStep, rows, count int32) {
	end := int32(s.rows)
	full := max(min(rows, end-firstStep-count+1), 0)
	if full > 0 {
		s.windows = append(s.windows, expr.Window{Row: row, From: firstStep, To: firstStep + count, More: full - 1})
	}
	if full > 0 && count > 1 {
		s.impliedWindows += int(full - 1)
	}
	for i := full; i < rows; i++ {
		s.windows = append(s.windows, expr.Window{Row: row + i, From: firstStep + i, To: end})
	}
}

// addDated adds the windows of a Dated walk through regular reports. Adding offset to a position
// gives the row of its step. near is a hint of the position at which the first window ends.
func (w *walker) addDated(s startRange, offset int32, near int) {
	for i := range s.length {
		near = w.cursor.SearchNear(w.beforeWindow(w.cursor.Date(int(s.position+i))), near)
		// A Whole window requires a report from before the window, as proof that the history covers
		// it.
		if near < w.cursor.Len() || !w.spec.Whole {
			w.out.windows = append(w.out.windows, expr.Window{
				Row:  s.row + i,
				From: s.position + i + offset,
				To:   int32(near) + offset,
			})
		}
	}
}

// walkAxis adds the steps of a walk that goes from report to report. The starts must have the same
// view and sequence of report types, and be ordered newest first.
//
// It lists the positions of the visible reports in w.axis, one for each day. The index of a start
// in that list determines its lane and cell, and walkLane then adds the steps.
func (w *walker) walkAxis(starts []windowStart) {
	table, spec := w.tableInView(starts[0].view), w.spec
	a := axisBuilder{walker: w, table: table, first: starts[0].report}
	w.axis = append(w.axis[:0], starts[0].position)
	stride := max(spec.Reports, 1)
	// The current start is at w.axis[index], and its Dated window ends before w.axis[end].
	index, end := 0, 0
	kept := starts[:0]
	for _, s := range starts {
		// Advance to the start. Each call of extendTo may add reports to w.axis.
		for w.axis[index] < s.position && a.extendTo(index+1) {
			index++
		}
		if spec.Kind == expr.Dated {
			before := w.beforeWindow(s.report.Date)
			if spec.Last.N > 0 {
				before = EndOfDay(spec.Last.Start(w.out.views[s.view].end))
			}
			end = max(end, index)
			for a.extendTo(end) && w.cursor.Date(int(w.axis[end])) > before {
				end++
			}
			s.count = int32(end - index)
			// A Whole window requires a report from before the window, which is at w.axis[end].
			omitted := s.count == 0 || spec.Whole && !a.extendTo(end)
			if omitted {
				continue
			}
		} else {
			// The axis must reach the last step of the window.
			a.extendTo(index + (spec.Skip+spec.Count-1)*stride)
		}
		// With a stride of 5 reports, for example, every fifth report of the axis is in the same
		// lane.
		s.cell, s.lane.phase = int64(index/stride), int64(index%stride)
		kept = append(kept, s)
	}
	w.eachLane(kept, spec.Count > 1, w.walkLane)
}

// axisBuilder extends walker.axis on demand.
type axisBuilder struct {
	*walker
	table *Table
	// first is the report at axis[0]. Its type determines which reports belong to the axis.
	first series.Report
	// ended is true once the axis has reached the end of the history.
	ended bool
	// wait is the number of reports to add one by one before the next check for a regular range. It
	// keeps a check that has failed from being repeated for every report.
	wait int
}

// regularCheckLength is how many reports are checked for regularity at a time.
const regularCheckLength = 32

// extendTo extends the axis to include an index, and reports whether the history reaches that far.
func (a *axisBuilder) extendTo(index int) bool {
	for index >= len(a.axis) && !a.ended {
		last := int(a.axis[len(a.axis)-1])
		a.wait--
		// In a regular range, every position belongs to the axis. The last report of the range is
		// left out, because the report after it might be of the same day.
		if a.wait < 0 && a.table.From == series.Earliest && last+regularCheckLength < a.cursor.Len() {
			if a.cursor.Regular(last, last+regularCheckLength+1) {
				for position := last + 1; position < last+regularCheckLength; position++ {
					a.axis = append(a.axis, int32(position))
				}
				continue
			}
			a.wait = regularCheckLength
		}
		endOfPreviousDay := protocol.DayStart(a.cursor.Date(last)) - 1
		next := a.nextInSequence(a.table, a.first, last+1, series.Earliest, endOfPreviousDay)
		a.ended = next == noReport
		if !a.ended {
			a.axis = append(a.axis, int32(next))
		}
	}
	return index < len(a.axis)
}
