package compare

import (
	"context"
	"fmt"
	"math/rand/v2"
	"strings"
	"time"

	"github.com/kamaitachi/kamaitachi/ingest/sample/generator"
	"github.com/kamaitachi/kamaitachi/protocol"
)

// calendarOf returns the calendar of an exchange. Its expectations hold during a benchmark at any
// time of day, although the market ends yesterday.
func (a *appMarket) calendarOf(e *generator.Exchange) protocol.Calendar {
	clock := func(d time.Duration) string { return fmt.Sprintf("%02d:%02d", d/time.Hour, d%time.Hour/time.Minute) }
	var hours []string
	for _, h := range e.Hours {
		hours = append(hours, clock(h.Open)+"-"+clock(h.Close))
	}
	c := protocol.Calendar{Name: e.Name, Tag: protocol.Tag{Kind: "exchange", Text: e.Name}, Zone: e.Zone.String(),
		Hours: strings.Join(hours, ", "), Due: "18:00 +3d", Every: "1h"}
	for _, day := range a.Days {
		if !e.IsOpen(day) {
			c.Closed = append(c.Closed, string(protocol.AppendDay(nil, day)))
		}
	}
	return c
}

// withCalendars returns a side on a node whose prices have a calendar for each exchange.
func withCalendars(open func(context.Context, *trial, *appNode) (meter, error)) side {
	return sideFunc{subject, func(ctx context.Context, t *trial) (meter, error) {
		n, err := t.startApp(ctx, &t.ends, appSpec{subjects: t.o.Subjects}, "")
		if err != nil {
			return nil, err
		}
		prices := protocol.Table{Name: "px"}
		for _, e := range n.data.Exchanges {
			prices.Calendars = append(prices.Calendars, n.data.calendarOf(e))
		}
		if _, err := n.sdk.PutTables(ctx, &protocol.PutTables{Tables: []protocol.Table{prices}}); err != nil {
			return nil, err
		}
		m, err := open(ctx, t, n)
		return checked(m, func(ctx context.Context) error {
			var list protocol.FeedList
			err := n.sdk.Feeds(ctx, &list)
			for _, d := range list.Delays {
				if d.Table == "px" && d.Stale.IsStale() {
					return fmt.Errorf("the prices are delayed: %s", d.Stale.Message)
				}
			}
			return err
		}), err
	}}
}

// openStockTicks measures a write of all live stocks.
func openStockTicks(ctx context.Context, t *trial, n *appNode) (meter, error) {
	return func(ctx context.Context) (*sample, error) {
		return t.medianStep(ctx, n, n.settle, caller(n.tick).then(n.settle))
	}, repeat(ctx, settlingTicks, n.tick)
}

// openListRankings measures scenario 3 over HTTP.
func openListRankings(ctx context.Context, t *trial, n *appNode) (meter, error) {
	const route = "/api/v2/snapshot"
	request := func(rnd *rand.Rand) string {
		return fmt.Sprintf(`{"table":"px","ids":["close","volume"],"field":"close","limit":20,"subjects":%s}`,
			jsonList(n.data.someKeys(rnd, rankedStocks)))
	}
	rows, err := n.web.rows(ctx, route, request(seededRand(1)))
	if err == nil {
		err = t.agree(0, rows)
	}
	if err != nil {
		return nil, err
	}
	return t.webMeter(ctx, n.web, route, request, n.PID())
}
