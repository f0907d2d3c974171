package engine_test

import (
	"errors"
	"math/rand/v2"
	"slices"
	"testing"

	"github.com/google/go-cmp/cmp"
	"github.com/google/go-cmp/cmp/cmpopts"

	"github.com/kamaitachi/kamaitachi/internal/query/backtest"
	"github.com/kamaitachi/kamaitachi/internal/test/oracle"
	"github.com/kamaitachi/kamaitachi/protocol"
	"github.com/kamaitachi/kamaitachi/server/engine"
)

// gappyPrices returns prices with holidays, a day on which only one subject trades, suspensions,
// delistings, splits and zeros, and sort keys with ties and gaps.
func gappyPrices(rnd *rand.Rand, splitEvery int) *protocol.Put {
	p := &protocol.Put{Table: "px"}
	closed, length := rnd.IntN(60), []int{7, 12, 39, 45}[rnd.IntN(4)]
	for i := range 14 {
		halt, resumed, written := rnd.IntN(100), rnd.IntN(160), []float64{0, 0, -1, protocol.Missing}[rnd.IntN(4)]
		for day := range 110 - i%3*rnd.IntN(30) {
			if day%7 > 4 && (i != 12 || day%5 > 0) || day >= closed && day < closed+length || rnd.IntN(10) == 0 {
				continue
			}
			values := []float64{10 + 15*rnd.Float64(), []float64{1, 2, 3, 4, protocol.Missing}[rnd.IntN(5)], protocol.Missing}
			if (day+i)%splitEvery == 0 {
				values[2] = []float64{2, 0.5, 1.5}[i%3]
			}
			if day >= halt && day < resumed || day%23 == 0 {
				values[0] = written
			}
			p.Reports = append(p.Reports, protocol.Report{Subject: splitKey(i), ReportDate: splitDay(day), Values: values})
		}
	}
	return p
}

// reuseTickers cuts gaps into the prices of some subjects, and returns listing dates at their ends.
func reuseTickers(rnd *rand.Rand, prices *protocol.Put) (listings []protocol.SubjectUpdate) {
	for i := 0; i < 14; i += 3 {
		listed := 30 + rnd.IntN(60)
		prices.Reports = slices.DeleteFunc(prices.Reports, func(r protocol.Report) bool {
			return r.Subject == splitKey(i) && r.ReportDate > splitDay(listed-12-i) && r.ReportDate < splitDay(listed)
		})
		listings = append(listings, protocol.SubjectUpdate{Set: protocol.FieldListingDate,
			Subject: protocol.Subject{Key: splitKey(i), ListingDate: string(protocol.AppendDay(nil, splitDay(listed)))}})
	}
	return listings
}

func randomReturns(rnd *rand.Rand) *protocol.Returns {
	q := &protocol.Returns{Price: "px.close", Quantiles: 3, Delay: protocol.Some(rnd.IntN(4)), AllHoldings: true, ZeroIsLoss: rnd.IntN(2) == 0}
	q.Screen = protocol.Screen{Table: "px", Sort: []protocol.ScreenKey{{Of: "points"}}, Limit: 1 + rnd.IntN(14), Notices: true}
	if q.Known = protocol.KnownAtDate; rnd.IntN(3) == 0 {
		q.Subjects = []string{splitKey(rnd.IntN(14))}
	}
	for day := rnd.IntN(80) - 5; len(q.Dates) < 4; day += 1 + rnd.IntN(25) {
		q.Dates = append(q.Dates, splitDay(day+1)-1)
	}
	if q.Offset = rnd.IntN(3) * rnd.IntN(2); rnd.IntN(3) == 0 {
		q.TopPer = protocol.TopPer{By: "category", Limit: 1 + rnd.IntN(3)}
	}
	q.Weight = []string{"", "points - 1", "max(close, 0)"}[rnd.IntN(3)]
	if q.TradingDays = rnd.IntN(5) == 0; q.TradingDays {
		q.Dates = q.Dates[:2]
	}
	return q
}

func tradesOf(p *protocol.Performance, quantiles int) []oracle.Traded {
	periods, column := make([]oracle.Traded, p.Periods.Rows()), p.Holdings.Column
	for i, from := range p.Periods.Column("from").Numbers {
		periods[i].From, periods[i].To = int(from), int(p.Periods.Column("to").Numbers[i])
		for row, day := range column("from").Numbers {
			if day == from {
				periods[i].Holdings = append(periods[i].Holdings, oracle.Trade{Subject: column("subject").Texts[row], Note: column("note").Texts[row],
					Bought: column("bought").Numbers[row], Sold: column("sold").Numbers[row], Return: column("return").Numbers[row],
					Weight: column("weight").Numbers[row]})
			}
		}
		for k := range quantiles {
			periods[i].Quantiles = append(periods[i].Quantiles, p.Periods.Column(backtest.Quantile(k + 1)).Numbers[i])
		}
	}
	return periods
}

func equityOf(p *protocol.Performance) map[int]float64 {
	equity := map[int]float64{}
	for row, day := range p.Days.Column("day").Numbers {
		equity[int(day)] += p.Days.Column("equity").Numbers[row] // a repeated day would show
	}
	return equity
}

// Shards, a full copy and an engine without history in memory all trade as the oracle does.
func TestBacktestsTradeAsTheOracle(t *testing.T) {
	check := func(errs ...error) {
		t.Helper()
		if err := errors.Join(errs...); err != nil {
			t.Fatal(err)
		}
	}
	for seed := range uint64(min(histories()/6+1, 12)) {
		rnd, model := rand.New(rand.NewPCG(seed, 1)), oracle.New()
		shards := layout{shards: 4, split: func(string) bool { return true }}.open()
		cold := bounded(engine.Options{HistoryBytes: 1, Blocks: newForgetful(3)})().(*target)
		tables := []protocol.Table{{Name: "px", Cadence: protocol.CadenceDay, Splits: "px.split",
			Indicators: []protocol.Indicator{{ID: "close", PerShare: seed%2 == 0}, {ID: "points"}, {ID: "split"}}}}
		categories := &protocol.PutSubjects{}
		for i := range 14 {
			categories.Subjects = append(categories.Subjects, protocol.SubjectUpdate{Set: protocol.FieldCategory,
				Subject: protocol.Subject{Key: splitKey(i), Category: string(rune('a' + i%3))}})
		}
		// Random prices often jump by the ratio of a split, so most histories have few splits.
		prices := gappyPrices(rnd, []int{110, 110, 31}[seed%3])
		categories.Subjects = append(categories.Subjects, reuseTickers(rnd, prices)...)
		for i, w := range []*protocol.Write{{Tables: &protocol.PutTables{Tables: tables}}, {Put: prices}, {Subjects: categories}} {
			_, errShards := shards.Apply(w)
			_, errCold := cold.Apply(w)
			check(errShards, errCold, model.Apply(uint64(i+1), w))
		}
		for range 60 {
			q := randomReturns(rnd)
			periods, equity, err := model.Trades(q)
			var got [2]protocol.Performance
			if errors.Is(err, protocol.ErrBadRequest) && errors.Is(cold.Returns(t.Context(), q, &got[0]), protocol.ErrBadRequest) {
				continue
			}
			check(err, cold.Returns(t.Context(), q, &got[0]),
				compare(shards, &got[1], nil, func(e *target, p *protocol.Performance) error { return e.Returns(t.Context(), q, p) }))
			for i := range got {
				result := []any{tradesOf(&got[i], q.Quantiles), equityOf(&got[i])}
				if diff := cmp.Diff([]any{periods, equity}, result, cmpopts.EquateNaNs(), cmpopts.EquateEmpty(), cmpopts.EquateApprox(0, 1e-12)); diff != "" {
					t.Fatalf("seed %d, %+v (-want +got):\n%s", seed, q, diff)
				}
			}
		}
		check(shards.Close(), cold.Close())
	}
}
