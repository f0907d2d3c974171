//go:build linux

package fresh_test

import (
	"fmt"
	"maps"
	"math"
	"slices"
	"strings"
)

// The stocks whose pages the customers have open.
const (
	featured = "XNYS:S00004" // listing 4
	oldKey   = "XNYS:S00001" // listing 1, until it is renamed
	newKey   = "XNYS:NEW"
)

// page is a request of examples/screener, and the SQL that must give the same rows.
type page struct {
	name       string
	route      string // screen, which the application also watches, or history
	body       string
	sql        string // reads the views of testdata/pages.sql
	limit      int
	mayBeEmpty bool
}

// content is what a page shows. A history has no total, and no rows if its subject is unknown.
type content struct {
	Total int
	Rows  []map[string]any
}

func (c content) equal(other content) bool {
	return c.Total == other.Total && slices.EqualFunc(c.Rows, other.Rows, func(a, b map[string]any) bool { return maps.EqualFunc(a, b, sameValue) })
}

// sameValue allows for the order of floating-point operations.
func sameValue(a, b any) bool {
	x, isNumber := a.(float64)
	if y, ok := b.(float64); ok && isNumber {
		return math.Abs(x-y) <= 1e-9*max(1, math.Abs(x), math.Abs(y))
	}
	return a == b
}

// listPage returns a page with the columns of a quote, and further columns.
func listPage(name string, limit int, further, request, sql string) page {
	columns := strings.Fields("close currency report_date return_1d " + further)
	return page{name: name, route: "screen", limit: limit,
		body: fmt.Sprintf(`{%s,"select":["%s"],"limit":%d}`, request, strings.Join(columns, `","`), limit),
		sql:  "SELECT subject, name, status, " + strings.Join(columns, ", ") + " FROM figures WHERE " + sql + ", subject"}
}

// stockPages returns the figures, the chart and the statements of a stock.
func stockPages(prefix, key string) []page {
	found := "subject = '" + key + "'"
	if key == oldKey { // A former key still finds its stock.
		found = "id = 1"
	}
	history := func(saved string, limit int, sql string) page {
		return page{name: prefix + saved, route: "history", limit: limit, mayBeEmpty: key != featured,
			body: fmt.Sprintf(`{"saved":%q,"subject":%q,"adjusted":true,"limit":%d}`, saved, key, limit),
			sql:  sql + " WHERE id = (SELECT id FROM figures WHERE " + found + ") ORDER BY report_date DESC"}
	}
	return []page{
		{name: prefix + "stock", route: "screen", limit: 1, mayBeEmpty: key != featured,
			body: `{"saved":"stock","universe":{"subjects":["` + key + `"]}}`,
			sql: `SELECT subject, name, status, exchange, sector, currency, next_earnings, report_date, close, previous_close, volume, price_usd,
				market_cap_usd, pe, pb, return_1d, eps_ttm, net_margin, return_on_equity, revenue_growth, trends.*
				FROM figures, trends(id, report_date, close) WHERE ` + found},
		history("chart", 520, "SELECT report_date, close FROM price"),
		history("statements", 8, "SELECT report_date, revenue_q, net_income_q, eps_q, equity, assets FROM statement"),
	}
}

// The watchlist also has a delisted stock, a stock that is halted throughout, and an unknown key.
var watchlist = []string{featured, oldKey, "XETR:S00002", "XSHG:S00003", "XNYS:S00010", "XETR:S00014", "XNYS:UNKNOWN"}

var pages = slices.Concat(stockPages("", featured), stockPages("old-", oldKey), stockPages("new-", newKey), []page{
	listPage("gainers", 10, "",
		`"saved":"movers","filters":[{"column":"exchange","in":["XNYS"]},{"column":"return_1d","min":0.00005}],"sort":[{"of":"return_1d","order":"desc"}]`,
		"trades AND exchange = 'XNYS' AND return_1d >= 0.00005 ORDER BY return_1d DESC"),
	listPage("losers", 10, "",
		`"saved":"movers","filters":[{"column":"return_1d","max":-0.00005}],"sort":[{"of":"return_1d","order":"asc"}]`,
		"trades AND return_1d <= -0.00005 ORDER BY return_1d"),
	listPage("screener", 25, "market_cap_usd pe revenue_growth sector",
		`"saved":"screener","sort":[{"of":"market_cap_usd","order":"desc"}],"filters":[{"column":"pe","min":5,"max":70},
		{"column":"exchange","in":["XNYS","XETR"]},{"column":"name","contains":"E"},{"column":"next_earnings","from":"2023-11-27","to":"2024-01-05"}]`,
		`status <> 'delisted' AND pe BETWEEN 5 AND 70 AND exchange IN ('XNYS', 'XETR') AND name ILIKE '%E%'
		AND next_earnings BETWEEN '2023-11-27' AND '2024-01-05' ORDER BY market_cap_usd DESC NULLS LAST`),
	listPage("watchlist", 100, "market_cap_usd pe next_earnings",
		`"saved":"stock","universe":{"subjects":["`+strings.Join(watchlist, `","`)+`"]}`,
		"(id = 1 OR subject IN ('"+strings.Join(watchlist, "', '")+"')) ORDER BY name"),
	listPage("peers", 7, "market_cap_usd pe revenue_growth",
		`"saved":"screener","filters":[{"column":"sector","in":["Energy"]}]`,
		"status <> 'delisted' AND sector = 'Energy' ORDER BY market_cap_usd DESC NULLS LAST"),
})
