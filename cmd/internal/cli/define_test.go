package cli

import (
	"path/filepath"
	"testing"
)

const yearlyRows = "subject,report_date,declare_date,topics,revenue,profit\n" +
	"A,2022-12-31,2023-03-01,big,1000,100\nA,2023-12-31,2024-03-01,big,2000,500\nB,2022-12-31,2023-03-01,big,400,80\nB,2023-12-31,2024-03-01,big,500,50\n"

func yearlyScript(t *testing.T) script {
	s := newScript(t)
	s.pipe(yearlyRows, 0, "import - -create -table t -cadence quarter")
	return s
}

func TestFormulasAreDefinedListedAndDeleted(t *testing.T) {
	s := yearlyScript(t)
	s.ok("catalog define -table t margin=profit/revenue -title Margin -format 0.0% -topic big", `defined t.margin = profit/revenue, title "Margin"`)
	s.ok("catalog define -table t margin=2*half half=profit/revenue/2 -unit x", "redefined t.margin")
	s.ok("catalog set -table t half -format 0.00 -unit=", `half = profit/revenue/2, format "0.00"`)
	const listed = "t,margin,2*half,Margin,x,0.0%,big\nt,half,profit/revenue/2,,,0.00,\n"
	s.ok("catalog formulas -o csv", listed)
	for line, want := range map[string]string{
		"define -table t name=1": "reserved", "define -table t x=1 -format %.2f": "expected a display format", "define -table u x=1": "unknown table",
		"delete -table t -formula half,margin,hal": "no such formula", "set -table t half=flow": "has no kind",
	} {
		s.pipe("", 1, "catalog "+line, want)
	}
	for _, line := range []string{"define", "define profit", "define x==1", "define x=1 x=2", "delete", "set -title x"} {
		s.pipe("", 2, "catalog "+line)
	}
	s.ok("catalog formulas -o csv", listed)
	s.pipe("catalog delete -table t -formula half,margin\ncatalog define -table t 'm = profit / 2'\ncatalog formulas\n", 0, "shell", "deleted t.half", "defined t.m ")
	s.ok("catalog formulas", "profit / 2", "!margin")
}

func TestTitlesUnitsAndFormatsChange(t *testing.T) {
	s := yearlyScript(t)
	s.ok("catalog set -table t revenue=flow profit -unit USD -format #,##0.0", `revenue: flow, unit "USD", format "#,##0.0"`)
	s.ok("catalog set -table t revenue -title Sales")
	s.pipe(yearlyRows, 0, "import - -create -table t")
	s.ok("query tables -o csv", "t,revenue,,Sales,USD,flow")
	s.ok("query snapshot -table t -subjects A -ids revenue", " 2,000.0")
	s.ok("screen -table t -columns revenue,third=profit/3", " 2,000.0", " 166.666")
	s.ok("screen -table t -columns revenue -o csv", ",2000\n")
	s.pipe("", 1, "catalog set -table t revenue -title Other -format x", "expected a display format")
	s.ok("catalog set -table t revenue -format=", `revenue: flow, title "Sales", unit "USD"`+"\n")
}

func TestSavedScreensRunByName(t *testing.T) {
	s := yearlyScript(t)
	s.ok("catalog save best profit>60 -table t -topic big -columns profit -sort profit -known-at at -limit 1 -title Best", "saved the screen best")
	s.ok("catalog screens -o csv", "best,t,Best,profit>60,profit desc\n")
	s.ok("catalog show best -o csv", "topic,big\n", "known-at,at\n", "limit,1\n", "!offset")
	s.ok("screen -saved best -o csv", "A,A,500\n")
	s.ok("screen -saved best -o csv -at 2024-01-31", "A,A,100\n", "!B,B")
	s.ok("screen -saved best -o csv -at 2024-01-31 -offset 1", "B,B,80\n", "!A,A")
	s.ok("screen -saved best -o csv -at 2024-01-31 -known-at latest", "A,A,500\n")
	s.ok("screen -saved best -o csv -at 2024-02..2024-03 -limit -1", "2024-02-29,A,A,100\n2024-02-29,B,B,80\n2024-03-31,A,A,500\n")
	s.ok("explain B -saved best", "B does not satisfy")
	for line, want := range map[string]string{
		"screen -saved bset": `did you mean "best"`, "screen profit>1 -saved best": "can be overridden", "screen -saved best -table finance": "is about table",
		"catalog save best proft>1 -table t": "proft", "catalog save x -table t -topic small": "small", "catalog save x -table t -fresh 3": "fresh:",
		"catalog save x -table t -limit 20000":   "limit",
		"delete -table t -indicator profit -yes": `saved screen "best" would no longer run`,
	} {
		s.pipe("", 1, line, want)
	}
	s.pipe("", 2, "catalog save profit>1", "the name comes first")
	s.ok("catalog save best -table t -columns revenue -at 2022-12-31,2023-12-31 -known-at latest -offset 1", "replaced")
	s.pipe("screen -saved best -o csv -offset 0 -limit 1\n", 0, "shell", "2022-12-31,A,A,1000\n2023-12-31,A,A,2000\n")
	s.pipe("", 1, "explain A -saved best", "has 2 dates")
	s.ok("backtest -saved best -sort revenue -price revenue -delay 0 -show summary -o csv", "portfolio,0.25,")
	s.ok("screen -saved best -known-at at -o csv", "2023-12-31,B,B,400\n")
	s.ok("catalog save best -columns profit", "replaced")
	s.ok("catalog screens -o csv", "best,finance,", "!best,t,")
	s.ok("catalog delete -screen best")
	s.pipe("", 1, "screen -saved best", "unknown saved screen")
}

func TestAnExportedCatalogLoadsAgain(t *testing.T) {
	s, dir := yearlyScript(t), t.TempDir()
	s.ok("catalog define -table t margin=2*half half=profit/revenue/2 -format 0.0%")
	s.ok("catalog set -table t revenue -format 0.0K")
	s.ok("catalog save best profit>60 -table t -topic big -columns revenue -at 2023-12-31 -known-at at+90d")
	rows, catalog, parquet := filepath.Join(dir, "t.csv"), filepath.Join(dir, "t.json"), filepath.Join(dir, "t.parquet")
	s.ok("export -table t -catalog " + catalog + " " + rows)
	s.ok("export -table t " + parquet)
	for _, files := range []string{rows + " -catalog " + catalog, parquet} {
		other := newScript(t)
		other.ok("import -create -table u "+files, "new formulas: [margin half]", "new saved screen: best", "!warning")
		other.ok("screen -saved best", " 2.0K")
		other.ok("catalog define -table u half=1")
		other.ok("import -create -table u "+files, "!new formulas", "!new saved")
		other.ok("catalog formulas -o csv", "u,margin,2*half,,,0.0%,\nu,half,1,")
	}
	s.ok("catalog set -table t revenue -format 0.00")
	s.ok("import -create -table t "+parquet, `keep their title, unit and format, which differ from the file's: ["revenue"]`)
	s.ok("import -create -table copy "+parquet, "new formulas", `warning: not defined`, `saved screen "best"`)
}

func TestFormulasAreQueriedAndExported(t *testing.T) {
	s := yearlyScript(t)
	s.ok("catalog define -table t margin=profit/revenue -format 0.0%")
	s.ok("query snapshot -table t -topic big -ids margin -field margin -order asc -limit 1", " 10.0%")
	s.ok("export -table t -subjects A -ids margin", ",0.1\n", ",0.25\n")
	s.ok("catalog save best margin>20% -table t -columns margin")
	s.ok("screen -saved best", " 25.0%")
	s.ok("catalog define -table t margin=2*profit/revenue")
	s.ok("screen -saved best", " 50.0%")
	s.pipe("", 1, "catalog delete -table t -formula margin", `saved screen "best" would no longer run`)
	s.pipe("", 1, "catalog define -table t a=b b=a", "cycle")
}

func TestAGeneratedMarketBringsFormulas(t *testing.T) {
	s := newScript(t)
	_, market, _ := run(t, nil, "generate", "-subjects", "2", "-quarters", "8")
	s.pipe(market, 0, "import - -create -table m -dry-run", "!new formulas")
	s.pipe(market, 0, "import - -create -table m", "!new formulas", "!not defined") // ttm needs kinds
	s.ok("catalog set -table m operating_income=flow net_profit=flow")
	s.pipe(market, 0, "import - -table m", "new formulas: [income_ttm profit_ttm profit_margin income_growth]")
	s.ok("screen -table m -columns profit_margin", "%")
	s.ok("catalog delete -table m -formula income_growth")
	s.pipe(market, 0, "import - -table m", "!new formulas")
}
