package engine_test

import (
	"encoding/json"
	"fmt"
	"maps"
	"math/rand/v2"
	"slices"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/kamaitachi/kamaitachi/internal/query/hidden"
	"github.com/kamaitachi/kamaitachi/protocol"
	"github.com/kamaitachi/kamaitachi/server/engine"
)

// application is a random history of a screener: it repeats a few requests with changing parameters
// while quotes, filings, attributes, the catalog and the day change. The twin of its shards has no
// caches, so each response, with its notices, is compared with a response computed from the data.
type application struct {
	*sharded
	t        *testing.T
	rnd      *rand.Rand
	today    atomic.Int64
	keys     []string
	replicas *sharded // another node of each shard; nil without shards
}

const applicationStart = 19_850 // 2024-05-07

var (
	applicationRates    = []string{"fx:A", "fx:B", "fx:C"}
	applicationFormulas = []string{"pe = close / ttm(finance.eps)", `usd = close * of(tag("currency"), fx.rate)`,
		`place = pct(close, by = tag("sector"))`, "cheap = rank(pe)", "large = rank(usd) + place", "filed = rank(finance.sales)",
		"peak = pct(max(rank(close), 2d))"}
	applicationFilters = []string{
		"($text is missing or lower(name) contains lower($text) or subject ends_with $text)", `(tag("sector") = $sector or $sector is missing)`,
		`($sectors is missing or tag("sector") in $sectors)`, `tag("sector") not in ("S1", "a", "b", "c", "d", "e", "f", "g", "h", "i", "j", $sector)`,
		"not ($n is not missing and px.pe > $n)", `if($on, px.usd > 30, tag("currency") is not missing)`, "finance.sales > $n", "px.close within 3d > 20",
		"ttm(finance.eps) > 2", "sq(finance.eps) > $n", `pct(px.close, by = tag("sector")) > 0.3`, "rank(finance.sales) > 9", "pct(px.place) < 0.9",
		"px.large > 20", `of(if($on, "fx:A", $key), fx.rate) > 0`, "max(px.close * $n, 1d) > 0", `($sector = status or topic has "listed")`,
		`not (tag("sector") contains "2")`, `report_type != "K"`, "finance.sales within 90d > 0", "yoy(finance.eps) > -0.5",
	}
	applicationColumns = []string{"px.close", "px.pe", "px.usd", "px.place", "px.cheap", "px.filed", "sq(finance.eps)", "lower(name)", "report_date",
		"rank(px.usd)", "max(rank(px.close), 2d)", "max(rank(sq(finance.eps)), 2q)", "rank(ahead(px.close, 1d))",
		"ema(ema(px.close, 2d), 2d)", "rma(change(px.close, 1d), 2d)", `sum(of("index", px.close), 3d, 1)`, "finance.eps"}
)

func oneOf[T any](rnd *rand.Rand, choices ...T) T { return choices[rnd.IntN(len(choices))] }

func (a *application) Now() time.Time { return time.Unix(a.daysAgo(0)+3_600, 0) }

func (a *application) daysAgo(n int) int64 {
	return (a.today.Load() - int64(n)) * protocol.SecondsPerDay
}

func (a *application) write(m protocol.WriteMessage) {
	for _, nodes := range []*sharded{a.sharded, a.replicas} {
		if nodes == nil {
			continue
		}
		w := protocol.WriteOf(m)
		w.Time = a.Now().Unix()
		if _, err := nodes.Apply(w); err != nil {
			a.t.Fatalf("%+v: %v", m, err)
		}
	}
}

// failOver lets another node serve one shard. That node has missed the latest queries.
func (a *application) failOver() {
	if a.replicas != nil {
		shard := a.rnd.IntN(a.shards)
		a.shares[shard], a.replicas.shares[shard] = a.replicas.shares[shard], a.shares[shard]
		a.link()
		a.replicas.link()
	}
}

func openApplication(t *testing.T, l layout, seed uint64) *application {
	a := &application{t: t, rnd: rand.New(rand.NewPCG(seed, 0))}
	a.today.Store(applicationStart)
	l.options.Clock, l.uncachedTwin = a, true
	open := func() *sharded {
		s := l.open()
		t.Cleanup(func() {
			if err := s.Close(); err != nil {
				t.Error(err)
			}
		})
		return s
	}
	if a.sharded = open(); l.shards > 1 {
		l.racing = true // it needs no twin
		a.replicas = open()
	}
	for i := range oneOf(a.rnd, 150, 300) {
		a.keys = append(a.keys, fmt.Sprint("s", i))
	}
	a.keys = append(a.keys, "index") // change never removes the last key
	a.write(&protocol.PutTables{Tables: []protocol.Table{
		{Name: "fx", Cadence: protocol.CadenceDay, Indicators: []protocol.Indicator{{ID: "rate"}}},
		{Name: "px", Cadence: protocol.CadenceDay, Splits: "px.split", Keep: oneOf(a.rnd, "", "", "16d"), MarketZone: oneOf(a.rnd, "", "America/New_York"),
			Indicators: []protocol.Indicator{{ID: "close", PerShare: true}, {ID: "split"}}},
		{Name: "finance", Splits: "px.split", Series: oneOf(a.rnd, "", "Q:3m, K:12m"),
			Indicators: []protocol.Indicator{{ID: "eps", Kind: oneOf(a.rnd, protocol.MeasureFlow, protocol.MeasureYTD), PerShare: true}, {ID: "sales"}}},
	}})
	a.describe(a.keys, protocol.Instant{})
	a.quote("fx", applicationRates, 15, 9)
	a.quote("px", a.keys, 15, 14)
	a.quote("px", a.keys[9:], 6, 5, 2, 1)
	a.file(a.keys[3:], 0, 1, 2, 3, 4, 5)
	a.write(defining("px", applicationFormulas...).Tables)
	return a
}

func (a *application) describe(keys []string, effective protocol.Instant) {
	p := new(protocol.PutSubjects)
	for _, key := range keys {
		sector := func() protocol.Tag { return protocol.Tag{Kind: "sector", Text: fmt.Sprint("S", a.rnd.IntN(4))} }
		tags := []protocol.Tag{sector(), {Kind: "currency", Text: oneOf(a.rnd, "fx:A", "fx:B", "fx:C", "fx:none")}, sector()}
		p.Subjects = append(p.Subjects, protocol.SubjectUpdate{
			Subject: protocol.Subject{Key: key, Name: oneOf(a.rnd, "", "Bank 1", "BANK "+key, "Mine"), Status: sector().Text, Tags: tags[:a.rnd.IntN(4)],
				Topics: []string{oneOf(a.rnd, "listed", "listed", "other")}, FiscalYearEnd: oneOf[uint8](a.rnd, 0, 0, 6)},
			Set: protocol.FieldName | protocol.FieldStatus | protocol.FieldTags | protocol.FieldTopics | protocol.FieldFiscalYearEnd, Effective: effective})
	}
	a.write(p)
}

// quote writes daily values of so many days ago. A few prices come with a split.
func (a *application) quote(table string, keys []string, ages ...int) {
	p := &protocol.Put{Table: table}
	for _, key := range keys {
		for _, age := range ages {
			r := protocol.Report{Subject: key, ReportDate: a.daysAgo(age), Values: []float64{float64(1 + a.rnd.IntN(99))}}
			if table == "px" && a.rnd.IntN(12) == 0 {
				r.Values, r.Type = append(r.Values, 2), oneOf(a.rnd, "", "", "action")
			}
			p.Reports = append(p.Reports, r)
		}
	}
	a.write(p)
}

// file writes the statements of so many quarters before the first quarter of 2024.
func (a *application) file(keys []string, quarters ...int) {
	p := &protocol.Put{Table: "finance"}
	for _, key := range keys {
		labeled, annual, shift := a.rnd.IntN(2) == 0, oneOf(a.rnd, "Q", "K", "half"), oneOf(a.rnd, 0, 0, 0, 1, 15)
		for _, back := range quarters {
			r := protocol.Report{Subject: key, Type: "Q", ReportDate: time.Date(2024, time.Month(4-3*back-shift), 0, 0, 0, 0, 0, time.UTC).Unix(),
				Values: []float64{float64(a.rnd.IntN(9) - 1), float64(a.rnd.IntN(99))}}
			if back%4 == 1 {
				r.Type = annual
			}
			if labeled {
				r.Period = fmt.Sprint("Q", 1+(8-back)%4)
			}
			if a.rnd.IntN(9) > 0 {
				r.DeclareDate = protocol.At(r.ReportDate + int64(20+a.rnd.IntN(20))*protocol.SecondsPerDay)
			}
			p.Reports = append(p.Reports, r)
		}
	}
	a.write(p)
}

func (a *application) change() {
	some, table := a.keys[a.rnd.IntN(len(a.keys)-9):][:oneOf(a.rnd, 1, 1, 9)], oneOf(a.rnd, "px", "finance")
	switch a.rnd.IntN(18) {
	case 0, 1, 2:
		a.today.Add(1) // dated attributes take effect without a write
	case 3:
		a.describe(some, protocol.Instant{})
	case 4, 5:
		a.describe(some, protocol.At(a.daysAgo(oneOf(a.rnd, -1, -1, 4))))
	case 6:
		a.write(&protocol.PutSubjects{Subjects: []protocol.SubjectUpdate{hidden.Update(a.keys[20], oneOf(a.rnd, "", "feed"))}})
	case 7:
		a.write(&protocol.Delete{Table: table, Subjects: some})
	case 8:
		a.write(&protocol.Remove{Kind: protocol.RemoveReports, Table: table, Subjects: some, Range: protocol.Range{To: protocol.At(a.daysAgo(5))}})
	case 9:
		a.write(oneOf(a.rnd, &protocol.Remove{Kind: protocol.RemoveSubjects, Subjects: some}, &protocol.Remove{Kind: protocol.RemoveReports, Table: "fx"}))
	case 10:
		a.write(defining("px", oneOf(a.rnd, "cheap = rank(-pe)", "cheap = rank(pe)", "place = pct(close)")).Tables)
	case 11:
		a.quote("fx", applicationRates[a.rnd.IntN(3):], a.rnd.IntN(9))
	case 12, 13:
		a.file(some, a.rnd.IntN(3))
	case 14, 15:
		a.quote("px", some, a.rnd.IntN(9))
	default:
		a.quote("px", append([]string{"index"}, some...), 1)
	}
}

func (a *application) drawScreen() *protocol.Screen {
	filter := func() string { return oneOf(a.rnd, applicationFilters...) }
	q := &protocol.Screen{Table: oneOf(a.rnd, "px", "px", "finance"), Where: filter() + oneOf(a.rnd, " and ", " or ") + filter(), Notices: true,
		Topic: oneOf(a.rnd, "", "", "listed"), Fresh: oneOf(a.rnd, "", "", "10d", "60d"), Among: oneOf(a.rnd, "", "", "", filter()), Limit: 300,
		ReportTypes: oneOf(a.rnd, nil, nil, nil, []string{"Q", protocol.DefaultReportType}), Today: a.rnd.IntN(5) == 0,
		Columns: []protocol.ScreenColumn{{As: "shown", Of: oneOf(a.rnd, applicationColumns...)}},
		Sort:    []protocol.ScreenKey{{Of: oneOf(a.rnd, applicationColumns[:10]...)}}}
	if a.rnd.IntN(2) == 0 {
		a.drawDate(q)
	}
	return q
}

func (a *application) drawDate(q *protocol.Screen) {
	q.At = protocol.At(a.daysAgo(a.rnd.IntN(9)) - oneOf(a.rnd, 1, a.rnd.Int64N(protocol.SecondsPerDay)))
	q.KnownAt = oneOf(a.rnd, q.At, q.At, protocol.Instant{})
}

// drawParams gives values to the parameters that a screen has.
func (a *application) drawParams(q *protocol.Screen) {
	params := map[string]any{"text": oneOf(a.rnd, "", "bAnk", "1"), "sector": oneOf(a.rnd, "", "S1", "S2"), "on": a.rnd.IntN(2) == 0,
		"sectors": []string{"S0", "S3"}[:a.rnd.IntN(3)], "n": oneOf[any](a.rnd, nil, 0, 3, 40), "key": oneOf(a.rnd, "fx:B", "fx:none")}
	words := strings.FieldsFunc(q.Where+" "+q.Among, func(r rune) bool { return strings.ContainsRune(" (),", r) })
	maps.DeleteFunc(params, func(name string, _ any) bool { return !slices.Contains(words, "$"+name) })
	text, err := json.Marshal(params)
	if err != nil {
		a.t.Fatal(err)
	}
	q.Params = protocol.Params(text)
}

func (a *application) run() {
	screens := []*protocol.Screen{a.drawScreen(), a.drawScreen(), a.drawScreen(), a.drawScreen()}
	chart := &protocol.Period{View: protocol.View{Table: "px", IDs: []string{oneOf(a.rnd, "place", "cheap", "large", "peak")}}, Subjects: a.keys[30:50]}
	for step := range 16 {
		once := *oneOf(a.rnd, screens...)
		a.drawDate(&once)
		for _, q := range append(screens[:4:4], &once, oneOf(a.rnd, screens...)) {
			a.drawParams(q)
			if err := a.Screen(q, new(protocol.ScreenResult)); err != nil {
				a.t.Fatalf("step %d: %+v: %v", step, q, err)
			}
		}
		if err := a.Query(chart, new(protocol.Result)); err != nil {
			a.t.Fatalf("step %d: the history of %s: %v", step, chart.IDs[0], err)
		}
		a.change()
		a.failOver()
	}
}

func TestRepeatedScreensEqualThoseWithoutCaches(t *testing.T) {
	t.Parallel()
	short := engine.Options{ColumnBytes: 220_000, HistoryBytes: 100_000}.WithBlockRows(4)
	for name, l := range map[string]layout{
		"one node":          {shards: 1, split: allSplit},
		"short of memory":   {shards: 1, split: allSplit, options: short},
		"three shards":      {shards: 3, split: allSplit, chunks: true},
		"only prices split": {shards: 2, split: func(table string) bool { return table == "px" }, chunks: true},
	} {
		seeds := newSeeds()
		for range max(histories()/15, 1) {
			seed := seeds.Uint64()
			t.Run(fmt.Sprint(name, " ", seed), func(t *testing.T) { openApplication(t, l, seed).run() })
		}
	}
}
