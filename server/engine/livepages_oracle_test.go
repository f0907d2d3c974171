package engine_test

import (
	"fmt"
	"testing"

	"github.com/kamaitachi/kamaitachi/internal/query/caches"
	"github.com/kamaitachi/kamaitachi/internal/test/oracle/oracletest"
	"github.com/kamaitachi/kamaitachi/protocol"
	"github.com/kamaitachi/kamaitachi/server/engine"
)

// customers is a random history of a screener whose customers choose their own filters, columns and
// sort, and keep their pages open. The twin has no caches, compiles each request as one program,
// and evaluates it in full.
type customers struct {
	*application
	watches *watching
}

// customerColumns have ties and missing values. The last ones depend on the universe.
var customerColumns = []protocol.ScreenColumn{
	{Of: "name"}, {As: "sector", Of: `tag("sector")`}, {Of: "report_date"}, {Of: "close"}, {Of: "pe"}, {Of: "usd"},
	{As: "tens", Of: "round(close / 10, 0)"}, {As: "scaled", Of: "tens * $factor + 1"}, {As: "mean", Of: "mean(close, 5d, 1)"},
	{As: "sales", Of: "finance.sales"}, {As: "trailing", Of: "finance.trailing"}, {As: "recent", Of: "px.close within 2d"},
	{As: "relative", Of: `close - of("index", close)`}, {As: "high", Of: "scaled > 12"}, {As: "P/S", Of: "close / sales"},
	{Of: "place"}, {As: "order", Of: "rank(scaled)"}, {As: "share", Of: "pct(close)"},
}

const universeColumns = 3

func openCustomers(t *testing.T, l layout, seed uint64) *customers {
	c := &customers{application: openApplication(t, l, seed)}
	if l.shards > 1 { // Release 0.5.0 compiles so, and must find the same stages during an upgrade.
		if err := c.disable(1, caches.Linking); err != nil {
			t.Fatal(err)
		}
	}
	c.write(defining("finance", "trailing = ttm(eps)").Tables)
	c.saveScreener()
	c.watches = watchShards(c.sharded)
	t.Cleanup(c.watches.stop)
	return c
}

func (c *customers) saveScreener() {
	q := protocol.Screen{Columns: customerColumns, Params: `{"factor":2}`, Sort: []protocol.ScreenKey{{Of: "tens"}},
		Where: oneOf(c.rnd, "", "", "tens > 1", "pe > 3 or close > 50"),
		Among: oneOf(c.rnd, "", `status != "S1"`, "close > 9", `close > of("fx:A", fx.rate) / 3`),
		Topic: oneOf(c.rnd, "", "", "listed"), Fresh: oneOf(c.rnd, "", "", "4d")}
	c.write(&protocol.PutTables{Tables: []protocol.Table{{Name: "px", Screens: []protocol.SavedScreen{{Name: "screener", Screen: q}}}}})
}

// drawColumn returns the name of one of the columns from a position on.
func (c *customers) drawColumn(from int, acrossUniverse bool) string {
	columns := customerColumns[from:]
	if !acrossUniverse {
		columns = columns[:len(columns)-universeColumns]
	}
	column := oneOf(c.rnd, columns...)
	if column.As != "" {
		return column.As
	}
	return column.Of
}

func (c *customers) drawFilter(acrossUniverse bool) protocol.ScreenFilter {
	f := protocol.ScreenFilter{Column: c.drawColumn(0, acrossUniverse)}
	switch f.Column {
	case "name":
		f.Contains = "bank"
	case "sector":
		f.In = []string{"S0", "S2", "S3"}[c.rnd.IntN(3):]
	case "report_date":
		f.From = string(protocol.AppendDay(nil, c.daysAgo(2)))
	case "high", "place", "share":
		f.Min = protocol.Some(0.5)
	default:
		if c.rnd.IntN(3) > 0 {
			f.Min = protocol.Some(float64(c.rnd.IntN(8)))
		}
		if !f.Min.Given || c.rnd.IntN(2) == 0 {
			f.Max = protocol.Some(float64(8 + c.rnd.IntN(80)))
		}
	}
	return f
}

// drawRequest returns a customer's request, as it reaches the engine for any kind of user.
func (c *customers) drawRequest() *protocol.Screen {
	across := c.rnd.IntN(4) == 0
	q := &protocol.Screen{Saved: "screener", Offset: oneOf(c.rnd, 0, 0, 3), Limit: oneOf(c.rnd, 1, 4, 4, 20),
		Params: oneOf[protocol.Params](c.rnd, "", `{"factor":3}`), Select: []string{"name", c.drawColumn(1, across)}}
	for range c.rnd.IntN(4) {
		q.Filters = append(q.Filters, c.drawFilter(across))
	}
	q.EndUserRows = oneOf(c.rnd, 0, 100)
	for range c.rnd.IntN(3) {
		if of := c.drawColumn(0, across); of != "high" && (of != "P/S" || q.EndUserRows > 0) {
			q.Sort = append(q.Sort, protocol.ScreenKey{Of: of, Order: oneOf(c.rnd, protocol.Ascending, protocol.Descending)})
		}
	}
	switch c.rnd.IntN(8) {
	case 0:
		q.Only = c.keys[:80]
	case 1:
		q.Permitted = []string{"px", "finance", "fx"}
	}
	return q
}

// trade writes the quotes of some stocks. They include rows of an open page, which then often
// leave.
func (c *customers) trade() {
	var page protocol.ScreenResult
	if err := c.twin.Screen(oneOf(c.rnd, c.watches.queries...).(*protocol.Screen), &page); err != nil {
		c.t.Fatal(err)
	}
	keys := []string{oneOf(c.rnd, c.keys[:len(c.keys)-1]...)}
	for _, row := range page.Rows[:min(len(page.Rows), oneOf(c.rnd, 0, 1, 3, 20))] {
		if row.Subject != keys[0] {
			keys = append(keys, row.Subject)
		}
	}
	c.quote("px", keys, oneOf(c.rnd, 1, 1, 0))
}

// writeSeveral writes while no watch is evaluated. Its last write reveals a new day to the watches.
func (c *customers) writeSeveral() {
	c.watches.gate.Lock()
	defer c.watches.gate.Unlock()
	for range c.rnd.IntN(3) {
		switch c.rnd.IntN(12) {
		case 0:
			c.saveScreener()
		case 1, 2, 3, 4, 5:
			c.change()
		default:
			c.trade()
		}
	}
	c.trade()
}

func (c *customers) run() {
	for range 16 {
		q := c.drawRequest()
		watcher, _, err := c.watches.watch(q)
		if err != nil {
			c.t.Fatalf("%s: %v", oracletest.Describe(q), err)
		}
		c.t.Cleanup(watcher.Close)
		c.watches.queries = append(c.watches.queries, q)
	}
	for step := range 30 {
		c.writeSeveral()
		for _, q := range c.watches.queries {
			if err := c.watches.check(q); err != nil {
				c.t.Fatalf("step %d: the watch of %s: %v", step, oracletest.Describe(q), err)
			}
		}
		once := c.drawRequest()
		once.Notices = true
		if step%10 == 0 { // Two functions of the universe must share their stages on shards.
			once.Filters = append(once.Filters, protocol.ScreenFilter{Column: "order", Min: protocol.Some(3.0)})
			once.Sort = []protocol.ScreenKey{{Of: "share"}}
		}
		if err := c.Screen(once, new(protocol.ScreenResult)); err != nil {
			c.t.Fatalf("step %d: %s: %v", step, oracletest.Describe(once), err)
		}
	}
}

func TestLivePagesEqualFullScreensDuringWrites(t *testing.T) {
	t.Parallel()
	short := engine.Options{ColumnBytes: 220_000, HistoryBytes: 100_000}.WithBlockRows(4)
	only := func(split string) func(string) bool { return func(table string) bool { return table == split } }
	for name, l := range map[string]layout{
		"one node":              {shards: 1, split: only("")},
		"always updated":        {shards: 1, split: only(""), chunks: true},
		"short of memory":       {shards: 1, split: only(""), chunks: true, options: short},
		"three shards":          {shards: 3, split: allSplit, chunks: true},
		"only statements split": {shards: 2, split: only("finance"), chunks: true},
	} {
		seeds := newSeeds()
		for range max(histories()/15, 1) {
			seed := seeds.Uint64()
			t.Run(fmt.Sprint(name, " ", seed), func(t *testing.T) { openCustomers(t, l, seed).run() })
		}
	}
}
