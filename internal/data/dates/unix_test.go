package dates

import (
	"testing"

	"pgregory.net/rapid"

	"github.com/kamaitachi/kamaitachi/internal/data/times"
	"github.com/kamaitachi/kamaitachi/internal/test/allocs"
	"github.com/kamaitachi/kamaitachi/protocol"
)

func tableIn(t rapid.TB, zone string) *Table {
	info := &protocol.Table{MarketZone: zone, LocalMidnights: true}
	market, err := times.MarketOf(info)
	if err != nil {
		t.Fatal(err)
	}
	return &Table{Info: info, Market: market}
}

// The days include changes of the clocks: Sao Paulo skipped the midnight of 4 November 2018.
func TestRoundedTimesSelectTheDaysWhoseLocalMidnightsTheyDid(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		table := tableIn(t, rapid.SampledFrom([]string{"Asia/Shanghai", "America/New_York", "America/Sao_Paulo", "Europe/London"}).Draw(t, "zone"))
		first := rapid.SampledFrom([]int64{1541116800, 1540598400, 1703894400}).Draw(t, "first day")
		instant := rapid.OneOf(rapid.SampledFrom([]int64{protocol.MinTime, protocol.MaxTime}), rapid.Custom(func(t *rapid.T) int64 {
			return first + 3600*rapid.Int64Range(0, 72).Draw(t, "hour") + rapid.Int64Range(-1, 1).Draw(t, "second")
		}))
		a, b := instant.Draw(t, "a"), instant.Draw(t, "b")
		from, to := min(a, b), max(a, b)
		q := protocol.Snapshot{Range: between(from, to), Timestamp: protocol.At(to)}
		table.RoundUnixTimes(&q, UnixTimes{From: true, To: true, Timestamp: true})
		if Reversed(q.Range) || q.Range != between(q.Range.From.Seconds, q.Range.To.Seconds) {
			t.Fatalf("the range %v is invalid", q.Range)
		}
		for stored := first - day; stored < first+5*day; stored += day {
			midnight := table.Market.Zone.Midnight(stored)
			if table.Market.Zone.Day(midnight) != stored || table.Market.Zone.Day(midnight-1) != stored-day {
				t.Fatalf("the day %d does not begin at %d", stored, midnight)
			}
			if got, want := q.Range.From.Seconds <= stored && stored <= q.Range.To.Seconds, from <= midnight && midnight <= to; got != want {
				t.Errorf("the range selects the day %d: %t, want %t", stored, got, want)
			}
			if got, want := stored <= q.Timestamp.Seconds, midnight <= to; got != want {
				t.Errorf("the timestamp reaches the day %d: %t, want %t", stored, got, want)
			}
		}
	})
}

func TestADeleteWithoutALocalMidnightIsLeftInvalid(t *testing.T) {
	const midnight = 1703952000
	w := protocol.Remove{Range: between(midnight+1, midnight+day-1)}
	tableIn(t, "Asia/Shanghai").RoundUnixTimes(&w, UnixTimes{From: true, To: true})
	if !Reversed(w.Range) {
		t.Errorf("the delete has the range %v", w.Range)
	}
}

func TestRoundingDoesNotAllocate(t *testing.T) {
	info, q := tableIn(t, "Asia/Shanghai").Info, &protocol.Period{}
	n := allocs.PerRun(100, func() {
		market, _ := times.MarketOf(info)
		q.Range = between(1696003200, 1703952000)
		(&Table{Info: info, Market: market}).RoundUnixTimes(q, UnixTimes{From: true, To: true})
	})
	if n != 0 {
		t.Errorf("%v allocations", n)
	}
}
