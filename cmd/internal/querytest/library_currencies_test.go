package querytest

import (
	"math"
	"strings"
	"testing"

	"github.com/kamaitachi/kamaitachi/server"
)

// loadListings imports stocks that trade at 100 and have 10 shares, an EPS of 4, an equity of 500,
// and a net debt of 100. Each is written as its key, the currency of its prices and that of its
// statements, with commas between them.
func (n nodes) loadListings(t *testing.T, listings ...string) {
	t.Helper()
	m := &marketFiles{tables: map[string]string{"px": "subject,report_date,close\n",
		"f": "subject,report_date,net_income,eps,shares,equity,total_debt,cash\n"}}
	tags := "subject,tag.currency,tag.reporting_currency\n"
	for _, listing := range listings {
		key, _, _ := strings.Cut(listing, ",")
		m.add("px", key, "2024-02-05", 100)
		m.add("f", key, "2023-12-31", 40, 4, 10, 500, 150, 50)
		if !strings.HasSuffix(listing, ",,") {
			tags += listing + "\n"
		}
	}
	n.command(t, tags, "import", "-", "-table", "px")
	n.load(t, m)
}

func openForCurrencies(t *testing.T, n nodes, rates string) nodes {
	t.Helper()
	n.command(t, `tables:
  px: {cadence: day, placement: split, splits: px.split, indicators: {close: per_share, split: {}}}
  f: {placement: split, splits: px.split, indicators: {net_income: ytd, eps: "ytd, per_share", shares: shares}}
`, "catalog", "apply", "-yes", "-")
	if rates != "" {
		rows := strings.Fields(rates)
		text := "subject," + rows[0] + ",report_date\n" + strings.Join(rows[1:], ",2024-02-05\n") + ",2024-02-05\n"
		n.command(t, text, "import", "-", "-create", "-table", "rates", "-cadence", "day")
	}
	return n
}

func TestLibraryConvertsCurrencies(t *testing.T) {
	none := math.NaN()
	for name, c := range map[string]struct{ prefix, rates string }{
		"the base has no rates":      {"fx:", "usd fx:EUR,1.25 fx:CHF,2"},
		"the base has a rate of 1":   {"fx:", "value fx:EUR,1.25 fx:CHF,2 fx:USD,1"},
		"the base is the most usual": {"fx:", "rate fx:EUR,1.25 fx:CHF,2"},
		"keys without a prefix":      {"", "usd_rate EUR,1.25 CHF,2"},
		"on shards":                  {"fx:", "usd fx:EUR,1.25 fx:CHF,2"},
	} {
		t.Run(name, func(t *testing.T) {
			var n nodes
			if name == "on shards" {
				n = openShards(t, 2)
			} else {
				n = nodes{open(t, server.Options{})}
			}
			openForCurrencies(t, n, c.rates)
			spell := func(listings string) []string { return strings.Fields(strings.ReplaceAll(listings, "$", c.prefix)) }
			n.loadListings(t, spell("US,$USD, US2,$USD,$USD US3,$USD, EU,$EUR,$EUR MIXED,$EUR,$USD JP,$JPY,$JPY UNTAGGED,,")...)
			said := n.applyLibrary(t, "valuation")
			expectSaid(t, said, "There are no rates of "+c.prefix+"JPY,", "!warning")
			n.loadListings(t, spell("CH,$CHF,$EUR GB,$GBP, GB2,$USD,$GBP")...)
			for key, want := range map[string]map[string]float64{
				"US":       {"market_cap": 1000, "pe": 25, "enterprise_value": 1100},
				"EU":       {"market_cap": 1250, "pe": 25, "pb": 2, "enterprise_value": 1375},
				"MIXED":    {"market_cap": 1250, "pe": 31.25, "pb": 2.5, "enterprise_value": 1350},
				"JP":       {"market_cap": none, "pe": 25, "enterprise_value": none},
				"UNTAGGED": {"market_cap": none, "pe": 25},
				"CH":       {"market_cap": 2000, "pe": 40},
				"GB":       {"market_cap": none, "pe": 25},
				"GB2":      {"market_cap": 1000, "pe": none, "pb": none, "enterprise_value": none},
			} {
				n.expectFigures(t, "px", key, want)
			}
			_, notices := n.command(t, "", "screen", "-table", "px", "-subjects", "US,EU,MIXED", "-at", "2024-02-05", "-columns", "market_cap,pe")
			expectSaid(t, notices, "!unknown_key")
		})
	}
}

func TestLibraryNeverMixesCurrencies(t *testing.T) {
	none := math.NaN()
	type caps = map[string]float64
	for name, c := range map[string]struct {
		rates, listings, later, says string
		want                         caps
	}{
		"tags without the prefix":  {rates: "usd fx:EUR,1.25", listings: "A,USD, B,EUR,", want: caps{"A": 1000, "B": 1250}},
		"no rates":                 {listings: "A,USD, B,USD, C,EUR,", says: "no rates of", want: caps{"A": 1000, "C": none}},
		"one currency":             {listings: "A,EUR, B,,", later: "C,USD,", want: caps{"A": 1000, "B": 1000, "C": none}},
		"one currency, and rates":  {rates: "usd fx:EUR,1.25", listings: "A,fx:EUR,", later: "B,fx:USD,", want: caps{"A": 1000, "B": 800}},
		"only statements have one": {listings: "A,,USD B,,USD C,,EUR", says: "no rates of", want: caps{"A": 1000, "C": none}},
		"absent rates are not the base": {rates: "rate fx:EUR,1.25", listings: "A,fx:GBP, B,fx:EUR,", says: "no rates of fx:GBP",
			want: caps{"A": none, "B": 1250}},
		"inverted rates": {rates: "usd fx:JPY,150", listings: "A,fx:USD, B,fx:USD, C,fx:JPY,", says: "look inverted", want: caps{"A": 1000, "C": none}},
	} {
		t.Run(name, func(t *testing.T) {
			n := openForCurrencies(t, nodes{open(t, server.Options{})}, c.rates)
			n.loadListings(t, strings.Fields(c.listings)...)
			if said := n.applyLibrary(t, "valuation"); c.says == "" {
				expectSaid(t, said, "!no rates")
			} else {
				expectSaid(t, said, c.says)
			}
			if c.later != "" {
				n.loadListings(t, c.later)
			}
			for key, want := range c.want {
				n.expectFigures(t, "px", key, map[string]float64{"market_cap": want})
			}
		})
	}
}
