package querytest

import (
	"math"
	"strings"
	"testing"
	"time"

	"github.com/kamaitachi/kamaitachi/server"
)

// spinOffs returns a market whose last bar is on 28 June 2024. Each stock falls from 100 to 60 on
// the ex-date of its action, and has a bar on each weekday.
func spinOffs(exDates map[string]string, hasFactors bool) *marketFiles {
	m := &marketFiles{tables: map[string]string{"px": "subject,report_date,high,low,close,volume,factor\n",
		"actions": "subject,report_date,split,dividend,unadjusted_action\n",
		"f":       "subject,report_date,declare_date,revenue,net_income,eps,shares,shares_diluted,equity\n"}}
	if hasFactors {
		m.tables["px"] = "subject,report_date,high,low,close,volume,adj_factor\n"
	}
	for key, exDate := range exDates {
		for day := time.Date(2023, 6, 1, 0, 0, 0, 0, time.UTC); day.Format(time.DateOnly) <= "2024-06-28"; day = day.AddDate(0, 0, 1) {
			price, date := 100.0, day.Format(time.DateOnly)
			if date >= exDate {
				price = 60
			}
			if day.Weekday() != time.Saturday && day.Weekday() != time.Sunday {
				m.add("px", key, date, 1.01*price, 0.99*price, price, 1000, 100/price)
			}
		}
		m.add("actions", key, "2024-02-01", "", 3, "")
		m.add("actions", key, exDate, "", "", 1)
		m.add("f", key, "2023-12-31", "2024-02-15", 1e9, 5e8, 5, 1e8, 1e8, 1e9)
	}
	return m
}

func TestFiguresAcrossAnUnadjustedActionAreMissing(t *testing.T) {
	n, none := nodes{open(t, server.Options{})}, math.NaN()
	n.command(t, witnessCatalog, "catalog", "apply", "-")
	n.load(t, spinOffs(map[string]string{"announced": "2024-07-01", "today": "2024-06-28", "yesterday": "2024-06-27", "sunday": "2024-06-23",
		"friday": "2024-06-21", "december": "2023-12-15"}, false))
	_, finding, _ := strings.Cut(n.applyLibrary(t, "all", "-benchmark", "announced"), "warning: check unadjusted-action")
	expectSaid(t, finding, "today on 2024-06-28", "sunday on 2024-06-24", "december on 2023-12-15", "!announced on", "!check jump")
	for key, want := range map[string]map[string]float64{
		"announced": {"return_1d": 0, "return_1y": 0, "sma_20": 100, "market_cap": 1e10, "pe": 20, "dividend_yield": 0.03},
		"today": {"return_1d": none, "return_1y": none, "return_ytd": none, "total_return_1y": none, "sma_20": none, "bollinger_upper": none,
			"from_high_52w": none, "atr": none, "macd_histogram": none, "kdj_j": none, "volatility_1m": none, "relative_volume": none,
			"market_cap": none, "pe": none, "pb": none, "dividend_yield": none, "f.eps_ttm": 5},
		"yesterday": {"return_1d": 0, "return_1w": none},
		"sunday":    {"return_1d": 0, "return_1w": none},
		"friday":    {"return_1w": 0, "return_1m": none},
		"december":  {"return_6m": 0, "return_ytd": 0, "return_1y": none, "sma_50": 60, "sma_200": none, "market_cap": 6e9, "pe": 12},
	} {
		n.expectFigures(t, "px", key, want)
	}
}

func TestAFactorGivesTheReturnAcrossAnUnadjustedAction(t *testing.T) {
	n := nodes{open(t, server.Options{})}
	n.load(t, spinOffs(map[string]string{"A": "2024-06-20"}, true))
	n.applyLibrary(t, "all")
	n.expectFigures(t, "px", "A", map[string]float64{"return_1m": 0, "sma_20": 60, "market_cap": math.NaN()})
}
