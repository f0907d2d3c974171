package e2e_test

import (
	"path/filepath"
	"testing"
)

// TestAnExportMakesTheSameTableElsewhere exports a table with everything that the catalog, subjects
// and reports can have, imports it into an empty node, and compares what both nodes say: the
// catalog, the subjects with their history, and every declaration.
func TestAnExportMakesTheSameTableElsewhere(t *testing.T) {
	t.Parallel()
	node, dir := start(t, t.TempDir()), t.TempDir()
	native := node.addrs["native"]
	if status, said := ask(t, node.addrs["http"], "POST /api/v2/tables", `[{"name":"world","default_report_type":"year","series":"year:12m, half:6m","cadence":"month","indicators":[`+
		`{"id":"gdp","code":"1","title":"国内生产总值, \"nominal\"","unit":"USD bn","kind":"flow"},{"id":"people","title":"population","unit":"m","kind":"stock"},`+
		`{"id":"never","unit":"without any value"},{"id":"-x","kind":"ratio"}]}]`); status != "" {
		t.Fatal(said)
	}
	must(t, "import", "-addr", native, "-table", "world", fileIn(t, dir, "world.csv",
		"subject,report_date,report_type,declare_date,period,year,name,status,listing_date,category,topics,fiscal_year_end,effective,tag.region,gdp,people,'-x\n"+
			"c:FR,2022,year,2023-03-01,fy,2022,'=France,on,1957,country,europe;'g7,9,,west;south,2796.3,68.1,-0.1\n"+
			"c:FR,2022,year,2024-03-01,fy,2022,,,,,,,,,2802.1,,1e-7\nc:FR,2021-06-30T12:00:01Z,half,,,1999,,,,,,,,,0.1,,\n"+
			"c:FR,,,,,,French Republic,,,,;,,2023-07-01,,,,\nc:PL,2022,,,,,Poland,,,,europe,,,east,695.7,36.8,\nc:XX,,,,,,Nowhere,,,,europe,,,,,,\n"))
	said := func(n *process) (all [4]string) {
		for i, what := range []string{"GET /api/v2/tables", "GET /api/v2/subjects?history=true"} {
			_, all[i] = ask(t, n.addrs["http"], what, "")
		}
		all[2] = must(t, "export", "-addr", n.addrs["native"], "-table", "world", "-all-subjects", "-format", "ndjson")
		all[3] = must(t, "query", "period", "-addr", n.addrs["native"], "-table", "world", "-subjects", "c:FR,c:PL", "-ids", "1,people,-x", "-superseded", "-o", "json")
		return all
	}
	want := said(node)
	catalog := filepath.Join(dir, "catalog.json")
	for _, name := range []string{"out.csv.gz", "out.ndjson", "out.parquet"} {
		out, other := filepath.Join(dir, name), start(t, t.TempDir())
		about := []string{"-catalog", catalog}
		must(t, append([]string{"export", "-addr", native, "-table", "world", "-all-subjects", out}, about...)...)
		if name == "out.parquet" {
			about = nil // it is in the file
		}
		must(t, append([]string{"import", "-addr", other.addrs["native"], "-table", "world", "-create", out}, about...)...)
		got := said(other)
		for i := range want {
			if got[i] != want[i] {
				t.Errorf("%s: imported elsewhere it is\n%s\nand was\n%s", name, got[i], want[i])
			}
		}
	}
	if status, _, errs := run(t, "import", "-addr", native, "-catalog", catalog, filepath.Join(dir, "out.ndjson")); status != 2 {
		t.Errorf("-catalog without -create: status %d, %s", status, errs)
	}
}
