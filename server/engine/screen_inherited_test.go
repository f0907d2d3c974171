package engine_test

import (
	"fmt"
	"io"
	"math/rand/v2"
	"testing"

	"github.com/kamaitachi/kamaitachi/internal/test/oracle/oracletest"
	"github.com/kamaitachi/kamaitachi/protocol"
)

func amendedTables() []protocol.Table {
	return []protocol.Table{
		{Name: "px", Cadence: protocol.CadenceDay, Splits: "px.split", Amendments: protocol.AmendmentsMerge,
			Indicators: []protocol.Indicator{{ID: "close", PerShare: true}, {ID: "split"}}},
		{Name: "f", Splits: "px.split", Amendments: protocol.AmendmentsMerge, Series: "quarter:3m, annual:12m", DefaultReportType: "quarter",
			Indicators: []protocol.Indicator{{ID: "eps", Kind: protocol.MeasureFlow, PerShare: true}, {ID: "stock", Shares: true}, {ID: "debt"}}},
	}
}

func TestAnEqualValueThatIsFiledAgainIsNotInherited(t *testing.T) {
	eachLedger(t, amendedTables(), func(l ledger) {
		l.put("px", "A 2024-06-03 10 4")
		l.put("f", "A 2023-12-31/2024-02-10 8 100 1", "A 2024-03-31/2024-05-10 8 100 1")
		for _, step := range []struct{ put, eps, before string }{
			{"A 2024-03-31/2024-08-10 - - 2", "2", "2"},
			{"A 2023-12-31/2024-08-10 - - 2", "2", "2"},
			{"A 2023-12-31/2024-08-10 8 - 2", "2", "8"}, // from here on, only the origins change
			{"A 2024-03-31/2024-08-10 8 - 2", "8", "8"},
			{"A 2023-12-31/2024-08-10 - - 2", "8", "2"},
		} {
			l.put("f", step.put)
			for _, known := range []string{"", "2024-09-01"} {
				q := protocol.Screen{Table: "f", KnownAt: l.instant(known)}
				l.expect(q, "eps", step.eps)
				l.expect(q, "ago(eps, 1q)", step.before)
				l.expect(q, "stock", "400")
			}
		}
	})
}

func TestAWindowAdjustsWhatItsOldestDayInherits(t *testing.T) {
	eachLedger(t, amendedTables(), func(l ledger) {
		l.put("px", "A 2024-06-03/2024-06-01 40 -", "A 2024-06-03/2024-06-03 - 4", "A 2024-06-04 10 -", "A 2024-06-05 10 -")
		l.expect(protocol.Screen{Table: "px"}, "sum(close, 3d)", "30")
	})
}

// steadyCompany adds two years of a company that is worth 64,000 and earns 1,000 in each quarter,
// with random splits and amendments. Each number counts the shares of the day of its filing.
func steadyCompany(random *rand.Rand, key string, day func(string) int64, px, f *protocol.Put) {
	const week = 7 * protocol.SecondsPerDay
	first, count := day("2022-01-03"), 1024.0
	var counts []float64 // by week
	for i := range int64(170) {
		ratio := protocol.Missing
		if random.IntN(20) == 0 {
			ratio = []float64{2, 3, 10, 0.25}[random.IntN(4)]
			count *= ratio
		}
		counts = append(counts, count)
		px.Reports = append(px.Reports, protocol.Report{Subject: key, ReportDate: first + i*week, Values: []float64{64_000 / count, ratio}})
	}
	for quarter := range 8 {
		r, profit := protocol.Report{Subject: key}, 1000.0
		r.ReportDate = day(fmt.Sprint(2022+quarter/4, []string{"-03-31", "-06-30", "-09-30", "-12-31"}[quarter%4]))
		if quarter%4 == 3 {
			r.Type, profit = "annual", 4000
		}
		filed := r.ReportDate + 4*week
		for declaration := range 1 + random.IntN(4) {
			shares := counts[(filed-first)/week]
			r.DeclareDate, r.Values = protocol.At(filed), []float64{profit / shares, shares, random.Float64()}
			for column := range 2 {
				if declaration > 0 && random.IntN(3) > 0 {
					r.Values[column] = protocol.Missing
				}
			}
			f.Reports = append(f.Reports, r)
			filed += (1 + random.Int64N(130)) * protocol.SecondsPerDay
		}
	}
}

func TestSplitsAndAmendmentsChangeNoValuation(t *testing.T) {
	targets := map[string]func() oracletest.Target{"resident": open,
		"shards": func() oracletest.Target { return layout{shards: 3, split: func(string) bool { return true }}.open() }}
	for name, o := range forgetting {
		targets[name] = bounded(o)
	}
	for name, open := range targets {
		t.Run(name, func(t *testing.T) {
			e, random := open(), rand.New(rand.NewPCG(1, uint64(len(name))))
			defer e.(io.Closer).Close()
			day := func(text string) int64 { return ledger{t: t}.instant(text).Seconds }
			px, f := &protocol.Put{Table: "px"}, &protocol.Put{}
			for i := range steadyCompanies {
				steadyCompany(random, fmt.Sprint("s", i), day, px, f)
			}
			writes := []*protocol.Write{{Tables: &protocol.PutTables{Tables: amendedTables()}}, {Put: px}}
			for _, i := range random.Perm(len(f.Reports)) { // an amendment may arrive before its original
				writes = append(writes, &protocol.Write{Put: &protocol.Put{Table: "f", Reports: f.Reports[i : i+1]}})
			}
			for _, w := range writes {
				if _, err := e.Apply(w); err != nil {
					t.Fatal(err)
				}
			}
			for range 2 {
				expectSteady(t, e, protocol.Instant{})
				for range 20 {
					expectSteady(t, e, protocol.At(day("2023-03-01")+random.Int64N(730)*protocol.SecondsPerDay))
				}
				if err := e.(oracletest.Reopener).Reopen(); err != nil {
					t.Fatal(err)
				}
			}
		})
	}
}

const steadyCompanies = 12

func expectSteady(t *testing.T, e oracletest.Target, at protocol.Instant) {
	t.Helper()
	screens := e.(interface {
		Screen(*protocol.Screen, *protocol.ScreenResult) error
	})
	for of, want := range map[string]int{
		"close / ttm(f.eps)": 16, "close / sq(f.eps)": 64, "close * f.stock": 64_000, "mean(close * f.stock, 20d)": 64_000,
		`of("s0", close / ttm(f.eps))`: 16, `of("s1", close * f.stock)`: 64_000,
	} {
		var r protocol.ScreenResult
		q := protocol.Screen{Table: "px", At: at, KnownAt: at, Where: fmt.Sprintf("round(%s, 4) = %d", of, want)}
		if err := screens.Screen(&q, &r); err != nil || r.Total != steadyCompanies {
			t.Fatalf("at %v, %s holds for %d companies: %v", at, q.Where, r.Total, err)
		}
	}
}
