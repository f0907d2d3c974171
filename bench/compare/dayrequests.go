package compare

import (
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"

	"github.com/kamaitachi/kamaitachi/internal/data/times"
)

// dayRequest is a request of examples/screener.
type dayRequest struct{ route, body string }

// requestMaker returns a random request of one kind.
type requestMaker func(*appMarket, *rand.Rand) dayRequest

// The columns that the pages select.
var (
	quoteColumns    = []string{"close", "currency", "report_date", "return_1d"}
	screenerColumns = slices.Concat(quoteColumns, []string{"market_cap_usd", "p_e", "revenue_growth", "sector"})
	listColumns     = slices.Concat(quoteColumns, []string{"market_cap_usd", "p_e"})
)

// dayFilter is a filter of the screener, with the range in which customers choose its bound.
type dayFilter struct {
	column, bound string
	low, high     float64
}

func (d dayFilter) random(rnd *rand.Rand) string {
	return fmt.Sprintf(`{"column":%q,%q:%v}`, d.column, d.bound, d.low+(d.high-d.low)*rnd.Float64())
}

var peFilter = dayFilter{"p_e", "max", 10, 40}

var dayFilters = []dayFilter{
	{"dividend_yield", "min", 0, 0.01},
	{"from_high_52w", "min", -0.6, -0.2},
	{"market_cap_usd", "min", 1e8, 1e9},
	{"net_margin", "min", 0, 0.05},
	peFilter,
	{"pb", "max", 2, 9},
	{"return_1y", "min", -0.3, 0},
	{"revenue_growth", "min", -0.1, 0.03},
	{"rsi", "max", 45, 80},
}

// someFilters returns one to three filters as a JSON list.
func someFilters(rnd *rand.Rand) string {
	var filters []string
	for _, i := range rnd.Perm(len(dayFilters))[:1+rnd.IntN(3)] {
		filters = append(filters, dayFilters[i].random(rnd))
	}
	return "[" + strings.Join(filters, ",") + "]"
}

func (*appMarket) screener(rnd *rand.Rand) dayRequest { return screenerWith(someFilters(rnd)) }

func (*appMarket) screenerByPE(rnd *rand.Rand) dayRequest {
	return screenerWith("[" + peFilter.random(rnd) + "]")
}

func (*appMarket) unfilteredScreener(*rand.Rand) dayRequest { return screenerWith("[]") }

func (a *appMarket) screenerWithCursor(rnd *rand.Rand) dayRequest {
	return dayRequest{screenRoute, withFields(a.screener(rnd).body, `"cursor":true`)}
}

func screenerWith(filters string) dayRequest {
	const format = `{"saved":"screener","filters":%s,"select":%s,"sort":[{"of":"market_cap_usd","order":"desc"}],"limit":25}`
	return dayRequest{screenRoute, fmt.Sprintf(format, filters, jsonList(screenerColumns))}
}

// movers requests the gainers or the losers. Half of the customers choose an exchange.
func (*appMarket) movers(rnd *rand.Rand) dayRequest {
	filters, order := `{"column":"return_1d","min":0}`, "desc"
	if rnd.IntN(2) == 0 {
		filters, order = `{"column":"return_1d","max":0}`, "asc"
	}
	if exchanges := []string{"New York", "Frankfurt", "Shanghai"}; rnd.IntN(2) == 0 {
		filters += fmt.Sprintf(`,{"column":"exchange","in":[%q]}`, exchanges[rnd.IntN(len(exchanges))])
	}
	const format = `{"saved":"movers","select":%s,"filters":[%s],"sort":[{"of":"return_1d","order":%q}],"limit":10}`
	return dayRequest{screenRoute, fmt.Sprintf(format, jsonList(quoteColumns), filters, order)}
}

func (a *appMarket) personalList(rnd *rand.Rand) dayRequest {
	const format = `{"saved":"stock","select":%s,"universe":{"subjects":%s},"limit":100}`
	return dayRequest{screenRoute, fmt.Sprintf(format, jsonList(listColumns), jsonList(a.someKeys(rnd, 30)))}
}

func (a *appMarket) historyChart(rnd *rand.Rand) dayRequest {
	return dayRequest{"/api/v2/history", fmt.Sprintf(`{"saved":"chart","subject":%q,"limit":520,"adjusted":true}`, a.someKeys(rnd, 1)[0])}
}

// mixedRequest returns 35 % screeners, 15 % movers, 35 % watchlists and 15 % charts.
func (a *appMarket) mixedRequest(rnd *rand.Rand) dayRequest {
	switch percent := rnd.IntN(100); {
	case percent < 35:
		return a.screener(rnd)
	case percent < 50:
		return a.movers(rnd)
	case percent < 85:
		return a.personalList(rnd)
	}
	return a.historyChart(rnd)
}

// quoteWrites returns the maker of writes for some random stocks.
func quoteWrites(stocks int) requestMaker {
	return func(a *appMarket, rnd *rand.Rand) dayRequest { return dayRequest{rowsRoute, a.quotes(rnd, stocks)} }
}

// quotes returns the body of a write that moves the last closes of some stocks by up to 2 %.
func (a *appMarket) quotes(rnd *rand.Rand, stocks int) string {
	var rows []string
	for _, s := range a.someStocks(rnd, min(stocks, len(a.live))) {
		rows = append(rows, fmt.Sprintf(`{"subject":%q,"report_date":%q,"close":%.2f,"volume":%d}`,
			s.key, times.Format(s.bar.Day), s.bar.Close*(0.98+0.04*rnd.Float64()), 100_000+rnd.IntN(9_900_000)))
	}
	return `{"table":"px","rows":[` + strings.Join(rows, ",") + "]}"
}
