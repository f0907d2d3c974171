package oracletest

import (
	"github.com/kamaitachi/kamaitachi/protocol"
)

// This file gives a market what the rules of docs/reference/as-of.md depend on.

// timesOfDay are seconds of a UTC day in winter: in the trading hours of New York and Shanghai, and
// on both sides of their closes and midnights.
var timesOfDay = []int64{
	hour / 2, 5*hour - 2, 5*hour - 1, 5 * hour, 7*hour - 1, 7 * hour, 14*hour + 1860, 16*hour - 1, 16 * hour, 18 * hour, 21*hour - 1, 21 * hour,
}

// zones gives some tables a market zone. It must precede their reports, whose dates it would move.
func (m *market) zones() *protocol.Write {
	var tables []protocol.Table
	for _, name := range []string{"px", "funds", "finance"} {
		tables = append(tables, protocol.Table{Name: name, MarketZone: among(m, "", "", "", "America/New_York", "America/New_York", "Asia/Shanghai")})
	}
	m.zoned = tables[0].MarketZone != ""
	return &protocol.Write{Tables: &protocol.PutTables{Tables: tables}}
}

// ageSettings changes the calendars of the prices, and some limits of age and flags of forecasts.
func (m *market) ageSettings() *protocol.Write {
	newYork := protocol.Calendar{Name: "new_york", Zone: "America/New_York", Hours: "09:30-16:00", Closed: []string{"2024-02-19", "2024-02-07..2024-02-08"},
		Short: []protocol.ShortDay{{Day: "2024-02-23", Hours: "09:30-13:00"}}}
	shanghai := protocol.Calendar{Name: "shanghai", Zone: "Asia/Shanghai", Hours: "09:30-11:30, 13:00-15:00", Weekdays: "sun-thu"}
	night := protocol.Calendar{Name: "night", Zone: "UTC", Hours: "21:00-05:00"}
	always := protocol.Calendar{Name: "always", Zone: "UTC"}
	calendars := [][]protocol.Calendar{{{Name: protocol.NoSetting}}, {newYork}, {newYork}, {shanghai}, {newYork, shanghai}, {night}, {always, newYork}}
	tables := []protocol.Table{{Name: "px", Calendars: among(m, calendars...)}}
	for _, t := range marketTables() {
		change := protocol.Table{Name: t.Name, Forecasts: m.oneIn(4)}
		change.NoForecasts = !change.Forecasts
		switch {
		case !m.oneIn(6):
			change.Overdue = protocol.NoSetting
		case t.Cadence == protocol.CadenceDay:
			change.Overdue = among(m, protocol.OverdueNever, "0d", "3d", "3w", "2m")
		default:
			change.Overdue = among(m, protocol.OverdueNever, "200d", "2q", "1y")
		}
		tables = append(tables, change)
	}
	return &protocol.Write{Tables: &protocol.PutTables{Tables: tables}}
}

// statusChange delists a subject or lists it again, from the beginning or from a recent day.
func (m *market) statusChange(key string) protocol.SubjectUpdate {
	u := protocol.SubjectUpdate{Subject: protocol.NewSubject(key), Set: protocol.FieldStatus}
	u.Status = among(m, protocol.StatusDelisted, protocol.StatusDelisted, "Delisted", "listed")
	if !m.oneIn(3) {
		u.Effective = protocol.At(m.last - m.rnd.Int64N(among[int64](m, 5, 40))*oneDay)
	}
	return u
}

// dividends adds a few reports a year. Some subjects pay about every eighth day, which is the limit
// of reporting regularly, and some never pay. In some markets, each subject has a single report.
func (m *market) dividends(key string, pays bool, div *protocol.Put) {
	if !pays && m.oneIn(4) {
		return
	}
	if m.paysOnce {
		date := m.last - among[int64](m, 3, 3, 3, 100)*oneDay
		div.Reports = append(div.Reports, protocol.Report{Subject: key, ReportDate: date, Values: []float64{m.amount()}})
		return
	}
	gap := among[int64](m, 91, 91, 91, 30, 9, 8) * oneDay
	date := m.last - among[int64](m, 0, 3, 20, 100, 380)*oneDay
	for range 1 + m.rnd.IntN(6) {
		div.Reports = append(div.Reports, protocol.Report{Subject: key, ReportDate: date, Values: []float64{m.amount()},
			DeclareDate: among(m, protocol.Instant{}, protocol.At(date-20*oneDay))})
		date -= gap
	}
}

// estimates adds reports that are declared, and revised, before their periods end. Some have no
// declare date.
func (m *market) estimates(key string, yearEnd int, p *protocol.Put) {
	for month, last := 28, among(m, 36, 38, 42, 48); month <= last; month++ {
		if (month-yearEnd)%3 != 0 && p.Table != "macro" {
			continue
		}
		r := protocol.Report{Subject: key, ReportDate: monthEnd(month)}
		for range m.rnd.IntN(4) {
			r.DeclareDate = protocol.At(min(r.ReportDate, m.last) - m.rnd.Int64N(among[int64](m, 8, 50, 300))*oneDay)
			if month > 38 && m.oneIn(12) {
				r.DeclareDate = protocol.Instant{}
			}
			r.Values = []float64{m.amount()}
			if p.Table != "macro" {
				r.Values = append(r.Values, m.amount(), m.amount())
			}
			p.Reports = append(p.Reports, r)
		}
	}
}

// futureReport returns a report with a mistyped year, which may have been declared already.
func (m *market) futureReport(key string) protocol.Report {
	return protocol.Report{Subject: key, ReportDate: day("2204-03-30"), Values: []float64{m.amount()},
		DeclareDate: among(m, protocol.Instant{}, protocol.At(m.last-9*oneDay))}
}

// marketTopic has all subjects of a market but one.
const marketTopic = "market"

// ranking returns a ranking at the dates of a screen, which mostly leaves out overdue and delisted
// subjects.
func (m *market) ranking(q *protocol.Screen) Query {
	view := protocol.View{Table: "px", IDs: []string{"close"}, KnownAt: q.KnownAt, ReportTypes: q.ReportTypes}
	if m.oneIn(3) {
		view.Table, view.IDs = "balance", []string{"assets"}
	}
	r := &protocol.Snapshot{View: view, Topic: marketTopic, Timestamp: q.At, Fresh: protocol.FreshCurrent}
	switch m.rnd.IntN(8) {
	case 0:
		r.Topic, r.Subjects = "", m.keys
	case 1:
		r.Range.From = protocol.At(m.last - among[int64](m, 5, 40, 400)*oneDay)
	case 2:
		r.Timestamp, r.Range.To = protocol.Instant{}, q.At
	case 3:
		r.Where = "rank(" + view.IDs[0] + ") <= 2"
	case 4:
		selection := protocol.Selection{Topic: marketTopic, Kind: "industry", Subject: among(m, "", "", m.keys[0])}
		return &protocol.SelectSnapshot{Selection: selection, View: view, Timestamp: q.At, Fresh: r.Fresh}
	}
	return r
}

// changeOfAge returns a write after which subjects may leave the universe or return to it, without
// a change of their own reports.
func (m *market) changeOfAge() *protocol.Write {
	key, p := among(m, m.keys...), &protocol.Put{Table: "px"}
	switch m.rnd.IntN(8) {
	case 0, 1: // Some subjects trade again after a pause. If they are many, the others are overdue.
		m.last += among[int64](m, 3, 13, 14, 15, 15) * oneDay
		few := m.oneIn(2)
		for i, key := range m.keys {
			if i == 0 || m.oneIn(3) == few {
				p.Reports = append(p.Reports, m.quote(key, m.last, 20+m.rnd.Float64()*80, true))
			}
		}
	case 2: // The newest days are deleted, so that ages count from an earlier day.
		return &protocol.Write{Remove: &protocol.Remove{Kind: protocol.RemoveReports, Table: among(m, "px", "px", "funds", "div"),
			Range: protocol.Range{From: protocol.At(m.last - among[int64](m, 0, 2, 12)*oneDay)}}}
	case 3: // A subject begins to report regularly, which may end the table's events.
		p.Table = "div"
		for back := range among[int64](m, 1, 3, 60) {
			p.Reports = append(p.Reports, protocol.Report{Subject: key, ReportDate: m.last - back*oneDay, Values: []float64{m.amount()}})
		}
	case 4:
		p.Table = among(m, "px", "funds", "finance")
		p.Reports = append(p.Reports, m.futureReport(key))
	case 5:
		return m.ageSettings()
	default:
		return &protocol.Write{Subjects: &protocol.PutSubjects{Subjects: []protocol.SubjectUpdate{m.statusChange(key)}}}
	}
	return &protocol.Write{Put: p}
}

// slowPrices adds the prices of a subject that is valued every few weeks, and may have stopped. Its
// last interval may be unusual.
func (m *market) slowPrices(key string, px *protocol.Put) {
	date := m.last - among[int64](m, 0, 15, 20, 25, 45, 70)*oneDay
	interval := among[int64](m, 8, 10, 30)
	gap := among(m, interval, 1, 40)
	for range among(m, 1, 2, 3, 14) {
		px.Reports = append(px.Reports, m.quote(key, date, 20+m.rnd.Float64()*80, false))
		date, gap = date-gap*oneDay, interval
	}
}
