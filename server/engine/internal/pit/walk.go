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

// walker finds the steps of a function over time (docs/reference/expressions.md), one group of rows
// at a time:
//
//  1. Find step 0 of each row (walk_enter.go).
//  2. Give it a track and a slot. Step k of a row is at its slot + k, and rows of one track agree
//     on the report in each slot.
//  3. Go through the slots of each track once, so that overlapping windows share their steps.
//
// Regular daily data takes a shortcut (walk_days.go).
type walker struct {
	reader *Reader
	from   *steps
	spec   *expr.Walk
	wanted []bool
	out    steps

	// plain says that the view of a step follows from that of its row alone, and views is the last
	// such pair.
	plain bool
	views struct{ row, step int32 }

	subject  uint32
	group    int32
	of       series.Cursor // the subject's series in out.table
	searches int           // by onOrBefore, in this series
	regular  bool          // the whole series is known to be; see series.Cursor.Regular
	near     int           // the position that was found last
	lastDay  int64         // of the table, in an Ahead walk by the calendar

	spans  []startSpan
	starts []start
	dealt  []start // of sortStarts
	slots  []int32 // the positions in the slots of the current track
	axis   []int32 // the positions of consecutive daily steps
	dates  [2][]int64
	index  dayIndex
	entry  entry
	spare  Table
	keyed  keyedWalk
}

// startSpan is consecutive rows whose steps 0 are at adjacent positions, and have one view.
type startSpan struct{ row, position, length, view int32 }

// begin starts a batch.
func (w *walker) begin(from *steps, spec *expr.Walk, wanted []bool) {
	w.reader, w.from, w.spec, w.wanted = from.reader, from, spec, wanted
	w.plain, w.views.row = !spec.OtherFlows && spec.Last.N == 0, -1
	w.out.reset(w.reader, nil)
	if spec.Table != expr.NoTable {
		w.out.table = w.reader.Table(spec.Table)
	}
	if from.hindsight {
		w.out.seeAll()
	}
}

func (w *walker) end() {
	w.reader, w.spec, w.wanted, w.of, w.spare = nil, nil, nil, series.Cursor{}, Table{}
	w.out.block.seen = Table{}
}

// seen returns the table of the walk as a view sees it.
func (w *walker) seen(view int32) *Table {
	v := &w.out.views[view]
	return w.out.table.limited(v.to, v.known, &w.spare)
}

// walk adds the steps of a group, whose first row is given.
func (w *walker) walk(runs []stepRun, row int32) {
	if len(runs) == 1 && runs[0].position == noReport || w.wanted != nil && !w.anyWanted(runs, row) {
		return
	}
	w.subject, w.group, w.spans = runs[0].subject, runs[0].group, w.spans[:0]
	if w.spec.Keys != nil {
		w.toKeys(runs, row)
		return
	}
	if w.spec.Kind == expr.OtherSubject {
		w.toSubject(w.spec.Subject, runs, row)
		return
	}
	if w.out.table.Empty {
		return
	}
	if w.of = w.out.table.open(w.subject); !w.of.Exists() {
		return
	}
	w.searches, w.regular, w.index.positions = 0, false, w.index.positions[:0]
	w.findStarts(runs, row)
	switch {
	case len(w.spans) == 0:
	case w.spec.Kind == expr.Ahead:
		w.walkAhead()
	case w.spec.Kind == expr.Current || w.spec.Kind == expr.FiscalYear || w.spec.Kind == expr.MonthEnd:
		w.pickEach()
	case !w.out.table.Rules().Daily || w.spec.Last.N > 0 || !w.walkRegular():
		w.walkTracks()
	}
	w.of.Release()
}

func (w *walker) anyWanted(runs []stepRun, row int32) bool {
	end := row
	for i := range runs {
		end += runs[i].length
	}
	return slices.Contains(w.wanted[row:end], true)
}

// pick gives a row a window of one step, which it shares with the previous row if that has the
// same.
func (w *walker) pick(row int32, position int, view int32) {
	out, r := &w.out, stepRun{subject: w.subject, group: w.group, position: int32(position), length: 1, view: view}
	if n := len(out.runs); n == 0 || !out.runs[n-1].endsWith(&r) {
		out.add(r)
	}
	out.windows = append(out.windows, expr.Window{Row: row, From: int32(out.rows - 1), To: int32(out.rows)})
}

// endsWith reports whether the last row of a run is the row r.
func (s *stepRun) endsWith(r *stepRun) bool {
	return s.subject == r.subject && s.view == r.view && s.position+s.length-1 == r.position && s.group == r.group
}

// pickEach adds the steps of Current, FiscalYear and MonthEnd.
func (w *walker) pickEach() {
	for _, s := range w.spans {
		for i := range s.length {
			position := int(s.position + i)
			switch w.spec.Kind {
			case expr.FiscalYear:
				position = w.fiscalYear(w.seen(s.view), position)
			case expr.MonthEnd:
				position = w.monthEnd(s.view, position)
			}
			if position != noReport {
				w.pick(s.row+i, position, s.view)
			}
		}
	}
}

// monthEnd returns the last report, from a position on, of the month that eom asks for.
func (w *walker) monthEnd(view int32, position int) int {
	month, _ := expr.MonthAndDay(w.out.views[view].end)
	month -= int64(w.spec.Last.Months())
	from, to := expr.DayInMonth(month, 1)*protocol.SecondsPerDay, expr.DayInMonth(month+1, 1)*protocol.SecondsPerDay-1
	w.near = w.of.SearchNear(to, w.near)
	return w.nextInSeries(w.seen(view), w.of.Report(position), max(position, w.near), from, to)
}

// fiscalYear returns the last report, from a position on, that ends a fiscal year.
func (w *walker) fiscalYear(d *Table, position int) int {
	rules, first := d.Rules(), w.of.Report(position)
	yearEnd := func(date int64) int {
		return cmp.Or(int(w.reader.Root.SubjectAt(w.subject, date).FiscalYearEnd), December)
	}
	if rules.Daily {
		return max(w.onOrBefore(d, first, expr.LastYearEnd(DayOf(first.Date), yearEnd(first.Date))), noReport)
	}
	for ; position < w.of.Len(); position = w.of.NextVisible(position+1, w.of.Len(), &d.Filter) {
		r := w.of.Report(position)
		if r.Date < d.From {
			break
		}
		if !rules.OneSeries(r.Type(), first.Type()) {
			continue
		}
		calendar := w.reader.calendars.calendarOf(d, w.of, w.subject, r.Date)
		period, ok := calendar.Period(DayOf(r.Date))
		if ok && (calendar.Quarter(period) == lastQuarter || rules.Monthly && int(period%YearMonths)+1 == yearEnd(r.Date)) {
			return position
		}
	}
	return noReport
}

// walkTracks adds the steps of Counted and Dated walks.
func (w *walker) walkTracks() {
	w.starts = w.starts[:0]
	for _, s := range w.spans {
		for i := range s.length {
			if w.wanted == nil || w.wanted[s.row+i] {
				w.addStart(s.row+i, s.position+i, s.view)
			}
		}
	}
	if w.spec.Reports > 0 || w.spec.Kind == expr.Dated {
		w.eachTrack(w.starts, true, w.walkAxis)
		return
	}
	if len(w.starts) >= minIndexedStarts && w.out.table.Rules().Daily {
		w.searches, w.regular = worthChecking, w.of.Regular(0, w.of.Len())
	}
	w.eachTrack(w.starts, w.spec.Count > 1, w.walkTrack)
}

// addStart adds step 0 of a row, unless it belongs to no period. Steps in months get their slot
// here.
func (w *walker) addStart(row, position, view int32) {
	w.starts = append(w.starts, start{})
	s, rules := &w.starts[len(w.starts)-1], w.out.table.Rules()
	s.row, s.position, s.view, s.count = row, position, view, int32(w.spec.Count)
	s.report = w.of.Report(int(s.position))
	months, inSeries := rules.Months(s.report.Type())
	if s.track.series = int64(s.report.Type()); inSeries {
		s.track.series = -1
	}
	if w.spec.Flows {
		s.months = months
	}
	step, day := int64(w.spec.Months), DayOf(s.report.Date)
	switch {
	case w.spec.Reports > 0 || w.spec.Kind == expr.Dated:
		s.track.variant = int64(s.months)
	case w.spec.Days > 0:
		days, since := int64(w.spec.Days), day-DayOf(protocol.MinTime)
		s.track.phase, s.slot = since%days, -since/days
	case rules.Daily:
		month, dayOfMonth := expr.MonthAndDay(day)
		s.slot = -int64(int32(month) / int32(step)) // a division of 64 bits takes several times as long
		s.track.variant, s.track.phase = dayOfMonth, month+s.slot*step
	default:
		calendar := w.reader.calendars.calendarOf(w.seen(s.view), w.of, w.subject, s.report.Date)
		p := w.reader.calendars.days.of(calendar, s.report.Date)
		if !p.ok {
			w.starts = w.starts[:len(w.starts)-1]
			return
		}
		s.track.variant, s.track.phase, s.slot = int64(calendar.YearEnd)<<8|int64(s.months), p.period%step, -p.period/step
	}
}

// eachTrack calls walk with the starts of each track. Windows of one step need no sorting.
func (w *walker) eachTrack(starts []start, sort bool, walk func([]start)) {
	if sort && len(starts) > 1 {
		w.sortStarts(starts)
	}
	for len(starts) > 0 && w.reader.err == nil {
		n := 1
		for n < len(starts) && starts[n].view == starts[0].view && starts[n].track == starts[0].track {
			n++
		}
		walk(starts[:n])
		starts = starts[n:]
	}
}

// pastHistory is the position of a step before a subject's first report.
const pastHistory = -2

// maxSteps limits the steps of a batch where the data makes them more than the compiler's estimate.
const maxSteps = 1 << 22

// walkTrack adds the steps of the starts of one track.
func (w *walker) walkTrack(starts []start) {
	d, out, skip := w.seen(starts[0].view), &w.out, int64(w.spec.Skip)
	indexed := w.indexes(d)
	var firstSlot int64
	var firstRow int32
	for i := range starts {
		s := &starts[i]
		// A window continues the steps so far if it begins within them. Step 0 need not be the
		// report that is in its slot, if the period has two.
		from := s.slot + skip - firstSlot
		if n := int64(len(w.slots)); i == 0 || from < 0 || from > n || skip == 0 && from < n && w.slots[from] != s.position {
			firstSlot, firstRow, from, w.slots = s.slot+skip, int32(out.rows), 0, w.slots[:0]
		}
		for end := from + int64(s.count); int64(len(w.slots)) < end; {
			position := s.position
			slot := firstSlot + int64(len(w.slots))
			if step := int(slot - s.slot); step > 0 && indexed && step*w.spec.Months <= maxMonths {
				position = int32(w.indexed(expr.DayInMonth(s.track.phase-slot*int64(w.spec.Months), s.track.variant)))
			} else if step > 0 {
				position = int32(w.find(d, s, step))
			}
			if position == pastHistory {
				break
			}
			w.slots = append(w.slots, position)
			out.add(stepRun{subject: w.subject, group: w.group, position: position, length: 1, view: s.view, months: s.months})
		}
		if to := min(from+int64(s.count), int64(len(w.slots))); to > from {
			out.windows = append(out.windows, expr.Window{Row: s.row, From: firstRow + int32(from), To: firstRow + int32(to)})
		}
	}
	w.checkSteps()
}

// hold reserves the memory of the batch so far, and of its values.
func (w *walker) hold() {
	if out := &w.out; w.reader.Query.Limited() {
		out.held = w.from.held + 8*out.rows*w.spec.Vectors + out.folded*int(unsafe.Sizeof(expr.Window{})) +
			2*buffers.Bytes(out.runs) + buffers.Bytes(out.views) + buffers.Bytes(out.windows) + 2*buffers.Bytes(w.starts)
		w.reader.Fail(w.reader.Query.Hold(running.Windows, out.held))
	}
}

func (w *walker) checkSteps() {
	if w.out.rows > checkBlocks*expr.BlockSize {
		w.hold()
		w.reader.Proceed()
	}
	if w.out.rows > maxSteps {
		w.reader.Fail(validate.BadRequest("nested functions over time need more than %d steps for %s; use shorter windows", maxSteps,
			w.reader.Root.Subject(w.subject).Key))
	}
}

// find returns the position of a later step than 0, noReport or pastHistory.
func (w *walker) find(d *Table, s *start, step int) int {
	if w.spec.Reports > 0 || w.spec.Kind == expr.Dated {
		if index := (int(s.slot)+step)*max(w.spec.Reports, 1) + int(s.track.phase); index < len(w.axis) {
			return int(w.axis[index])
		}
		return pastHistory
	}
	if w.spec.Days > 0 {
		return w.onOrBefore(d, s.report, w.spec.Back(DayOf(s.report.Date), step))
	}
	months := step * w.spec.Months
	if d.Rules().Daily {
		if months > maxMonths {
			return pastHistory
		}
		month := s.track.phase - s.slot*int64(w.spec.Months) // of step 0; see addStart
		return w.onOrBefore(d, s.report, expr.DayInMonth(month-int64(months), s.track.variant))
	}
	if position := w.reader.calendars.earlier(d, w.of, w.subject, s.report, months); position != noReport {
		return position
	}
	// The period ends less than 30 days a month earlier, give or take the slack of both reports.
	if latest := s.report.Date - int64(months-3)*30*protocol.SecondsPerDay; latest < max(w.of.Date(w.of.Len()-1), d.From) {
		return pastHistory
	}
	return noReport
}

// maxMonths is the longest span.
const maxMonths = 1_200
