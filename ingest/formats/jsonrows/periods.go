package jsonrows

// The SEC lists facts, not reports. This file finds a company's reporting periods and assigns each
// fact to one:
//
//  1. A filing is about one period, which is inferred from the dates of its facts. fy, fp and form
//     describe the filing, so they say nothing about the comparative figures in it.
//  2. The periods are those of the filings, and earlier ones for which they give comparatives.
//  3. A fact joins the period that ends on its date, and a cover-page fact that of its filing.
//
// A fact with any other date describes an event. As a report of its own it would hide the period's
// report from screens, so it is skipped.

import (
	"cmp"
	"errors"
	"maps"
	"math"
	"slices"
	"strconv"
	"strings"

	"github.com/kamaitachi/kamaitachi/ingest/dataset"
	"github.com/kamaitachi/kamaitachi/internal/data/times"
	"github.com/kamaitachi/kamaitachi/protocol"
)

// span is the time that a fact or a report covers, as the column span writes it.
type span string

const (
	instant       span = ""
	quarter       span = "3m"
	halfYear      span = "6m"
	nineMonths    span = "9m"
	year          span = "12m"
	fourthQuarter span = "q4"  // three months at the end of a fiscal year
	trailingYear  span = "ttm" // twelve months at the end of an interim period
)

// spanOf classifies a duration. Quarters have 12 to 17 weeks, and years 52 or 53.
func spanOf(days int64) span {
	switch {
	case days >= 77 && days <= 119:
		return quarter
	case days >= 161 && days <= 203:
		return halfYear
	case days >= 245 && days <= 287:
		return nineMonths
	case days >= 350 && days <= 378:
		return year
	}
	return span(strconv.FormatInt(days, 10) + "d")
}

func (s span) standard() bool { return s == quarter || s == halfYear || s == nineMonths || s == year }

// minPeriod is the minimum number of days between two regular period ends.
const minPeriod = 70

// period is the end of a reporting period. Its main report has the balances, the cover page and the
// flows of the period itself. Flows of other spans are in reports of their own.
type period struct {
	end         int64
	date        string // end as the document writes it
	main        span
	year, label string // fy and fp of the period's own filing
	before      *period
	after       *period
	reports     map[span]*report
}

// filing is one submission.
type filing struct {
	*fact   // any of them, for the form and the dates
	cover   []*fact
	facts   []*fact
	end     int64 // of the period that it is about, if it has facts
	largest int   // the highest number of facts with one date
}

func (f *filing) amends() bool { return strings.HasSuffix(f.Form, "/A") }
func (f *filing) form() string { return strings.TrimSuffix(f.Form, "/A") }

// regular returns the span of the period that the form reports on; instant = it is no periodic
// form.
func (f *filing) regular() span {
	switch f.form() {
	case "10-Q", "10-QT":
		return quarter
	case "10-K", "10-KT", "20-F", "40-F":
		return year
	}
	return instant
}

// errNoPeriod is the reason of skipped facts.
var errNoPeriod = errors.New("the fact belongs to no reporting period")

// arrange assigns the facts to periods.
func (f *Facts) arrange() {
	filings := f.filings()
	periods := findPeriods(filings)
	originals := map[string]int64{}
	for _, fl := range filings {
		key := fl.form() + " " + strconv.Itoa(fl.FiscalYear) + " " + fl.FiscalPeriod
		own := periods.of(fl, originals[key])
		if own != nil && !fl.amends() && fl.FiscalYear != 0 {
			originals[key] = own.end
		}
		for _, v := range fl.cover {
			v.period = own
		}
		for _, v := range fl.facts {
			if p := periods.byEnd[v.end]; p != nil && v.end <= fl.end && p.report(v.span) != instant {
				v.period = p
			}
		}
		for _, v := range slices.Concat(fl.cover, fl.facts) {
			if v.period != nil {
				f.placed = append(f.placed, v)
			} else {
				f.unplaced = append(f.unplaced, &dataset.RowError{Line: v.line, Column: "end", Value: v.End, Reason: errNoPeriod, Skip: true})
			}
		}
	}
}

// filings groups the facts by filing, in the order of filing. Of one day, amendments come last.
func (f *Facts) filings() []*filing {
	byKey := map[[3]string]*filing{}
	var filings []*filing
	for i := range f.facts {
		v := &f.facts[i]
		v.line, v.name = int64(i+1), v.called()
		if err := v.readDates(); err != nil {
			f.unplaced = append(f.unplaced, err)
			continue
		}
		if v.Value == "" {
			continue
		}
		key := v.submission()
		if byKey[key] == nil {
			byKey[key] = &filing{fact: v}
			filings = append(filings, byKey[key])
		}
		if fl := byKey[key]; v.taxonomy == "dei" && v.span == instant {
			fl.cover = append(fl.cover, v)
		} else {
			fl.facts = append(fl.facts, v)
		}
	}
	for _, fl := range filings {
		fl.findEnd()
		slices.SortStableFunc(fl.cover, func(a, b *fact) int { return cmp.Compare(a.end, b.end) }) // the latest wins
	}
	slices.SortFunc(filings, func(a, b *filing) int {
		return cmp.Or(cmp.Compare(a.filed, b.filed), cmp.Compare(len(a.Form)-len(a.form()), len(b.Form)-len(b.form())),
			cmp.Compare(a.Filing, b.Filing), cmp.Compare(a.line, b.line))
	})
	return filings
}

// readDates parses the dates of a fact. Only its end is required.
func (f *fact) readDates() *dataset.RowError {
	f.filed = math.MaxInt64
	for _, d := range []struct {
		column, text string
		day          *int64
	}{{"end", f.End, &f.end}, {"start", f.Start, &f.start}, {"filed", f.Filed, &f.filed}} {
		if d.text == "" && d.column != "end" {
			continue
		}
		seconds, err := times.Date(d.text)
		if err != nil {
			return &dataset.RowError{Line: f.line, Column: d.column, Value: d.text[:min(len(d.text), 40)], Reason: err}
		}
		*d.day = protocol.DayStart(seconds) / protocol.SecondsPerDay
	}
	if f.Start != "" {
		f.span = spanOf(f.end - f.start + 1)
	}
	return nil
}

// findEnd finds the period that a filing is about: the latest date with a substantial share of its
// facts, preferably one with an income statement. Events after the period have few facts.
func (f *filing) findEnd() {
	counts, flows := map[int64]int{}, map[int64]bool{}
	transition := strings.HasSuffix(f.form(), "T")
	for _, v := range f.facts {
		if v.end > f.filed {
			continue // a forecast
		}
		counts[v.end]++
		f.largest = max(f.largest, counts[v.end])
		flows[v.end] = flows[v.end] || v.span != instant && (transition || v.end-v.start >= minPeriod)
	}
	f.end = math.MinInt64
	for _, end := range slices.Sorted(maps.Keys(counts)) {
		if f.substantial(counts[end]) && (flows[end] || !flows[f.end] || end-f.end >= minPeriod) {
			f.end = end
		}
	}
}

// substantial reports whether so many facts of one date are a statement of the filing.
func (f *filing) substantial(facts int) bool { return facts*4 >= f.largest }

// evidence is what the filings say about a date.
type evidence struct {
	date     string
	facts    int
	spans    map[span]int
	own      *filing // the first filing about this date
	yearEnd  bool    // twelve months end here in a filing that is not quarterly
	balances bool    // a periodic filing has a balance sheet of this date
}

// calendar is the periods of a company.
type calendar struct {
	byEnd  map[int64]*period
	sorted []*period
}

// findPeriods returns the periods of the filings and of their comparatives. Of two dates that are
// less than a period apart, the one with more facts is the period end.
func findPeriods(filings []*filing) *calendar {
	dates, opens := gather(filings)
	c := &calendar{byEnd: map[int64]*period{}}
	certain := func(e *evidence) bool { return e.own != nil && e.own.regular() != instant && !e.own.amends() }
	var others []int64
	for end, e := range dates {
		if certain(e) {
			c.byEnd[end] = e.period(end, e.main(opens[end]))
		} else {
			others = append(others, end)
		}
	}
	slices.SortFunc(others, func(a, b int64) int { return cmp.Or(cmp.Compare(dates[b].facts, dates[a].facts), cmp.Compare(a, b)) })
	for _, end := range others {
		// The year before a short transition period ends close to it.
		if main := dates[end].main(opens[end]); main != instant && !c.near(end, dates[end].yearEnd) {
			c.byEnd[end] = dates[end].period(end, main)
		}
	}
	for _, end := range slices.Sorted(maps.Keys(c.byEnd)) {
		p := c.byEnd[end]
		if n := len(c.sorted); n > 0 {
			p.before, c.sorted[n-1].after = c.sorted[n-1], p
		}
		c.sorted = append(c.sorted, p)
	}
	return c
}

// gather returns the evidence by date. opens has the days before a fiscal year or a quarter begins.
func gather(filings []*filing) (dates map[int64]*evidence, opens map[int64]span) {
	dates, opens = map[int64]*evidence{}, map[int64]span{}
	for _, fl := range filings {
		instants := map[int64]int{}
		for _, v := range fl.facts {
			if v.end > fl.end {
				continue
			}
			e := dates[v.end]
			if e == nil {
				e = &evidence{date: v.End, spans: map[span]int{}}
				dates[v.end] = e
			}
			e.facts++
			e.spans[v.span]++
			e.yearEnd = e.yearEnd || v.span == year && fl.regular() != quarter
			if v.end == fl.end && (e.own == nil || e.own.regular() == instant) {
				e.own = fl
			}
			switch {
			case v.span == instant:
				instants[v.end]++
				e.balances = e.balances || fl.regular() != instant && fl.substantial(instants[v.end])
			case v.span == quarter && fl.FiscalPeriod != "Q1":
				opens[v.start-1] = cmp.Or(opens[v.start-1], quarter)
			case v.span.standard():
				opens[v.start-1] = year
			}
		}
	}
	return dates, opens
}

// main returns the span of the main report of a date; instant = the date is no period end. opens is
// the kind of period that ends here according to the start dates of flows.
func (e *evidence) main(opens span) span {
	if e.own != nil && e.own.regular() != instant {
		if longest := e.commonest(); e.own.regular() == year && e.spans[year] == 0 && longest != instant {
			return longest // a transition period, or a first year
		}
		if !e.own.amends() || e.yearEnd == (e.own.regular() == year) {
			return e.own.regular()
		}
	}
	if e.yearEnd {
		return year
	}
	for _, s := range []span{quarter, halfYear, nineMonths, year} {
		if e.spans[s] > 0 {
			return s
		}
	}
	switch {
	case opens != instant:
		return opens
	case e.balances && e.own == nil:
		return year // interim reports compare with the last year end
	case e.own != nil:
		return cmp.Or(e.own.regular(), e.commonest(), "other")
	}
	return instant
}

// commonest returns the span of most flows; instant = there are none.
func (e *evidence) commonest() span {
	best := instant
	for _, s := range slices.Sorted(maps.Keys(e.spans)) {
		if s != instant && (best == instant || e.spans[s] > e.spans[best]) {
			best = s
		}
	}
	return best
}

func (e *evidence) period(end int64, main span) *period {
	p := &period{end: end, date: e.date, main: main, reports: map[span]*report{}}
	if e.own == nil || e.own.regular() == instant && e.own.form() != "6-K" {
		return p
	}
	if p.label = e.own.FiscalPeriod; e.own.FiscalYear != 0 {
		p.year = strconv.Itoa(e.own.FiscalYear)
	}
	if e.own.regular() == quarter && p.label == "FY" { // a filer's mistake
		p.label = "Q1"
		if e.spans[nineMonths] > 0 {
			p.label = "Q3"
		} else if e.spans[halfYear] > 0 {
			p.label = "Q2"
		}
	}
	return p
}

// near reports whether a period ends less than a period away from a day, optionally without regard
// to periods of irregular length.
func (c *calendar) near(day int64, regularOnly bool) bool {
	for d := day - minPeriod + 1; d < day+minPeriod; d++ {
		if p := c.byEnd[d]; p != nil && (!regularOnly || p.main.standard()) {
			return true
		}
	}
	return false
}

// of returns the period of a filing's cover page; nil = unknown. original is the end of the period
// of the last filing with the same form, fy and fp, or 0: an amendment may have no statements.
func (c *calendar) of(f *filing, original int64) *period {
	own := c.byEnd[f.end]
	if p := c.byEnd[original]; f.amends() && p != nil && (own == nil || own.end < p.end) {
		return p
	}
	if own != nil || len(f.cover) == 0 {
		return own
	}
	day := f.cover[len(f.cover)-1].end
	i, _ := slices.BinarySearchFunc(c.sorted, day+1, func(p *period, day int64) int { return cmp.Compare(p.end, day) })
	for i--; i >= 0 && day-c.sorted[i].end <= 366; i-- {
		if f.regular() != year || c.sorted[i].main == year {
			return c.sorted[i]
		}
	}
	return nil
}

// report returns the span of the report that a fact of the period joins; instant = none.
func (p *period) report(s span) span {
	switch {
	case s == instant || s == p.main:
		return p.main
	case !s.standard():
		return instant
	case p.main == quarter && s == year:
		return trailingYear
	case p.main == quarter:
		return s
	case p.main == year && s == quarter:
		return fourthQuarter
	}
	return instant
}
