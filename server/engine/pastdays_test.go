package engine_test

import (
	"errors"
	"fmt"
	"maps"
	"math"
	"slices"
	"sync"
	"testing"

	"github.com/kamaitachi/kamaitachi/protocol"
	"github.com/kamaitachi/kamaitachi/server/engine"
)

// barMarket is a filingMarket with a daily table of bars, most of which the time index can hold.
type barMarket struct {
	*filingMarket
	stocks int
	// today is the day of the newest bars.
	today int64
}

// firstBarDay is 2021-11-15, so that the bars cross the turn of a year.
const firstBarDay = 18946

var barFormulas = []string{
	"last(close, 5d) / ttm(fin.eps)", "mean(close, 5d, 1) * fin.shares", "sum(volume, last 2w) + days(report_date, at)",
	"if(category = \"a\", close, -close)", "close * of(tag(\"peer\"), mon.x)", "close / of(\"" + marketKey(1) + "\", close)",
	"close / of(tag(\"peer\"), close)", "mon.x within 40d", "ago(last(close, 3d), 1m) + yoy(fin.rev)", "mean(close / ttm(fin.eps), 4d, 1)",
	"mean(days(report_date, at), 3d)", "close - max(sq(fin.eps), last 1y)", "eom(close, 1m)", "rank(close)", "bars.close within 2d", "f13 + close",
}

func openBarMarket(t *testing.T, seed uint64, stocks int, options ...engine.Options) *barMarket {
	b := &barMarket{filingMarket: openFilingMarket(t, seed, options...), stocks: stocks, today: firstBarDay - 1}
	bars := protocol.Table{Number: 5, Name: "bars", Cadence: protocol.CadenceDay, Splits: "split",
		Indicators: []protocol.Indicator{{ID: "close", PerShare: true}, {ID: "volume", Shares: true}, {ID: "split"}}}
	for i, expression := range barFormulas {
		bars.Formulas = append(bars.Formulas, protocol.Formula{ID: fmt.Sprint("f", i), Expression: expression})
	}
	b.apply(protocol.Write{Tables: &protocol.PutTables{Tables: []protocol.Table{bars}}})
	for range 70 {
		b.addDay()
	}
	return b
}

func (b *barMarket) bar(stock int, day int64) protocol.Report {
	r := protocol.Report{Subject: marketKey(stock), ReportDate: day * protocol.SecondsPerDay,
		Values: []float64{float64(1 + b.rnd.IntN(500)), float64(b.rnd.IntN(9))}}
	if stock%7 == 0 {
		r.DeclareDate = protocol.At(r.ReportDate)
	}
	switch b.rnd.IntN(100) {
	case 0:
		r.Values = append(r.Values, 2)
	case 1, 2, 3, 4:
		r.Values[0] = protocol.Missing
	}
	return r
}

// addDay adds the next day's bars. Some stocks are listed late, some stop trading, and each misses
// some days.
func (b *barMarket) addDay() {
	b.today += 1 + b.rnd.Int64N(3)/2
	p := &protocol.Put{Table: "bars"}
	for stock := range b.stocks {
		age := int(b.today - firstBarDay)
		if trades := (stock%10 != 3 || age > stock%80) && (stock%10 != 4 || age < stock%80); trades && b.rnd.IntN(12) > 0 {
			p.Reports = append(p.Reports, b.bar(stock, b.today))
		}
	}
	b.apply(protocol.Write{Put: p})
}

func (b *barMarket) day() int64 { return firstBarDay - 3 + b.rnd.Int64N(b.today-firstBarDay+6) }

// tick changes the close of a stock's newest report.
func (b *barMarket) tick(stock int) {
	var newest protocol.Result
	q := &protocol.Snapshot{View: protocol.View{Table: "bars", IDs: []string{"volume", "split"}, With: protocol.WithReports}, Subjects: []string{marketKey(stock)}}
	if q.Field = "volume"; b.engines[0].Query(q, &newest) != nil {
		b.t.Fatal("the newest report cannot be read")
	}
	for _, h := range newest.Heads {
		b.put("bars", 1, func() protocol.Report {
			return protocol.Report{Subject: marketKey(stock), ReportDate: h.ReportDate, DeclareDate: h.DeclareDate, Type: h.Type,
				Values: append([]float64{b.rnd.Float64()}, newest.Values...)}
		})
	}
}

func (b *barMarket) write() {
	stock := b.rnd.IntN(b.stocks)
	r := b.bar(stock, b.day())
	switch b.rnd.IntN(14) {
	case 0, 1:
		b.addDay()
		return
	case 2, 3, 4:
		for stock := range b.stocks {
			b.tick(stock)
		}
		return
	case 5:
		b.apply(protocol.Write{Delete: &protocol.Delete{Table: "bars", Subjects: []string{r.Subject}}})
		return
	case 6:
		// The report that is left as the newest gets ticks next.
		b.apply(protocol.Write{Remove: &protocol.Remove{Kind: protocol.RemoveReports, Table: "bars", Subjects: []string{r.Subject},
			Range: protocol.Range{From: protocol.At(r.ReportDate)}}})
		return
	case 7:
		b.filingMarket.write()
		return
	case 8:
		r.DeclareDate = protocol.At(r.ReportDate + (b.rnd.Int64N(50)-5)*protocol.SecondsPerDay)
	case 9:
		r.Type = "other"
	case 10:
		r.Values = []float64{5, 5, 3}
	}
	b.put("bars", 1, func() protocol.Report { return r })
}

func (b *barMarket) screen() protocol.Screen {
	q := protocol.Screen{Table: "bars", Limit: b.stocks, Notices: true, Columns: []protocol.ScreenColumn{{As: "r", Of: "rank(volume)"}}}
	for i, of := range []string{"close", "split", "report_date", "declare_date", "year", "last(close, 5d)", "last(coalesce(close, 0) * volume, 1m)",
		"mean(close, 4d, 1)", "ago(close, 1m)", "bars.close within 2d", "f0"} {
		q.Columns = append(q.Columns, protocol.ScreenColumn{As: fmt.Sprint("c", i), Of: of})
	}
	at := protocol.At(b.day()*protocol.SecondsPerDay + []int64{0, 1, 40_000, protocol.SecondsPerDay - 1}[b.rnd.IntN(4)])
	switch b.rnd.IntN(6) {
	case 0:
		q.KnownAt = at
	case 1:
		q.At, q.KnownAt = at, protocol.At(b.day()*protocol.SecondsPerDay)
	case 2:
		q.Table, q.At = "fin", at
		q.Columns = []protocol.ScreenColumn{{As: "r", Of: "rank(shares)"}, {As: "a", Of: "bars.close"}, {As: "b", Of: "last(coalesce(bars.close, 1), 5d)"}}
		return q
	default:
		q.At = at
	}
	q.Fresh = []string{"", protocol.FreshNone, "3d"}[b.rnd.IntN(3)]
	q.ReportTypes = [][]string{nil, nil, nil, {protocol.DefaultReportType}, {"other"}}[b.rnd.IntN(5)]
	return q
}

func TestMonthsOfTheTimeIndexEqualTheSeries(t *testing.T) {
	const tight = 250_000
	for seed := range uint64(max(histories()/50, 2)) {
		b := openBarMarket(t, seed, filers, engine.Options{}, engine.Options{ColumnBytes: tight},
			engine.Options{HistoryBytes: 60_000, HeapBytes: 1 << 30, Blocks: newForgetful(1000)}.WithBlockRows(16))
		b.engines[3].ScreenChunks()
		for round := 0; round < 100 && !t.Failed(); round++ {
			b.compare(b.screen())
			b.compare(b.screen())
			b.write()
			if e := b.engines[2]; e.TimeIndexBytes()+e.ColumnViews()*2048 > tight {
				t.Fatalf("an index of %d bytes and %d views exceed the limit", e.TimeIndexBytes(), e.ColumnViews())
			}
		}
		if with, without := b.engines[1].ScreenWork().Steps, b.engines[0].ScreenWork().Steps; with > without*3/4 {
			t.Errorf("seed %d: %d steps were walked with the index, and %d without", seed, with, without)
		}
	}
}

func TestRacingScreensShareMonths(t *testing.T) {
	b := openBarMarket(t, 1, filers, engine.Options{}, engine.Options{ColumnBytes: 250_000})
	for range 10 {
		var screens sync.WaitGroup
		for range 4 {
			q := b.screen()
			screens.Go(func() { b.compare(q) })
		}
		screens.Wait()
		b.write()
	}
}

// An event loop rejects a screen that must build a month or search many series.
func TestWritesKeepTheMonthsThatTheyDoNotChange(t *testing.T) {
	b := openBarMarket(t, 1, 600, engine.Options{})
	e, second := b.engines[1], int64(0)
	screen := func(r engine.Reader, day int64) error {
		second++
		q := protocol.Screen{Table: "bars", Where: "split > 1", Fresh: "5d", At: protocol.At(day*protocol.SecondsPerDay + second)}
		return r.Screen(t.Context(), &q, new(protocol.ScreenResult))
	}
	const day = firstBarDay + 25
	if err := errors.Join(screen(e.Memory(), day), screen(e.Memory(), day+1)); err != nil {
		t.Fatal(err)
	}
	if err := screen(e.Quick(), day+31); !errors.Is(err, engine.ErrExpensive) {
		t.Fatalf("a month that no screen has read gives %v", err)
	}
	correct := func(stock int, day int64) { b.put("bars", 1, func() protocol.Report { return b.bar(stock, day) }) }
	writes := map[string]func(){
		"a tick":            func() { b.tick(1) },
		"a new day":         b.addDay,
		"a correction":      func() { correct(2, day) },
		"later corrections": func() { b.put("bars", 2000, func() protocol.Report { return b.bar(b.rnd.IntN(b.stocks), day+40) }) },
		"a removal of later days": func() {
			b.apply(protocol.Write{Remove: &protocol.Remove{Kind: protocol.RemoveReports, Table: "bars", AllSubjects: true,
				Range: protocol.Range{From: protocol.At((day + 45) * protocol.SecondsPerDay)}}})
		},
		"a removal of one stock": func() {
			b.apply(protocol.Write{Delete: &protocol.Delete{Table: "bars", Subjects: []string{marketKey(300)}}})
		},
	}
	// In this order, the removal of later days empties the stocks that were listed last.
	for _, name := range slices.Sorted(maps.Keys(writes)) {
		writes[name]()
		if err := screen(e.Quick(), day+2); err != nil {
			t.Errorf("after %s: %v", name, err)
		}
	}
}

func TestARankingAtANewDateEqualsTheScreenAndBuildsNoView(t *testing.T) {
	b := openBarMarket(t, 1, 600, engine.Options{})
	e := b.engines[1]
	update := &protocol.PutSubjects{}
	for stock := range b.stocks {
		update.Subjects = append(update.Subjects, protocol.SubjectUpdate{Set: protocol.FieldTopics,
			Subject: protocol.Subject{Key: marketKey(stock), Topics: []string{marketTopic}}})
	}
	b.apply(protocol.Write{Subjects: update})
	for day := int64(firstBarDay + 10); day < firstBarDay+60; day += 5 {
		at := protocol.At((day+1)*protocol.SecondsPerDay - 1)
		q := &protocol.Snapshot{View: protocol.View{Table: "bars", IDs: []string{"f14", "volume"}, KnownAt: at},
			Ranking: protocol.Ranking{Field: "f14", Limit: 30}, Topic: marketTopic, Timestamp: at}
		var ranking protocol.Result
		if err := e.Memory().Query(q, &ranking); !errors.Is(err, engine.ErrNotResident) {
			t.Fatalf("the first attempt gives %v", err)
		}
		var screen protocol.ScreenResult
		err := errors.Join(e.Query(q, &ranking), e.Screen(t.Context(), &protocol.Screen{Table: "bars", At: at, Fresh: protocol.FreshNone, Limit: 30,
			Columns: []protocol.ScreenColumn{{Of: "f14"}, {Of: "volume"}}, Sort: []protocol.ScreenKey{{Of: "f14"}}}, &screen))
		if want := slices.Concat(screen.Columns[0].Numbers, screen.Columns[1].Numbers); err != nil || !slices.Equal(ranking.Values, want) {
			t.Fatalf("day %d: the ranking has %v, the screen %v: %v", day, ranking.Values, want, err)
		}
		if e.Stats().Pasts > 0 {
			t.Fatalf("day %d got a view at its first use", day)
		}
	}
}

// A chart of a single day runs the program of a screen, so it checks the pass over many days.
func TestAChartEqualsItsSingleDays(t *testing.T) {
	for seed := range uint64(max(histories()/50, 2)) {
		b := openBarMarket(t, seed, 12)
		b.describeStocks()
		for round := 0; round < 12 && !t.Failed(); round++ {
			for range 4 {
				b.write()
			}
			q := protocol.Period{View: protocol.View{Table: "bars", With: protocol.WithReports}, Subjects: []string{marketKey(b.rnd.IntN(b.stocks))}}
			if round%3 == 0 {
				q.KnownAt = protocol.At(b.day() * protocol.SecondsPerDay)
			}
			for i := range barFormulas {
				q.IDs = []string{fmt.Sprint("f", i)}
				b.compareChart(q, barFormulas[i])
			}
		}
	}
}

// describeStocks gives the stocks attributes that change among the bars.
func (b *barMarket) describeStocks() {
	for i := range 3 * b.stocks {
		subject := protocol.Subject{Key: marketKey(i % b.stocks), Category: []string{"a", "b"}[b.rnd.IntN(2)],
			Tags: []protocol.Tag{{Kind: "peer", Text: marketKey(b.rnd.IntN(b.stocks))}}}
		b.apply(protocol.Write{Subjects: &protocol.PutSubjects{Subjects: []protocol.SubjectUpdate{{Subject: subject,
			Set: protocol.FieldCategory | protocol.FieldTags, Effective: protocol.At(b.day() * protocol.SecondsPerDay)}}}})
	}
}

func (b *barMarket) compareChart(q protocol.Period, expression string) {
	var chart, single protocol.Result
	if err := b.engines[0].Query(&q, &chart); err != nil {
		b.t.Fatal(err)
	}
	for row := 0; row < len(chart.Heads); row += len(single.Values) {
		date := protocol.At(chart.Heads[row].ReportDate)
		q.Range = protocol.Range{From: date, To: date}
		if err := b.engines[0].Query(&q, &single); err != nil {
			b.t.Fatal(err)
		}
		for i, want := range single.Values {
			if got := chart.Values[row+i]; math.IsNaN(got) != math.IsNaN(want) || math.Abs(got-want) > 1e-9*math.Abs(want) {
				b.t.Fatalf("%s of %v at %v, known at %v: %v, want %v", expression, q.Subjects, date, q.KnownAt, got, want)
			}
		}
	}
}

func TestAMonthSeesTicksOfAReportThatHasBecomeTheNewest(t *testing.T) {
	b := openBarMarket(t, 1, filers, engine.Options{})
	const december1 = (firstBarDay + 16) * protocol.SecondsPerDay
	screen := func(second int64) {
		b.compare(protocol.Screen{Table: "bars", At: protocol.At(december1 + second), Limit: filers,
			Columns: []protocol.ScreenColumn{{As: "r", Of: "rank(close)"}, {Of: "close"}}})
	}
	screen(2)
	screen(3)
	b.apply(protocol.Write{Remove: &protocol.Remove{Kind: protocol.RemoveReports, Table: "bars", Subjects: []string{marketKey(1)},
		Range: protocol.Range{From: protocol.At(december1)}}})
	b.tick(1)
	screen(4)
}

func TestACostlyFilterAtANewDateReadsOnlyTheUndecidedRows(t *testing.T) {
	b := openBarMarket(t, 1, 600, engine.Options{})
	steps := func(second int64, filters ...protocol.ScreenFilter) int {
		before := b.engines[1].ScreenWork().Steps
		b.compare(protocol.Screen{Table: "bars", At: protocol.At((firstBarDay+50)*protocol.SecondsPerDay + second), Notices: true, Limit: 5,
			Columns: []protocol.ScreenColumn{{As: "m", Of: "mean(close, 20d, 1)"}, {As: "c", Of: "close"}, {As: "h", Of: "max(close, 9d, 1)"}},
			Sort:    []protocol.ScreenKey{{Of: "h"}}, Filters: filters})
		return b.engines[1].ScreenWork().Steps - before
	}
	costly, cheap := protocol.ScreenFilter{Column: "m", Min: protocol.Some(50.0)}, protocol.ScreenFilter{Column: "c", Min: protocol.Some(400.0)}
	if alone, both := steps(1, costly), steps(2, costly, cheap); both > alone/2 {
		t.Errorf("%d steps were walked beside a selective filter, and %d without it", both, alone)
	}
}

func TestAnExplanationComputesInnerWindowsOnlyAtTheListedSteps(t *testing.T) {
	e := openBarMarket(t, 1, 3).engines[0]
	q := protocol.Explain{Subject: marketKey(1), Screen: protocol.Screen{Table: "bars", Subjects: []string{marketKey(1)},
		Columns: []protocol.ScreenColumn{{As: "x", Of: "sum(max(mean(close, last 3m), last 3m), last 3m)"}}}}
	q.At = protocol.At((firstBarDay + 80) * protocol.SecondsPerDay)
	err := e.Screen(t.Context(), &q.Screen, new(protocol.ScreenResult))
	screen := e.ScreenWork().Steps
	var explanation protocol.Explanation
	if err := errors.Join(err, e.Explain(t.Context(), &q, &explanation)); err != nil {
		t.Fatal(err)
	}
	if steps := e.ScreenWork().Steps - screen; steps > 8*screen || len(explanation.Parts) < 100 {
		t.Errorf("%d parts take %d steps, and the screen takes %d", len(explanation.Parts), steps, screen)
	}
}
