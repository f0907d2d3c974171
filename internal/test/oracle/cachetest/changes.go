package cachetest

import (
	"fmt"

	"github.com/kamaitachi/kamaitachi/internal/test/oracle"
	"github.com/kamaitachi/kamaitachi/protocol"
)

// change is a kind of event in a market. It generates writes, moves the clock, or does both.
type change struct {
	name string
	// weight is the relative frequency of the change.
	weight int
	apply  func(m *market)
}

var changes = []change{
	{"the day changes", 2, func(m *market) { m.today.Add(1) }},
	{"the market closes", 2, (*market).closeDay},
	{"ticks", 4, func(m *market) { m.quote(m.someKeys(), m.lastBar) }},
	{"a tick of the benchmark", 1, func(m *market) { m.quote([]string{benchmark}, m.lastBar) }},
	{"a tick of all subjects", 1, func(m *market) { m.quote(m.keys[9:], m.lastBar) }},
	{"early prices", 2, (*market).quoteEarly},
	{"exchange rates", 1, func(m *market) { m.quoteRates(m.lastBar - m.rnd.Int64N(3)) }},
	{"corrected prices", 2, (*market).correctPrices},
	{"statements", 2, func(m *market) { m.file(m.someKeys(), m.rnd.IntN(4)-1, true) }},
	{"estimates", 1, (*market).estimate},
	{"an announcement", 3, (*market).announce},
	{"a stray subject", 8, (*market).addStray},
	{"new subjects", 1, (*market).addSubjects},
	{"deleted subjects", 1, func(m *market) {
		m.write(&protocol.Remove{Kind: protocol.RemoveSubjects, Subjects: m.someKeys()})
	}},
	{"deleted series", 1, func(m *market) { m.write(&protocol.Delete{Table: m.someTable(), Subjects: m.someKeys()}) }},
	{"deleted reports", 2, (*market).deleteReports},
	{"attributes", 1, func(m *market) { m.describe(m.someKeys(), protocol.Instant{}) }},
	{"listing dates", 2, (*market).relist},
	{"dated attributes", 2, (*market).describeFromADay},
	{"a subject is hidden or shown", 1, (*market).hide},
	{"the catalog", 1, (*market).changeCatalog},
	{"the saved screens", 1, (*market).saveScreens},
}

// change generates a random change, and returns its name. A change that can be reverted usually is,
// since caches find it harder to notice that data has gone than that data has come.
func (m *market) change() string {
	undo := m.undo
	m.undo, m.changedDay = nil, 0
	if undo != nil && m.rnd.IntN(5) > 0 {
		m.write(undo)
		return "it is reverted"
	}
	c := weighted(m.rnd, changes, func(c change) int { return c.weight })
	c.apply(m)
	return c.name
}

// someKeys returns a few neighboring subjects. Half of the time they are among the first hundred,
// from which requests take their lists.
func (m *market) someKeys() []string {
	const most = 9
	first := m.rnd.IntN(oneOf(m.rnd, listedKeys, len(m.keys)-most))
	return m.keys[first:][:oneOf(m.rnd, 1, 1, most)]
}

func (m *market) someTable() string { return oneOf(m.rnd, "px", "px", "finance") }

// closeDay writes the prices of the day after the last bar, and lets that day end.
func (m *market) closeDay() {
	m.lastBar++
	m.today.Store(max(m.today.Load(), m.lastBar+1))
	m.quote(append([]string{benchmark}, m.keys[9:]...), m.lastBar)
	m.quoteRates(m.lastBar)
}

// correctPrices writes new versions of bars that are older than any tick.
func (m *market) correctPrices() {
	put := &protocol.Put{Table: "px"}
	m.changedDay = firstDay - 2 - m.rnd.Int64N(8)
	for _, key := range m.someKeys() {
		r := m.bar(key, m.changedDay)
		r.DeclareDate = m.recentDeclaration()
		put.Reports = append(put.Reports, r)
	}
	m.write(put)
}

// estimate makes the statements a table of estimates, whose nearest period ends today. The next
// period becomes current without a write, unless the setting is reverted first.
func (m *market) estimate() {
	put := &protocol.Put{Table: "finance"}
	for _, key := range m.keys[:listedKeys] {
		put.Reports = append(put.Reports, protocol.Report{Subject: key, Type: "Q", ReportDate: startOf(m.today.Load()),
			DeclareDate: m.recentDeclaration(), Values: []float64{m.number(), m.number(), m.number()}})
	}
	m.write(put)
	m.file(m.keys, -2, true)
	m.write(&protocol.PutTables{Tables: []protocol.Table{{Name: "finance", Forecasts: true}}})
	if m.rnd.IntN(2) == 0 {
		m.undo = &protocol.PutTables{Tables: []protocol.Table{{Name: "finance", NoForecasts: true}}}
	}
}

// announce writes a split that is dated in the future, but was declared in the past.
func (m *market) announce() {
	key, day := m.someKeys()[0], m.today.Load()+oneOf[int64](m.rnd, 2, 7, 7)
	m.write(&protocol.Put{Table: "px", Reports: []protocol.Report{{
		Subject:     key,
		Type:        oneOf(m.rnd, "", "", "action"),
		ReportDate:  startOf(day),
		DeclareDate: protocol.At(startOf(m.lastBar - m.rnd.Int64N(4))),
		Values:      []float64{protocol.Missing, protocol.Missing, 2},
	}}})
	m.changedDay = day
}

// addStray adds a report that may be far newer than all others, to a new subject or to most of the
// subjects. The reports of the rest are then overdue. There are several ways to get rid of it.
func (m *market) addStray() {
	table, keys := oneOf(m.rnd, "px", "px", "px", "finance", "finance", "fx"), []string{m.newKey()}
	m.changedDay = m.today.Load() + oneOf[int64](m.rnd, -1, 20, farAhead, farAhead)
	m.undo = oneOf[protocol.WriteMessage](m.rnd,
		&protocol.Remove{Kind: protocol.RemoveSubjects, Subjects: keys},
		&protocol.Remove{Kind: protocol.RemoveReports, Table: table, Subjects: keys},
		&protocol.Delete{Table: table, Subjects: keys},
	)
	if m.rnd.IntN(2) == 0 {
		keys = m.keys[len(m.keys)/3:]
		m.undo = &protocol.Remove{Kind: protocol.RemoveReports, Table: table, Range: protocol.Range{From: protocol.At(startOf(m.changedDay))}}
	}
	put := &protocol.Put{Table: table}
	for _, key := range keys {
		put.Reports = append(put.Reports, protocol.Report{Subject: key, ReportDate: startOf(m.changedDay), Values: []float64{m.number()}})
	}
	m.write(put)
}

// quoteEarly writes today's prices of some subjects, which the others do not have yet.
func (m *market) quoteEarly() {
	keys := m.someKeys()
	m.changedDay = m.today.Load()
	m.quote(keys, m.changedDay)
	today := protocol.Range{From: protocol.At(startOf(m.changedDay))}
	m.undo = &protocol.Remove{Kind: protocol.RemoveReports, Table: "px", Subjects: keys, Range: today}
}

func (m *market) newKey() string {
	m.added++
	return fmt.Sprint("new", m.added)
}

// addSubjects sometimes adds enough subjects to begin another chunk.
func (m *market) addSubjects() {
	first := len(m.keys)
	for range oneOf(m.rnd, 1, 1, 200) {
		m.keys = append(m.keys, m.newKey())
	}
	m.describe(m.keys[first:], protocol.Instant{})
	m.quote(m.keys[first:], m.lastBar)
}

// deleteReports deletes the old or the new reports of some subjects, or all reports of the future.
func (m *market) deleteReports() {
	remove := &protocol.Remove{Kind: protocol.RemoveReports, Table: m.someTable(), Subjects: m.someKeys()}
	limit := protocol.At(startOf(m.lastBar - oneOf[int64](m.rnd, 0, 5, 50)))
	switch m.rnd.IntN(3) {
	case 0:
		remove.Range.To = limit
	case 1:
		remove.Range.From = limit
	default:
		remove.Subjects, remove.AllSubjects = nil, true
		remove.Range.From = protocol.At(startOf(m.lastBar + 1))
	}
	m.write(remove)
}

// describeFromADay writes attributes that have applied for some days, or will apply from tomorrow.
func (m *market) describeFromADay() {
	day := oneOf(m.rnd, m.today.Load()+1, m.lastBar-m.rnd.Int64N(6))
	m.describe(m.someKeys(), protocol.At(startOf(day)))
}

// relist gives subjects a listing date at the end of the gap in their prices, so that their windows
// stop there.
func (m *market) relist() {
	put, undo := new(protocol.PutSubjects), new(protocol.PutSubjects)
	for _, key := range append([]string{benchmark}, m.keys[:listedKeys]...)[m.rnd.IntN(2):] {
		update := protocol.SubjectUpdate{Subject: protocol.Subject{Key: key}, Set: protocol.FieldListingDate}
		undo.Subjects = append(undo.Subjects, update)
		update.ListingDate = string(protocol.AppendDay(nil, startOf(firstDay-9)))
		put.Subjects = append(put.Subjects, update)
	}
	m.write(put)
	m.undo = undo
}

func (m *market) hide() {
	subject := protocol.Subject{Key: m.keys[20], Tags: oneOf(m.rnd, []protocol.Tag{{Kind: oracle.HiddenKind}}, nil)}
	update := protocol.SubjectUpdate{Subject: subject, Set: protocol.FieldTags}
	m.write(&protocol.PutSubjects{Subjects: []protocol.SubjectUpdate{update}})
}

func (m *market) changeCatalog() {
	if m.rnd.IntN(2) == 0 {
		m.define("px", oneOf(m.rnd, "cheap = rank(-pe)", "pe = volume / ttm(finance.eps)", "place = pct(close)"))
		return
	}
	m.write(&protocol.PutTables{Tables: []protocol.Table{oneOf(m.rnd,
		protocol.Table{Name: "px", Overdue: "3d"},
		protocol.Table{Name: "finance", Overdue: "100d"},
		protocol.Table{Name: "finance", ReportTypes: []string{"K", "Q"}},
	)}})
}
