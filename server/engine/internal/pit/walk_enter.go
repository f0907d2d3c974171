package pit

import (
	"slices"

	"github.com/kamaitachi/kamaitachi/internal/query/expr"
	"github.com/kamaitachi/kamaitachi/protocol"
	"github.com/kamaitachi/kamaitachi/server/engine/internal/buffers"
	"github.com/kamaitachi/kamaitachi/server/engine/internal/series"
)

// tableEntry caches the report at which rows of another table enter the table of the walk: the
// subject's newest report that is visible at a moment. Rows arrive newest first, so the next rows
// can often reuse it.
type tableEntry struct {
	// since is the earliest time for which the entry also holds. series.Latest means that it cannot
	// be reused.
	moment   moment
	since    int64
	position int
	report   series.Report
	// to and known are limits that show the same reports as the moment does. They are normalized so
	// that all rows between two filings have the same view, and can share steps.
	to, known int64

	// If checked is true, regular says whether the whole series is regular. See
	// series.Cursor.Regular.
	checked, regular bool
}

// findStarts fills w.spans with step 0 of the rows of a group.
func (w *walker) findStarts(runs []stepRun, row int32) {
	// If the rows are the subjects of a Block, the block may have found their current reports
	// already.
	reports := w.from.current
	if reports != nil && w.plain && !w.spec.Aged && !w.spec.SameSpan {
		if position := int32(reports.position(int(w.group))); position != noReport {
			w.spans = append(w.spans, startSpan{row, position, 1, w.plainView(runs[0].view)})
		}
		return
	}
	// A row of another table begins at the newest report that it can see in the table of the walk.
	if w.from.table != w.out.table {
		w.entry = tableEntry{since: series.Latest}
		w.eachMoment(runs, row, w.enterTable)
		return
	}
	// A row of the same table is its own step 0.
	for k := range runs {
		r := &runs[k]
		switch {
		case r.position == noReport:
		// These rows have no step 0.
		case w.plain:
			w.spans = append(w.spans, startSpan{row, r.position, r.length, w.plainView(r.view)})
		default:
			for i := range r.length {
				outer := &w.from.views[r.view]
				v := outer.inherited()
				v.origin = w.cursor.Date(int(r.position + i))
				v.end = w.from.momentOf(outer, v.origin).day
				w.spans = append(w.spans, startSpan{row + i, r.position + i, 1, w.out.viewOf(&v)})
			}
		}
		row += r.length
	}
}

// inherited returns the part of a row's view that its steps keep.
func (s *stepView) inherited() stepView {
	return stepView{to: s.to, known: s.known, enteredDay: s.enteredDay, askedDay: s.askedDay}
}

// plainView returns the index of the steps' view, given the index of their row's view. It requires
// that w.plain is true.
func (w *walker) plainView(rowView int32) int32 {
	if w.lastViews.row != rowView {
		v := w.from.views[rowView].inherited()
		w.lastViews.row, w.lastViews.step = rowView, w.out.viewOf(&v)
	}
	return w.lastViews.step
}

// eachMoment calls visit for each row of a group that has a report. It passes the row's view, and
// the moment as of which the row reads other tables.
func (w *walker) eachMoment(runs []stepRun, row int32, visit func(row int32, v *stepView, m moment)) {
	var cursor series.Cursor
	for _, r := range runs {
		v := &w.from.views[r.view]
		first := row
		row += r.length
		if r.position == noReport {
			continue
		}
		w.dates[0] = buffers.Sized(w.dates[0], int(r.length))
		// A fixed moment does not depend on the report date, so the dates need not be read.
		if !v.fixed {
			if !cursor.Exists() {
				cursor = w.from.table.open(r.subject)
				if !cursor.Exists() {
					return
				}
			}
			cursor.Dates(w.dates[0], int(r.position))
		}
		for i, date := range w.dates[0] {
			visit(first+int32(i), v, w.from.momentOf(v, date))
		}
	}
	cursor.Release()
}

// enterTable adds step 0 for a row of another table to w.spans. outer is the row's view, and m is
// its moment.
func (w *walker) enterTable(row int32, outer *stepView, m moment) {
	e := &w.entry
	// A query without at also sees reports with future dates, but a window with Last ends on the
	// row's day.
	if w.spec.Last.N > 0 {
		m.to = min(m.to, EndOfDay(m.day))
	}
	reusable := e.since != series.Latest && min(m.to, m.known) >= e.since &&
		m.to <= e.moment.to && m.known <= e.moment.known
	if !reusable {
		w.findEntry(m)
	}
	if e.position == noReport {
		return
	}
	if w.spec.SameSpan && !w.sameSpan(e.report, w.from.momentOf(outer, outer.origin)) {
		return
	}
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
	next := startSpan{row, int32(e.position), 1, w.out.viewOf(&v)}
	if n := len(w.spans); n > 0 {
		last := &w.spans[n-1]
		if last.view == next.view && last.row+last.length == row && last.position+last.length == next.position {
			last.length++
			return
		}
	}
	w.spans = append(w.spans, next)
}

// newestVisible returns the position of the newest visible report that is not dated before from, or
// noReport.
func (w *walker) newestVisible(table *Table, from int64) int {
	if table.To == series.Latest {
		return w.cursor.NewestFrom(0, &table.Filter, from)
	}
	w.near = w.cursor.SearchNear(table.To, w.near)
	return w.cursor.NewestFrom(w.near, &table.Filter, from)
}

// findEntry sets w.entry to the newest report that is visible at a moment.
func (w *walker) findEntry(m moment) {
	e := &w.entry
	table := w.out.table.withLimits(m.to, m.known, &w.spare)
	e.moment = m
	e.to, e.known = m.to, m.known
	e.since = series.Latest
	if reports := w.from.current; reports != nil && w.spec.Last.N == 0 {
		e.position, e.report = reports.position(int(w.group)), reports.foundReport(int(w.group))
	} else {
		e.position = w.newestVisible(table, table.From)
		if e.position != noReport {
			e.report = w.cursor.Report(e.position)
		}
	}
	if e.position == noReport {
		// No earlier moment sees a report either.
		e.since = series.Earliest
		return
	}
	// Normalize the limits where that does not change what the steps see.
	switch {
	case m.to == series.Latest, w.spec.Joins:
	// There is no limit to normalize, or the argument reads other series, to which the exact limits
	// matter.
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
		e.to, e.since = e.report.Date, e.report.Date
	default:
		// Both dates are limited. The latest declaration among the visible reports is the tightest
		// limit that shows them all.
		e.known = series.Earliest
		table.Visible(w.cursor, func(r series.Report) bool {
			e.known = max(e.known, r.KnownFrom())
			return true
		})
		e.to, e.since = e.report.Date, max(e.report.Date, e.known)
	}
}

// sameSpan reports whether the flows of r span as many months as the flows of the newest report at
// a moment.
func (w *walker) sameSpan(r series.Report, m moment) bool {
	table := w.out.table.withLimits(m.to, m.known, &w.spare)
	position := w.newestVisible(table, table.From)
	if position == noReport {
		return false
	}
	a, _ := table.Rules().Months(r.Type())
	b, _ := table.Rules().Months(w.cursor.Report(position).Type())
	return a == b
}

// walkToSubject adds the steps of the function of(), which reads the subject with the given key.
func (w *walker) walkToSubject(key string, runs []stepRun, row int32) {
	other, exists := w.reader.Root.Find(key)
	switch table := w.out.table; {
	case !exists:
	// An unknown key gives no steps, so the values are missing.
	case table == nil:
		// The walk has no table. Each step is the other subject at the row's moment, without a
		// report.
		w.subject = other
		w.eachMoment(runs, row, func(row int32, _ *stepView, m moment) {
			w.shareWithPrevious(0, m)
			w.addSingleStep(row, 0, w.out.viewOf(&stepView{
				to:     series.Latest,
				known:  series.Latest,
				fixed:  true,
				moment: m,
			}))
		})
	case table != w.from.table:
		w.eachMoment(runs, row, func(row int32, _ *stepView, m moment) {
			w.enterSubject(row, m, runs[0].subject, other)
		})
	default:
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
// need the same report of another subject. It does so by joining the previous group, which is safe
// because that step is the only step of both groups.
func (w *walker) shareWithPrevious(position int, m moment) {
	n := len(w.out.runs)
	rowsAreSubjects := w.from.table == nil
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
	table := w.out.table.withLimits(m.to, m.known, &w.spare)
	w.cursor = table.open(own)
	if !w.cursor.Exists() {
		return
	}
	position := w.newestVisible(table, table.From)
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
	v := stepView{to: m.to, known: m.known, fixed: true, moment: m}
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
	own := out.table.open(r.subject)
	if !own.Exists() {
		return
	}
	dates := buffers.Sized(w.dates[0], int(r.length))
	own.Dates(dates, int(r.position))
	own.Release()
	w.dates[0] = dates
	w.cursor = out.table.open(w.subject)
	if !w.cursor.Exists() {
		return
	}
	view := out.viewOf(&w.from.views[r.view])
	table := w.tableInView(view)
	// While both subjects have the same dates, whole ranges of rows are added without a search. The
	// first attempt that gains no row turns this shortcut off.
	matches := true
	for i := 0; i < len(dates); i++ {
		position := w.onDay(table, dates[i])
		if position == noReport {
			continue
		}
		w.addSingleStep(row+int32(i), position, view)
		if !matches {
			continue
		}
		n := w.matchingDates(position, dates[i:]) - 1
		out.windows[len(out.windows)-1].More = int32(n)
		matches = n > 0
		if matches {
			out.add(stepRun{
				subject:  w.subject,
				group:    w.group,
				position: int32(position + 1),
				length:   int32(n),
				view:     view,
			})
			i += n
			w.near = position + n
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
