package engine_test

import (
	"fmt"
	"testing"
	"time"

	"github.com/kamaitachi/kamaitachi/protocol"
	"github.com/kamaitachi/kamaitachi/server/engine"
)

func adjustedHistory(table, id, subject string) *protocol.Period {
	return &protocol.Period{View: protocol.View{Table: table, IDs: []string{id}}, Subjects: []string{subject}, Adjusted: true}
}

func (l ledger) expectHistory(q protocol.Query, want string) {
	l.t.Helper()
	for range 3 { // caches admit a column when it is read again
		var r protocol.Result
		if err := l.Query(q, &r); err != nil || fmt.Sprint(r.Values) != want {
			l.t.Errorf("%+v: got %v, %v; want %s", q, r.Values, err, want)
		}
	}
}

func TestAnAnnouncedSplitCountsFromItsDay(t *testing.T) {
	eachSplitMarket(t, func(l ledger) {
		now := time.Date(2024, 3, 1, 12, 0, 0, 0, time.UTC)
		l.SetClock(func() time.Time { return now })
		open, future := adjustedHistory("f", "eps", "B"), adjustedHistory("f", "eps", "B")
		future.Range.To = l.instant("2024-12-31")
		check := func(want string, cacheable bool) {
			l.t.Helper()
			for _, q := range []*protocol.Period{open, future} {
				l.expectHistory(q, want)
				if _, got := l.AppendDependencies(nil, q); got != cacheable {
					l.t.Errorf("at %v, the response may be cached: %t, want %t", now, got, cacheable)
				}
			}
		}
		check("[6 6 6 6]", true)
		on, _ := l.AppendDependencies(nil, open)
		before := l.Applied()
		l.put("px", "B 2024-03-01 60 2")
		if check("[3 3 3 3]", true); l.Unchanged(on, before) {
			l.t.Error("a split in another table has left a cached response valid")
		}
		l.put("px", "B 2024-03-02/2024-02-20 - 3")
		check("[3 3 3 3]", false)
		now = now.Add(12 * time.Hour) // a response that is stored now may have been computed yesterday
		check("[1 1 1 1]", false)
		now = now.Add(12 * time.Hour)
		check("[1 1 1 1]", true)
	})
}

func TestAdjustedFormulasOfTheUniverseFollowLaterSplits(t *testing.T) {
	eachSplitMarket(t, func(l ledger) {
		apply(l.t, l.Engine, &protocol.Write{Tables: &protocol.PutTables{Tables: []protocol.Table{{Name: "px",
			Formulas: []protocol.Formula{{ID: "total", Expression: "sum(close)"}}}}}})
		adjusted, plain := adjustedHistory("px", "total", "A"), adjustedHistory("px", "total", "A")
		plain.Adjusted = false
		l.expectHistory(plain, "[140 140 180 180 240]")
		l.expectHistory(adjusted, "[140 140 140 140 140]")
		l.put("px", "B 2024-02-15 60 2")
		l.expectHistory(adjusted, "[80 80 80 80 80]")
		l.put("px", "B 2024-02-15 60 4")
		l.expectHistory(adjusted, "[50 50 50 50 50]")
		l.expectHistory(plain, "[140 140 180 180 240]")
	})
}

func TestAnAdjustedFirstCopyCountsTheSharesOfTheLastDay(t *testing.T) {
	eachFirstCopy(t, func(l ledger) {
		q := adjustedHistory("s", "shares", "A")
		l.expectHistory(q, "[2000 2000]")
		q.Range.To = l.instant("2024-05-31")
		l.expectHistory(q, "[100]")
	})
}

// The splits lie in the head of the series and at the seams of its blocks. Some blocks have none.
func TestAnAdjustedChartSpansBlocks(t *testing.T) {
	const days = 900
	put, price := &protocol.Put{Table: "px"}, 64.0
	for day := range days {
		ratio := protocol.Missing
		if day == 1 || day == 127 || day == 128 || day == 600 || day == days-1 {
			ratio, price = 2, price/2
		}
		put.Reports = append(put.Reports, protocol.Report{Subject: "A", ReportDate: int64(day) * protocol.SecondsPerDay, Values: []float64{price, ratio}})
	}
	for _, o := range []engine.Options{{}, {HistoryBytes: 1, Blocks: newForgetful(3)}} {
		e := bounded(o)().(*target)
		for _, w := range []*protocol.Write{{Tables: &protocol.PutTables{Tables: []protocol.Table{{Name: "px", Cadence: protocol.CadenceDay, Splits: "px.split",
			Indicators: []protocol.Indicator{{ID: "close", PerShare: true}, {ID: "split"}},
			Formulas:   []protocol.Formula{{ID: "average", Expression: "mean(close, 200d, 1)"}}}}}}, {Put: put}} {
			if _, err := e.Apply(w); err != nil {
				t.Fatal(err)
			}
		}
		q := adjustedHistory("px", "close", "A")
		q.IDs = append(q.IDs, "average")
		var r protocol.Result
		if err := e.Query(q, &r); err != nil || r.Rows() != days {
			t.Fatalf("%d rows, %v", r.Rows(), err)
		}
		for i, v := range r.Values {
			if v != price {
				t.Fatalf("%s of row %d is %v, want %v", q.IDs[i/days], i%days, v, price)
			}
		}
		if err := e.Close(); err != nil {
			t.Fatal(err)
		}
	}
}
