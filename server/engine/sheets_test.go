package engine_test

import (
	"bytes"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"
	"sync"
	"testing"

	"github.com/kamaitachi/kamaitachi/internal/query/caches"
	"github.com/kamaitachi/kamaitachi/internal/test/oracle/oracletest"
	"github.com/kamaitachi/kamaitachi/protocol"
	"github.com/kamaitachi/kamaitachi/server/engine"
)

var oneEagerNode = layout{shards: 1, split: func(string) bool { return false }, chunks: true}

// drawSheetRequest adds to a customer's request all that only a request without a watch may have.
func (c *customers) drawSheetRequest() *protocol.Screen {
	q := c.drawRequest()
	q.Notices = c.rnd.IntN(4) > 0
	q.Filters = slices.DeleteFunc(q.Filters, func(f protocol.ScreenFilter) bool { return f.Contains != "" })
	switch c.rnd.IntN(8) {
	case 0:
		q.Select = nil
	case 1:
		q.Only, q.Limit = []string{"nobody", oneOf(c.rnd, c.keys...), c.keys[0], c.keys[20], c.keys[0]}, 0
	case 2:
		q.Only, q.Subjects = nil, append([]string{"nobody"}, c.keys[c.rnd.IntN(30):][:30]...)
	case 3:
		q.At = protocol.At(c.daysAgo(2))
	case 4: // A decoder that reuses its memory leaves empty lists.
		q.Only, q.Subjects = []string{}, []string{}
	}
	return q
}

// sameResponse reports whether two requests have had the same outcome, bit for bit.
func sameResponse(got, want *protocol.ScreenResult, gotErr, wantErr error) bool {
	if gotErr != nil || wantErr != nil {
		return fmt.Sprint(gotErr) == fmt.Sprint(wantErr)
	}
	return got.Applied == want.Applied && bytes.Equal(got.AppendTo(nil), want.AppendTo(nil))
}

// Customers of all kinds share the sheets of one screen, in a market whose data causes notices. An
// event loop serves a saved screen only from its sheet, which shows how many requests sheets serve.
func TestSheetsGiveEachCustomerWhatAScreenWithoutCachesGives(t *testing.T) {
	t.Parallel()
	asked, served, codes := 0, 0, map[string]bool{}
	seeds := newSeeds()
	for range max(histories()/4, 8) {
		seed := seeds.Uint64()
		c := openCustomers(t, oneEagerNode, seed)
		e := c.shares[0].Engine
		for step := range 8 {
			if c.change(); step%3 == 0 {
				c.saveScreener()
			}
			for range 12 {
				q := c.drawSheetRequest()
				var got, want protocol.ScreenResult
				wantErr := c.twin.Screen(q, &want)
				// The second request of a form with parameters fills the sheet.
				for turn, reader := range []engine.Reader{e.Memory(), e.Memory(), e.Quick()} {
					err := reader.Screen(t.Context(), q, &got)
					if turn == 2 && errors.Is(err, engine.ErrExpensive) {
						continue
					}
					if !sameResponse(&got, &want, err, wantErr) {
						t.Fatalf("seed %d, step %d, turn %d: %s:\n got %+v, %v\nwant %+v, %v", seed, step, turn, oracletest.Describe(q), got, err, want, wantErr)
					}
					if turn == 2 {
						served++
						for _, n := range got.Notices {
							codes[n.Code] = true
						}
					}
				}
				asked++
			}
		}
	}
	if 3*served < asked || !codes[protocol.NoticeUnknownKey] || !codes[protocol.NoticeMixedTypes] {
		t.Errorf("sheets have served %d of %d requests, with the notices %v", served, asked, slices.Sorted(maps.Keys(codes)))
	}
}

// openSheetMarket returns a market with a saved screen, on one engine for each of the options.
func openSheetMarket(t testing.TB, subjects int, days int64, options ...engine.Options) *tradingDay {
	const price = "last(if(close > 0, close, missing), 5d)"
	d := openTradingDay(t, subjects, days, []string{
		"day = " + price + " / ago(" + price + ", 1d) - 1", "week = " + price + " / ago(" + price + ", 1w) - 1",
		"pe = if(ttm(finance.indicator_1) > 0, " + price + " / ttm(finance.indicator_1), missing)",
		"drop = " + price + " / max(high, 2w, 1) - 1", "trend = close / mean(close, 10d, 1) - 1", "swing = stdev(close, 10d, 2) / close",
		"strength = rma(max(close - ago(close, 1d), 0), 3d) / rma(abs(close - ago(close, 1d)), 3d)", "range = high / close - 1",
	}, options...)
	screener := protocol.Screen{Sort: []protocol.ScreenKey{{Of: "close"}}, Columns: []protocol.ScreenColumn{{Of: "name"}}}
	for _, name := range d.columns {
		screener.Columns = append(screener.Columns, protocol.ScreenColumn{Of: name})
	}
	d.write(&protocol.Write{Tables: &protocol.PutTables{Tables: []protocol.Table{
		{Name: "px", Screens: []protocol.SavedScreen{{Name: "screener", Screen: screener}}}}}})
	return d
}

// screener returns a request for the saved screen of openSheetMarket, with up to three filters.
func (t *tradingDay) screener() *protocol.Screen {
	q := &protocol.Screen{Saved: "screener", Select: []string{"name", "close", "day", "pe"}, Limit: 25, Notices: true}
	for _, i := range t.rnd.Perm(len(t.columns))[:1+t.rnd.IntN(3)] {
		q.Filters = append(q.Filters, protocol.ScreenFilter{Column: t.columns[i], Min: protocol.Some(t.rnd.Float64() - 0.99)})
	}
	return q
}

func TestASheetIsFilledOnlyIfEnoughRequestsComeBetweenWrites(t *testing.T) {
	t.Parallel()
	d := openSheetMarket(t, 600, 15, engine.Options{})
	e, q := d.engines[0], d.screener()
	hasSheetAfter := func(requests int) bool {
		d.put(0, 5, d.today, d.today, 1)
		for range requests {
			if err := e.Screen(t.Context(), q, new(protocol.ScreenResult)); err != nil {
				t.Fatal(err)
			}
		}
		return e.Quick().Screen(t.Context(), q, new(protocol.ScreenResult)) == nil
	}
	var got []bool
	for _, requests := range []int{1, 1, 1, 20, 20, 0, 1, 1, 1, 1, 1} {
		got = append(got, hasSheetAfter(requests))
	}
	// For a while after busy roots, the first request on a worker fills the sheet. An event loop
	// never does.
	if want := []bool{false, false, false, true, true, false, true, true, false, false, false}; !slices.Equal(got, want) {
		t.Errorf("the roots have sheets: %v, want %v", got, want)
	}
}

func TestAnEventLoopLeavesLongReadsOfASheetToWorkers(t *testing.T) {
	t.Parallel()
	d := openSheetMarket(t, 2_500, 3, engine.Options{})
	e := d.engines[0]
	manyNames := []protocol.ScreenFilter{{Column: "name", In: slices.Repeat([]string{"x"}, 1_000)}}
	for name, c := range map[string]struct {
		q     protocol.Screen
		quick bool
	}{
		"a page":         {protocol.Screen{Limit: 25}, true},
		"all rows":       {protocol.Screen{Limit: protocol.All}, false},
		"a late page":    {protocol.Screen{Offset: 2_000, Limit: 5}, false},
		"sorted by text": {protocol.Screen{Limit: 5, Sort: []protocol.ScreenKey{{Of: "name"}}}, false},
		"many texts":     {protocol.Screen{Limit: 5, Filters: manyNames}, false},
	} {
		c.q.Saved = "screener"
		for range 8 {
			if err := e.Screen(t.Context(), &c.q, new(protocol.ScreenResult)); err != nil {
				t.Fatal(name, err)
			}
		}
		if err := e.Quick().Screen(t.Context(), &c.q, new(protocol.ScreenResult)); c.quick && err != nil || !c.quick && !errors.Is(err, engine.ErrExpensive) {
			t.Errorf("%s: %v", name, err)
		}
	}
}

func TestSheetsStayWithinTheLimitsOfMemoryAndCost(t *testing.T) {
	t.Parallel()
	const small, large = 150_000, 600_000
	d := openSheetMarket(t, 1_000, 15, engine.Options{Disabled: caches.All},
		engine.Options{ColumnBytes: small}, engine.Options{ColumnBytes: large}, engine.Options{ScreenCost: 50_000})
	reference, cheap := d.engines[0], d.engines[3]
	for i := range 120 {
		if i%30 == 0 {
			d.tick()
		}
		q, engines := d.screener(), d.engines[1:3]
		if i%2 == 0 { // A watchlist is within the limit on cost that the whole market exceeds.
			q.Only, engines = []string{marketKey(i), marketKey(i + 500)}, d.engines[1:]
		}
		var got, want protocol.ScreenResult
		wantErr := reference.Screen(t.Context(), q, &want)
		for k, e := range engines {
			if err := e.Screen(t.Context(), q, &got); err != nil || !sameResponse(&got, &want, err, wantErr) {
				t.Fatalf("engine %d: %s:\n got %+v, %v\nwant %+v, %v", k, oracletest.Describe(q), got, err, want, wantErr)
			}
		}
		for k, limit := range []int{small, large} {
			// The directory of the columns may take a further eighth.
			if columns, _ := d.engines[1+k].CachedBytes(); columns > limit+limit/8 {
				t.Fatalf("the columns take %d bytes of %d", columns, limit)
			}
		}
	}
	if d.engines[1].UsedCaches()&caches.Sheets != 0 || d.engines[2].UsedCaches()&caches.Sheets == 0 {
		t.Error("only the larger cache has room for a sheet")
	}
	if err := cheap.Screen(t.Context(), d.screener(), new(protocol.ScreenResult)); !errors.Is(err, protocol.ErrBadRequest) {
		t.Errorf("a screen of the whole market: %v", err)
	}
}

func TestLongParametersStayInNoCache(t *testing.T) {
	t.Parallel()
	d := openSheetMarket(t, 100, 15, engine.Options{})
	e := d.engines[0]
	named := protocol.SavedScreen{Name: "named", Screen: protocol.Screen{Where: "name != $name", Params: `{"name":"a"}`}}
	d.write(&protocol.Write{Tables: &protocol.PutTables{Tables: []protocol.Table{{Name: "px", Screens: []protocol.SavedScreen{named}}}}})
	for length, want := range map[int]bool{10: true, 4_090: false} {
		q := &protocol.Screen{Saved: "named", Params: protocol.Params(`{"name":"` + strings.Repeat("a", length) + `"}`)}
		for range 20 {
			if err := e.Screen(t.Context(), q, new(protocol.ScreenResult)); err != nil {
				t.Fatal(err)
			}
		}
		if hasSheet := e.Quick().Screen(t.Context(), q, new(protocol.ScreenResult)) == nil; hasSheet != want {
			t.Errorf("a parameter of %d bytes has a sheet: %t", length, hasSheet)
		}
	}
}

// Each write gives all stocks one price, so a response that mixes two roots has two prices.
func TestASheetShowsOneRootDuringWrites(t *testing.T) {
	t.Parallel()
	const subjects, ticks = 600, 60
	d := openSheetMarket(t, subjects, 3, engine.Options{})
	e := d.engines[0]
	quote := func(price float64) {
		p := &protocol.Put{Table: "px"}
		for i := range subjects {
			p.Reports = append(p.Reports, protocol.Report{Subject: marketKey(i), ReportDate: d.today * protocol.SecondsPerDay,
				Values: []float64{price, 2 * price, 1}})
		}
		d.write(&protocol.Write{Put: p})
	}
	quote(1)
	first := e.Applied()
	var readers sync.WaitGroup
	for _, selected := range [][]string{{"close", "range"}, {"close", "day", "range"}, {"close", "trend", "range"}} {
		readers.Go(func() {
			q := &protocol.Screen{Saved: "screener", Select: selected, Offset: 250, Limit: 20, Notices: true}
			for r := new(protocol.ScreenResult); r.Applied < first+ticks && !t.Failed(); {
				if err := e.Screen(t.Context(), q, r); err != nil {
					t.Error(err)
					return
				}
				closes, ranges := r.Columns[0].Numbers, r.Columns[len(selected)-1].Numbers
				if price := float64(1 + r.Applied - first); slices.Min(closes) != price || slices.Max(closes) != price || slices.Min(ranges) != 1 {
					t.Errorf("at the price %v: %+v", price, r.Columns)
				}
			}
		})
	}
	for tick := range ticks {
		quote(float64(2 + tick))
	}
	readers.Wait()
}
