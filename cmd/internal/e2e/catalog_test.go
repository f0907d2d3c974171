package e2e_test

import (
	"strings"
	"testing"
)

// TestTheCatalogSaysWhatIndicatorsMeasure sets kinds, series and cadence by hand, by a mapping that
// creates a table, and over a restart; subjects keep the end of their fiscal year in an export.
func TestTheCatalogSaysWhatIndicatorsMeasure(t *testing.T) {
	data, dir := t.TempDir(), t.TempDir()
	node := start(t, data)
	native := node.addrs["native"]
	kinds := func(table string) string {
		var list []string
		for _, row := range strings.Split(must(t, "query", "tables", "-addr", native, "-o", "csv"), "\n") {
			if cells := strings.Split(row, ","); len(cells) == 7 && cells[1] == table {
				list = append(list, cells[2]+"="+cells[6])
			}
		}
		return strings.Join(list, " ")
	}
	if shipped := kinds("finance"); !strings.Contains(shipped, "operating_revenue=flow") || !strings.Contains(shipped, "cash_flow_op=ytd") {
		t.Errorf("the shipped catalog has %s", shipped)
	}
	foreign := fileIn(t, dir, "foreign.csv", "Ticker,End,Sales,Cash\nCOST,2023-09-03,242290,13700\n")
	mapping := fileIn(t, dir, "foreign.ini", "[subject]\ncolumn = Ticker\n[report_date]\ncolumn = End\n[constants]\nfiscal_year_end = 8\n"+
		"[indicators]\nSales = revenue\nCash = cash\n[kinds]\nrevenue = flow\n[table]\nseries = quarter:3m, annual:12m\ncadence = month\n")
	must(t, "import", "-addr", native, "-map", mapping, "-table", "us", "-create", foreign)
	if got := kinds("us"); got != "revenue=flow cash=" {
		t.Errorf("the import made %s", got)
	}
	said := must(t, "catalog", "set", "-addr", native, "-table", "us", "-cadence", "quarter", "cash=stock")
	if said != "table us: series quarter:3m, annual:12m, cadence quarter, amendments merge\ncash: stock\n" {
		t.Errorf("catalog set says %q", said)
	}
	if status, _, errs := run(t, "catalog", "set", "-addr", native, "-table", "us", "revenu=ytd"); status == 0 || !strings.Contains(errs, `did you mean "revenue"?`) {
		t.Errorf("an indicator that is misspelt: status %d, %s", status, errs)
	}
	exported := must(t, "export", "-addr", native, "-table", "us", "-format", "csv")
	if !strings.Contains(exported, "category,topics,fiscal_year_end,revenue,cash\n") || !strings.Contains(exported, ",stock,,8,242290,13700\n") {
		t.Errorf("exported as %s", exported)
	}
	lines := must(t, "export", "-addr", native, "-table", "us", "-format", "ndjson")
	node.stop(t)
	native = start(t, data).addrs["native"]
	if got := kinds("us"); got != "revenue=flow cash=stock" {
		t.Errorf("after a restart there are %s", got)
	}
	other := start(t, t.TempDir()).addrs["native"]
	for form, text := range map[string]string{"csv": exported, "ndjson": lines} {
		must(t, "import", "-addr", other, "-create", "-table", "us", fileIn(t, dir, "back."+form, text))
		if again := must(t, "export", "-addr", other, "-table", "us", "-format", form); again != text {
			t.Errorf("read back it is %s, was %s", again, text)
		}
	}
}
