package engine_test

import (
	"errors"
	"testing"

	"github.com/kamaitachi/kamaitachi/internal/test/oracle"
	"github.com/kamaitachi/kamaitachi/protocol"
)

// zonedMarkets returns the writes of two stocks in a daily and a quarterly table of each zone. The
// stocks swap places from each day to the next, and a quarter ends on the third day.
func zonedMarkets(zones map[string]string) []*protocol.Write {
	var writes []*protocol.Write
	x := []protocol.Indicator{{ID: "x"}}
	for name, zone := range zones {
		writes = append(writes,
			putTable(protocol.Table{Name: name, Cadence: protocol.CadenceDay, MarketZone: zone, Indicators: x}),
			putTable(protocol.Table{Name: name + "_fin", MarketZone: zone, Indicators: x}))
		put := func(table, date string, a, b float64) {
			writes = append(writes, &protocol.Write{Put: &protocol.Put{Table: table, Reports: []protocol.Report{
				{Subject: "a", ReportDate: mustDate(date), Values: []float64{a}},
				{Subject: "b", ReportDate: mustDate(date), Values: []float64{b}},
			}}})
		}
		for i, date := range []string{"2024-03-28", "2024-03-29", "2024-03-30", "2024-03-31", "2024-04-01", "2024-04-02"} {
			put(name, date, float64(i%2), 0.5)
		}
		put(name+"_fin", "2023-12-31", 1, 1)
		put(name+"_fin", "2024-03-31", 1, 1)
	}
	return writes
}

// A time of day stands for another day in each zone, so a window may read a table that is a day
// ahead of the query's table, or a day behind it.
func TestRanksInsideWindowsFollowTheDaysOfTheirTable(t *testing.T) {
	zones := map[string]string{"east": "Asia/Shanghai", "plain": "", "west": "America/New_York"}
	model, engine := oracle.New(), layout{shards: 2, split: allSplit}.open()
	t.Cleanup(func() {
		if err := engine.Close(); err != nil {
			t.Error(err)
		}
	})
	for _, write := range zonedMarkets(zones) {
		index, err := engine.Apply(write)
		if err := errors.Join(err, model.Apply(index, write)); err != nil {
			t.Fatal(err)
		}
	}
	check := func(q protocol.Screen) {
		var got, want protocol.ScreenResult
		if err := errors.Join(engine.Screen(&q, &got), model.Screen(&q, &want)); err != nil {
			t.Fatal(err)
		}
		if got.Total != want.Total || got.Unknown != want.Unknown {
			t.Errorf("%s in %s at %d, known at %d: %d matches and %d unknown, want %d and %d",
				q.Where, q.Table, q.At.Seconds, q.KnownAt.Seconds, got.Total, got.Unknown, want.Total, want.Unknown)
		}
	}
	for own := range zones {
		for other := range zones {
			for _, where := range []string{
				"sum(rank(" + other + ".x), 3d) = 4",
				"sum(rank(mean(pct(" + other + ".x), 2d) + " + other + ".x), 3d) = 4",
				"sum(rank(" + other + "_fin.x), 2q) = 2",
			} {
				for _, at := range []string{"2024-03-31T02:00:00Z", "2024-03-31T18:00:00Z", "2024-04-01T02:00:00Z", "2024-04-01T18:00:00Z"} {
					for _, known := range []protocol.Instant{{}, protocol.At(protocol.MaxTime)} {
						check(protocol.Screen{Table: own, Where: where, Subjects: []string{"a", "b"}, At: protocol.At(mustDate(at)), KnownAt: known})
					}
				}
			}
		}
	}
}
