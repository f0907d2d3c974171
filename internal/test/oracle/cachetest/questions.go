package cachetest

import (
	"bytes"
	"cmp"
	"math/rand/v2"
	"slices"
	"strings"

	"github.com/kamaitachi/kamaitachi/protocol"
)

// This file draws questions. The choices for each option are few, so that different questions often
// need the same cached values, or values that differ in only one respect.

const (
	// listedKeys is the number of subjects from which lists are taken.
	listedKeys = 100
	// farAhead is a number of days after which all ordinary reports are overdue.
	farAhead = 700
)

var (
	// exactExpressions have the same bits whether or not their windows slide.
	exactExpressions = []string{
		"px.close", "px.volume", "px.pe", "px.pb", "px.usd", "px.relative", "px.trend", "px.turnover", "px.place", "px.cheap",
		"px.peak", "px.recent", "finance.sales", "finance.trailing", "finance.yield", "finance.size",
		"mean(px.volume, 5d, 1)", "max(px.volume, 9d, 1)", "sum(px.close, 3d, 1)", "ago(px.close, 1d)", "sq(finance.eps)",
		"ttm(finance.eps)", "yoy(finance.eps)", "max(finance.book, 4q, 1)", "px.close within 3d", "rank(px.close)",
		`pct(finance.sales, by = tag("sector"))`, "max(rank(px.close), 2d, 1)",
		`sum(of("index", px.volume), 3d, 1)`, `of(tag("currency"), fx.rate)`,
	}
	// unsortableExpressions are exact too, but the engine rejects them as sort keys.
	unsortableExpressions = []string{"ahead(px.close, 1d)", "finance.eps"}
	// roundedExpressions may round differently in a query at many dates.
	roundedExpressions = []string{"stdev(px.volume, 5d, 2)", "ema(px.close, 2d)", "stdev(finance.sales, 4q, 2)"}

	conditions = []string{
		"px.close > 300", `tag("sector") != "S1"`, `lower(name) contains "bank"`, "px.pe > 0.5", "finance.sales > 200",
		"mean(px.volume, 5d, 1) > 400", "px.place < 0.9", `topic has "listed" or px.usd > 9000`, "ttm(finance.eps) > 900",
		`report_type != "K"`, "px.recent > 0", "yoy(px.volume) > 0",
	}
	storedFields = map[string][]string{"px": {"close", "volume"}, "finance": {"eps", "sales"}}
)

// universe says how a question chooses its subjects.
type universe int

const (
	allSubjects universe = iota
	aTopic
	aList
	aSelection
)

// question has a value for each option of any kind of request. Its kind decides which of them
// become part of the request.
type question struct {
	kind  *kind
	table string
	// expressions are the columns of a screen, and the first two may be its sort keys.
	expressions [3]string
	rounded     string
	// fields are the columns of a ranking or a history, as indexes into the table's fields. They
	// are often the same, which names one column.
	fields [2]int

	at, knownAt protocol.Instant
	// span limits the report dates of a ranking.
	span         protocol.Range
	reportTypes  []string
	fresh        string
	where, among string
	universe     universe
	list         []string
	order        protocol.Order
	limit        int

	todaysUniverse bool
	adjusted       bool
	notices        bool
	combines       bool

	customer customer
}

// option is a part of a question that can be drawn by itself.
type option struct {
	name string
	// weight is the relative frequency with which two questions of a pair differ in the option.
	weight int
	draw   func(m *market, q *question)
}

var options = slices.Concat(customerOptions, []option{
	{"table", 2, func(m *market, q *question) { q.table = m.someTable() }},
	{"at", 10, func(m *market, q *question) { q.at = m.drawDate() }},
	{"known_at", 5, func(m *market, q *question) { q.knownAt = m.drawKnowledge() }},
	{"time of day", 3, (*market).drawTimeOfDay},
	{"range", 2, func(m *market, q *question) {
		recent := protocol.At(startOf(m.lastBar - 4))
		q.span = rarely(m.rnd, protocol.Range{}, protocol.Range{From: recent}, protocol.Range{To: recent})
	}},
	{"report types", 2, func(m *market, q *question) {
		q.reportTypes = rarely(m.rnd, []string{"Q", protocol.DefaultReportType}, []string{"K", "action", protocol.DefaultReportType})
	}},
	{"fresh", 2, func(m *market, q *question) { q.fresh = rarely(m.rnd, protocol.FreshNone, "3d", "60d") }},
	{"universe_at", 2, func(m *market, q *question) { q.todaysUniverse = rarely(m.rnd, true) }},
	{"adjusted", 3, func(m *market, q *question) { q.adjusted = oneOf(m.rnd, false, true) }},
	{"universe", 2, func(m *market, q *question) {
		q.universe = oneOf(m.rnd, allSubjects, allSubjects, allSubjects, aTopic, aTopic, aList, aList, aSelection)
	}},
	{"where", 1, func(m *market, q *question) { q.where = rarely(m.rnd, conditions...) }},
	{"among", 1, func(m *market, q *question) { q.among = rarely(m.rnd, conditions...) }},
	{"order", 1, func(m *market, q *question) { q.order = protocol.Order(m.rnd.IntN(2)) }},
	{"limit", 1, func(m *market, q *question) { q.limit = oneOf(m.rnd, 20, protocol.All) }},
	{"notices", 1, func(m *market, q *question) { q.notices = oneOf(m.rnd, false, true) }},
	{"further sort keys", 1, func(m *market, q *question) { q.combines = rarely(m.rnd, true) }},
})

// rarely returns one of the choices a quarter of the time, and otherwise the zero value.
func rarely[T any](rnd *rand.Rand, choices ...T) (choice T) {
	if rnd.IntN(4) == 0 {
		choice = oneOf(rnd, choices...)
	}
	return choice
}

// weighted returns one of the choices, each with a probability in proportion to its weight.
func weighted[T any](rnd *rand.Rand, choices []T, weight func(T) int) T {
	var chosen T
	total := 0
	for _, choice := range choices {
		total += weight(choice)
		if rnd.IntN(total) < weight(choice) {
			chosen = choice
		}
	}
	return chosen
}

// drawDate returns the end of a day at which something changes, or a third of the time no date. It
// prefers the day of the latest change.
func (m *market) drawDate() protocol.Instant {
	if m.changedDay != 0 && m.rnd.IntN(3) > 0 {
		return protocol.At(endOf(m.changedDay + oneOf[int64](m.rnd, -1, 0, 0, 0, 1)))
	}
	if m.rnd.IntN(3) == 0 {
		return protocol.Instant{}
	}
	today := m.today.Load()
	days := []int64{
		firstDay - 60, firstDay - 8, m.lastBar - 4, m.lastBar - 1, m.lastBar, today - 1, today, today + 1,
		today + 30, today + farAhead,
	}
	return protocol.At(endOf(oneOf(m.rnd, days...)))
}

// drawKnowledge mostly returns the default of known_at, and otherwise a date or "latest".
func (m *market) drawKnowledge() protocol.Instant {
	return oneOf(m.rnd, protocol.Instant{}, protocol.Instant{}, protocol.At(protocol.MaxTime), m.drawDate())
}

// drawTimeOfDay moves one of the question's dates within its day. The other times are before and
// after the declarations at 13:00 UTC, and the earlier time is still the day before in New York.
func (m *market) drawTimeOfDay(q *question) {
	date := oneOf(m.rnd, &q.at, &q.at, &q.knownAt)
	if !date.Given || date.Seconds == protocol.MaxTime {
		return
	}
	day := date.Seconds / protocol.SecondsPerDay
	date.Seconds = oneOf(m.rnd, endOf(day), endOf(day), endOf(day), startOf(day), startOf(day)+2*3_600, startOf(day)+14*3_600)
}

func (m *market) drawQuestion(k *kind) question {
	q := question{kind: k, rounded: oneOf(m.rnd, roundedExpressions...)}
	for i := range q.expressions {
		q.expressions[i] = oneOf(m.rnd, exactExpressions...)
	}
	q.expressions[2] = cmp.Or(rarely(m.rnd, unsortableExpressions...), q.expressions[2])
	q.fields[0] = m.rnd.Int()
	q.fields[1] = oneOf(m.rnd, q.fields[0], m.rnd.Int())
	q.list = append([]string{benchmark}, m.keys[m.rnd.IntN(listedKeys/2):][:oneOf(m.rnd, 5, 20, 50)]...)
	for _, o := range options {
		o.draw(m, &q)
	}
	return q
}

// vary returns a question whose request differs from that of q in one option, and the name of that
// option.
func (m *market) vary(q question) (other question, differsIn string) {
	encoded := q.request().Message.AppendTo(nil)
	for {
		o := weighted(m.rnd, options, func(o option) int { return o.weight })
		// Most options have a default that is drawn again more often than not.
		for range 4 {
			other = q
			o.draw(m, &other)
			if !bytes.Equal(other.request().Message.AppendTo(nil), encoded) {
				return other, o.name
			}
		}
	}
}

// fieldNames returns the names of the question's fields in its table. No change deletes a
// formula, so the names always exist.
func (q *question) fieldNames(withFormulas bool) (names []string) {
	choices := storedFields[q.table]
	if withFormulas {
		choices = nil
		for _, definition := range formulas[q.table] {
			id, _, _ := strings.Cut(definition, " = ")
			choices = append(choices, id)
		}
	}
	for _, field := range q.fields {
		names = append(names, choices[field%len(choices)])
	}
	return names
}
