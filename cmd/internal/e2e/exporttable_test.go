package e2e_test

import (
	"path/filepath"
	"strings"
	"testing"
)

// TestExportHasOnlySubjectsOfItsTable writes one of two tables whose subjects differ, in both
// forms, and reads it back; reports whose indicators were deleted are in it too.
func TestExportHasOnlySubjectsOfItsTable(t *testing.T) {
	node, dir := start(t, t.TempDir()), t.TempDir()
	native := node.addrs["native"]
	must(t, "import", "-addr", native, fileIn(t, dir, "f.csv", "subject,report_date,topics,1001\nF,2023-12-31,t,1\nBOTH,2023-12-31,t,2\n"))
	must(t, "import", "-addr", native, "-create", "-table", "ops", fileIn(t, dir, "o.csv", "subject,report_date,uptime\nO,2023-12-31,3\nBOTH,2023-12-31,4\n"))
	must(t, "import", "-addr", native, fileIn(t, dir, "n.csv", "subject,name\nNONE,no report\n"))
	subjects := func(args ...string) string {
		var keys []string
		for _, row := range strings.Split(strings.TrimSpace(must(t, append([]string{"export", "-addr", native, "-format", "csv"}, args...)...)), "\n")[1:] {
			key, _, _ := strings.Cut(row, ",")
			keys = append(keys, key)
		}
		return strings.Join(keys, " ")
	}
	for _, c := range []struct {
		want string
		args []string
	}{
		{"BOTH F", nil}, {"BOTH F", []string{"-table", "finance"}}, {"BOTH O", []string{"-table", "ops"}},
		{"BOTH F NONE O", []string{"-table", "ops", "-all-subjects"}},
	} {
		if got := subjects(c.args...); got != c.want {
			t.Errorf("export %q has %s, want %s", c.args, got, c.want)
		}
	}
	lines := must(t, "export", "-addr", native, "-table", "ops", "-format", "ndjson")
	if strings.Count(lines, "\n") != 2 || strings.Contains(lines, `"F"`) || !strings.Contains(lines, `"uptime":3`) {
		t.Errorf("the NDJSON is %s", lines)
	}
	file := filepath.Join(dir, "ops.ndjson.gz")
	must(t, "export", "-addr", native, "-table", "ops", file)
	other := start(t, t.TempDir()).addrs["native"]
	must(t, "import", "-addr", other, "-create", "-table", "ops", file)
	if back := must(t, "export", "-addr", other, "-table", "ops", "-format", "ndjson"); back != lines {
		t.Errorf("read back it is %s, was %s", back, lines)
	}
	must(t, "delete", "-addr", native, "-table", "ops", "-indicator", "uptime", "-yes")
	if got := subjects("-table", "ops"); got != "BOTH O" {
		t.Errorf("without an indicator the export has %q", got)
	}
}

// TestBenchIgnoresDeletedIndicators loads a node of whose first table an indicator was deleted,
// over both transports.
func TestBenchIgnoresDeletedIndicators(t *testing.T) {
	node := start(t, t.TempDir())
	must(t, "import", "-addr", node.addrs["native"], market(t, 50))
	must(t, "catalog", "delete", "-addr", node.addrs["native"], "-formula", "profit_margin,profit_ttm")
	must(t, "delete", "-addr", node.addrs["native"], "-table", "1", "-indicator", "net_profit", "-yes")
	for _, addr := range []string{"kama://" + node.addrs["native"], "http://" + node.addrs["http"]} {
		status, out, errs := run(t, "bench", "-quiet", "-addr", addr, "-requests", "200", "-conns", "2")
		if status != 0 || strings.Contains(out+errs, "failed") && !strings.Contains(out, " 0 failed") {
			t.Errorf("%s: status %d\n%s%s", addr, status, out, errs)
		}
		if !strings.HasPrefix(out, "Connections: 2, pipeline depth: 16\n") {
			t.Errorf("%s: bench does not begin with its connections and pipeline depth:\n%s", addr, out)
		}
	}
}
