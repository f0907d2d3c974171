package engine_test

import (
	"bytes"
	"fmt"
	"math/rand/v2"
	"strings"
	"sync"
	"testing"

	"github.com/kamaitachi/kamaitachi/internal/test/raceflag"
	"github.com/kamaitachi/kamaitachi/protocol"
	"github.com/kamaitachi/kamaitachi/server/engine"
	"github.com/kamaitachi/kamaitachi/server/engine/internal/screen"
)

var liveFormulas = []string{"change = close / ago(close, 1d) - 1", "pe = close / ttm(finance.indicator_1)", "of_high = close / max(high, 250d, 1)"}

// tradingDay writes the same market with split-adjusted prices to several engines.
type tradingDay struct {
	t        testing.TB
	engines  []*engine.Engine
	rnd      *rand.Rand
	subjects int
	today    int64
	columns  []string
	odd      bool // some prices are missing, equal, or of extreme size
}

func openTradingDay(t testing.TB, subjects int, days int64, formulas []string, options ...engine.Options) *tradingDay {
	d := &tradingDay{t: t, rnd: rand.New(rand.NewPCG(7, 8)), subjects: subjects, today: 500, columns: []string{"close"}}
	for _, o := range options {
		o.NoSync = true
		d.engines = append(d.engines, openMarketWith(t, subjects, 6, o))
	}
	d.write(&protocol.Write{Tables: &protocol.PutTables{Tables: []protocol.Table{
		{Name: "px", Cadence: protocol.CadenceDay, Splits: "px.split",
			Indicators: []protocol.Indicator{{ID: "close", PerShare: true}, {ID: "high", PerShare: true}, {ID: "split"}}},
		{Name: "finance", Splits: "px.split", Indicators: []protocol.Indicator{{ID: "indicator_1", Kind: protocol.MeasureFlow, PerShare: true}}}}}})
	d.put(0, subjects, d.today-days+1, d.today, 1)
	d.write(defining("px", formulas...))
	for _, f := range formulas {
		d.columns = append(d.columns, strings.Fields(f)[0])
	}
	return d
}

func (t *tradingDay) write(w *protocol.Write) {
	for _, e := range t.engines {
		apply(t.t, e, w)
	}
}

func (t *tradingDay) price() float64 {
	if t.odd && t.rnd.IntN(4) == 0 {
		return []float64{protocol.Missing, 500, 500, 1, 1, 0, 1e-40, 1e40}[t.rnd.IntN(8)]
	}
	return float64(500+t.rnd.IntN(20_000)) / 100
}

// put writes prices of the subjects [from, end) on the days [first, last].
func (t *tradingDay) put(from, end int, first, last int64, split float64) {
	p := &protocol.Put{Table: "px"}
	for i := from; i < end; i++ {
		for key, day := marketKey(i), first; day <= last; day++ {
			p.Reports = append(p.Reports, protocol.Report{Subject: key, ReportDate: day * protocol.SecondsPerDay, Values: []float64{t.price(), t.price(), split}})
		}
		if len(p.Reports) > 10_000 || i == end-1 {
			t.write(&protocol.Write{Put: p})
			p = &protocol.Put{Table: "px"}
		}
	}
}

func (t *tradingDay) tick() { t.put(0, t.subjects, t.today, t.today, 1) }

// list returns a ranking and a screen of so many random subjects.
func (t *tradingDay) list(n int) (*protocol.Snapshot, *protocol.Screen) {
	q := &protocol.Screen{Table: "px", Sort: []protocol.ScreenKey{{Of: t.columns[1]}}, Limit: n}
	for _, i := range t.rnd.Perm(t.subjects)[:n] {
		q.Subjects = append(q.Subjects, marketKey(i))
	}
	for _, c := range t.columns {
		q.Columns = append(q.Columns, protocol.ScreenColumn{Of: c})
	}
	return &protocol.Snapshot{View: protocol.View{Table: "px", IDs: t.columns}, Subjects: q.Subjects, Ranking: protocol.Ranking{Field: t.columns[1], Limit: n}}, q
}

// read returns the encoded responses to both.
func (t *tradingDay) read(r engine.Reader, ranking *protocol.Snapshot, q *protocol.Screen) []byte {
	var ranked protocol.Result
	var screened protocol.ScreenResult
	if err := r.Query(ranking, &ranked); err != nil {
		t.t.Error(err)
	}
	if err := r.Screen(t.t.Context(), q, &screened); err != nil {
		t.t.Error(err)
	}
	return screened.AppendTo(ranked.AppendTo(nil))
}

// work returns what the first engine computes for a change, and for lists of some lengths after it.
func (t *tradingDay) work(r engine.Reader, change func(), lengths ...int) screen.Work {
	before := t.engines[0].ScreenWork()
	change()
	for _, n := range lengths {
		ranking, q := t.list(n)
		t.read(r, ranking, q)
	}
	after := t.engines[0].ScreenWork()
	return screen.Work{Formulas: after.Formulas - before.Formulas, Steps: after.Steps - before.Steps, Flows: after.Flows - before.Flows}
}

func (t *tradingDay) hold(e *engine.Engine) engine.Reader {
	r, release, err := e.At(t.t.Context(), e.Applied())
	if err != nil {
		t.t.Fatal(err)
	}
	t.t.Cleanup(release)
	return r
}

func TestAFormulaIsComputedOncePerSubjectAndTick(t *testing.T) {
	const n, days = 300, 140
	for name, o := range map[string]engine.Options{"views": {}, "no views": {OrderBytes: -1}} {
		d := openTradingDay(t, n, days, append(liveFormulas[:3:3], "trend = mean(close, 20d) - ema(close, 2d)",
			`yearly = if(status = "x", 0, ttm(finance.indicator_1))`), o)
		e, steps := d.engines[0], 1+days+20+20
		for _, c := range []struct {
			name   string
			change func()
			want   screen.Work
		}{
			{"the first reads", d.tick, screen.Work{Formulas: 5 * n, Steps: steps * n, Flows: n}},
			{"no write", func() {}, screen.Work{}},
			{"a tick", d.tick, screen.Work{Formulas: 4 * n}},
			{"a tick of two subjects", func() { d.put(4, 6, d.today, d.today, 1) }, screen.Work{Formulas: 4 * 2}},
			{"a correction", func() { d.put(4, 5, d.today-9, d.today-9, 1) }, screen.Work{Formulas: 5, Steps: steps, Flows: 1}},
			{"a split", func() { d.put(4, 5, d.today, d.today, 2) }, screen.Work{Formulas: 5, Steps: steps, Flows: 1}},
			{"a tick after it", func() { d.put(4, 5, d.today, d.today, 2) }, screen.Work{Formulas: 4}},
			{"a filing", func() { put(t, e, marketKey(7), 1, 2, 3, 4, 5, 6) }, screen.Work{Formulas: 2, Flows: 1}},
		} {
			if got := d.work(e.Reader, c.change, 30, 30, n, n, 30); got != c.want {
				t.Errorf("%s, %s: computed %+v, want %+v", name, c.name, got, c.want)
			}
		}
	}
}

func TestIndicatorsReuseTheirEarlierDaysAfterATick(t *testing.T) {
	const n = 100
	for text, stepsEach := range map[string]int{"rma(max(change(close, 1d), 0), 5d)": 0, "ema(ema(close, 3d) - ema(close, 6d), 4d)": 0,
		"stdev(change, 40d)": 0, fmt.Sprintf("beta(change, of(%q, change), 40d)", marketKey(1)): 4} {
		d := openTradingDay(t, n, 50, []string{liveFormulas[0], "x = " + text}, engine.Options{}, engine.Options{ColumnBytes: -1, OrderBytes: -1})
		cached, plain := d.engines[0].Reader, d.engines[1].Reader
		d.work(cached, d.tick, n)
		if got := d.work(cached, d.tick, n); got.Steps > stepsEach*n {
			t.Errorf("%s takes %d steps for %d subjects", text, got.Steps, n)
		}
		// The subject of "of" falls a day behind, so its ticks change earlier steps of the others.
		for i, change := range []func(){d.tick, func() { d.put(2, n, d.today+1, d.today+1, 1) }, func() { d.put(1, 2, d.today, d.today, 1) }} {
			change()
			if ranking, q := d.list(n); !bytes.Equal(d.read(cached, ranking, q), d.read(plain, ranking, q)) {
				t.Errorf("%s differs after change %d", text, i)
			}
		}
	}
}

func TestAListComputesOnlyItsOwnSubjects(t *testing.T) {
	d := openTradingDay(t, 300, 20, liveFormulas, engine.Options{OrderBytes: -1})
	e := d.engines[0]
	d.work(e.Reader, d.tick, 300)
	held := d.hold(e)
	if got, want := d.work(e.Quick(), d.tick, 30), (screen.Work{Formulas: 3 * 30}); got != want {
		t.Errorf("an event loop has computed %+v, want %+v", got, want)
	}
	if got := d.work(held, func() {}, 30, 300); got != (screen.Work{}) {
		t.Errorf("the previous root has computed %+v", got)
	}
}

func TestAFormulaViewFollowsTicksWhileItIsUsed(t *testing.T) {
	d := openTradingDay(t, 300, 20, liveFormulas, engine.Options{})
	e := d.engines[0]
	d.work(e.Reader, d.tick, 300, 300)
	const followed = 4 // the tick after a query, and three more
	for i := range followed {
		for range i + 1 {
			d.tick()
		}
		if ranking, _ := d.list(30); compareList(t, e, e.NewLists(), ranking) != 1 {
			t.Fatalf("tick %d: the direct path has not answered", i)
		}
	}
	for range followed {
		d.tick()
	}
	if got := d.work(e.Reader, d.tick); got != (screen.Work{}) {
		t.Errorf("a tick has computed %+v for a view that is not used", got)
	}
	d.work(e.Reader, d.tick, 300, 300)
	d.today++
	if got := d.work(e.Reader, d.tick); got != (screen.Work{}) {
		t.Errorf("the first prices of a day have computed %+v", got)
	}
}

// The lists are all descending, and their keys have ties. One key rarely changes, so its ranks move
// while those of the others are rebuilt.
func TestListsBuildNoRanksAfterATick(t *testing.T) {
	d := openTradingDay(t, 300, 3, []string{liveFormulas[0], "floored = if(close > 190, close, 0)"}, engine.Options{}, engine.Options{OrderBytes: -1})
	e, plain := d.engines[0], d.engines[1]
	e.IndexAll()
	d.odd = true
	d.work(e.Reader, d.tick, 300, 300)
	var built uint64
	for round := range 6 {
		for i := range 30 {
			ranking, q := d.list(50)
			ranking.Field = d.columns[i%len(d.columns)]
			if !bytes.Equal(d.read(e.Reader, ranking, q), d.read(plain.Reader, ranking, q)) {
				t.Fatalf("round %d: a list by %s differs from that without views", round, ranking.Field)
			}
			if i == 1 && round > 0 && e.Stats().OrdersBuilt != built {
				t.Fatalf("round %d: the first lists have built %d views", round, e.Stats().OrdersBuilt-built)
			}
		}
		built = e.Stats().OrdersBuilt
		d.put(0, d.subjects-round%2*100, d.today, d.today, 1)
	}
}

// change makes a random write of the kinds that a trading day has.
func (t *tradingDay) change() {
	from := t.rnd.IntN(t.subjects - 40)
	end, earlier := from+1+t.rnd.IntN(40), t.today-1-t.rnd.Int64N(12)
	switch t.rnd.IntN(12) {
	case 0, 1:
		t.today++
		t.put(from, t.subjects, t.today, t.today, 1)
	case 2:
		t.put(from, end, earlier, earlier, float64(1+t.rnd.IntN(2)))
	case 3:
		t.put(from, end, t.today, t.today, 3)
	case 4:
		t.write(&protocol.Write{Put: &protocol.Put{Reports: []protocol.Report{randomReport(t.rnd, marketKey(from), 5*91*protocol.SecondsPerDay)}}})
	case 5:
		t.write(&protocol.Write{Delete: &protocol.Delete{Table: []string{"px", "finance"}[t.rnd.IntN(2)], Subjects: []string{marketKey(from)}}})
	case 6:
		t.write(defining("px", fmt.Sprintf("change = close / ago(close, %dd) - 1", 1+t.rnd.IntN(3))))
	case 7:
		t.write(&protocol.Write{Subjects: &protocol.PutSubjects{Subjects: []protocol.SubjectUpdate{
			{Subject: protocol.Subject{Key: marketKey(100), Status: fmt.Sprint(t.engines[0].Applied() % 2)}, Set: protocol.FieldStatus},
			{Subject: protocol.Subject{Key: marketKey(from + 1), Status: "1"}, Set: protocol.FieldStatus}}}})
	case 8:
		t.put(from, end, t.today, t.today, 1)
	default:
		t.tick()
	}
}

func TestTicksGiveTheSameBitsWhateverIsCached(t *testing.T) {
	formulas := liveFormulas[:3:3]
	for i, text := range []string{"sum(close, 40d, 5)", "mean(change, 9d, 8)", "count(close > high, 1m)", "min(close, 1d)", "argmax(close, 9d, 1)",
		"argmin(high, 2w)", "ema(close, 3d)", "rma(max(change, 0), 2d)", "drawdown(close, 6d, 5)", "stdev(close, 35d, 3)", "max(pe, 3d, 1)",
		"ago(mean(close, 3d), 1w)", "mean(close, 6d, every = 2d)", "mean(stdev(close, 14d, 2), 3d)", "change * of_high + ago(pe, 1d)",
		`sum(of("33:00000100", close), 2d)`, `if(status = "1", change, pe)`, "pct(change)", "f17 + change", "finance.indicator_1",
		`of("33:00000100", status) = "1"`, "f16 + 1", "cumsum(change)", "product(close, 15d, 2)", "since(change > 0, 4d)",
		"last(if(change > 0, close, missing), 1w)", "argmax(sign(change), 9d, 1, ties = first)", "eom(close, 1m)", "change(close, 2d)", "cross(change, 0)",
		"wma(close, 5d, 2)", "demean(close, by = change > 0)", "ema(ema(close, 2d) - rma(change, 3d), 2d)", "stdevp(change, 3w, 1)",
		`beta(change, of("33:00000100", change), 20d, 3)`, "corr(close, high, 13d, 2)", "rma(abs(change(close, 1d)), 2d)"} {
		formulas = append(formulas, fmt.Sprintf("f%d = %s", i, text))
	}
	d := openTradingDay(t, 270, 42, formulas, engine.Options{OrderBytes: -1, ColumnBytes: -1}, engine.Options{},
		engine.Options{OrderBytes: -1}.WithBlockRows(16), engine.Options{ColumnBytes: 200_000, HistoryBytes: 400_000}.WithBlockRows(16))
	d.odd = true
	var roots [][]engine.Reader
	steps := 50
	if raceflag.On { // each takes seconds there
		steps = 12
	} else if testing.Short() {
		steps = 25
	}
	for step := 0; step < steps && !t.Failed(); step++ {
		d.change()
		roots = append(roots, nil)
		for _, e := range d.engines {
			roots[step] = append(roots[step], d.hold(e))
		}
		var readers sync.WaitGroup
		for _, at := range []int{step, step, max(step-1-d.rnd.IntN(3), 0)} {
			ranking, q := d.list([]int{30, 60, 60, 270}[d.rnd.IntN(4)])
			readers.Go(func() {
				want := d.read(roots[at][0], ranking, q)
				for i, r := range roots[at][1:] {
					if !bytes.Equal(d.read(r, ranking, q), want) {
						t.Errorf("step %d: engine %d differs for %d subjects at step %d", step, i+1, len(q.Subjects), at)
					}
				}
			})
		}
		readers.Wait()
	}
}

// BenchmarkListsUnderTicks reads 1,000 lists for each tick of 5,000 subjects. The ticks are
// timed too, because they update the formula view; "ticks" is their cost without any list.
func BenchmarkListsUnderTicks(b *testing.B) {
	const lists = 1_000
	d := openTradingDay(b, 5_000, 300, liveFormulas, engine.Options{})
	var rankings [lists]*protocol.Snapshot
	var screens [lists]*protocol.Screen
	for i := range lists {
		rankings[i], screens[i] = d.list(30)
	}
	e, ranked, screened := d.engines[0], new(protocol.Result), new(protocol.ScreenResult)
	d.work(e.Reader, d.tick, d.subjects)
	run := func(name string, read func(i int) error) {
		b.Run(name, func(b *testing.B) {
			for i := range b.N {
				if i%lists == 0 {
					d.tick()
				}
				if err := read(i % lists); err != nil {
					b.Fatal(err)
				}
			}
		})
	}
	run("ticks", func(int) error { return nil })
	run("rankings", func(i int) error { return e.Query(rankings[i], ranked) })
	run("screens", func(i int) error { return e.Screen(b.Context(), screens[i], screened) })
}
