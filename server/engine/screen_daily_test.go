package engine_test

import (
	"context"
	"errors"
	"fmt"
	"math"
	"math/rand/v2"
	"strings"
	"testing"

	"github.com/kamaitachi/kamaitachi/protocol"
	"github.com/kamaitachi/kamaitachi/server/engine"
)

// clockTables are a daily table and a quarterly one.
func clockTables() []protocol.Table {
	return []protocol.Table{
		// Without a limit of its own, a table with so few prices would count as one of events.
		{Number: 2, Name: "px", Cadence: protocol.CadenceDay, Overdue: "14d", Indicators: []protocol.Indicator{{ID: "close"}}},
		{Number: 3, Name: "fin", Series: "quarter:3m, annual:12m", Indicators: []protocol.Indicator{{ID: "rev", Kind: protocol.MeasureFlow}}},
	}
}

// eachClockSample runs a test on three subjects: A is complete, B has a short history, and C has a
// gap, an amendment and a missing value.
func eachClockSample(t *testing.T, test func(l ledger)) {
	eachLedger(t, clockTables(), func(l ledger) {
		l.put("px", "A 2023-01-31 10", "A 2023-02-27 8", "A 2023-02-28 12", "A 2023-03-29 9", "A 2023-03-30 15", "A 2023-03-31 12",
			"B 2023-03-30 4", "B 2023-03-31 5",
			"C 2023-02-10 1", "C 2023-03-29 2", "C 2023-03-29/2023-04-02 3", "C 2023-03-30 -", "C 2023-03-31 6")
		l.put("fin", "A 2021-12-31/2022-02-28/annual 80", "A 2022-06-30/2022-08-01/quarter 20", "A 2022-09-30/2022-11-01/quarter 25",
			"A 2022-12-31/2023-03-30/annual 100", "A 2021-12-31/2023-03-31/annual 50", "C 2022-09-30/2022-11-01/quarter 7")
		test(l)
	})
}

func TestDailyWindows(t *testing.T) {
	eachClockSample(t, func(l ledger) {
		for _, test := range [][2]string{
			{"ago(close, 1d)", "15 4 -"},
			{"ago(close, 2d)", "9 - 3"},
			{"ago(close, 1m)", "12 - -"},
			{"ago(report_date, 3d)", "2023-02-28 - 2023-02-10"},
			{"ago(subject, 2d)", "A  C"},
			{"mean(close, 3d)", "12 - -"},
			{"mean(close, 3d, 2)", "12 4.5 4.5"},
			{"max(close, 1m)", "15 - 6"},
			{"min(close, 1m)", "9 - 3"},
			{"max(close, 1m, 2)", "15 5 6"},
			{"max(close, 1m, 3)", "15 - -"},
			{"mean(close, 3m, every = 1m)", "11.33333333 - -"},
			{"sum(close, 4d, every = 2d)", "21 - 9"},
			{"argmax(close, 4d, 2)", "1 0 0"},
			{"argmin(close, 4d, 2)", "2 1 3"},
			{"drawdown(close, 5d, 2)", "0.25 0 0"},
			{"streak(close > 8.5, 1d)", "4 0 0"},
			{"count(close > 10, 4d)", "3 - -"},
			{"slope(close, 3d, 2)", "1.5 1 1.5"},
			{"pct(close, 3d)", "0.5 - -"},
			{"quantile(close, 25%, 3d)", "10.5 - -"},
			{"ema(close, 3d)", "12.125 - 3.333333333"},
			{"rma(close, 2d)", "12.1875 4.5 4"},
			{"cov(close, close, 3d)", "9 - -"},
			{"corr(close, 1, 3d)", "- - -"},
			{"mean(ago(close, 1d), 2d)", "12 - -"},
			{`of("B", close)`, "5 5 5"},
			{`of("A", mean(close, 3d))`, "12 12 12"},
			{`of("C", fin.rev)`, "7 7 7"},
			{`sum(of("C", close), 3d, 1)`, "9 6 9"},
			{`beta(close, of("B", close), 2d)`, "-3 1 -"},
		} {
			l.expect(protocol.Screen{Table: "px"}, test[0], test[1])
		}
		l.expect(protocol.Screen{Table: "px", KnownAt: l.instant("2023-03-31")}, "ago(close, 2d)", "9 - 2")
		l.expect(protocol.Screen{Table: "px", At: l.instant("2023-03-29")}, "ago(close, 1m)", "12 -")
	})
}

func TestEachTableHasItsOwnClock(t *testing.T) {
	eachClockSample(t, func(l ledger) {
		px, fin := protocol.Screen{Table: "px"}, protocol.Screen{Table: "fin"}
		l.expect(fin, "yoy(rev)", "1 -")
		l.expect(px, "yoy(fin.rev)", "1 - -")
		l.expect(fin, "mean(px.close, 3d, 2)", "12 4.5")
		l.expect(px, "ago(ago(fin.rev, 1m), 1d)", "25 - -")
		l.expect(px, "fy(fin.rev)", "100 - -")
		l.expect(protocol.Screen{Table: "fin", At: l.instant("2022-10-01"), KnownAt: hindsight}, "fy(rev)", "50 -")
		l.expect(protocol.Screen{Table: "fin", At: l.instant("2022-10-01")}, "fy(rev)", "80")
		l.expect(px, "yoy(fin.rev within 10d)", "- - -")
		// Each day sees the filings that were known then, and not the restatement that followed.
		l.expect(px, "sum(0 * close + of(subject, fin.rev), 3d, 1)", "225 - 14")
		l.expect(px, "ago(0 * close + yoy(fin.rev), 1d)", "0.25 - -")
		l.expect(px, "max(0 * close + yoy(fin.rev), 2d)", "1 - -")
	})
}

func TestWrongSpansAreErrors(t *testing.T) {
	eachClockSample(t, func(l ledger) {
		for _, test := range [][2]string{
			{"1 < mean(fin.rev, 5d)", "column 5: found 5d, expected a span in months, quarters or years: d counts the reports of a daily table"},
			{"1 < ema(close, 1y)", "column 5: found 1y, expected a number of reports such as 12d"},
			{"1 < cagr(close, 5d)", "column 5: found 5d, expected a span in months"},
			{"1 < sum(close, 1y, every = 5d)", "column 5: found every = 5d for a span of 1y"},
			{`1 < of("D", close)`, `column 5: found "D", expected a subject`},
			{"1 < sum(close * sum(fin.rev * `finance`.indicator_1, 400q), 9999d)", "column 17: found 3999600 steps for each subject"},
		} {
			err := l.Screen(l.t.Context(), &protocol.Screen{Table: "px", Where: test[0]}, new(protocol.ScreenResult))
			if err == nil || !strings.Contains(err.Error(), test[1]) {
				l.t.Errorf("%s: %v, want %s", test[0], err, test[1])
			}
		}
	})
}

// openDaily returns an engine with prices of consecutive days from 1970 on, and quarterly revenues.
// Every tenth subject has amendments and gaps if irregular is set.
func openDaily(t testing.TB, subjects, days int, irregular bool, o engine.Options) *engine.Engine {
	o.NoSync = true
	e, rnd := openMarketWith(t, 0, 0, o), rand.New(rand.NewPCG(7, 8))
	tables := clockTables()
	tables[1].Series = "" // All its reports are quarterly.
	apply(t, e, &protocol.Write{Tables: &protocol.PutTables{Tables: tables}})
	px, fin := &protocol.Put{Table: "px"}, &protocol.Put{Table: "fin"}
	for i := range subjects {
		price := 100.0
		for day := int64(i / 3 * 37 % (days / 4)); day < int64(days); day++ { // listings differ
			price = math.Round(100*price*math.Exp(rnd.NormFloat64()/50)+1) / 100
			r := protocol.Report{Subject: marketKey(i), ReportDate: day * protocol.SecondsPerDay, Values: []float64{price}}
			if day%91 == 90 {
				fin.Reports = append(fin.Reports, r)
				fin.Reports[len(fin.Reports)-1].DeclareDate = protocol.At(r.ReportDate + 20*protocol.SecondsPerDay)
			}
			if odd := irregular && i%10 == 1; odd && day%47 == 0 {
				continue
			} else if px.Reports = append(px.Reports, r); odd && day%53 == 0 {
				r.DeclareDate, r.Values = protocol.At(r.ReportDate+1), []float64{price + 1}
				px.Reports = append(px.Reports, r)
			}
		}
		if len(px.Reports) > 20_000 || i == subjects-1 {
			apply(t, e, &protocol.Write{Put: px})
			px = &protocol.Put{Table: "px"}
		}
	}
	apply(t, e, &protocol.Write{Put: fin})
	return e
}

// columnOf returns an expression for all subjects of px, in the order of their keys.
func columnOf(t *testing.T, e *engine.Engine, of string, at protocol.Instant) []float64 {
	t.Helper()
	var r protocol.ScreenResult
	q := protocol.Screen{Table: "px", At: at, KnownAt: at, Limit: 1000, Where: "x is missing or x is not missing",
		Columns: []protocol.ScreenColumn{{As: "x", Of: of}}}
	if err := e.Screen(t.Context(), &q, &r); err != nil {
		t.Fatalf("%s: %v", of, err)
	}
	return r.Columns[0].Numbers
}

// TestNestedWindowsAreTheScreensOfTheirDays compares the sum of a function over 60 days, whose
// steps are shared and slide, with that of 60 screens.
func TestNestedWindowsAreTheScreensOfTheirDays(t *testing.T) {
	const days, steps = 500, 60
	e := openDaily(t, 3, days, true, engine.Options{})
	for _, of := range []string{"mean(close, 50d)", "stdev(close / ago(close, 1d), 30d)", "ema(close, 12d)", "max(close, 2m)", "argmin(close, 1q)",
		"ago(close, 1m)", "median(close, 13m, every = 1m)", "mean(close, 70d, every = 5d)", "slope(mean(close, 20d), 20d)", "streak(close > 0, 1d)",
		"close / sum(fin.rev, 2q)", "close * qoq(fin.rev)", `beta(close, of("33:00000001", close), 40d, 30)`, "drawdown(close, 100d)", "fy(close)"} {
		want := make([]float64, 3)
		for day := int64(days - steps); day < days; day++ {
			for i, x := range columnOf(t, e, of, protocol.At((day+1)*protocol.SecondsPerDay-1)) {
				if i != 1 || day%47 != 0 {
					want[i] += x
				}
			}
		}
		got := columnOf(t, e, fmt.Sprintf(`if(subject = "33:00000001", sum(%s, 59d), sum(%[1]s, 60d))`, of), protocol.Instant{})
		for i := range want {
			if !(math.Abs(got[i]-want[i]) <= 1e-9*math.Abs(want[i])) {
				t.Errorf("%s of subject %d: %v, by day %v", of, i, got[i], want[i])
			}
		}
	}
}

// TestCachedWindowsFollowWritesToEveryTable also checks that an event loop can answer after a write
// to a few subjects, and with other constants outside the window.
func TestCachedWindowsFollowWritesToEveryTable(t *testing.T) {
	const subjects, days = 300, 200
	caching, plain := openDaily(t, subjects, days, true, engine.Options{}), openDaily(t, subjects, days, true, engine.Options{ColumnBytes: -1})
	put := func(table string, subject int, day int64) *protocol.Write {
		return &protocol.Write{Put: &protocol.Put{Table: table,
			Reports: []protocol.Report{{Subject: marketKey(subject), ReportDate: day * protocol.SecondsPerDay, Values: []float64{77}}}}}
	}
	for i, step := range []struct {
		write func() *protocol.Write
		quick bool
	}{
		{func() *protocol.Write { return put("px", 5, 190) }, false},
		{func() *protocol.Write { return put("px", 270, days) }, true},
		{func() *protocol.Write { return put("fin", 8, 180) }, true},
		{func() *protocol.Write { return put("px", 0, 198) }, false}, // the benchmark
		{func() *protocol.Write {
			return &protocol.Write{Delete: &protocol.Delete{Table: "fin", Subjects: []string{marketKey(9)}}}
		}, false},
		{func() *protocol.Write { return put("fin", 9, 90) }, false},
	} {
		apply(t, caching, step.write())
		apply(t, plain, step.write())
		q := protocol.Screen{Table: "px", Limit: subjects, Where: fmt.Sprintf("pe > %d or b > 0 or g > 0", i), Columns: []protocol.ScreenColumn{
			{As: "pe", Of: "mean(2 * close / fin.rev, 30d)"}, {As: "b", Of: `beta(close, of("33:00000000", close), 20d, 9)`}, {As: "g", Of: "qoq(fin.rev)"}}}
		var got, want protocol.ScreenResult
		if err := caching.Quick().Screen(t.Context(), &protocol.Screen{Table: "px", Where: q.Where, Columns: q.Columns}, &got); step.quick && err != nil ||
			i == 0 && !errors.Is(err, engine.ErrExpensive) {
			t.Errorf("step %d on an event loop: %v", i, err)
		}
		for _, factor := range []string{"2", "3"} {
			q.Columns[0].Of = "mean(" + factor + " * close / fin.rev, 30d)"
			if err := errors.Join(caching.Screen(t.Context(), &q, &got), plain.Screen(t.Context(), &q, &want)); err != nil {
				t.Fatal(err)
			}
			if got.Total < 100 || !sameAnswer(&got, &want) {
				t.Fatalf("step %d: %d subjects with cached columns, %d without, or their values differ", i, got.Total, want.Total)
			}
		}
	}
}

// countdown is a context that is cancelled after some checks.
type countdown struct {
	context.Context
	left int
}

func (c *countdown) Err() error {
	if c.left--; c.left < 0 {
		return context.Canceled
	}
	return nil
}

func TestAWindowIsCancelledWithinABlock(t *testing.T) {
	e := openDaily(t, 100, 400, false, engine.Options{})
	q := protocol.Screen{Table: "px", Where: "mean(close, 250d) > 0"}
	var r protocol.ScreenResult
	if err := e.Screen(&countdown{t.Context(), 5}, &q, &r); !errors.Is(err, context.Canceled) {
		t.Fatalf("%d subjects, %v", r.Total, err)
	}
	if err := e.Screen(t.Context(), &q, &r); err != nil || r.Total != 100 {
		t.Errorf("afterwards: %d subjects, %v", r.Total, err)
	}
}

func TestExplanationsOfLongWindowsAreShort(t *testing.T) {
	e := openDaily(t, 2, 300, false, engine.Options{})
	for where, want := range map[string]string{
		"mean(close, 250d) > 0":                              "299 298 297 296 295 50",
		"mean(close, 999d) > 0":                              "299 298 297 296 295",
		"max(close, 1m) > 0":                                 "299 298 297 296 295 270",
		"streak(report_date > date(\"1970-10-25\"), 1d) > 0": "299 298 297",
		`ago(of("33:00000001", close) * fin.rev, 9d) > 0`:    "290 181",
	} {
		var r protocol.Explanation
		if err := e.Explain(t.Context(), &protocol.Explain{Subject: marketKey(0), Screen: protocol.Screen{Table: "px", Where: where}}, &r); err != nil {
			t.Fatal(err)
		}
		var days []string
		for _, part := range r.Parts {
			if part.ReportDate.Given {
				days = append(days, fmt.Sprint(part.ReportDate.Seconds/protocol.SecondsPerDay))
			}
		}
		if got := strings.Join(days, " "); got != want || len(r.Parts) > 10 {
			t.Errorf("%s: %d parts, of the days %s, want %s", where, len(r.Parts), got, want)
		}
	}
}

func TestExplanationsCountOnlyListedSteps(t *testing.T) {
	e := openDaily(t, 2, 300, false, engine.Options{})
	explain := func(where string) []protocol.ExplainedPart {
		var r protocol.Explanation
		q := protocol.Screen{Table: "px", Where: where, Columns: []protocol.ScreenColumn{{As: "last", Of: "rank(close)"}}}
		if err := e.Explain(t.Context(), &protocol.Explain{Subject: marketKey(0), Screen: q}, &r); err != nil {
			t.Fatal(err)
		}
		return r.Parts
	}
	// Each streak ends at its first step, of twelve that could be listed.
	parts := explain("streak(streak(mean(fin.rev, 8q) < -1, 1q) > 5, 1q) > 5")
	if last := parts[len(parts)-1]; len(parts) > 20 || last.In != `column "last"` {
		t.Errorf("%d parts that end in %q, want a few that end in the column", len(parts), last.In)
	}
	if parts := explain("streak(streak(mean(close, 9d) + close > -1, 1d) > 0, 1d) > 0"); len(parts) != protocol.MaxParts {
		t.Errorf("%d parts, want the maximum", len(parts))
	}
}

// BenchmarkWindows screens 500 subjects by daily windows, at a new date each time.
func BenchmarkWindows(b *testing.B) {
	const subjects, days = 500, 1000
	e := openDaily(b, subjects, days, false, engine.Options{ColumnBytes: 100_000})
	for _, c := range [][2]string{
		{"cross", "mean(close, 50d) > mean(close, 200d) and ago(mean(close, 50d) <= mean(close, 200d), 1d)"},
		{"volatility", "stdev(close / ago(close, 1d) - 1, 252d) < 0.02"},
		{"both", "mean(close, 50d) / mean(close, 200d) > ago(mean(close, 50d) / mean(close, 200d), 1d) or stdev(close / ago(close, 1d) - 1, 252d) < 0.02"},
		{"beta", `beta(close / ago(close, 1d), of("33:00000000", close / ago(close, 1d)), 252d) > 0`},
		{"high", "close > 0.95 * max(close, 1y)"},
		{"nested", "count(close > ema(close, 20d), 250d) > 125"},
		{"two tables", "pct(close / ttm(fin.rev), 1y) < 0.2"},
	} {
		b.Run(c[0], func(b *testing.B) {
			var r protocol.ScreenResult
			b.ReportAllocs()
			for i := int64(0); b.Loop(); i++ {
				q := protocol.Screen{Table: "px", Where: c[1], At: protocol.At((days - 2 - i%200) * protocol.SecondsPerDay)}
				if err := e.Screen(b.Context(), &q, &r); err != nil {
					b.Fatal(err)
				}
			}
		})
	}
}
