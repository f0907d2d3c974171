package quotebook

import (
	"testing"

	"github.com/kamaitachi/kamaitachi/ingest/feeder/quotes"
	"github.com/kamaitachi/kamaitachi/protocol"
)

func TestAResentQuoteIsNoNewsAfterARestart(t *testing.T) {
	const yesterday, today = 100 * protocol.SecondsPerDay, 101 * protocol.SecondsPerDay
	ledger := &quoteLedger{resumed: true, counted: map[string]quotes.Quote{},
		news: quotes.NewsOf([]quotes.Column{{Name: "at"}, {Name: "close"}, {Name: "volume"}})}
	var tail quotes.Tail
	tail.Add(yesterday, []float64{protocol.Missing, 11, 777})
	writes := func(volume float64) int {
		quote := quotes.Quote{Day: today, Values: []float64{today + 60, 11, volume}}
		return len(ledger.applyQuote("1", &tail, quote, startsDay, &quotes.Clock{Local: true}))
	}
	for range 2 {
		if writes(500) != 0 {
			t.Error("the last quote of yesterday, whose bar has a larger volume, has started a day")
		}
	}
	if writes(20) != 1 {
		t.Error("a trade at yesterday's price has started no day")
	}
}

func TestAQuoteWithoutTradesStartsNoDay(t *testing.T) {
	const yesterday, today = 100 * protocol.SecondsPerDay, 101 * protocol.SecondsPerDay
	missing := protocol.Missing
	for _, c := range []struct {
		what       string
		bar, quote float64 // These are the volumes.
		writes     int
	}{
		{"a reset volume", 777, 0, 0},
		{"a trade", 777, 1, 1},
		{"a quote without a volume", 777, missing, 1},
		{"an index", 0, 0, 1},
		{"a bar without a volume", missing, 0, 1},
	} {
		ledger := &quoteLedger{counted: map[string]quotes.Quote{},
			news: quotes.NewsOf([]quotes.Column{{Name: "at"}, {Name: "close"}, {Name: "volume"}})}
		var tail quotes.Tail
		tail.Add(yesterday, []float64{missing, 110, c.bar})
		quote := quotes.Quote{Day: today, Values: []float64{today + 60, 109.9, c.quote}}
		if got := ledger.applyQuote("1", &tail, quote, startsDay, &quotes.Clock{Local: true}); len(got) != c.writes {
			t.Errorf("%s writes %v", c.what, got)
		}
	}
}
