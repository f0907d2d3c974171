package e2e_test

import (
	"path/filepath"
	"strings"
	"testing"
)

// TestFiscalCalendars imports files whose fiscal years are not the calendar's.
func TestFiscalCalendars(t *testing.T) {
	t.Parallel()
	data := t.TempDir()
	node := start(t, data)
	addr := node.addrs["native"]
	for table, settings := range map[string][]string{"changed": {"revenue=ytd"}, "unstated": {"revenue=ytd"}, "annual": nil,
		"weeks": {"-series", "quarter:3m, annual:12m", "revenue=flow"}} {
		must(t, "import", "-addr", addr, "-table", table, "-create", filepath.Join("testdata", "fiscal", table+".csv"))
		if settings != nil {
			must(t, append([]string{"catalog", "set", "-addr", addr, "-table", table}, settings...)...)
		}
	}
	node.stop(t)
	addr = start(t, data).addrs["native"]
	screen := func(table, columns, want string, dates ...string) (notices string) {
		t.Helper()
		args := []string{"screen", "-addr", addr, "-o", "csv", "-table", table, "-columns", columns}
		if len(dates) > 0 {
			args = append(args, "-at", strings.Join(dates, ","), "-known-at", "latest")
		}
		status, out, notices := run(t, args...)
		var got []string
		for _, row := range strings.Fields(out)[1:] {
			cells := strings.Split(row, ",")
			got = append(got, strings.Join(cells[len(cells)-strings.Count(columns, "="):], ","))
		}
		if status != 0 || strings.Join(got, " ") != want {
			t.Errorf("%s of %s: status %d\n%s%s\nwant %s", columns, table, status, out, notices, want)
		}
		return notices
	}
	screen("changed", "s=sq(revenue),t=ttm(revenue)", "10, 10,40 10,40 10,40", "2022-03-31", "2022-09-30", "2022-12-31", "2023-06-30")
	screen("annual", "y=yoy(revenue)", "0.2 0.15")
	screen("weeks", "s=sq(revenue),y=round(yoy(revenue),4)", "22,0.1 28,0.0886", "2022-09-30", "2022-12-31")
	// This year ends in March, which only the reset of the values shows.
	if notices := screen("unstated", "s=sq(revenue),t=ttm(revenue)", "10,40"); strings.Contains(notices, "assumed_fiscal_year") {
		t.Errorf("the fiscal year is assumed: %q", notices)
	}

	exported := must(t, "export", "-addr", addr, "-table", "changed", "-format", "csv")
	if !strings.Contains(exported, ",6,,10\n") || !strings.Contains(exported, ",12,2023-01-01,\n") {
		t.Errorf("the export lacks a fiscal year end:\n%s", exported)
	}
	other := start(t, t.TempDir()).addrs["native"]
	must(t, "import", "-addr", other, "-create", "-table", "changed", fileIn(t, t.TempDir(), "back.csv", exported))
	if again := must(t, "export", "-addr", other, "-table", "changed", "-format", "csv"); again != exported {
		t.Errorf("imported again it is\n%s\nwant\n%s", again, exported)
	}
}
