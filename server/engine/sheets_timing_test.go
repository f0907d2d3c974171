package engine_test

import (
	"fmt"
	"slices"
	"testing"
	"time"

	"github.com/kamaitachi/kamaitachi/internal/query/caches"
	"github.com/kamaitachi/kamaitachi/internal/query/impact"
	"github.com/kamaitachi/kamaitachi/internal/query/operation"
	"github.com/kamaitachi/kamaitachi/protocol"
	"github.com/kamaitachi/kamaitachi/server/engine"
)

// BenchmarkScreenAccelerators shows what sheets, linking and live pages each gain. Two engines get
// the same requests after each write of 100 quotes, and one of them lacks the accelerator. The
// metric is the median ratio of their times, so an accelerator pays if it is above 1.
func BenchmarkScreenAccelerators(b *testing.B) {
	screener := (*tradingDay).screener
	watchlist := func(d *tradingDay) *protocol.Screen {
		q := d.screener()
		for q.Filters = nil; len(q.Only) < 30; {
			q.Only = append(q.Only, marketKey(d.rnd.IntN(d.subjects)))
		}
		return q
	}
	pastDate := func(d *tradingDay) *protocol.Screen {
		q := d.screener()
		q.At = protocol.At((d.today-d.rnd.Int64N(10))*protocol.SecondsPerDay - 1 - d.rnd.Int64N(3_600))
		return q
	}
	// A shard compiles a saved screen as it does an unsaved screen.
	unsaved := func(d *tradingDay) *protocol.Screen {
		q := d.screener()
		q.Saved, q.Table, q.Sort = "", "px", []protocol.ScreenKey{{Of: "close"}}
		for _, name := range append([]string{"name"}, d.columns...) {
			q.Columns = append(q.Columns, protocol.ScreenColumn{Of: name})
		}
		return q
	}
	type load struct {
		name     string
		draw     func(*tradingDay) *protocol.Screen
		requests int
		watched  bool
	}
	for accelerator, loads := range map[caches.Set][]load{
		caches.Sheets: {
			{"screener", screener, 1, false}, {"screener", screener, 4, false}, {"screener", screener, 100, false},
			{"watchlist", watchlist, 8, false}, {"watchlist", watchlist, 100, false},
			{"past date", pastDate, 4, false}, {"watched screener", screener, 100, true},
		},
		caches.Linking:   {{"unsaved", unsaved, 20, false}, {"past date", pastDate, 4, false}},
		caches.LivePages: {{"watched unsaved", unsaved, 50, true}, {"watched screener", screener, 50, true}},
	} {
		for _, subjects := range []int{5_000, 100_000} {
			b.Run(fmt.Sprint(accelerator, "/", subjects), func(b *testing.B) {
				d := openSheetMarket(b, subjects, 25, engine.Options{}, engine.Options{Disabled: accelerator})
				for _, l := range loads {
					b.Run(fmt.Sprint(l.name, " x", l.requests), func(b *testing.B) { d.compareEngines(b, l.draw, l.requests, l.watched) })
				}
			})
		}
	}
}

// compareEngines reports the time of the second engine as a multiple of the first engine's.
func (t *tradingDay) compareEngines(b *testing.B, draw func(*tradingDay) *protocol.Screen, count int, watched bool) {
	requests, memos := make([]*protocol.Screen, count), [2][]impact.Memo{make([]impact.Memo, count), make([]impact.Memo, count)}
	var result protocol.ScreenResult
	var ratios []float64
	for round := 0; b.Loop(); round++ {
		for i := range requests {
			if !watched || round == 0 {
				requests[i] = draw(t)
				requests[i].Notices = !watched
			}
		}
		quotes := &protocol.Put{Table: "px"}
		for i := round % (t.subjects / 100); i < t.subjects; i += t.subjects / 100 {
			quotes.Reports = append(quotes.Reports, protocol.Report{Subject: marketKey(i), ReportDate: t.today * protocol.SecondsPerDay,
				Values: []float64{t.price(), t.price(), 1}})
		}
		t.write(&protocol.Write{Put: quotes})
		var took [2]time.Duration
		for _, side := range []int{round % 2, 1 - round%2} {
			t.engines[side].Tracker().Take()
			began := time.Now()
			for i, q := range requests {
				call := operation.Call{Op: protocol.OpScreen, Request: q, Response: &result}
				if watched {
					call.Prepared = &memos[side][i]
				}
				if _, err := t.engines[side].Call(b.Context(), call); err != nil {
					b.Fatal(err)
				}
			}
			took[side] = time.Since(began)
		}
		ratios = append(ratios, float64(took[1])/float64(took[0]))
	}
	slices.Sort(ratios)
	b.ReportMetric(ratios[len(ratios)/2], "off/on")
}
