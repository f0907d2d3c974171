package cli

import (
	"bytes"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"
)

// script runs commands against one node or data directory.
type script struct {
	t   *testing.T
	env []string
}

func newScript(t *testing.T) script {
	return script{t, []string{addrVariable + "=" + openMarket(t).Addr().String()}}
}

// pipe runs a command line with an input, and checks its status and its output with the errors.
// Each of want must be in it, or with a leading ! must not.
func (s script) pipe(input string, status int, line string, want ...string) {
	s.t.Helper()
	var out bytes.Buffer
	got := Main(strings.Fields(line), Streams{In: strings.NewReader(input), Out: &out, Err: &out, Env: s.env})
	for _, text := range want {
		if unwanted, not := strings.CutPrefix(text, "!"); strings.Contains(out.String(), unwanted) == not {
			s.t.Errorf("%s: want %q in:\n%s", line, text, &out)
		}
	}
	if got != status {
		s.t.Fatalf("%s: status %d, want %d:\n%s", line, got, status, &out)
	}
}

func (s script) ok(line string, want ...string) {
	s.t.Helper()
	s.pipe("", 0, line, want...)
}

func TestDefaultReportTypesChooseAmongSeveral(t *testing.T) {
	s := newScript(t)
	load := func(file, flags string, want ...string) {
		t.Helper()
		s.ok("import "+mappedFile(t, file)+" -create -table t"+file[:2]+" "+flags, want...)
	}
	load("09_tushare_before_adjustment.csv", "-map tushare", "report types ytd_adjusted,ytd,ytd_before_adjustment", "!warning")
	s.ok("screen -o csv -table t09 -columns report_type,revenue", ",ytd,650\n")
	s.ok(`screen -o csv -table t09 report_type="ytd" -columns revenue`, ",650\n")
	s.ok("query recent -o csv -table t09 -subjects 000909.SZ -ids revenue -report-type ytd_before_adjustment", ",700\n")
	s.ok("export -table t09", ",650\n", ",700\n")

	load("10_consolidated_and_parent.csv", "-subject Stkcd -date Accper -report-type Typrep -report-types B,A", "report types B,A")
	s.ok("screen -o csv -table t10 -columns report_type,revenue", ",B,30\n")
	s.ok("catalog set -table t10 -report-types A,B", "report types A,B")
	s.ok("screen -o csv -table t10 -columns report_type,revenue", ",A,900\n")
	s.ok("query period -o csv -table t10 -subjects 000910 -ids revenue", ",900\n", "!,30\n")
	s.ok("catalog set -table t10 -report-types a", `has no report of the type "a"`)
	s.ok("catalog set -table t10 -report-types none", "!report types")
	s.ok("screen -o csv -table t10 -columns report_type,revenue", ",B,30\n")

	load("40_tushare_adjusted_base.csv", "-map tushare", "!warning")
	s.ok("screen -o csv -table t40 -columns y=round(yoy(revenue),9)", ",0.2\n")
	s.ok("screen -o csv -table t40 -at 2023-03-31 -known-at latest -columns report_type,revenue", ",ytd_adjusted,125\n")
	s.ok("screen -o csv -table t40 -known-at 2023-12-31 -columns report_type,revenue", ",ytd,100\n")

	load("41_tushare_single_quarters.csv", "-map tushare", "2 skipped")
	s.ok("screen -o csv -table t41 -columns report_type,s=sq(revenue)", ",ytd,120\n", "!000941")

	const header = "ts_code,ann_date,end_date,report_type,revenue\n"
	s.pipe(header+"A,20240426,20240331,2,100\n", 1, "import - -create -table single -map tushare", "skips all 1 rows", "the kind flow")

	// The mapping's types would hide all of this file.
	s.pipe(header+"A,20240426,20240331,6,100\n", 0, "import - -create -table parent -map tushare", "!report types")
	s.ok("screen -o csv -table parent -columns revenue", ",100\n")
}

func TestAmendmentsHideOrInheritValues(t *testing.T) {
	const header, warning = "subject,report_date,declare_date,", "a later declaration hides the values"
	s := newScript(t)
	s.ok("import "+mappedFile(t, "43_partial_restatement.csv")+" -create -table t -amendments replace", "!warning")
	s.pipe(header+"revenue,profit\nus:PR1,2023-12-31,2024-04-01,100,9\n", 0, "import - -table t", "!warning")
	s.pipe(header+"profit\nus:PR1,2023-12-31,2024-06-01,8\n", 0, "import - -table t", warning, "us:PR1, report_date 2023-12-31, declare_date 2024-06-01")
	s.ok("screen -o csv -table t -columns revenue,profit", ",,8\n")
	s.ok("catalog set -table t -amendments merge", "amendments merge")
	s.ok("screen -o csv -table t -columns revenue,profit", ",100,8\n")
	s.pipe(header+"revenue\nus:PR1,2023-12-31,2024-05-01,101\n", 0, "import - -table t", "!warning")
	s.ok("screen -o csv -table t -columns revenue,profit", ",101,8\n")
	s.ok("screen -o csv -table t -columns revenue,profit -known-at 2024-05-31", ",101,9\n")
	s.ok("delete -table t -declared-from 2024-04-01 -declared-to 2024-05-01 -yes", "deleted 2 reports with 3 values")
	s.ok("screen -o csv -table t -columns revenue,profit", ",100,8\n")
	s.pipe(header+"a,b\nB,2023,2024-06-01,1,2\n", 0, "import - -create -table infile -amendments replace")
	s.pipe(header+"a,b\nA,2023,2024-06-01,,2\nA,2023,2024-03-01,1,1\n", 0, "import - -table infile", warning, "declare_date 2024-06-01")
}

// dailyRows returns a file with a report for each subject and day, ordered by day.
func dailyRows(subjects int, first string, days, step int) string {
	from, _ := time.Parse(time.DateOnly, first)
	var rows strings.Builder
	rows.WriteString("subject,report_date,close\n")
	for day := range days {
		for subject := range subjects {
			fmt.Fprintf(&rows, "s%d,%s,%d\n", subject, from.AddDate(0, 0, day*step).Format(time.DateOnly), day)
		}
	}
	return rows.String()
}

func TestImportInfersTheCadenceOfANewTable(t *testing.T) {
	s := newScript(t)
	for i, tt := range []struct{ rows, flags, want string }{
		{dailyRows(2, "2024-01-01", 5, 1), "", "day"}, {dailyRows(2, "2024-01-31", 5, 30), "", "month"},
		{dailyRows(2, "2023-03-31", 5, 91), "", "quarter"}, {dailyRows(2, "2020-12-31", 3, 365), "", "quarter"},
		{dailyRows(4_200, "2024-01-01", 2, 1), "", "day"}, // the first batch has one date
		{dailyRows(2, "2024-01-01", 5, 1), "-cadence month", "month"}, {dailyRows(2, "2024-01-01", 1, 1), "", "quarter"},
	} {
		s.pipe(tt.rows, 0, fmt.Sprintf("import - -create -table t%d %s", i, tt.flags), fmt.Sprintf("new table t%d: cadence %s", i, tt.want))
		s.ok("catalog list -o csv", fmt.Sprintf(",t%d,,%s,", i, tt.want))
	}
	s.pipe(dailyRows(2, "2024-01-01", 5, 1), 0, "import - -create -table t2", "!new table")
	s.ok("catalog list -o csv", ",t2,,quarter,")
}

func TestRetentionCountsAsksAndDrops(t *testing.T) {
	s := newScript(t)
	s.pipe(dailyRows(1_100, "2024-01-01", 4, 10), 0, "import - -create -table px -cadence day") // more subjects than one entry drops
	s.ok("catalog set -table px -keep 25d -dry-run", "would drop 1100 reports of 1100 subjects: those before 2024-01-06", "newest report, of 2024-01-31")
	s.pipe("", 2, "catalog set -table px -keep 25d", "confirm with -yes")
	s.pipe("catalog set -table px -keep 25d\n", 2, "shell", "confirm with -yes")
	s.ok("catalog list -o csv", "!25d")
	s.ok("catalog set -table px -keep 25d -yes", "dropped the reports before 2024-01-06", "keep 25d")
	s.ok("delete -table px -all -dry-run", "would delete 3300 reports")

	file := tempFile(t, "more.csv", dailyRows(1, "2024-01-01", 37, 1))
	s.ok("import "+file+" -table px -dry-run", "11 of these reports are not kept: they are before 2024-01-12")
	s.ok("import "+file+" -table px", "11 of these reports are not kept")
	s.ok("delete -table px -all -dry-run", fmt.Sprintf("would delete %d reports", 2*1099+26))

	typo := "subject,report_date,close\ns1,2024-02-07,1\ns2,2042-02-07,1\n"
	s.pipe("", 1, "import "+tempFile(t, "typo.csv", typo)+" -table px", "nothing was written: report_date 2042-02-07 is far ahead")
	s.pipe(typo, 1, "import - -table px", "report_date 2042-02-07 is far ahead")
	s.ok("delete -table px -all -dry-run", fmt.Sprintf("would delete %d reports", 2*1099+26))
	s.pipe("catalog set -table px -keep none\ncatalog list\n", 0, "shell", "!25d", "px")
}

func TestRetentionAsksBeforeItDropsThePriceBesideASplit(t *testing.T) {
	s := newScript(t)
	s.pipe("subject,report_date,close,split\na,2024-06-03,25,4\na,2024-06-05,25,\n", 0, "import - -create -table px -cadence day")
	s.pipe("subject,report_date,declare_date,eps\na,2023-12-31,2024-02-01,8\n", 0, "import - -create -table fin")
	s.ok("catalog set -table fin -splits px.split eps=per_share", "!warning")
	s.pipe("", 2, "catalog set -table px -keep 1d", "would drop 1 values", "confirm with -yes")
	s.ok("catalog set -table px -keep 1d -yes", "!warning")
	s.ok("query period -o csv -table fin -subjects a -ids eps -adjusted", ",2\n")
}

func TestSettingsSurviveExportAndOfflineImports(t *testing.T) {
	s, dir := newScript(t), t.TempDir()
	rows, about, db := filepath.Join(dir, "rows.csv"), filepath.Join(dir, "about.json"), filepath.Join(dir, "db")
	s.pipe(dailyRows(1_100, "2024-01-01", 2, 10), 0, "import - -create -table px -cadence day")
	s.ok("catalog set -table px -keep 15d -report-types 0408 -amendments merge -splits close close=stock,per_share", "close: stock, per_share")
	s.ok("export -table px " + rows + " -catalog " + about)
	s.ok("import "+rows+" -db "+db+" -create -table px -catalog "+about, "cadence day, keep 15d, report types 0408, amendments merge, splits px.close")
	s.pipe(dailyRows(1, "2024-01-21", 1, 1), 0, "import - -table px -db "+db)
	again := filepath.Join(dir, "again.json")
	s.ok("export -table px -db "+db+" -catalog "+again, "!2024-01-01", "2024-01-11", "2024-01-21")
	want, _ := os.ReadFile(about)
	if got, err := os.ReadFile(again); err != nil || !bytes.Equal(got, want) || !bytes.Contains(got, []byte("per_share")) {
		t.Errorf("the copy is described as %s, %v; want %s", got, err, want)
	}
	load := "import " + rows + " -db " + filepath.Join(dir, "other") + " -create -table "
	s.ok(load+"copy -catalog "+about, "keep 15d", "splits copy.close", "!warning")
	foreign := tempFile(t, "foreign.json", strings.Replace(string(want), "px.close", "absent.close", 1))
	s.ok(load+"dependent -catalog "+foreign, "keep 15d", `set this later with kamaitachi catalog set: splits:`)
}

func TestSharesAreSetByMappingsExportsAndCatalogSet(t *testing.T) {
	const rows = "subject,report_date,close,volume\nA,2024-01-01,2,3\n"
	s, file := newScript(t), filepath.Join(t.TempDir(), "px.parquet")
	s.pipe(rows, 0, "import - -create -table px -map "+tempFile(t, "map.ini", "[kinds]\nvol* = flow, shares\n"))
	s.ok("export -table px " + file)
	s.ok("catalog set -table px volume=not_shares", "volume: flow\n")
	s.ok("catalog list -o csv", "!volume")
	s.ok("import -create -table px "+file, "the kind of volume", "flow,shares")
	s.ok("import -create -table copy " + file)
	s.ok("catalog list -o csv", ",,everywhere,volume,")
	s.ok("catalog set -table copy volume=per_share close=shares", "volume: flow, per_share", "close: none, shares")
	s.ok("catalog list -o csv", ",volume,everywhere,close,")
}

func TestPlacementIsSetByImportAndCatalogSet(t *testing.T) {
	const rows = "subject,report_date,close\nA,2024-01-01,2\n"
	s, mapping := newScript(t), filepath.Join(t.TempDir(), "map.ini")
	s.pipe(rows, 0, "import - -create -table px -placement split", "placement split")
	s.ok("catalog list -o csv", "per_share,placement,shares,market_zone,local_midnights,rows_table,overdue,forecasts\n", ",split,")
	s.pipe(rows, 0, "import - -table px -placement split")
	s.pipe(rows, 1, "import - -table px -placement everywhere", "catalog set -table px -placement everywhere")
	s.ok("catalog set -table px -placement everywhere", "!placement")
	s.ok("catalog list -o csv", "!,split,")
	s.ok("catalog set -table px -placement split", "placement split")
	s.pipe("", 2, "catalog set -table px -placement sharded", "everywhere or split")
	s.pipe(rows, 2, "import - -create -table other -placement sharded", "everywhere or split")
	if err := os.WriteFile(mapping, []byte("[table]\nplacement = split\n"), 0o600); err != nil {
		t.Fatal(err)
	}
	s.pipe(rows, 0, "import - -create -table mapped -map "+mapping, "placement split")
	s.pipe(rows, 0, "import - -create -table whole -placement everywhere -map "+mapping, "!placement")
}

func TestCatalogSetNamesTheCause(t *testing.T) {
	s := newScript(t)
	s.pipe("subject,report_date,split\nA,2024-01-01,2\n", 0, "import - -create -table px")
	for flags, want := range map[string]string{
		"-keep 10": "such as 90d", "-keep 0y": "positive", "-report-types a,a": "listed twice", "-report-types a,": "it is empty",
		"-amendments mix": "replace or merge", "profit=per_share,not_per_share": "one of each",
	} {
		s.pipe("", 2, "catalog set "+flags, want)
	}
	for flags, want := range map[string]string{"-splits py.split": `unknown table "py"`, "-splits px.splt": `unknown indicator "splt"`, "-splits px.": "TABLE.INDICATOR"} {
		s.pipe("", 1, "catalog set "+flags, want)
	}
	s.ok("catalog set -splits 2.split", "splits px.split")
	for _, what := range []string{"-whole-table px", "-table px -indicator split"} {
		s.pipe("", 1, "delete -yes "+what, `table "finance" takes its split ratios from px.split`)
	}
	s.ok("catalog set -splits none", "!splits")
	s.ok("delete -yes -whole-table px")
}
