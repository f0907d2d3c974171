package oracletest

import (
	"fmt"
	"math"
	"math/rand/v2"
	"slices"
	"time"

	"github.com/kamaitachi/kamaitachi/internal/test/oracle"
	"github.com/kamaitachi/kamaitachi/protocol"
)

// market is a random history of tables of all cadences, with what real data has: gaps, late and
// restated reports, splits, fiscal years that differ or change, and subjects that stop and return.
type market struct {
	rnd   *rand.Rand
	keys  []string
	dense int   // trading days at the end of the history; earlier prices are sparse
	last  int64 // the newest trading day
	// bare is true while an expression may name flows without sq or ttm. Most uses of such flows
	// are rejected, so few expressions have them.
	bare bool
	// zoned is set if the prices have a market zone. Their dates then have no times, which only a
	// target with a node's conversion could store; CheckZones covers those.
	zoned bool
	// paysOnce is set if each subject begins with a single dividend.
	paysOnce bool
	// listings holds the listing date of each subject whose ticker was reused.
	listings []protocol.SubjectUpdate
}

const oneDay = protocol.SecondsPerDay

func newMarket(seed uint64, subjects, dense int) *market {
	m := &market{rnd: rand.New(rand.NewPCG(seed, 52)), dense: dense, last: day("2024-02-27")}
	for i := range subjects {
		m.keys = append(m.keys, fmt.Sprintf("us:%c", 'A'+i))
	}
	return m
}

func (m *market) oneIn(n int) bool { return m.rnd.IntN(n) == 0 }

func among[T any](m *market, list ...T) T { return list[m.rnd.IntN(len(list))] }

// marketTables returns two quarterly tables, two daily ones, a monthly one, and a daily one that
// mostly holds events.
func marketTables() []protocol.Table {
	flow, ytd, stock := protocol.MeasureFlow, protocol.MeasureYTD, protocol.MeasureStock
	return []protocol.Table{
		{Number: 1, Name: "finance", DefaultReportType: "quarter", Series: "quarter:3m, half:6m, annual:12m", Indicators: []protocol.Indicator{
			{ID: "revenue", Kind: flow}, {ID: "cash", Kind: ytd}, {ID: "eps", Kind: flow, PerShare: true}}},
		{Number: 2, Name: "balance", DefaultReportType: "quarter", Indicators: []protocol.Indicator{
			{ID: "assets", Kind: stock}, {ID: "paid", Kind: ytd}, {ID: "book", Kind: stock, PerShare: true}}},
		{Number: 3, Name: "px", DefaultReportType: "close", Cadence: protocol.CadenceDay, Indicators: []protocol.Indicator{
			{ID: "close", PerShare: true}, {ID: "volume", Kind: flow}, {ID: "split"}}},
		{Number: 4, Name: "funds", DefaultReportType: "close", Cadence: protocol.CadenceDay, Indicators: []protocol.Indicator{{ID: "net"}}},
		{Number: 5, Name: "macro", DefaultReportType: "month", Cadence: protocol.CadenceMonth, Indicators: []protocol.Indicator{{ID: "rate"}}},
		{Number: 6, Name: "div", DefaultReportType: "paid", Cadence: protocol.CadenceDay, Indicators: []protocol.Indicator{{ID: "amount"}}},
	}
}

// setup returns the writes of the initial history. With idle subjects between them, the active ones
// are in different chunks of whatever an engine keeps per subject.
func (m *market) setup(idle int) []*protocol.Write {
	writes := []*protocol.Write{{Tables: &protocol.PutTables{Tables: marketTables()}}, m.settings(), m.zones(), m.ageSettings()}
	m.paysOnce = m.oneIn(6)
	forecasts := writes[len(writes)-1].Tables.Tables
	subjects := &protocol.PutSubjects{}
	puts := map[string]*protocol.Put{}
	for _, t := range marketTables() {
		puts[t.Name] = &protocol.Put{Table: t.Name}
	}
	for i, key := range m.keys {
		u := protocol.SubjectUpdate{Subject: protocol.NewSubject(key), Set: protocol.FieldTags | protocol.FieldName | protocol.FieldFiscalYearEnd}
		u.Name, u.Tags = "Company "+key, m.tags(i)
		if i != 1 {
			u.Set, u.Topics = u.Set|protocol.FieldTopics, []string{marketTopic}
		}
		yearEnd := among(m, 12, 12, 12, 3, 6, 9, 1, 8)
		if m.oneIn(3) {
			u.FiscalYearEnd = uint8(yearEnd)
		}
		subjects.Subjects = append(subjects.Subjects, u)
		for n := range idle / len(m.keys) {
			subjects.Subjects = append(subjects.Subjects, protocol.SubjectUpdate{Subject: protocol.NewSubject(fmt.Sprint(key, "-", n)), Set: protocol.FieldName})
		}
		if m.oneIn(4) {
			subjects.Subjects = append(subjects.Subjects, m.fiscalChange(key))
		}
		if i > 0 && m.oneIn(5) {
			subjects.Subjects = append(subjects.Subjects, m.statusChange(key))
		}
		m.filings(key, yearEnd, puts["finance"], puts["balance"])
		if i > 1 && m.oneIn(5) {
			m.slowPrices(key, puts["px"])
		} else {
			m.prices(key, i == 0, puts["px"], puts["funds"])
		}
		if m.oneIn(3) {
			subjects.Subjects = append(subjects.Subjects, m.reuseTicker(key, puts["px"], puts["funds"]))
		}
		m.months(key, puts["macro"])
		for _, t := range forecasts {
			if t.Forecasts && slices.Contains([]string{"finance", "balance", "macro"}, t.Name) {
				m.estimates(key, yearEnd, puts[t.Name])
			}
		}
		m.dividends(key, i == 0, puts["div"])
		if m.oneIn(8) {
			table := among(m, "px", "px", "funds", "div", "finance")
			puts[table].Reports = append(puts[table].Reports, m.futureReport(key))
		}
	}
	if m.oneIn(6) { // One subject has newer prices than all others.
		m.last += 20 * oneDay
		puts["px"].Reports = append(puts["px"].Reports, m.quote(m.keys[0], m.last, 50, true))
	}
	writes = append(writes, &protocol.Write{Subjects: subjects})
	for _, t := range marketTables() {
		writes = append(writes, &protocol.Write{Put: puts[t.Name]})
	}
	return writes
}

// settings changes which ratios adjust a table, which of its values count shares, which report
// types it prefers, or how it amends.
func (m *market) settings() *protocol.Write {
	tables := []protocol.Table{{Name: "finance", Splits: among(m, "px.split", "px.split", "none")}, {Name: "px", Splits: among(m, "px.split", "none")},
		{Name: "balance", Splits: among(m, "px.split", "")}}
	for i, id := range []string{"cash", "volume", "assets"} {
		shares := m.oneIn(2)
		tables[i].Indicators = []protocol.Indicator{{ID: id, Shares: shares, NotShares: !shares}}
	}
	if m.oneIn(4) {
		tables[0].ReportTypes = among(m, []string{"annual", "quarter", "half"}, []string{"quarter", "parent"}, []string{"none"})
	}
	if m.oneIn(2) {
		tables[among(m, 0, 0, 1, 2)].Amendments = protocol.AmendmentsMerge
	}
	return &protocol.Write{Tables: &protocol.PutTables{Tables: tables}}
}

func (m *market) fiscalChange(key string) protocol.SubjectUpdate {
	u := protocol.SubjectUpdate{Subject: protocol.NewSubject(key), Set: protocol.FieldFiscalYearEnd,
		Effective: protocol.At(day(among(m, "2022-07-01", "2023-01-01", "2023-04-15", "2023-12-31")))}
	u.FiscalYearEnd = among[uint8](m, 12, 6, 3, 9, 1)
	return u
}

// tags returns tags for the subject at a position. Its peers are keys for of(), and may
// be unknown. The first subject always has a peer, so that the kind exists.
func (m *market) tags(i int) []protocol.Tag {
	tags := []protocol.Tag{{Kind: "industry", Text: tagTexts[i%2]}}
	if m.oneIn(3) {
		tags = append(tags, protocol.Tag{Kind: "peer", Text: "us:Cx"})
	}
	if i == 0 || !m.oneIn(6) {
		tags = append(tags, protocol.Tag{Kind: "peer", Text: among(m, m.keys...)})
	}
	return tags
}

// monthEnd returns the last day of a month, counted from January 2021 as 1.
func monthEnd(month int) int64 {
	return time.Date(2021, time.Month(month+1), 0, 0, 0, 0, 0, time.UTC).Unix()
}

// amount returns a value in tenths, which sums do not keep exactly; a few are missing or negative.
func (m *market) amount() float64 {
	if m.oneIn(25) {
		return protocol.Missing
	}
	return float64(m.rnd.IntN(60)-6) / 10
}

// filings adds three years of quarterly reports. Subjects differ in whether they file annual
// reports, label their periods, and end their quarters off the end of a month.
func (m *market) filings(key string, yearEnd int, finance, balance *protocol.Put) {
	labels := among(m, []string{"", "", "", ""}, []string{"Q1", "q2", "Q3", "FY"}, []string{"596004", "596003", "596002", "596001"}, []string{"Q1", "H1", "", ""},
		[]string{"", "", "", "H2"})
	annual, halves, yearly := !m.oneIn(3), m.oneIn(6), m.oneIn(10)
	// Between these months, the subject reports only half years.
	halfYearly := among(m, [2]int{}, [2]int{}, [2]int{}, [2]int{0, 37}, [2]int{0, 28}, [2]int{26, 37})
	offsets := among(m, []int64{0}, []int64{0}, []int64{-3, 0, 2}, []int64{-28, -12, 0, 28, -29})
	for month, last := 1, among(m, 37, 37, 37, 37, 37, 33, 22, 19); month <= last; month++ {
		quarter := (month-yearEnd+23)%12/3 + 1
		onlyHalves := month > halfYearly[0] && month <= halfYearly[1]
		if (month-yearEnd)%3 != 0 || m.oneIn(14) || yearly && quarter != 4 || onlyHalves && quarter%2 == 1 {
			continue
		}
		r := protocol.Report{Subject: key, ReportDate: monthEnd(month) + among(m, offsets...)*oneDay, Period: labels[quarter-1]}
		if !m.oneIn(6) {
			r.DeclareDate = protocol.At(r.ReportDate + among[int64](m, 20, 35, 45, 100)*oneDay)
		}
		m.file(balance, r)
		if quarter == 4 && annual {
			r.Type = "annual"
		} else if quarter == 2 && halves || onlyHalves {
			r.Type = "half"
		}
		m.file(finance, r)
	}
}

// file adds a report, and now and then a restatement or a report of another series.
func (m *market) file(p *protocol.Put, r protocol.Report) {
	add := func(r protocol.Report) {
		r.Values = []float64{m.amount(), m.amount(), m.amount()}
		p.Reports = append(p.Reports, r)
	}
	add(r)
	if m.oneIn(7) {
		r.DeclareDate = protocol.At(r.ReportDate + among[int64](m, 50, 130, 380)*oneDay)
		add(r)
		original, amendment := p.Reports[len(p.Reports)-2].Values, p.Reports[len(p.Reports)-1].Values
		for i := range amendment { // each value is changed, filed again or left out
			amendment[i] = among(m, amendment[i], original[i], protocol.Missing)
		}
	}
	if r.Type = "parent"; m.oneIn(20) {
		add(r)
	}
}

// prices adds daily reports: every trading day at the end, and before that a few per month. A clean
// subject has no gaps, declare dates or other types, and so takes an engine's fast paths.
func (m *market) prices(key string, clean bool, px, funds *protocol.Put) {
	clean = clean || m.oneIn(3)
	price, flat, end := 20+m.rnd.Float64()*80, 0, m.last
	if !clean {
		end -= among[int64](m, 0, 0, 0, 0, 1, 14, 15, 25) * oneDay
	}
	start := end - among[int64](m, 470, 470, 470, 365, 60, 4)*oneDay - int64(m.dense/100)*150*oneDay
	for date := start; date <= end; date += oneDay {
		weekday, dense := time.Unix(date, 0).UTC().Weekday(), date > m.last-int64(m.dense)*7/5*oneDay
		if weekday == time.Saturday || weekday == time.Sunday || !dense && !m.oneIn(6) || !clean && m.oneIn(15) {
			continue
		}
		if flat--; flat < 0 {
			price *= 1 + m.rnd.NormFloat64()/30
			flat = among(m, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 6)
		}
		r := m.quote(key, date, price, clean)
		px.Reports = append(px.Reports, r)
		if !clean && m.oneIn(12) {
			px.Reports = append(px.Reports, m.correction(r))
		}
		if !clean && dense && !m.zoned && m.oneIn(40) {
			px.Reports = append(px.Reports, m.versions(r)...)
		}
		if dense && !m.oneIn(4) {
			funds.Reports = append(funds.Reports, protocol.Report{Subject: key, ReportDate: date, Values: []float64{m.amount()},
				DeclareDate: among(m, protocol.Instant{}, protocol.At(date), protocol.At(date+oneDay))})
		}
	}
}

// quote returns a daily report. Volumes tie often, and a few are large enough to wipe out the
// digits of a running sum.
func (m *market) quote(key string, date int64, price float64, clean bool) protocol.Report {
	r := protocol.Report{Subject: key, ReportDate: date, Values: []float64{math.Round(price*100) / 100, float64(m.rnd.IntN(9)) + 0.1, protocol.Missing}}
	if m.oneIn(60) {
		r.Values[1] = 1e17
	}
	if m.oneIn(50) {
		r.Values[2] = among(m, 2, 2, 4, 0.5, 0, -1)
	}
	if !clean && m.oneIn(25) {
		r.Values[m.rnd.IntN(2)] = protocol.Missing
	}
	return r
}

// correction returns another report for the day of r: a restatement, a later one, or another type.
func (m *market) correction(r protocol.Report) protocol.Report {
	r.Values = []float64{r.Values[0] + 1, r.Values[1], r.Values[2]}
	switch kind := m.rnd.IntN(5); {
	case kind == 0 && !m.zoned:
		r.ReportDate += 16 * 3600
	case kind == 1:
		r.Type = among(m, "auction", "late")
	default:
		r.DeclareDate = protocol.At(r.ReportDate + among[int64](m, 0, 1, 3, 20)*oneDay)
	}
	return r
}

// versions returns more declarations of a report than an engine steps through, over three days.
func (m *market) versions(r protocol.Report) (all []protocol.Report) {
	for i := range int64(24) {
		r.DeclareDate, r.Values = protocol.At(r.ReportDate+i*3*3600), []float64{r.Values[0] + 0.25, r.Values[1], r.Values[2]}
		all = append(all, r)
	}
	return all
}

func (m *market) months(key string, macro *protocol.Put) {
	for month, last := 12, among(m, 37, 37, 37, 37, 34, 30); month <= last; month++ {
		if m.oneIn(15) {
			continue
		}
		r := protocol.Report{Subject: key, ReportDate: monthEnd(month) + among[int64](m, 0, 0, 0, 0, 0, 0, 0, 0, -2, -10, 11)*oneDay, Values: []float64{m.amount()}}
		r.DeclareDate = among(m, protocol.Instant{}, protocol.At(r.ReportDate+12*oneDay))
		macro.Reports = append(macro.Reports, r)
	}
}

// change returns a write after which results that an engine keeps are out of date.
func (m *market) change() *protocol.Write {
	if m.oneIn(4) {
		return m.changeOfAge()
	}
	if len(m.listings) > 0 && m.oneIn(6) {
		return m.changeOfListing()
	}
	key, p := among(m, m.keys...), &protocol.Put{Table: "px"}
	recent := m.last - m.rnd.Int64N(12)*oneDay
	switch m.rnd.IntN(13) {
	case 0, 1: // the next day, of most subjects
		m.last += oneDay
		for _, key := range m.keys[:len(m.keys)-m.rnd.IntN(3)] {
			p.Reports = append(p.Reports, m.quote(key, m.last, 20+m.rnd.Float64()*80, true))
		}
	case 2:
		p.Reports = append(p.Reports, m.correction(m.quote(key, recent, 50, false)))
	case 3:
		p.Reports = append(p.Reports, protocol.Report{Subject: key, ReportDate: recent, Values: []float64{33.3, 2, 2}})
	case 4, 5:
		p.Table = among(m, "finance", "finance", "balance")
		m.file(p, protocol.Report{Subject: key, ReportDate: monthEnd(among(m, 24, 33, 36, 36)), DeclareDate: protocol.At(recent), Type: among(m, "", "annual")})
	case 6:
		p.Table = among(m, "funds", "macro")
		p.Reports = append(p.Reports, protocol.Report{Subject: key, ReportDate: among(m, recent, monthEnd(37)), Values: []float64{m.amount()}})
	case 7:
		return &protocol.Write{Remove: &protocol.Remove{Kind: protocol.RemoveReports, Table: among(m, "px", "px", "finance"), Subjects: []string{key},
			Range: protocol.Range{From: protocol.At(recent - among[int64](m, 1, 70)*oneDay), To: protocol.At(recent)}}}
	case 8:
		return &protocol.Write{Subjects: &protocol.PutSubjects{Subjects: []protocol.SubjectUpdate{m.fiscalChange(key)}}}
	case 9:
		u := protocol.SubjectUpdate{Subject: protocol.NewSubject(key), Set: protocol.FieldTags, Effective: among(m, protocol.Instant{}, protocol.At(recent))}
		u.Tags = m.tags(slices.Index(m.keys, key))
		return &protocol.Write{Subjects: &protocol.PutSubjects{Subjects: []protocol.SubjectUpdate{u}}}
	case 10, 11:
		u := protocol.SubjectUpdate{Subject: protocol.NewSubject(among(m, m.keys[0], m.keys[len(m.keys)-1])), Set: protocol.FieldTags}
		u.Tags = []protocol.Tag{{Kind: oracle.HiddenKind, Text: among(m, "listing", "")}}
		return &protocol.Write{Subjects: &protocol.PutSubjects{Subjects: []protocol.SubjectUpdate{u}}}
	default:
		return m.settings()
	}
	return &protocol.Write{Put: p}
}
