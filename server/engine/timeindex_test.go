package engine_test

import (
	"cmp"
	"fmt"
	"math/rand/v2"
	"reflect"
	"slices"
	"sync"
	"testing"

	"github.com/kamaitachi/kamaitachi/protocol"
	"github.com/kamaitachi/kamaitachi/server/engine"
)

// filingMarket writes the same random history to several engines. The first engine caches nothing.
type filingMarket struct {
	t       *testing.T
	rnd     *rand.Rand
	engines []*engine.Engine
}

const (
	filers        = 70 // enough to be read as a chunk
	filedQuarters = 12
)

// filingFunctions are evaluated repeatedly, so that results are reused across dates and writes.
var filingFunctions = []string{
	"rev", "eps", "year", "ttm(rev)", "ttm(eps)", "yoy(eps)", "sq(rev)", "fy(rev)", "mean(shares, 4q, 1)", "count(rev > 50, 3q)",
	"ago(coalesce(eps, 0), 1q)", "ago(report_date, 2q)", "streak(rev > 20, 1q)", "sum(eps, last 1y)", "ago(rev / px.close, 1q)",
	"ahead(eps, 1q)", "mon.x", "mon.x within 40d", "mean(mon.x, 3m, 1)",
}

func openFilingMarket(t *testing.T, seed uint64, options ...engine.Options) *filingMarket {
	f := &filingMarket{t: t, rnd: rand.New(rand.NewPCG(seed, 1))}
	for _, o := range append([]engine.Options{{ColumnBytes: -1}}, options...) {
		o.NoSync = true
		f.engines = append(f.engines, openMarketWith(t, 0, 0, o))
	}
	fin := protocol.Table{Number: 3, Name: "fin", Series: "Q:3m, K:12m", Splits: "px.split", Indicators: []protocol.Indicator{
		{ID: "rev", Kind: protocol.MeasureYTD}, {ID: "eps", Kind: protocol.MeasureFlow, PerShare: true}, {ID: "shares", Shares: true}}}
	if seed%2 == 0 {
		fin.Amendments, fin.ReportTypes = protocol.AmendmentsMerge, []string{"Q", "K", "estimate"}
	}
	f.apply(protocol.Write{Tables: &protocol.PutTables{Tables: []protocol.Table{
		{Number: 2, Name: "px", Cadence: protocol.CadenceDay, Indicators: []protocol.Indicator{{ID: "close"}, {ID: "split"}}}, fin,
		{Number: 4, Name: "mon", Cadence: protocol.CadenceMonth, Indicators: []protocol.Indicator{{ID: "x"}}}}}})
	f.put("fin", 2*filers*filedQuarters, f.filing)
	f.put("px", 3*filers, f.price)
	f.put("mon", 10*filers, f.monthly)
	return f
}

func (f *filingMarket) apply(w protocol.Write) {
	for _, e := range f.engines {
		copied := w
		apply(f.t, e, &copied)
	}
}

func (f *filingMarket) subject() string { return marketKey(f.rnd.IntN(filers)) }

// days returns a multiple of ten days, so that queries often fall on the time of a report.
func (f *filingMarket) days(limit int64) int64 {
	return f.rnd.Int64N(limit/10) * 10 * protocol.SecondsPerDay
}

func (f *filingMarket) date() int64 { return quarterEnd(f.rnd.IntN(filedQuarters)) + f.days(90) }

func (f *filingMarket) put(table string, count int, report func() protocol.Report) {
	p := &protocol.Put{Table: table}
	for range count {
		p.Reports = append(p.Reports, report())
	}
	f.apply(protocol.Write{Put: p})
}

func (f *filingMarket) filing() protocol.Report {
	r := protocol.Report{Subject: f.subject(), ReportDate: quarterEnd(f.rnd.IntN(filedQuarters)),
		Type: []string{"Q", "Q", "Q", "Q", "K", "estimate"}[f.rnd.IntN(6)]}
	if delay := []int64{0, 60, 60, 900}[f.rnd.IntN(4)]; delay > 0 {
		r.DeclareDate = protocol.At(r.ReportDate + f.days(delay))
	}
	for range 2 + f.rnd.IntN(2) {
		r.Values = append(r.Values, float64(f.rnd.IntN(100)))
	}
	return r
}

func (f *filingMarket) price() protocol.Report {
	r := protocol.Report{Subject: f.subject(), ReportDate: quarterEnd(3 * f.rnd.IntN(4)), Values: []float64{7, float64(1 + f.rnd.IntN(3))}}
	if r.ReportDate += 50 * protocol.SecondsPerDay; f.rnd.IntN(2) == 0 {
		r.DeclareDate = protocol.At(r.ReportDate + f.days(200))
	}
	return r
}

func (f *filingMarket) monthly() protocol.Report {
	date := quarterEnd(f.rnd.IntN(filedQuarters)) - f.rnd.Int64N(3)*31*protocol.SecondsPerDay
	return protocol.Report{Subject: f.subject(), ReportDate: date, DeclareDate: protocol.At(date + f.days(100)), Values: []float64{f.rnd.Float64()}}
}

func (f *filingMarket) write() {
	switch n := f.rnd.IntN(12); {
	case n < 5:
		f.put("fin", 1+n*n, f.filing)
	case n < 9:
		f.put("px", 5, f.price)
	case n == 9:
		f.put("mon", 3, f.monthly)
	case n == 10:
		f.apply(protocol.Write{Delete: &protocol.Delete{Table: []string{"fin", "px"}[f.rnd.IntN(2)], Subjects: []string{f.subject()}}})
	default:
		f.apply(protocol.Write{Subjects: &protocol.PutSubjects{Subjects: []protocol.SubjectUpdate{{Set: protocol.FieldFiscalYearEnd,
			Subject: protocol.Subject{Key: f.subject(), FiscalYearEnd: uint8(3 + 3*f.rnd.IntN(4))}, Effective: protocol.At(f.date())}}}})
	}
}

// screen returns a random screen. Its rank makes all columns come from chunks.
func (f *filingMarket) screen() protocol.Screen {
	q := protocol.Screen{Table: "fin", Limit: filers, Notices: true, Columns: []protocol.ScreenColumn{{As: "r", Of: "rank(shares)"}}}
	for i, of := range filingFunctions {
		q.Columns = append(q.Columns, protocol.ScreenColumn{As: fmt.Sprint("c", i), Of: of})
	}
	at := protocol.At(f.date() + f.rnd.Int64N(3) - 1)
	switch f.rnd.IntN(6) {
	case 0:
		q.At = at
	case 1:
		q.KnownAt = at
	case 2:
		q.At, q.KnownAt = at, protocol.At(f.date())
	default:
		q.At, q.KnownAt = at, at
	}
	q.ReportTypes = [][]string{nil, nil, nil, {"K"}, {"Q", "K"}}[f.rnd.IntN(5)]
	return q
}

// compare runs a screen on all engines.
func (f *filingMarket) compare(q protocol.Screen) {
	results := make([]protocol.ScreenResult, len(f.engines))
	for i, e := range f.engines {
		got, want := &results[i], &results[0]
		if err := e.Screen(f.t.Context(), &q, got); err != nil {
			f.t.Error(err)
			return
		}
		for k := range want.Columns {
			if !slices.EqualFunc(got.Columns[k].Numbers, want.Columns[k].Numbers, func(a, b float64) bool { return cmp.Compare(a, b) == 0 }) {
				f.t.Errorf("engine %d, %s at %v known %v types %v:\n%s, want\n%s", i, q.Columns[k].Of, q.At, q.KnownAt, q.ReportTypes,
					textOfColumn(&got.Columns[k]), textOfColumn(&want.Columns[k]))
			}
		}
		if !reflect.DeepEqual(got.Notices, want.Notices) {
			f.t.Errorf("engine %d has the notices %v, want %v", i, got.Notices, want.Notices)
		}
	}
}

// compareDates runs a screen at many dates on all engines.
func (f *filingMarket) compareDates() {
	q := protocol.Backtest{Screen: f.screen(), Known: protocol.KnownAtDate}
	q.Screen.At, q.Screen.KnownAt = protocol.Instant{}, protocol.Instant{}
	for first := f.date(); len(q.Dates) < 12; first += 20 * protocol.SecondsPerDay {
		q.Dates = append(q.Dates, first)
	}
	texts := make([][]string, len(f.engines))
	for i, e := range f.engines {
		var r protocol.ScreenResult
		err := e.Backtest(f.t.Context(), &q, &r, func() error {
			for k := range r.Columns {
				texts[i] = append(texts[i], textOfColumn(&r.Columns[k]))
			}
			return nil
		})
		if err != nil || !slices.Equal(texts[i], texts[0]) {
			f.t.Errorf("engine %d differs at the dates %v: %v", i, q.Dates, err)
		}
	}
}

func TestTimeIndexEqualsTheSeries(t *testing.T) {
	const tight = 400_000
	for seed := range uint64(max(histories()/50, 2)) {
		f := openFilingMarket(t, seed, engine.Options{}, engine.Options{ColumnBytes: tight},
			engine.Options{HistoryBytes: 60_000, HeapBytes: 1 << 30, Blocks: newForgetful(1000)}.WithBlockRows(16))
		f.engines[3].ScreenChunks()
		for round := 0; round < 150 && !t.Failed(); round++ {
			q := f.screen()
			f.compare(q)
			if round%3 == 0 {
				f.write()
				f.compare(q)
			}
			if round%50 == 0 {
				f.compareDates()
			}
			if e := f.engines[2]; e.TimeIndexBytes()+e.ColumnViews()*2048 > tight {
				t.Fatalf("an index of %d bytes and %d views exceed the limit", e.TimeIndexBytes(), e.ColumnViews())
			}
		}
		if with, without := f.engines[1].ScreenWork().Flows, f.engines[0].ScreenWork().Flows; with > without*3/4 {
			t.Errorf("seed %d: %d flows were computed with the index, and %d without", seed, with, without)
		}
	}
}

func TestRacingScreensShareTheTimeIndex(t *testing.T) {
	f := openFilingMarket(t, 1, engine.Options{}, engine.Options{ColumnBytes: 400_000})
	for range 5 {
		var screens sync.WaitGroup
		for range 4 {
			q := f.screen()
			screens.Go(func() { f.compare(q) })
		}
		screens.Wait()
		f.write()
	}
}

func TestNewDatesReuseResultsAndAddNoViews(t *testing.T) {
	e := openMarket(t, 700, 8)
	seconds := int64(600 * protocol.SecondsPerDay)
	screen := func(r engine.Reader) (steps int) {
		t.Helper()
		before := e.ScreenWork().Steps
		q := protocol.Screen{Where: "yoy(indicator_1) > 0 and indicator_2 > 0", At: protocol.At(seconds), KnownAt: protocol.At(seconds)}
		var result protocol.ScreenResult
		if err := r.Screen(t.Context(), &q, &result); err != nil || result.Total < 100 {
			t.Fatalf("%d subjects, %v", result.Total, err)
		}
		return e.ScreenWork().Steps - before
	}
	all := 0
	for range 2 { // a function is admitted at its second use
		all = screen(e.Memory())
		seconds += protocol.SecondsPerDay
	}
	views := e.ColumnViews()
	if steps := screen(e.Quick()); steps != 0 || all == 0 || e.ColumnViews() != views {
		t.Errorf("a new date takes %d of %d steps, and adds %d views", steps, all, e.ColumnViews()-views)
	}
	if steps := screen(e.Quick()); steps != 0 || e.ColumnViews() == views {
		t.Errorf("its second use takes %d steps, and adds %d views", steps, e.ColumnViews()-views)
	}
	correction := randomReport(rand.New(rand.NewPCG(1, 1)), marketKey(3), 2*91*protocol.SecondsPerDay)
	apply(t, e, &protocol.Write{Put: &protocol.Put{Reports: []protocol.Report{correction}}})
	seconds += protocol.SecondsPerDay
	if steps := screen(e.Quick()); steps == 0 || steps > all/100 {
		t.Errorf("after a correction of one subject, a new date takes %d of %d steps", steps, all)
	}
}

func TestACachedDateIsRepairedWithoutTheTimeIndex(t *testing.T) {
	e := openMarket(t, 700, 8)
	q := protocol.Screen{Where: "yoy(indicator_1) > 0 and indicator_2 > 0", At: protocol.At(600 * protocol.SecondsPerDay)}
	var r protocol.ScreenResult
	for range 2 {
		if err := e.Screen(t.Context(), &q, &r); err != nil {
			t.Fatal(err)
		}
	}
	e.DropTimeIndex()
	correction := randomReport(rand.New(rand.NewPCG(1, 1)), marketKey(3), 2*91*protocol.SecondsPerDay)
	apply(t, e, &protocol.Write{Put: &protocol.Put{Reports: []protocol.Report{correction}}})
	if err := e.Quick().Screen(t.Context(), &q, &r); err != nil || e.TimeIndexBytes() != 0 {
		t.Errorf("the index has %d bytes: %v", e.TimeIndexBytes(), err)
	}
}

func TestTheTimeIndexGrowsWithItsTableUpToABound(t *testing.T) {
	const columns = 40_000
	for bound, fits := range map[int]bool{0: false, 100_000: false, 1 << 20: true} {
		e := openMarketWith(t, 600, 6, engine.Options{NoSync: true, ColumnBytes: columns})
		e.GrowTimeIndex(bound)
		for day := range int64(3) {
			at := protocol.At((400 + day) * protocol.SecondsPerDay)
			if err := e.Screen(t.Context(), &protocol.Screen{Where: "yoy(indicator_1) > 0", At: at, KnownAt: at}, new(protocol.ScreenResult)); err != nil {
				t.Fatal(err)
			}
		}
		if got := e.TimeIndexBytes(); got > bound || (got > columns) != fits {
			t.Errorf("with a bound of %d bytes, the index has %d", bound, got)
		}
	}
}

func TestDatesAfterTheLastFilingShareAdjustedResults(t *testing.T) {
	const n = 256
	d := openTradingDay(t, n, 1, liveFormulas[:1], engine.Options{}, engine.Options{ColumnBytes: -1})
	d.put(0, n, 900, 909, 1)
	d.put(3, 4, 903, 903, 2)
	for i, flows := range []int{n, n, 0, 1, 0} { // the index admits a function at its second use
		q := &protocol.Screen{Table: "px", At: protocol.At(int64(900+i) * protocol.SecondsPerDay), Limit: n,
			Sort: []protocol.ScreenKey{{Of: "x"}}, Columns: []protocol.ScreenColumn{{As: "x", Of: "ttm(finance.indicator_1)"}}}
		var results [2]protocol.ScreenResult
		before := d.engines[0].ScreenWork().Flows
		for k, e := range d.engines {
			if err := e.Screen(t.Context(), q, &results[k]); err != nil {
				t.Fatal(err)
			}
		}
		same := string(results[0].AppendTo(nil)) == string(results[1].AppendTo(nil))
		if got := d.engines[0].ScreenWork().Flows - before; got != flows || !same {
			t.Errorf("date %d: computed %d values, want %d; equal to those without a cache: %t", i, got, flows, same)
		}
	}
}
