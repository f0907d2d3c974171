package engine

import (
	"github.com/kamaitachi/kamaitachi/internal/query/running"
	"github.com/kamaitachi/kamaitachi/protocol"
	"github.com/kamaitachi/kamaitachi/server/engine/internal/rank"
	"github.com/kamaitachi/kamaitachi/server/engine/internal/series"
	"unsafe"
)

// answerBySubject answers a group for each subject that has reports which count: all of them,
// newest first.
func (p *plan) answerBySubject(sc *scratch, r *protocol.Result) error {
	numbers := p.Numbers
	if !p.Distinct {
		numbers = p.Root.Distinct(&sc.Resolver, numbers)
	}
	clear(sc.runs)
	sc.runs = sc.runs[:0]
	rows := 0
	for len(numbers) > 0 {
		n, err := p.near(numbers, sc)
		if err != nil {
			return err
		}
		numbers = numbers[n:]
		p.span(sc.near, series.Cursor{})
		for i := range sc.near {
			c := &sc.near[i]
			before := len(sc.runs)
			sc.runs = p.pickRuns(sc.runs, c, &p.filter)
			c.Cursor.RetainRuns(sc.runs[before:])
			n := rowsOf(sc.runs[before:])
			if n == 0 {
				continue
			}
			rows += n
			if err := sc.checkSize(rows, len(p.columns)); err != nil {
				return err
			}
			if p.prices == nil {
				subject, short := p.refOf(c.Subject)
				r.AppendGroup(subject, short, n)
			}
		}
	}
	if p.prices != nil {
		return p.prices.visitRuns(p, sc)
	}
	p.fillRuns(sc.runs, rows, r)
	if p.omitsInherited {
		p.omitInherited(sc.runs, rows, r.Values)
	}
	return p.adjustRuns(sc, sc.runs, r.Values)
}

// dayRef is a candidate of a day.
type dayRef struct {
	series.Ref
	day   int64
	place uint32  // of the subject among all candidates
	value float64 // of the field, if that is a formula
}

// dayRefBytes is the memory of a dayRef in a list that is copied as it grows.
const dayRefBytes = 2 * int(unsafe.Sizeof(dayRef{}))

// answerByDay answers a group for each day on which subjects have reports: one row each, ranked and
// paged.
func (p *plan) answerByDay(sc *scratch, r *protocol.Result) error {
	if err := p.pickDays(p.Root.Matching(&p.Set, p.Numbers, &sc.Resolver), sc); err != nil {
		return err
	}
	return p.rankDays(sc, r)
}

// rankDays ranks the candidates of each day, and fills in the pages.
func (p *plan) rankDays(sc *scratch, r *protocol.Result) error {
	sc.refs = sc.refs[:0]
	for rows := sc.dayRefs; len(rows) > 0; {
		n := sameDay(rows)
		p.rankDay(rows[:n], sc)
		p.follow(n, r)
		rows = rows[n:]
		if err := sc.checkSize(len(sc.refs), len(p.columns)); err != nil {
			return err
		}
		if end := int32(len(sc.refs)); end > lastGroup(r) {
			r.Groups = append(r.Groups, end)
		}
	}
	p.fillRefs(sc.refs, r)
	return nil
}

func lastGroup(r *protocol.Result) int32 {
	if len(r.Groups) == 0 {
		return 0
	}
	return r.Groups[len(r.Groups)-1]
}

// pickDays fills sc.dayRefs with each subject's newest visible report of each day within the range,
// days descending and subjects in the order of their keys within a day.
func (p *plan) pickDays(numbers []uint32, sc *scratch) error {
	out := sc.dayRefs[:0]
	for i, n := range numbers {
		s, err := p.Root.OpenSeries(&sc.Reader, p.Slot, n)
		if err == nil {
			err = sc.proceed(running.Candidates, len(out)*dayRefBytes)
		}
		if err != nil {
			sc.dayRefs = out
			return err
		}
		if !s.Exists() {
			continue
		}
		sc.refs = appendVisible(sc.refs[:0], s, &p.filter, p.From, p.To, n)
		s.RetainRefs(sc.refs)
		for j, f := range sc.refs {
			day := protocol.DayStart(f.Cursor.Date(int(f.Position)))
			if j > 0 && day == out[len(out)-1].day {
				continue // a newer report of this subject holds the day
			}
			out = append(out, dayRef{Ref: f, day: day, place: uint32(i)})
		}
	}
	sc.dayRefs = out
	return running.Sort(sc.query, out, func(a, b dayRef) int {
		switch {
		case a.day != b.day && a.day > b.day:
			return -1
		case a.day != b.day:
			return 1
		}
		return int(a.place) - int(b.place)
	})
}

// appendVisible appends the visible reports with from <= date <= to.
func appendVisible(refs []series.Ref, s series.Cursor, f *series.Filter, from, to int64, number uint32) []series.Ref {
	first, last := s.Between(from, to)
	end := int(last)
	for i := s.NextVisible(int(first), end, f); i < end; i = s.NextVisible(i+1, end, f) {
		refs = append(refs, series.Ref{Cursor: s, Position: int32(i), Subject: number})
	}
	return refs
}

func sameDay(rows []dayRef) int {
	n := 1
	for n < len(rows) && rows[n].day == rows[0].day {
		n++
	}
	return n
}

// rankDay appends the page of one day's rows to sc.refs.
func (p *plan) rankDay(rows []dayRef, sc *scratch) {
	page := p.Page
	if p.dayPages != nil {
		if page = p.dayPages[rows[0].day]; page.Limit == 0 {
			return
		}
	}
	sc.Items, sc.texts = sc.Items[:0], sc.texts[:0]
	byFormula := p.Root.Catalog().IsFormula(p.Slot, p.Column)
	for i, d := range rows {
		it := rank.Item{Place: uint32(i)}
		switch {
		case byFormula:
			it.Key = p.Direction.OfValue(d.value)
		case p.byHead():
			it.Key = p.headKey(d.Cursor.Report(int(d.Position)), d.Subject, sc)
		default:
			it.Key = p.reportKey(d.Cursor, int(d.Position))
		}
		sc.Items = append(sc.Items, it)
	}
	p.rankTexts(sc)
	for _, it := range sc.Sorter.Sorted(sc.Items, page) {
		sc.refs = append(sc.refs, rows[it.Place].Ref)
	}
}

// rankTexts gives the candidates of a page that is ranked by a text their sort keys.
func (p *plan) rankTexts(sc *scratch) {
	if p.byText() {
		p.Direction.Texts(sc.Items, sc.texts)
		clear(sc.texts)
		sc.texts = sc.texts[:0]
	}
}
