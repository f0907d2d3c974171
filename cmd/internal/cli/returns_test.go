package cli

import (
	"encoding/json"
	"strings"
	"testing"
)

// openPrices returns the environment of a node with a daily table px. The prices of the subject
// with markup in its key end in February.
func openPrices(t *testing.T) []string {
	env := []string{addrVariable + "=" + openMarket(t).Addr().String()}
	outputOf(t, env, "import", "-table", "px", "-create", tempFile(t, "px.csv", "subject,report_date,name,close,x\n"+
		"a,2024-01-31,A,9,2\na,2024-02-01,A,10,2\na,2024-03-01,A,15,2\na,2024-04-01,A,12,2\n"+
		"<b>,2024-01-31,</td><script>alert(1)</script>,9,1\n<b>,2024-02-01,,10,1\n<b>,2024-02-15,,5,1\n"))
	outputOf(t, env, "catalog", "set", "-table", "px", "-cadence", "day")
	return env
}

const monthly = " -table px -at 2024-01..2024-03 -known-at at"

func TestBacktestCommand(t *testing.T) {
	env := openPrices(t)
	const backtest = "backtest -sort x -price close -quantiles 2" + monthly
	for args, want := range map[string]string{
		backtest + " -o csv -cost 25%":                       "2024-01-31,2024-02-29,2,2,0.5,0,-0.25,0.75,0.25,1,-0.5,0.5,1\n",
		backtest + " -o csv":                                 "holdings that lacked a price: 2;",
		backtest + " -o csv -show holdings":                  "2024-01-31,a,A,0.5,2024-02-01,10,2024-03-01,15,0.5,\n",
		backtest + " -o ndjson -show unpriced":               `"note":"sold_last"`,
		backtest + " -show summary -benchmark a":             "benchmark  20.00%",
		backtest + " -delay 0 -show holdings":                "2024-01-31  9",
		backtest:                                             "not_bought",
		"backtest -sort topic -price close -o csv" + monthly: "no match has the first sort key",
		backtest + " -cost much":                             "expected a rate",
		backtest + " -cost 100%":                             "cost: found 1",
		backtest + " -show all":                              "want periods",
		backtest + " -o pdf":                                 "want html",
		backtest + " -benchmark z":                           `benchmark: "z" has no price`,
		backtest + " ahead(close,1d)>1":                      "only in output columns",
		backtest + " -at 2024-01":                            "at least two dates",
		"backtest" + monthly:                                 "price: an indicator",
		"groups -by x -columns n=count() -o csv" + monthly:   "at,group,n\n2024-01-31,1,1\n2024-01-31,2,1\n2024-02-29,1,1\n",
		"groups -by ahead(x,1d)" + monthly:                   "by: column 1: found ahead",
	} {
		if _, out, err := run(t, env, strings.Fields(args)...); !strings.Contains(strings.ReplaceAll(out+err, "\r", ""), want) {
			t.Errorf("%s:\n%s%swant %s", args, out, err, want)
		}
	}
	var all map[string][]map[string]any
	if err := json.Unmarshal([]byte(outputOf(t, env, strings.Fields(backtest+" -o json")...)), &all); err != nil ||
		len(all["summary"]) != 3 || len(all["periods"]) != 2 || len(all["unpriced"]) != 2 || len(all["days"]) != 4 {
		t.Errorf("JSON: %v, %v", all, err)
	}
}

func TestBacktestWeightsAndTradingDays(t *testing.T) {
	env := openPrices(t)
	for args, want := range map[string]string{
		"-show days": "day,equity,drawdown\n2024-02-01,1,0\n2024-02-15,0.75,0.25\n2024-03-01,1,0\n",
		"-show holdings -weight x^$n -params {\"n\":2}": "2024-01-31,a,A,0.8,",
		"-show holdings -weight w -columns w=x-1":       "2024-01-31,a,A,1,",
		"-weight x-2":                             `weight: found -1 for "<b>" on 2024-01-31`,
		"-weight name":                            "weight: found a text",
		"-weight x>1":                             "weight: found a condition, expected a number\n",
		"-weight 1+nothing":                       "weight: column 3: ",
		"-weight ahead(x,1d)":                     "weight: column 1: found ahead",
		"-weight w -columns w=ahead(x,1d)":        "only in output columns",
		"-every trading-day":                      "\n2024-02-01,2024-02-15,2,1,",
		"-every trading-day -at 2024-03..2024-03": "prices on 1 of the days",
		"-every trading-day -at 2024-01,2024-03":  "every requires a range",
	} {
		_, out, err := run(t, env, strings.Fields("backtest -sort x -price close -o csv"+monthly+" "+args)...)
		if !strings.Contains(strings.ReplaceAll(out+err, "\r", ""), want) {
			t.Errorf("%s:\n%s%swant %s", args, out, err, want)
		}
	}
}

func TestBacktestPageKeepsTextAsText(t *testing.T) {
	env := openPrices(t)
	for _, condition := range []string{"name != \"</dd><img src=x>\u202e\"", "x > 9"} { // the second finds nothing
		page := outputOf(t, env, append(strings.Fields("backtest -sort x -price close -o html -benchmark <b>"+monthly), condition)...)
		for _, unwanted := range []string{"<script", "<img", "\u202e", `benchmark"><b>`, "NaN", "%!", "http://", "https://"} {
			if strings.Contains(page, unwanted) {
				t.Errorf("the page has %q", unwanted)
			}
		}
		for _, wanted := range []string{"Equity curve", "Drawdown", "Quantile returns", "Missing, because empty in a period: q1, q2, q3", "&lt;b&gt;"} {
			if !strings.Contains(page, wanted) {
				t.Errorf("the page lacks %q", wanted)
			}
		}
	}
}

func TestBacktestPageWithoutPeriodsSaysWhatIsLacking(t *testing.T) {
	page := outputOf(t, openPrices(t), strings.Fields("backtest -sort ago(x,1y) -price close -o html -benchmark a"+monthly)...)
	if !strings.Contains(page, "no match has the first sort key") || strings.Contains(page, "Equity curve") {
		t.Error(page)
	}
}

func TestBacktestNoticesEndWithTheirRemedies(t *testing.T) {
	s := newScript(t)
	s.pipe("subject,report_date,close,adjusted,failed\na,2024-01-31,100,50,8\na,2024-02-01,100,50,8\na,2024-02-02,50,50,6\n"+
		"a,2024-03-01,75,75,0\na,2024-03-04,75,75,0\n", 0, "import - -create -table px -cadence day")
	const backtest = "backtest -table px -at 2024-01..2024-02 -show summary -o csv -known-at "
	s.ok(backtest+"at -price close", "notice: unadjusted_price", "from 100 to 50 on 2024-02-02", "set -price to", "portfolio,-0.25,")
	s.ok(backtest+"at -price adjusted", "!notice", "portfolio,0.5,")
	for _, known := range []string{"at+2d", "2024-02-02"} {
		s.ok(backtest+known+" -price adjusted", "notice: look_ahead", "set -known-at to at, or use a longer delay")
		s.ok(backtest+known+" -price adjusted -delay 2", "!notice")
	}
	s.ok(backtest+"at -price failed", "notice: zero_price", "set -zero-is-loss", "portfolio,-0.25,")
	s.ok(backtest+"at -price failed -zero-is-loss", "!notice", "portfolio,-1,")
}

func TestBacktestBuysOnlySubjectsWithTheFirstSortKey(t *testing.T) {
	env := openPrices(t)
	for _, value := range []string{"x", "name", "report_date"} {
		args := "backtest -price close -show holdings -o csv -sort if(x>1," + value + ",missing),close" + monthly
		if out := outputOf(t, env, strings.Fields(args)...); strings.Contains(out, "<b>") || !strings.Contains(out, "2024-01-31,a,A,1,") {
			t.Errorf("%s:\n%s", args, out)
		}
	}
}
