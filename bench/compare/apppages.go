package compare

import (
	"bytes"
	"context"
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"

	"github.com/kamaitachi/kamaitachi/ingest/sample/generator"
	"github.com/kamaitachi/kamaitachi/protocol"
)

// shownColumns are the 8 columns that a customer chooses among those of wideScreen.
var shownColumns = []string{"cap", "sector", "close", "move", "pe", "growth", "volume", "report_date"}

// wideScreen returns a saved screen with 60 columns.
func wideScreen() protocol.SavedScreen {
	s := protocol.Screen{Sort: []protocol.ScreenKey{{Of: "cap"}}, Columns: []protocol.ScreenColumn{{As: "sector", Of: `tag("sector")`}}}
	for _, name := range strings.Fields("cap close move pe growth volume report_date rsi macd_signal volatility pe_place") {
		s.Columns = append(s.Columns, protocol.ScreenColumn{Of: name})
	}
	for i := 7; i <= appIndicators; i++ {
		id := fmt.Sprintf("finance.indicator_%03d", i)
		s.Columns = append(s.Columns, protocol.ScreenColumn{As: fmt.Sprint("yield_", i), Of: id + " / cap"},
			protocol.ScreenColumn{As: fmt.Sprint("growth_", i), Of: "yoy(" + id + ")"})
	}
	return protocol.SavedScreen{Name: "wide", Screen: s}
}

// fiveFilters returns a screen whose format has a verb for each of four random bounds.
func fiveFilters(format string) appScreen {
	return appScreen{columns: shownColumns, fields: func(rnd *rand.Rand) string {
		return fmt.Sprintf(format, upToTwice(rnd, 20), upToTwice(rnd, 1e8), upToTwice(rnd, -0.1), upToTwice(rnd, 2))
	}}
}

var (
	filteredScreen = fiveFilters(`"saved":"wide","select":` + jsonList(shownColumns) + `,"filters":[{"column":"pe","min":0,"max":%s},` +
		`{"column":"cap","min":%s},{"column":"growth","min":%s},{"column":"close","min":%s},` +
		`{"column":"sector","in":["Technology","Health care","Financials"]}]`)
	writtenScreen = fiveFilters(`"table":"px","sort":[{"of":"cap"}],"columns":` +
		strings.Replace(jsonList(shownColumns), `"sector"`, `{"as":"sector","of":"tag(\"sector\")"}`, 1) +
		`,"where":"pe between 0 and %s and cap >= %s and growth >= %s and close >= %s` +
		` and tag(\"sector\") in (\"Technology\", \"Health care\", \"Financials\")"`)
)

func openFilteredScreen(ctx context.Context, t *trial) (meter, error) {
	n, err := t.sharedApp(ctx)
	if err != nil {
		return nil, err
	}
	if _, err := n.sdk.PutTables(ctx, &protocol.PutTables{Tables: []protocol.Table{{Name: "px", Screens: []protocol.SavedScreen{wideScreen()}}}}); err != nil {
		return nil, err
	}
	return filteredScreen.open(ctx, t)
}

// splitCharts returns a side that requests the bars of stocks with a split inside the chart, since
// the others have nothing to adjust.
func splitCharts(label string, adjusted bool) side {
	return sideFunc{label, func(ctx context.Context, t *trial) (meter, error) {
		n, err := t.sharedApp(ctx)
		if err != nil {
			return nil, err
		}
		var keys []string
		for c := range n.data.Companies() {
			first := slices.IndexFunc(c.Bars, func(b generator.Bar) bool { return b.Day >= n.data.Days[appDays/2] })
			if first >= 0 && c.Bars[first].SplitFactor != c.Bars[len(c.Bars)-1].SplitFactor {
				keys = append(keys, c.Key)
			}
		}
		if len(keys) == 0 {
			return nil, fmt.Errorf("%w: no stock has a split", errMismatch)
		}
		request := func(rnd *rand.Rand, adjusted bool) string {
			return n.data.chartOf(rnd, keys[rnd.IntN(len(keys))], fmt.Sprintf(`"ids":["open","high","low","close","volume"],"adjusted":%t`, adjusted))
		}
		var charts [2]bytes.Buffer
		for i := range charts {
			if err := n.web.copy(ctx, &charts[i], periodRoute, request(seededRand(1), i == 1)); err != nil {
				return nil, err
			}
		}
		if bytes.Equal(charts[0].Bytes(), charts[1].Bytes()) {
			return nil, fmt.Errorf("%w: the chart is not adjusted", errMismatch)
		}
		return t.callersMeter(ctx, screeners, t.o.Time, []int{n.PID()}, func() caller {
			rnd := newRand()
			return func(ctx context.Context) error { return n.web.send(ctx, periodRoute, request(rnd, adjusted)) }
		})
	}}
}
