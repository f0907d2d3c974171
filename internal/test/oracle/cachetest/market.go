package cachetest

import (
	"fmt"
	"math/rand/v2"
	"strings"
	"sync/atomic"
	"time"

	"github.com/kamaitachi/kamaitachi/protocol"
)

// This file generates the first data of a history. changes.go generates the later writes.

const (
	// firstDay is 2024-05-07, counted from 1970. The recent prices then lie in two months.
	firstDay = 19_850
	// minSubjects fills two chunks, and more than a quarter of a third chunk.
	minSubjects = 590
	// paddingColumns makes the latest statements so large that they can get a row cache.
	paddingColumns = 200
	// benchmark is the subject that formulas name in the function of(). No change deletes it.
	benchmark = "index"
)

var currencies = []string{"fx:A", "fx:B", "fx:C"}

// formulas has the definitions of each table's formulas. Their windows are sums and extremes, which
// are exact even where they slide.
var formulas = map[string][]string{
	"finance": {
		"trailing = ttm(eps)", "yield = ttm(eps) / px.close", "size = rank(sales)", `versus = sales / of("index", book)`,
		"traded = sales + mean(px.volume, 3d, 1)", "cover = book / px.close", `dollars = sales * of(tag("currency"), fx.rate)`,
	},
	"px": {
		"pe = close / ttm(finance.eps)", "pb = close / finance.book", `usd = close * of(tag("currency"), fx.rate)`,
		`relative = close / of("index", close)`, "trend = mean(close, 5d, 1)", "turnover = sum(volume, 8d, 1)",
		`place = pct(close, by = tag("sector"))`, "cheap = rank(pe)", "peak = pct(max(rank(volume), 2d, 1))",
		"recent = finance.sales within 90d", "ps = close / finance.sales", "earned = sq(finance.eps) / close",
		"float = finance.book / volume", `euros = close / of("fx:A", fx.rate)`,
	},
}

// market generates writes, and is the clock of the nodes.
type market struct {
	rnd *rand.Rand
	// today is counted from 1970. Goroutines of the nodes read it through Now.
	today atomic.Int64
	// lastBar is the last day for which the whole market has prices.
	lastBar int64
	keys    []string
	// changedDay is the report date of the latest change, or 0 if that change had no single day.
	changedDay int64
	// undo is a write that reverts the latest change, or nil.
	undo protocol.WriteMessage
	// added counts the subjects that were added after the start.
	added int
	// padding is the number of further columns that the latest statements have.
	padding int
	// writes have been generated, but not applied yet.
	writes []protocol.WriteMessage
}

func oneOf[T any](rnd *rand.Rand, choices ...T) T { return choices[rnd.IntN(len(choices))] }

func startOf(day int64) int64 { return day * protocol.SecondsPerDay }

func endOf(day int64) int64 { return startOf(day+1) - 1 }

// Now returns 15:00 UTC of the market's day, which is the same day in New York.
func (m *market) Now() time.Time { return time.Unix(startOf(m.today.Load()), 0).Add(15 * time.Hour) }

func (m *market) write(w protocol.WriteMessage) { m.writes = append(m.writes, w) }

func (m *market) number() float64 { return float64(1 + m.rnd.IntN(999)) }

// open generates the catalog, the subjects and their past.
func (m *market) open() {
	m.createTables()
	for i := range minSubjects + m.rnd.IntN(40) {
		m.keys = append(m.keys, fmt.Sprint("s", i))
	}
	all := append([]string{benchmark}, m.keys...)
	m.describe(all, protocol.Instant{})
	m.describe(m.keys[:30], protocol.At(startOf(firstDay-4)))
	m.lastBar = firstDay - 1
	for _, age := range []int64{40, 39, 9, 8, 6, 5, 2, 1} {
		// The first subjects have stopped trading.
		traded := m.keys
		if age < 30 {
			traded = m.keys[9:]
		}
		m.quote(append([]string{benchmark}, traded...), firstDay-age)
		m.quoteRates(firstDay - age)
	}
	for quartersBack := 5; quartersBack >= 0; quartersBack-- {
		m.file(all[:len(all)-5], quartersBack, false)
	}
	m.define("finance", formulas["finance"]...)
	m.define("px", formulas["px"]...)
	m.saveScreens()
	// The data of some markets ends weeks before today.
	m.today.Add(oneOf[int64](m.rnd, 0, 0, 30))
}

func (m *market) createTables() {
	splits := oneOf(m.rnd, "px.split", "px.split", "")
	statement := []protocol.Indicator{
		{ID: "eps", Kind: oneOf(m.rnd, protocol.MeasureFlow, protocol.MeasureYTD), PerShare: true}, {ID: "sales"}, {ID: "book"},
	}
	for i := range m.padding {
		statement = append(statement, protocol.Indicator{ID: fmt.Sprint("padding_", i)})
	}
	m.write(&protocol.PutTables{Tables: []protocol.Table{
		{Name: "finance", Splits: splits, Series: oneOf(m.rnd, "", "Q:3m, K:12m"), Indicators: statement},
		{Name: "px", Cadence: protocol.CadenceDay, Splits: splits, MarketZone: oneOf(m.rnd, "", "", "America/New_York"),
			Indicators: []protocol.Indicator{{ID: "close", PerShare: true}, {ID: "volume"}, {ID: "split"}}},
		{Name: "fx", Cadence: protocol.CadenceDay, Indicators: []protocol.Indicator{{ID: "rate"}}},
	}})
}

// define creates or replaces formulas. A definition has the form "id = expression".
func (m *market) define(table string, definitions ...string) {
	t := protocol.Table{Name: table}
	for _, definition := range definitions {
		id, expression, _ := strings.Cut(definition, " = ")
		t.Formulas = append(t.Formulas, protocol.Formula{ID: id, Expression: expression})
	}
	m.write(&protocol.PutTables{Tables: []protocol.Table{t}})
}

// describe gives subjects new attributes, from a day on if effective is given.
func (m *market) describe(keys []string, effective protocol.Instant) {
	const fields = protocol.FieldName | protocol.FieldStatus | protocol.FieldTags | protocol.FieldTopics | protocol.FieldFiscalYearEnd
	put := new(protocol.PutSubjects)
	for _, key := range keys {
		s := protocol.Subject{Key: key, Name: oneOf(m.rnd, "Bank ", "Mine ") + key, Topics: []string{"all"}}
		s.Tags = []protocol.Tag{
			{Kind: "currency", Text: oneOf(m.rnd, currencies...)},
			{Kind: "sector", Text: oneOf(m.rnd, "S0", "S1", "S2")},
		}
		if m.rnd.IntN(4) > 0 {
			s.Topics = append(s.Topics, "listed")
		}
		switch m.rnd.IntN(20) {
		case 0:
			s.Status = "delisted"
		case 1:
			s.FiscalYearEnd = 6
		case 2:
			s.Tags = nil
		}
		put.Subjects = append(put.Subjects, protocol.SubjectUpdate{Subject: s, Set: fields, Effective: effective})
	}
	m.write(put)
}

// bar returns the prices of a subject on a day. A few bars have a split.
func (m *market) bar(key string, day int64) protocol.Report {
	r := protocol.Report{Subject: key, ReportDate: startOf(day), Values: []float64{m.number(), m.number()}}
	if m.rnd.IntN(50) == 0 {
		r.Values = append(r.Values, 2)
	}
	return r
}

// quote writes the bars of a day. If the subjects have no later bar, and have had this one, it is a
// tick.
func (m *market) quote(keys []string, day int64) {
	put := &protocol.Put{Table: "px"}
	for _, key := range keys {
		put.Reports = append(put.Reports, m.bar(key, day))
	}
	m.write(put)
}

func (m *market) quoteRates(day int64) {
	put := &protocol.Put{Table: "fx"}
	for _, key := range currencies {
		put.Reports = append(put.Reports, protocol.Report{Subject: key, ReportDate: startOf(day), Values: []float64{m.number()}})
	}
	m.write(put)
}

// file writes the statements of so many quarters before the first quarter of 2024. A restatement is
// declared in the last days. Other statements are declared soon after their quarter, or never.
func (m *market) file(keys []string, quartersBack int, restates bool) {
	put := &protocol.Put{Table: "finance"}
	end := time.Date(2024, time.Month(4-3*quartersBack), 0, 0, 0, 0, 0, time.UTC)
	for _, key := range keys {
		r := protocol.Report{Subject: key, Type: "Q", ReportDate: end.Unix()}
		r.Values = []float64{m.number() - 99, m.number(), m.number()}
		if end.Month() == time.December {
			r.Type = oneOf(m.rnd, "Q", "K")
		}
		if restates {
			r.DeclareDate = m.recentDeclaration()
		} else if m.rnd.IntN(9) > 0 {
			r.DeclareDate = protocol.At(end.AddDate(0, 0, 20+m.rnd.IntN(15)).Unix())
		}
		if quartersBack == 0 {
			for range m.padding {
				r.Values = append(r.Values, m.number())
			}
		}
		put.Reports = append(put.Reports, r)
	}
	m.write(put)
}

// recentDeclaration returns one of the last days, or a time on one of them.
func (m *market) recentDeclaration() protocol.Instant {
	day := m.today.Load() - m.rnd.Int64N(4)
	return protocol.At(startOf(day) + oneOf[int64](m.rnd, 0, 0, 13*3_600))
}
