package pit

import (
	"github.com/kamaitachi/kamaitachi/internal/query/expr"
	"github.com/kamaitachi/kamaitachi/protocol"
	"github.com/kamaitachi/kamaitachi/server/engine/internal/buffers"
	"github.com/kamaitachi/kamaitachi/server/engine/internal/series"
)

// maxDaysEarlier is how much older than a day a report may be to stand for it.
const maxDaysEarlier = 10

// worthChecking is the number of searches after which a series is checked for regularity.
const worthChecking = 16

// onOrBefore returns the position of the last report up to a day in the series of r, noReport if it
// is too old, or pastHistory.
func (w *walker) onOrBefore(d *Table, r series.Report, day int64) int {
	if w.near = w.of.SearchNear(min(d.To, EndOfDay(day)), w.near); w.near == w.of.Len() {
		return pastHistory
	}
	if w.searches++; w.searches == worthChecking {
		w.regular = w.of.Regular(0, w.of.Len())
	}
	from := (day - maxDaysEarlier) * protocol.SecondsPerDay
	switch {
	case !w.regular:
		return w.nextInSeries(d, r, w.near, from, series.Latest)
	case w.of.Date(w.near) < max(from, d.From):
		return noReport
	}
	return w.near // it was known before r, which is visible, or it is read in hindsight
}

// dayIndex has the result of onOrBefore for each day of a regular series, from the newest step 0
// back.
type dayIndex struct {
	newest    int64 // the day of positions[0]
	positions []int32
	next      int // the first report that is not in it
}

// minIndexedStarts is the number of rows from which their steps of months hit most days.
const minIndexedStarts = 20

// indexes reports whether the steps of the current starts are found through the dayIndex.
func (w *walker) indexes(d *Table) bool {
	return w.regular && len(w.starts) >= minIndexedStarts && w.spec.Months > 0 && w.spec.Months <= QuarterMonths && d.From == series.Earliest
}

// indexed is onOrBefore for a day before a step 0 in a regular series.
func (w *walker) indexed(day int64) int {
	x := &w.index
	if len(x.positions) == 0 {
		x.next = w.of.Len()
		for _, s := range w.spans {
			x.next = min(x.next, int(s.position))
		}
		x.newest = DayOf(w.of.Date(x.next))
	}
	for x.newest-day >= int64(len(x.positions)) {
		if x.next == w.of.Len() {
			return pastHistory
		}
		w.dates[0] = buffers.Sized(w.dates[0], min(regularStretch, w.of.Len()-x.next))
		w.of.Dates(w.dates[0], x.next)
		positions, next := x.positions, x.next
		for _, date := range w.dates[0] {
			for age := x.newest - int64(len(positions)) - DayOf(date); age >= 0; age-- {
				if positions = append(positions, int32(next)); age > maxDaysEarlier {
					positions[len(positions)-1] = noReport
				}
			}
			next++
		}
		x.positions, x.next = positions, next
	}
	return int(x.positions[max(x.newest-day, 0)]) // it is negative only after a failed load
}

// nextInSeries returns the first position from one on whose report is visible, in the series of r
// and dated in [from, to], or noReport.
func (w *walker) nextInSeries(d *Table, r series.Report, position int, from, to int64) int {
	for position = w.of.NextVisible(position, w.of.Len(), &d.Filter); position < w.of.Len(); position = w.of.NextVisible(position+1, w.of.Len(), &d.Filter) {
		found := w.of.Report(position)
		if found.Date < max(from, d.From) {
			break
		}
		if found.Date <= to && d.Rules().OneSeries(found.Type(), r.Type()) {
			return position
		}
	}
	return noReport
}

// beforeWindow returns the last second before the Dated window of a report.
func (w *walker) beforeWindow(date int64) int64 {
	return EndOfDay(w.spec.Back(DayOf(date), 1))
}

// walkRegular adds the steps of all rows as one run, if the reports that they need are regular:
// then each position is a step, and windows follow from arithmetic. It reports whether it has.
func (w *walker) walkRegular() bool {
	spec, out, view := w.spec, &w.out, w.spans[0].view
	dated := spec.Kind == expr.Dated
	if !dated && (spec.Reports == 0 || spec.Reports > 1 && spec.Count > 1) || out.table.From != series.Earliest {
		return false
	}
	newest, oldest, rows := w.of.Len(), 0, 0
	for _, s := range w.spans {
		if s.view != view {
			return false
		}
		newest, oldest, rows = min(newest, int(s.position)), max(oldest, int(s.position+s.length-1)), rows+int(s.length)
	}
	skip := spec.Skip * spec.Reports
	end := min(oldest+skip+spec.Count, w.of.Len())
	if dated {
		end = w.of.Search(w.beforeWindow(w.of.Date(oldest)))
	}
	// The report after the last step may be of the same day, and take its place.
	if oldest-newest > rows*max(end-oldest-skip+1, 2) || !w.of.Regular(newest, min(end+1, w.of.Len())) {
		return false
	}
	least := max(spec.Least, 1)
	if newest+skip+least > end {
		return true
	}
	offset := int32(out.rows - newest - skip) // of a row from its position
	out.add(stepRun{subject: w.subject, group: w.group, position: int32(newest + skip), length: int32(end - newest - skip), view: view})
	for _, s := range w.spans {
		if dated {
			w.addDated(s, offset, end)
		} else {
			first := s.position + int32(skip)
			out.addCounted(s.row, first+offset, min(s.length, int32(end-least+1)-first), int32(spec.Count))
		}
	}
	w.checkSteps()
	return true
}

// addCounted adds the windows of consecutive rows, which begin at consecutive steps from the given
// one on, and end with the last step at the latest.
func (s *steps) addCounted(row, from, rows, count int32) {
	end := int32(s.rows)
	whole := max(min(rows, end-from-count+1), 0)
	if whole > 0 {
		s.windows = append(s.windows, expr.Window{Row: row, From: from, To: from + count, More: whole - 1})
	}
	if whole > 0 && count > 1 {
		s.folded += int(whole - 1)
	}
	for i := whole; i < rows; i++ {
		s.windows = append(s.windows, expr.Window{Row: row + i, From: from + i, To: end})
	}
}

// addDated adds the Dated windows of regular reports. near is a hint of where the first one ends.
func (w *walker) addDated(s startSpan, offset int32, near int) {
	for i := range s.length {
		near = w.of.SearchNear(w.beforeWindow(w.of.Date(int(s.position+i))), near)
		if near < w.of.Len() || !w.spec.Whole {
			w.out.windows = append(w.out.windows, expr.Window{Row: s.row + i, From: s.position + i + offset, To: int32(near) + offset})
		}
	}
}

// walkAxis adds the steps of walks that go from report to report, for the starts of one series,
// newest first. It lists the positions of the steps in w.axis, whose indexes give the slots.
func (w *walker) walkAxis(starts []start) {
	d, spec := w.seen(starts[0].view), w.spec
	a := axisBuilder{walker: w, table: d, first: starts[0].report}
	w.axis = append(w.axis[:0], starts[0].position)
	stride, index, end, kept := max(spec.Reports, 1), 0, 0, starts[:0]
	for _, s := range starts {
		for w.axis[index] < s.position && a.has(index+1) {
			index++
		}
		if spec.Kind == expr.Dated {
			before := w.beforeWindow(s.report.Date)
			if spec.Last.N > 0 {
				before = EndOfDay(spec.Last.Start(w.out.views[s.view].end))
			}
			for end = max(end, index); a.has(end) && w.of.Date(int(w.axis[end])) > before; {
				end++
			}
			if s.count = int32(end - index); s.count == 0 || spec.Whole && !a.has(end) {
				continue
			}
		} else {
			a.has(index + (spec.Skip+spec.Count-1)*stride)
		}
		s.slot, s.track.phase = int64(index/stride), int64(index%stride)
		kept = append(kept, s)
	}
	w.eachTrack(kept, spec.Count > 1, w.walkTrack)
}

// axisBuilder extends walker.axis on demand.
type axisBuilder struct {
	*walker
	table *Table
	first series.Report
	ended bool
	wait  int // steps to take one by one before the next attempt at a regular stretch
}

// regularStretch is how many reports are checked for regularity at a time.
const regularStretch = 32

// has extends the axis up to an index, and reports whether it reaches that far.
func (a *axisBuilder) has(index int) bool {
	for index >= len(a.axis) && !a.ended {
		last := int(a.axis[len(a.axis)-1])
		if a.wait--; a.wait < 0 && a.table.From == series.Earliest && last+regularStretch < a.of.Len() {
			if a.of.Regular(last, last+regularStretch+1) {
				for position := last + 1; position < last+regularStretch; position++ {
					a.axis = append(a.axis, int32(position))
				}
				continue
			}
			a.wait = regularStretch
		}
		next := a.nextInSeries(a.table, a.first, last+1, series.Earliest, protocol.DayStart(a.of.Date(last))-1)
		if a.ended = next == noReport; !a.ended {
			a.axis = append(a.axis, int32(next))
		}
	}
	return index < len(a.axis)
}
