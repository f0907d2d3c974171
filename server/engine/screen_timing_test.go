package engine_test

import (
	"context"
	"fmt"
	"math"
	"math/rand/v2"
	"testing"

	"github.com/kamaitachi/kamaitachi/protocol"
	"github.com/kamaitachi/kamaitachi/server/engine"
)

// openWideMarket returns an engine with subjects x quarters reports of 200 indicators, which are
// flows since the fiscal year began, and with a hundred industries.
func openWideMarket(t testing.TB, subjects, quarters int) *engine.Engine {
	e := openMarket(t, subjects, 1)
	wide := protocol.Table{Number: 2, Name: "wide"}
	for i := range 200 {
		wide.Indicators = append(wide.Indicators, protocol.Indicator{ID: fmt.Sprintf("w%d", i+1), Kind: protocol.MeasureYTD})
	}
	apply(t, e, &protocol.Write{Tables: &protocol.PutTables{Tables: []protocol.Table{wide}}})
	rnd := rand.New(rand.NewPCG(5, 6))
	var s protocol.PutSubjects
	for i := range subjects {
		p := protocol.Put{Table: "wide"}
		for q := range quarters {
			r := protocol.Report{Subject: marketKey(i), ReportDate: quarterEnd(q), Values: make([]float64, len(wide.Indicators))}
			for k := range r.Values {
				r.Values[k] = math.Exp(rnd.NormFloat64()*2+15) * float64(q%4+1)
			}
			p.Reports = append(p.Reports, r)
		}
		apply(t, e, &protocol.Write{Put: &p})
		u := protocol.SubjectUpdate{Subject: protocol.Subject{Key: marketKey(i)}, Set: protocol.FieldTags}
		u.Tags = []protocol.Tag{{Kind: "industry", Text: fmt.Sprintf("industry %d", rnd.IntN(100))}}
		s.Subjects = append(s.Subjects, u)
	}
	apply(t, e, &protocol.Write{Subjects: &s})
	return e
}

// quarterEnd returns the end of a quarter from 2020 on.
func quarterEnd(q int) int64 {
	end, _ := protocol.ParseDay("2006-01-02", fmt.Sprintf("%d-%s", 2020+q/4, []string{"03-31", "06-30", "09-30", "12-31"}[q%4]))
	return end
}

// BenchmarkScreen asks 5,000 subjects for the best 20 by a ratio, under three comparisons whose
// constants differ each time.
func BenchmarkScreen(b *testing.B) {
	const subjects, quarters = 5000, 8
	e := openWideMarket(b, subjects, quarters)
	at := protocol.At(quarterEnd(quarters - 2))
	run := func(name, where string, change func(q *protocol.Screen)) {
		b.Run(name, func(b *testing.B) {
			var r protocol.ScreenResult
			b.ReportAllocs()
			for i := 0; b.Loop(); i++ {
				q := protocol.Screen{Table: "wide", Topic: marketTopic, Where: fmt.Sprintf(where, 1e6+float64(i%1000)*1e3), Limit: 20,
					Columns: []protocol.ScreenColumn{{Of: "w1"}, {As: "ratio", Of: "w101 / w12"}}, Sort: []protocol.ScreenKey{{Of: "ratio"}}}
				change(&q)
				if err := e.Screen(context.Background(), &q, &r); err != nil || len(r.Rows) != 20 {
					b.Fatal(len(r.Rows), err)
				}
			}
		})
	}
	const three = "w1 > %g and w52 < 8e8 and w153 > 3e6"
	run("newest", three, func(*protocol.Screen) {})
	run("at a date, known then", three, func(q *protocol.Screen) { q.At, q.KnownAt = at, at })
	run("over periods", three+" and yoy(w4) > 0.01 and ttm(w5) > 1e6", func(*protocol.Screen) {})
	requests := int64(0)
	newDate := func(q *protocol.Screen) {
		requests++
		q.At = protocol.At(quarterEnd(quarters-1) - requests*223%250*protocol.SecondsPerDay - requests/250 - 1)
		q.KnownAt = q.At
	}
	run("at a new date", three, newDate)
	run("over periods at a new date", three+" and yoy(w4) > 0.01 and ttm(w5) > 1e6", newDate)
	run("across the universe", three+` and pct(w4, by = tag("industry")) < 0.7`, func(*protocol.Screen) {})
}

// BenchmarkNewDay screens daily prices without windows, at a new time in each request.
func BenchmarkNewDay(b *testing.B) {
	const subjects, days = 2000, 600
	e := openDaily(b, subjects, days, false, engine.Options{})
	var r protocol.ScreenResult
	b.ReportAllocs()
	for i := int64(0); b.Loop(); i++ {
		at := protocol.At((i*223%577+1)*protocol.SecondsPerDay + i/577)
		q := protocol.Screen{Table: "px", Where: "close > 1", Sort: []protocol.ScreenKey{{Of: "close"}}, Limit: 20, At: at, KnownAt: at}
		if err := e.Screen(b.Context(), &q, &r); err != nil {
			b.Fatal(err)
		}
	}
}

// BenchmarkBacktest asks for the best 20 at 120 month ends over 5,000 subjects, as it was known at
// each: when columns of these dates are cached, when they are of other dates, and when there
// are none.
func BenchmarkBacktest(b *testing.B) {
	const subjects, quarters, months = 5000, 48, 120
	q := protocol.Backtest{Known: protocol.KnownAtDate}
	for i := range int64(months) {
		q.Dates = append(q.Dates, (i*365/12+400)*protocol.SecondsPerDay)
	}
	for _, c := range []struct {
		name  string
		bytes int64
		later int64 // days, of each date of the next back-test
	}{{"again", 0, 0}, {"over other dates", 0, 1}, {"without cached columns", -1, 0}} {
		b.Run(c.name, func(b *testing.B) {
			e := openMarketWith(b, subjects, quarters, engine.Options{NoSync: true, ColumnBytes: c.bytes})
			var r protocol.ScreenResult
			b.ReportAllocs()
			for i := 0; b.Loop(); i++ {
				q.Screen = protocol.Screen{Topic: marketTopic, Limit: 20, Sort: []protocol.ScreenKey{{Of: "ratio"}},
					Where:   fmt.Sprintf("indicator_1 > %g and indicator_2 < 8e8 and indicator_3 > 3e8", 1e8+float64(i%1000)*1e5),
					Columns: []protocol.ScreenColumn{{As: "ratio", Of: "indicator_1 / indicator_2"}}}
				for i := range q.Dates {
					q.Dates[i] += c.later * protocol.SecondsPerDay
				}
				rows := 0
				err := e.Backtest(context.Background(), &q, &r, func() error {
					rows += len(r.Rows)
					return nil
				})
				if err != nil || rows != 20*months {
					b.Fatal(rows, err)
				}
			}
		})
	}
}
