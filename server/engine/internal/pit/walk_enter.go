package pit

import (
	"slices"

	"github.com/kamaitachi/kamaitachi/internal/query/expr"
	"github.com/kamaitachi/kamaitachi/protocol"
	"github.com/kamaitachi/kamaitachi/server/engine/internal/buffers"
	"github.com/kamaitachi/kamaitachi/server/engine/internal/series"
)

// This file finds step 0 of each outer row, from which the walk counts its steps.
//
// A row in the table of the walk is its own step 0. Any other row enters the table: its step 0 is
// the newest report that is visible at the row's moment, which is the time as of which the row
// reads other tables. In mean(close / ago(finance.eps, 1y), 50d), for example, each of the 50 daily
// rows enters the table finance at the report that was the newest on that row's day. Most of these
// rows enter at the same report. findEntry gives such rows equal views, so that they share their
// steps.
//
// The second half of the file implements of(), whose only step is a report of another subject.

// tableEntry caches the report at which rows of another table enter the table of the walk: the
// subject's newest report that is visible at a moment. Rows arrive newest first, so the next rows
// can often reuse it.
type tableEntry struct {
	// moment is the moment for which the entry was found. An earlier moment sees the same reports
	// as long as both of its limits are at least validFrom. validFrom is notReusable if the entry
	// holds for no other moment.
	moment    moment
	validFrom int64
	// position and report describe step 0. position is noReport if the moment sees no report.
	position int
	report   series.Report
	// to and known are limits that show the same reports as the moment does. They are normalized so
	// that all rows between two filings have the same view, and can share steps.
	to, known int64

	// If checked is true, regular says whether the whole series is regular. See
	// series.Cursor.Regular.
	checked, regular bool
}

// notReusable is the value of tableEntry.validFrom for an entry that must be found anew for each
// row.
const notReusable = series.Latest

// holdsAt reports whether the entry can be reused for a moment.
func (t *tableEntry) holdsAt(m moment) bool {
	notNewer := m.to <= t.moment.to && m.known <= t.moment.known
	return t.validFrom != notReusable && min(m.to, m.known) >= t.validFrom && notNewer
}

// findStarts fills w.startRanges with step 0 of the rows of a group.
func (w *walker) findStarts(runs []stepRun, row int32) {
	// If the rows are the subjects of a Block, the block may have found their current reports
	// already. The group is then the subject's row in the block. The shortcut does not apply if the
	// view or the span of step 0 needs more work.
	reports := w.outer.current
	if reports != nil && w.inheritsView && !w.spec.Aged && !w.spec.SameSpan {
		if position := int32(reports.position(int(w.group))); position != noReport {
			start := startRange{row: row, position: position, length: 1, view: w.inheritedView(runs[0].view)}
			w.startRanges = append(w.startRanges, start)
		}
		return
	}
	// A row of another table begins at the newest report that it can see in the table of the walk.
	if w.outer.table != w.out.table {
		w.entry = tableEntry{validFrom: notReusable}
		w.eachMoment(runs, row, w.enterTable)
		return
	}
	// A row of the same table is its own step 0.
	for k := range runs {
		r := &runs[k]
		switch {
		case r.position == noReport:
			// These rows have no step 0.
		case w.inheritsView:
			start := startRange{row: row, position: r.position, length: r.length, view: w.inheritedView(r.view)}
			w.startRanges = append(w.startRanges, start)
		default:
			// The view depends on the row's report date, so each row gets a view of its own.
			for i := range r.length {
				outer := &w.outer.views[r.view]
				v := outer.inherited()
				v.origin = w.cursor.Date(int(r.position + i))
				v.end = w.outer.momentOf(outer, v.origin).day
				start := startRange{row: row + i, position: r.position + i, length: 1, view: w.out.viewOf(&v)}
				w.startRanges = append(w.startRanges, start)
			}
		}
		row += r.length
	}
}

// inherited returns the part of a row's view that its steps keep.
func (s *stepView) inherited() stepView {
	return stepView{to: s.to, known: s.known, enteredDay: s.enteredDay, askedDay: s.askedDay}
}

// inheritedView returns the index of the steps' view, given the index of their row's view. It
// requires that w.inheritsView is true.
func (w *walker) inheritedView(rowView int32) int32 {
	if w.lastViews.row != rowView {
		v := w.outer.views[rowView].inherited()
		w.lastViews.row, w.lastViews.step = rowView, w.out.viewOf(&v)
	}
	return w.lastViews.step
}

// eachMoment calls visit for each row of a group that has a report. It passes the row's view, and
// the moment as of which the row reads other tables.
func (w *walker) eachMoment(runs []stepRun, row int32, visit func(row int32, v *stepView, m moment)) {
	var cursor series.Cursor
	for _, r := range runs {
		v := &w.outer.views[r.view]
		first := row
		row += r.length
		if r.position == noReport {
			continue
		}
		w.dates[0] = buffers.Sized(w.dates[0], int(r.length))
		// A fixed moment does not depend on the report date, so the dates need not be read.
		if !v.fixed {
			if !cursor.Exists() {
				cursor = w.outer.table.open(r.subject)
				if !cursor.Exists() {
					return
				}
			}
			cursor.Dates(w.dates[0], int(r.position))
		}
		for i, date := range w.dates[0] {
			visit(first+int32(i), v, w.outer.momentOf(v, date))
		}
	}
	cursor.Release()
}

// enterTable adds step 0 for a row of another table to w.startRanges. outer is the row's view, and
// m is its moment.
func (w *walker) enterTable(row int32, outer *stepView, m moment) {
	e := &w.entry
	// A query without the limit "at" also sees reports with future dates, but a window with
	// expr.Walk.Last must end on the row's day.
	if w.spec.Last.N > 0 {
		m.to = min(m.to, EndOfDay(m.day))
	}
	if !e.holdsAt(m) {
		w.findEntry(m)
	}
	if e.position == noReport {
		return
	}
	if w.spec.Age.Limited && w.entersOverdue(m) {
		return
	}
	// With expr.Walk.SameSpan, the report must cover as many months as the report that the
	// enclosing walk's step 0 sees in this table. That keeps a window from mixing quarters and
	// years.
	if w.spec.SameSpan && !w.sameSpan(e.report, w.outer.momentOf(outer, outer.origin)) {
		return
	}
	// Set only the fields that the function's arguments need, so that more rows have equal views.
	v := stepView{to: e.to, known: e.known}
	if w.spec.Aged {
		v.enteredDay, v.askedDay = DayOf(e.report.Date), m.day
	}
	if w.spec.Last.N > 0 {
		v.end = m.day
	}
	if w.spec.OtherFlows {
		v.origin = e.report.Date
	}
	next := startRange{row: row, position: int32(e.position), length: 1, view: w.out.viewOf(&v)}
	// Extend the last range if this row continues it.
	if n := len(w.startRanges); n > 0 {
		last := &w.startRanges[n-1]
		if last.view == next.view && last.row+last.length == row && last.position+last.length == next.position {
			last.length++
			return
		}
	}
	w.startRanges = append(w.startRanges, next)
}

// newestVisible returns the position of the newest visible report that is dated at minDate or
// later, or noReport.
func (w *walker) newestVisible(table *Table, minDate int64) int {
	if table.To == series.Latest {
		return w.cursor.NewestFrom(0, &table.Filter, minDate)
	}
	w.near = w.cursor.SearchNear(table.To, w.near)
	return w.cursor.NewestFrom(w.near, &table.Filter, minDate)
}

// findEntry sets w.entry to the newest report that is visible at a moment.
func (w *walker) findEntry(m moment) {
	e := &w.entry
	table, to := w.atMoment(m)
	e.moment = m
	e.to, e.known = to, m.known
	e.validFrom = notReusable
	if reports := w.outer.current; reports != nil && w.spec.Last.N == 0 {
		// The rows are the subjects of a Block, which has found their current reports.
		e.position, e.report = reports.position(int(w.group)), reports.foundReport(int(w.group))
	} else {
		e.position = w.currentAt(table, m)
		if e.position != noReport {
			e.report = w.cursor.Report(e.position)
		}
	}
	if w.entersEstimates() {
		// An earlier moment may have another current period, even if it knows the same reports.
		return
	}
	if e.position == noReport {
		// No earlier moment sees a report either.
		e.validFrom = series.Earliest
		return
	}
	// Every row has a moment of its own, and rows with different limits cannot share steps. So
	// replace the limits with normalized limits that show the same reports.
	switch {
	case m.to == series.Latest, w.spec.Joins:
	// There is no limit to normalize, or the function's arguments read other series, to which the
	// exact limits matter.
	case table.Rules().Daily:
		// Limits are unnecessary if the walk reads only step 0, or if every older report was known
		// before step 0.
		if !e.checked && w.spec.Kind != expr.Current {
			e.checked, e.regular = true, w.cursor.Regular(0, w.cursor.Len())
		}
		if e.regular || w.spec.Kind == expr.Current {
			e.to, e.known = series.Latest, series.Latest
		}
	case m.known == series.Latest:
		// Only the report date is limited, and any limit from the report's date on shows the same
		// reports.
		e.to, e.validFrom = e.report.Date, e.report.Date
	default:
		// Both dates are limited. The latest declaration among the visible reports is the tightest
		// limit that shows them all.
		e.known = series.Earliest
		table.Visible(w.cursor, func(r series.Report) bool {
			e.known = max(e.known, table.Filter.KnownFrom(r))
			return true
		})
		e.to, e.validFrom = e.report.Date, max(e.report.Date, e.known)
	}
}

// sameSpan reports whether the flows of r span as many months as the flows of the newest report at
// a moment.
func (w *walker) sameSpan(r series.Report, m moment) bool {
	table, _ := w.atMoment(m)
	position := w.currentAt(table, m)
	if position == noReport {
		return false
	}
	newestType := w.cursor.Report(position).Type()
	months, _ := table.Rules().Months(r.Type())
	newestMonths, _ := table.Rules().Months(newestType)
	return months == newestMonths && !w.out.table.differInOddSpan(r.Type(), newestType)
}

// walkToSubject adds the steps of the function of(), which reads the subject with the given key.
func (w *walker) walkToSubject(key string, runs []stepRun, row int32) {
	other, exists := w.reader.Root.Resolve(key)
	table := w.out.table
	switch {
	case !exists:
	// An unknown key gives no steps, so the values are missing.
	case table == nil:
		// The walk has no table. Each step is the other subject at the row's moment, without a
		// report.
		// The position is never read. It only must differ from noReport.
		const position = 0
		w.subject = other
		w.eachMoment(runs, row, func(row int32, _ *stepView, m moment) {
			w.shareWithPrevious(position, m)
			w.addSingleStep(row, position, w.out.viewOf(&stepView{
				to:     series.Latest,
				known:  series.Latest,
				fixed:  true,
				moment: m,
			}))
		})
	case table != w.outer.table:
		// The rows are subjects, or steps in another table.
		w.eachMoment(runs, row, func(row int32, _ *stepView, m moment) {
			w.enterSubject(row, m, runs[0].subject, other)
		})
	default:
		// The rows are steps in the table of the walk.
		w.subject = other
		for _, r := range runs {
			if r.position != noReport {
				w.walkSameDays(r, row)
			}
			row += r.length
		}
	}
}

// shareWithPrevious lets a subject of the query share the step of the previous subject, if both
// need the same report of another subject. In of("us:QQQ", close), for example, close is then read
// once instead of once for each subject.
//
// It changes w.group to the previous group, so that addSingleStep finds an equal step. That is safe
// because the step is the only step of both groups.
func (w *walker) shareWithPrevious(position int, m moment) {
	n := len(w.out.runs)
	rowsAreSubjects := w.outer.table == nil
	if n == 0 || m.to != series.Latest || !rowsAreSubjects || w.spec.Keys != nil {
		return
	}
	last := &w.out.runs[n-1]
	if last.position == int32(position) && w.out.views[last.view].moment == m {
		w.group = last.group
	}
}

// enterSubject adds the step of of() for a row of another table. It finds the newest report of the
// row's own subject at the moment m, and then adds the other subject's report of the same day.
func (w *walker) enterSubject(row int32, m moment, own, other uint32) {
	table, to := w.atMoment(m)
	w.cursor = table.open(own)
	if !w.cursor.Exists() {
		return
	}
	position := w.currentAt(table, m)
	var date int64
	if position != noReport {
		date = w.cursor.Date(position)
	}
	w.cursor.Release()
	if position == noReport {
		return
	}
	w.subject = other
	w.cursor = table.open(other)
	if !w.cursor.Exists() {
		return
	}
	v := stepView{to: to, known: m.known, fixed: true, moment: m}
	if w.spec.Aged {
		v.enteredDay, v.askedDay = DayOf(date), m.day
	}
	position = w.onDay(table, date)
	if position != noReport {
		w.shareWithPrevious(position, m)
		w.addSingleStep(row, position, w.out.viewOf(&v))
	}
	w.cursor.Release()
}

// onDay returns the position of the newest visible report on the day of a date, or noReport.
func (w *walker) onDay(table *Table, date int64) int {
	w.near = w.cursor.SearchNear(min(table.To, EndOfDay(DayOf(date))), w.near)
	return w.cursor.NewestFrom(w.near, &table.Filter, max(table.From, protocol.DayStart(date)))
}

// walkSameDays adds the steps of of() for a run of rows in the table of the walk. The step of each
// row is the report of w.subject on the row's day.
func (w *walker) walkSameDays(r stepRun, row int32) {
	out := &w.out
	ownCursor := out.table.open(r.subject)
	if !ownCursor.Exists() {
		return
	}
	dates := buffers.Sized(w.dates[0], int(r.length))
	ownCursor.Dates(dates, int(r.position))
	ownCursor.Release()
	w.dates[0] = dates
	w.cursor = out.table.open(w.subject)
	if !w.cursor.Exists() {
		return
	}
	view := out.viewOf(&w.outer.views[r.view])
	table := w.tableInView(view)
	// While both subjects have the same dates, whole ranges of rows are added without a search. The
	// first attempt that gains no row turns this shortcut off.
	tryRanges := true
	for i := 0; i < len(dates); i++ {
		position := w.onDay(table, dates[i])
		if position == noReport {
			continue
		}
		w.addSingleStep(row+int32(i), position, view)
		if !tryRanges {
			continue
		}
		// The following rows whose dates match continue the window that was just added, each with
		// the next older report.
		following := w.matchingDates(position, dates[i:]) - 1
		out.windows[len(out.windows)-1].More = int32(following)
		tryRanges = following > 0
		if tryRanges {
			out.add(stepRun{
				subject:  w.subject,
				group:    w.group,
				position: int32(position + 1),
				length:   int32(following),
				view:     view,
			})
			i += following
			w.near = position + following
		}
	}
	w.cursor.Release()
}

// matchingDates returns how many consecutive reports, beginning with the visible report at
// position, are regular and have the given dates. The result is at least 1. It is usually large,
// because the subjects of one market trade on the same days.
func (w *walker) matchingDates(position int, dates []int64) int {
	n := min(len(dates), w.cursor.Len()-position)
	if n < 2 || !w.cursor.Regular(position, min(position+n+1, w.cursor.Len())) {
		return 1
	}
	w.dates[1] = buffers.Sized(w.dates[1], n)
	w.cursor.Dates(w.dates[1], position)
	if slices.Equal(w.dates[1], dates[:n]) {
		return n
	}
	same := 1
	for same < n && w.dates[1][same] == dates[same] {
		same++
	}
	return same
}
