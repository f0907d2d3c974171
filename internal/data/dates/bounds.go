package dates

import (
	"context"

	"github.com/kamaitachi/kamaitachi/internal/data/times"
	"github.com/kamaitachi/kamaitachi/protocol"
)

// Convert converts the bounds of a read or a delete in place.
func (t *Table) Convert(ctx context.Context, request protocol.Message, b *Bounds) error {
	t.RoundUnixTimes(request, b.Unix)
	if !b.Given() {
		return nil
	}
	var subjects []string
	if q, ok := request.(protocol.Query); ok {
		_, subjects = q.Scope()
	}
	reports := t.reportDates(ctx, subjects)
	switch q := request.(type) {
	case *protocol.Snapshot:
		t.reportRange(&q.Range, b, reports)
		t.moment(&q.Timestamp, b.At, reports)
	case *protocol.SelectSnapshot:
		t.reportRange(&q.Range, b, reports)
		t.moment(&q.Timestamp, b.At, reports)
	case *protocol.Period:
		t.reportRange(&q.Range, b, reports)
	case *protocol.SelectPeriod:
		t.reportRange(&q.Range, b, reports)
	case *protocol.Search:
		t.reportRange(&q.Range, b, reports)
	case *protocol.Recent:
		t.periods(q, b.Periods, reports)
	case *protocol.Remove:
		return t.remove(ctx, q, b)
	case *protocol.Panel:
		reports = t.reportDates(ctx, q.Subjects)
		t.panelRange(q, b, reports)
		t.joinDays(q, b.Midnights, reports)
	case protocol.Screening:
		s := q.Question()
		reports = t.reportDates(ctx, s.Subjects)
		before := s.At.Seconds
		t.screenDay(&s.At, b.At, reports)
		if b.KnownFollows && s.KnownAt.Given {
			s.KnownAt.Seconds += s.At.Seconds - before
		}
	}
	return reports.err
}

// ReadsStored reports whether converting the bounds of a read may call the Backend.
func (t *Table) ReadsStored(b *Bounds) bool {
	return t.Midnights && !t.Market.Daily && b.HasMidnight()
}

// reportDates returns the probe for the report dates of some subjects; none = all.
func (t *Table) reportDates(ctx context.Context, subjects []string) *probe {
	return &probe{wholeDay: true, count: func(span protocol.Range) (int, error) {
		var found protocol.Result
		err := t.Backend.Query(ctx, &protocol.Search{Table: t.Info.Name, Subjects: subjects, Range: span, Limit: 1}, &found)
		return found.Total, err
	}}
}

func (t *Table) reportRange(span *protocol.Range, b *Bounds, stored *probe) {
	if t.Market.Daily {
		*span = t.marketDays(*span, b)
	} else if t.Midnights {
		stored.widen(span, b.From.Value, b.To.Value)
	}
}

// marketDays returns a range of whole days in the market zone.
func (t *Table) marketDays(span protocol.Range, b *Bounds) protocol.Range {
	if _, timed := times.TimedBounds(span); span.To.Given && b.To.Given && (timed || b.To.Value.Offset != 0) {
		span.To.Seconds = t.Market.ReportDate(b.To.Value) + day - 1
	}
	if span.From.Given && b.From.Given {
		span.From.Seconds = t.Market.ReportDate(b.From.Value)
	}
	return span
}

// panelRange converts the range of a panel. The caller has read a local midnight as its calendar
// day. If the table stores that midnight as an instant on the UTC day before, the bound follows it.
func (t *Table) panelRange(q *protocol.Panel, b *Bounds, stored *probe) {
	if t.Market.Daily {
		span := t.marketDays(protocol.Range{From: q.From, To: q.To}, b)
		q.From, q.To = span.From, span.To
		return
	}
	if q.From.Given && stored.dayEarly(b.From.Value) {
		q.From.Seconds -= day
	}
	if q.To.Given && (!q.From.Given || q.From.Seconds <= q.To.Seconds-day) && stored.dayEarly(b.To.Value) {
		q.To.Seconds -= day
	}
}

// screenDay converts the time of a screen. The caller has read a local midnight as the end of its
// calendar day, which is right unless the table stores instants.
func (t *Table) screenDay(at *protocol.Instant, b Bound, stored *probe) {
	switch {
	case !at.Given || !b.Given || t.Market.Daily:
	case stored.intraday(b.Value):
		at.Seconds = b.Value.Seconds
	case stored.dayEarly(b.Value): // The end of the day in UTC would see the next local midnight.
		at.Seconds = b.Value.Day()
	}
}

// joinDays moves the days of a join to their first seconds if the table stores midnights east of
// Greenwich as instants, as screenDay does. The first of the midnights that has a report decides.
func (t *Table) joinDays(q *protocol.Panel, midnights []times.Reading, stored *probe) {
	for _, midnight := range midnights {
		if t.Market.Daily || stored.has(midnight.Day(), midnight.Day()) {
			return
		}
		if stored.dayEarly(midnight) {
			for i, at := range q.RowTimes {
				q.RowTimes[i] = protocol.DayStart(at)
			}
			return
		}
	}
}

// moment lets the time of a ranking reach the calendar day of a local midnight.
func (t *Table) moment(at *protocol.Instant, b Bound, stored *probe) {
	if at.Given && b.Value.Offset > 0 && (t.Market.Daily || !stored.intraday(b.Value)) {
		at.Seconds = b.Value.Day()
	}
}

func (t *Table) periods(q *protocol.Recent, bounds []Bound, stored *probe) {
	for i, b := range bounds {
		switch read := b.Value; {
		case !b.Given:
		case t.Market.Daily:
			q.Periods[i] = t.Market.ReportDate(read)
		case !t.Midnights || !read.IsLocalMidnight() || read.Offset < 0:
		case !stored.has(read.Seconds, read.Seconds):
			q.Periods[i] = read.Day()
		case stored.has(read.Day(), read.Day()) && !stored.intraday(read): // both forms are stored
			q.Periods = append(q.Periods, read.Day())
		}
	}
}

func (t *Table) remove(ctx context.Context, w *protocol.Remove, b *Bounds) error {
	reports := t.reportDates(ctx, w.Subjects)
	if len(w.Subjects) == 0 { // a search would omit the hidden subjects
		reports.count = func(span protocol.Range) (int, error) {
			dry := protocol.Remove{Kind: protocol.RemoveReports, Table: t.Info.Name, AllSubjects: true, Range: span, Dry: true}
			found, err := t.Backend.Remove(ctx, &dry)
			return found.Reports, err
		}
	}
	t.reportRange(&w.Range, b, reports)
	if reports.err != nil {
		return reports.err
	}
	from, to := b.DeclaredFrom.Value, b.DeclaredTo.Value
	if t.Market.Zone.Given() && to.Offset != 0 { // the node would take 23:59:59Z for the end of a day
		w.Declared.To.Seconds, to = t.Market.DeclareDate(to), times.Reading{}
	}
	declarations := probe{count: func(span protocol.Range) (int, error) {
		dry := *w
		dry.Declared, dry.Dry = span, true
		found, err := t.Backend.Remove(ctx, &dry)
		return found.Reports, err
	}}
	if t.Midnights {
		declarations.widen(&w.Declared, from, to)
	}
	return declarations.err
}

// probe looks for stored dates around a local midnight. A report with that text is either at its
// instant or on its calendar day, but a bound must not pass reports of other times to reach it.
type probe struct {
	count func(protocol.Range) (int, error)
	// wholeDay says that 00:00:00Z may be a time too, such as the first bar of a day in Tokyo. The
	// rest of the local day then shows whether it is.
	wholeDay bool
	err      error // the first
}

func (p *probe) has(from, to int64) bool {
	if p.err != nil {
		return false
	}
	var n int
	n, p.err = p.count(between(from, to))
	return n > 0
}

// intraday reports whether other times of day are stored near a local midnight.
func (p *probe) intraday(midnight times.Reading) bool {
	instant, start := midnight.Seconds, midnight.Day()
	if instant < start {
		return p.has(instant+1, start-1) || p.wholeDay && p.has(start+1, instant+day-1)
	}
	return p.has(start+1, instant-1) || p.wholeDay && p.has(instant-day+1, start-1)
}

// dayEarly reports whether a midnight east of Greenwich, or the midnight after it, is stored at its
// instant, and nothing on its calendar day.
func (p *probe) dayEarly(midnight times.Reading) bool {
	at := func(seconds int64) bool { return p.has(seconds, seconds) }
	return midnight.IsLocalMidnight() && midnight.Offset > 0 && !at(midnight.Day()) && (at(midnight.Seconds) || at(midnight.Seconds+day))
}

// widen extends a range to the calendar days of those bounds that are local midnights.
func (p *probe) widen(span *protocol.Range, from, to times.Reading) {
	single := span.From == span.To
	reach := func(bound *protocol.Instant, midnight times.Reading) {
		switch {
		case !bound.Given || !midnight.IsLocalMidnight():
		case !p.intraday(midnight):
			bound.Seconds = midnight.Day()
		case single && !p.has(midnight.Seconds, midnight.Seconds):
			*span = between(midnight.Day(), midnight.Day())
		}
	}
	if from.Offset < 0 {
		reach(&span.From, from)
	}
	if to.Offset > 0 {
		reach(&span.To, to)
	}
}
