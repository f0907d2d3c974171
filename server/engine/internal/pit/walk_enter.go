package pit

import (
	"slices"

	"github.com/kamaitachi/kamaitachi/internal/query/expr"
	"github.com/kamaitachi/kamaitachi/protocol"
	"github.com/kamaitachi/kamaitachi/server/engine/internal/buffers"
	"github.com/kamaitachi/kamaitachi/server/engine/internal/series"
)

// entry is the latest report of the walk's table at a moment, for a row of another table. It also
// holds for earlier moments, back to since.
type entry struct {
	moment   moment
	since    int64
	position int
	report   series.Report
	// to and known are the earliest limits that show the same reports as the moment, so that all
	// rows between two filings have one view.
	to, known int64

	checked, regular bool // whether the whole series is; see series.Cursor.Regular
}

// findStarts fills w.spans with step 0 of the rows of a group.
func (w *walker) findStarts(runs []stepRun, row int32) {
	if p := w.from.current; p != nil && w.plain && !w.spec.Aged && !w.spec.SameSpan { // a subject of the query
		if position := int32(p.position(int(w.group))); position != noReport {
			w.spans = append(w.spans, startSpan{row, position, 1, w.plainView(runs[0].view)})
		}
		return
	}
	if w.from.table != w.out.table {
		w.entry = entry{since: series.Latest}
		w.eachMoment(runs, row, w.enter)
		return
	}
	for k := range runs {
		r := &runs[k]
		for i := int32(0); r.position != noReport && !w.plain && i < r.length; i++ {
			outer := &w.from.views[r.view]
			v := outer.inherited()
			v.origin = w.of.Date(int(r.position + i))
			v.end = w.from.momentOf(outer, v.origin).day
			w.spans = append(w.spans, startSpan{row + i, r.position + i, 1, w.out.viewOf(&v)})
		}
		if r.position != noReport && w.plain {
			w.spans = append(w.spans, startSpan{row, r.position, r.length, w.plainView(r.view)})
		}
		row += r.length
	}
}

// inherited returns the part of a row's view that its steps keep.
func (s *stepView) inherited() stepView {
	return stepView{to: s.to, known: s.known, entered: s.entered, asked: s.asked}
}

// plainView returns the view of the steps of a plain walk from that of their row.
func (w *walker) plainView(ofRow int32) int32 {
	if w.views.row != ofRow {
		v := w.from.views[ofRow].inherited()
		w.views.row, w.views.step = ofRow, w.out.viewOf(&v)
	}
	return w.views.step
}

// eachMoment calls visit for each row of a group with the moment at which it reads other tables.
func (w *walker) eachMoment(runs []stepRun, row int32, visit func(row int32, v *stepView, m moment)) {
	var of series.Cursor
	for _, r := range runs {
		v, first := &w.from.views[r.view], row
		if row += r.length; r.position == noReport {
			continue
		}
		w.dates[0] = buffers.Sized(w.dates[0], int(r.length))
		if !v.fixed {
			if !of.Exists() {
				if of = w.from.table.open(r.subject); !of.Exists() {
					return
				}
			}
			of.Dates(w.dates[0], int(r.position))
		}
		for i, date := range w.dates[0] {
			visit(first+int32(i), v, w.from.momentOf(v, date))
		}
	}
	of.Release()
}

// enter adds step 0 of a row of another table.
func (w *walker) enter(row int32, outer *stepView, m moment) {
	e := &w.entry
	if w.spec.Last.N > 0 { // a query without at sees announced reports too
		m.to = min(m.to, EndOfDay(m.day))
	}
	if e.since == series.Latest || min(m.to, m.known) < e.since || m.to > e.moment.to || m.known > e.moment.known {
		w.findEntry(m)
	}
	if e.position == noReport || w.spec.SameSpan && !w.sameSpan(e.report, w.from.momentOf(outer, outer.origin)) {
		return
	}
	v := stepView{to: e.to, known: e.known}
	if w.spec.Aged {
		v.entered, v.asked = DayOf(e.report.Date), m.day
	}
	if w.spec.Last.N > 0 {
		v.end = m.day
	}
	if w.spec.OtherFlows {
		v.origin = e.report.Date
	}
	next := startSpan{row, int32(e.position), 1, w.out.viewOf(&v)}
	if n := len(w.spans); n > 0 {
		if last := &w.spans[n-1]; last.view == next.view && last.row+last.length == row && last.position+last.length == next.position {
			last.length++
			return
		}
	}
	w.spans = append(w.spans, next)
}

// latest returns the position of the newest report that a table shows from a date on.
func (w *walker) latest(d *Table, from int64) int {
	if d.To == series.Latest {
		return w.of.NewestFrom(0, &d.Filter, from)
	}
	w.near = w.of.SearchNear(d.To, w.near)
	return w.of.NewestFrom(w.near, &d.Filter, from)
}

// findEntry sets w.entry for a moment.
func (w *walker) findEntry(m moment) {
	e, d := &w.entry, w.out.table.limited(m.to, m.known, &w.spare)
	e.moment, e.to, e.known, e.since = m, m.to, m.known, series.Latest
	if p := w.from.current; p != nil && w.spec.Last.N == 0 {
		e.position, e.report = p.position(int(w.group)), p.head(int(w.group))
	} else if e.position = w.latest(d, d.From); e.position != noReport {
		e.report = w.of.Report(e.position)
	}
	if e.position == noReport {
		e.since = series.Earliest
		return
	}
	switch {
	case m.to == series.Latest, w.spec.Joins: // the limits reach other series too
	case d.Rules().Daily:
		if !e.checked && w.spec.Kind != expr.Current {
			e.checked, e.regular = true, w.of.Regular(0, w.of.Len())
		}
		if e.regular || w.spec.Kind == expr.Current {
			e.to, e.known = series.Latest, series.Latest
		}
	case m.known == series.Latest:
		e.to, e.since = e.report.Date, e.report.Date
	default:
		e.known = series.Earliest
		d.Visible(w.of, func(r series.Report) bool {
			e.known = max(e.known, r.KnownFrom())
			return true
		})
		e.to, e.since = e.report.Date, max(e.report.Date, e.known)
	}
}

// sameSpan reports whether the flows of a report span as many months as those of the latest one at
// a moment.
func (w *walker) sameSpan(r series.Report, m moment) bool {
	d := w.out.table.limited(m.to, m.known, &w.spare)
	position := w.latest(d, d.From)
	if position == noReport {
		return false
	}
	a, _ := d.Rules().Months(r.Type())
	b, _ := d.Rules().Months(w.of.Report(position).Type())
	return a == b
}

// toSubject adds the steps of the function of.
func (w *walker) toSubject(key string, runs []stepRun, row int32) {
	other, exists := w.reader.Root.Find(key)
	switch d := w.out.table; {
	case !exists:
	case d == nil:
		w.subject = other
		w.eachMoment(runs, row, func(row int32, _ *stepView, m moment) {
			w.shareWithPrevious(0, m)
			w.pick(row, 0, w.out.viewOf(&stepView{to: series.Latest, known: series.Latest, fixed: true, moment: m}))
		})
	case d != w.from.table:
		w.eachMoment(runs, row, func(row int32, _ *stepView, m moment) { w.enterSubject(row, m, runs[0].subject, other) })
	default:
		w.subject = other
		for _, r := range runs {
			if r.position != noReport {
				w.sameDays(r, row)
			}
			row += r.length
		}
	}
}

// shareWithPrevious lets a subject of the query use the step of the previous one, if both need the
// same report of another subject. It is the only step of both groups.
func (w *walker) shareWithPrevious(position int, m moment) {
	if n := len(w.out.runs); n > 0 && m.to == series.Latest && w.out.runs[n-1].position == int32(position) &&
		w.out.views[w.out.runs[n-1].view].moment == m && w.from.table == nil && w.spec.Keys == nil {
		w.group = w.out.runs[n-1].group
	}
}

// enterSubject adds the report that another subject has on the day of a row's latest one.
func (w *walker) enterSubject(row int32, m moment, own, other uint32) {
	d := w.out.table.limited(m.to, m.known, &w.spare)
	if w.of = d.open(own); !w.of.Exists() {
		return
	}
	position, date := w.latest(d, d.From), int64(0)
	if position != noReport {
		date = w.of.Date(position)
	}
	if w.of.Release(); position == noReport {
		return
	}
	if w.subject, w.of = other, d.open(other); !w.of.Exists() {
		return
	}
	v := stepView{to: m.to, known: m.known, fixed: true, moment: m}
	if w.spec.Aged {
		v.entered, v.asked = DayOf(date), m.day
	}
	if position = w.onDay(d, date); position != noReport {
		w.shareWithPrevious(position, m)
		w.pick(row, position, w.out.viewOf(&v))
	}
	w.of.Release()
}

// onDay returns the position of the latest report on the day of a date.
func (w *walker) onDay(d *Table, date int64) int {
	w.near = w.of.SearchNear(min(d.To, EndOfDay(DayOf(date))), w.near)
	return w.of.NewestFrom(w.near, &d.Filter, max(d.From, protocol.DayStart(date)))
}

// sameDays adds the reports that w.subject has on the days of a run.
func (w *walker) sameDays(r stepRun, row int32) {
	out := &w.out
	own := out.table.open(r.subject)
	if !own.Exists() {
		return
	}
	dates := buffers.Sized(w.dates[0], int(r.length))
	own.Dates(dates, int(r.position))
	own.Release()
	if w.dates[0], w.of = dates, out.table.open(w.subject); !w.of.Exists() {
		return
	}
	view := out.viewOf(&w.from.views[r.view])
	d := w.seen(view)
	for i, matches := 0, true; i < len(dates); i++ {
		position := w.onDay(d, dates[i])
		if position == noReport {
			continue
		}
		w.pick(row+int32(i), position, view)
		if !matches {
			continue
		}
		n := w.matchingDates(position, dates[i:]) - 1
		out.windows[len(out.windows)-1].More = int32(n)
		if matches = n > 0; matches {
			out.add(stepRun{subject: w.subject, group: w.group, position: int32(position + 1), length: int32(n), view: view})
			i, w.near = i+n, position+n
		}
	}
	w.of.Release()
}

// matchingDates returns how many reports from a visible one on are regular and have the given
// dates, at least 1. Subjects of one market mostly trade on the same days.
func (w *walker) matchingDates(position int, dates []int64) int {
	n := min(len(dates), w.of.Len()-position)
	if n < 2 || !w.of.Regular(position, min(position+n+1, w.of.Len())) {
		return 1
	}
	w.dates[1] = buffers.Sized(w.dates[1], n)
	w.of.Dates(w.dates[1], position)
	if slices.Equal(w.dates[1], dates[:n]) {
		return n
	}
	same := 1
	for same < n && w.dates[1][same] == dates[same] {
		same++
	}
	return same
}
