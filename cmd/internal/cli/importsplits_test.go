package cli

import (
	"encoding/json"
	"fmt"
	"path/filepath"
	"strings"
	"testing"
)

// splitFacts are the filings of a company that splits 10 for 1 on 2024-06-10, as lines of concept,
// unit, start, end, value, form and filing day. The 10-K/A repeats the old EPS.
const splitFacts = `EPS USD/shares 2023-01-01 2023-03-31 10 10-Q 2023-05-01
EPS USD/shares 2023-04-01 2023-06-30 10 10-Q 2023-08-01
EPS USD/shares 2023-01-01 2023-06-30 20 10-Q 2023-08-01
EPS USD/shares 2023-07-01 2023-09-30 10 10-Q 2023-11-01
EPS USD/shares 2023-01-01 2023-12-31 40 10-K 2024-02-15
Assets USD - 2023-12-31 500 10-K 2024-02-15
Stock shares - 2023-12-31 100 10-K 2024-02-15
AveragePerShareCount shares 2023-01-01 2023-12-31 90 10-K 2024-02-15
SharePrice USD/shares 2023-01-01 2023-12-31 70 10-K 2024-02-15
EPS USD/shares 2024-01-01 2024-03-31 10 10-Q 2024-05-01
Bought shares 2024-01-01 2024-03-31 1 10-Q 2024-05-01
EPS USD/shares 2023-01-01 2023-12-31 40.0 10-K/A 2024-07-10
Assets USD - 2023-12-31 490 10-K/A 2024-07-10
EPS USD/shares 2024-04-01 2024-06-30 1 10-Q 2024-08-01
EPS USD/shares 2024-01-01 2024-06-30 2 10-Q 2024-08-01
EPS USD/shares 2023-01-01 2023-06-30 2 10-Q 2024-08-01
Bought shares 2024-01-01 2024-06-30 20 10-Q 2024-08-01
Assets USD - 2023-12-31 480 10-Q 2024-08-01`

// importFacts returns the command that imports lines of splitFacts.
func importFacts(t *testing.T, lines string) string {
	concepts := map[string]map[string]map[string][]any{}
	for line := range strings.Lines(lines) {
		f := strings.Fields(line)
		if concepts[f[0]] == nil {
			concepts[f[0]] = map[string]map[string][]any{"units": {}}
		}
		units := concepts[f[0]]["units"]
		units[f[1]] = append(units[f[1]],
			map[string]any{"start": strings.Trim(f[2], "-"), "end": f[3], "val": json.Number(f[4]), "form": f[5], "filed": f[6]})
	}
	text, err := json.Marshal(map[string]any{"cik": 7, "entityName": "Alder", "facts": map[string]any{"us-gaap": concepts}})
	if err != nil {
		t.Fatal(err)
	}
	return "import " + tempFile(t, "facts.json", string(text)) + " -create -map sec-companyfacts -table "
}

func splitScript(t *testing.T) script {
	s := newScript(t)
	s.pipe("subject,report_date,split\nus:7,2024-06-10,10\n", 0, "import - -create -table px -cadence day")
	return s
}

func (s script) expectAdjustedFacts(table string) {
	s.t.Helper()
	screen := "screen -o csv -table " + table
	for _, day := range []string{"2024-07-01", "2024-07-15", "2024-09-01"} {
		s.ok(screen+" -columns a=ttm(EPS),b=fy(Stock),c=fy(AveragePerShareCount),d=fy(SharePrice) -known-at "+day, ",4,1000,900,7\n")
	}
	s.ok(screen+" -columns report_type,EPS,y=yoy(EPS),Bought,a=fy(Assets)", ",quarter,1,0,,480\n")
}

func TestFactsAreAdjustedFromTheirFilingDay(t *testing.T) {
	s, load := splitScript(t), importFacts(t, splitFacts)
	s.ok(importFacts(t, splitFacts[:strings.Index(splitFacts, "EPS USD/shares 2024")])+"t", "!warning")
	s.ok("catalog set -table t -splits px.split")
	s.ok(load+"t", " 0 changed", "!warning")
	for _, flag := range []string{"", "-replace", "-mirror"} {
		s.ok(load+"t "+flag, "(0 new, 0 changed", "!warning")
		s.expectAdjustedFacts("t")
	}
	for _, id := range []string{"SharePrice", "AveragePerShareCount"} {
		s.pipe("", 1, "screen -table t -columns a=ttm("+id+")", "a ratio")
	}
}

func TestFactsInAnOlderTableWarnUntilItIsRepaired(t *testing.T) {
	s, load := splitScript(t), importFacts(t, splitFacts)
	for table, flag := range map[string]string{"imported": "", "mirrored": " -mirror"} {
		s.ok(load + table + flag)
		s.ok("catalog set -table " + table + " -amendments replace -splits px.split Stock=not_shares")
		s.ok(load+table+flag, "does not merge amendments", "Stock=stock,shares")
		s.ok("screen -o csv -columns a=fy(EPS),Bought -table "+table, ",40,19\n")
		s.ok("catalog set -table " + table + " -amendments merge Stock=stock,shares")
		s.ok(load+table+flag, "!warning", " 4 changed")
		s.expectAdjustedFacts(table)
	}
}

func TestAnExportKeepsAdjustedValues(t *testing.T) {
	s, dir := splitScript(t), t.TempDir()
	s.ok(importFacts(t, splitFacts) + "t")
	early := filepath.Join(dir, "early.csv")
	s.ok("catalog set -table t EPS=not_per_share")
	s.ok("export -table t " + early)
	s.ok("import "+early+" -table t", "(0 new, 0 changed")
	s.ok("catalog set -table t -splits px.split EPS=per_share")
	s.expectAdjustedFacts("t")
	for _, format := range []string{"csv", "ndjson", "parquet"} {
		file := filepath.Join(dir, "t."+format) + " -catalog " + filepath.Join(dir, "t.json")
		s.ok("export -table t "+file, "!warning")
		s.ok("import "+file+" -create -table "+format, "!warning")
		s.expectAdjustedFacts(format)
		s.ok("import "+file+" -create -mirror -table t", "(0 new, 0 changed")
	}
	s.ok("export -table t -superseded=false -ids EPS", ",40\n", "!warning")
}

// An export that is imported without its catalog has such rows.
func TestOneHiddenValueOfAWideFileWarns(t *testing.T) {
	header, values := "subject,report_date,declare_date,eps", strings.Repeat(",1", 64)
	for i := range 64 {
		header += fmt.Sprint(",v", i)
	}
	s := newScript(t)
	s.pipe(header+"\nB,2023,2024-02-01,8"+values+"\n", 0, "import - -create -table t -amendments replace")
	s.pipe(header+"\nA,2023,2024-02-01,8"+values+"\nA,2023,2024-08-01,"+values+"\n", 0, "import - -table t", "-amendments merge")
}

func TestChangesOnlyKeepsFilingDays(t *testing.T) {
	const rows = "s,d,f,k,v\nus:7,2023,2024-02-01,eps,40\nus:7,2023,2024-02-01,debt,1\nus:7,2023,2024-08-01,debt,2\n"
	s := splitScript(t)
	load := "import - -create -table t -map " + tempFile(t, "m.ini", "[file]\nindicator = k\nvalue = v\n[subject]\ncolumn = s\n"+
		"[report_date]\ncolumn = d\n[declare_date]\ncolumn = f\nchanges_only = yes\n[indicators]\n* = *\n")
	s.pipe(rows, 0, load, "!warning")
	s.ok("catalog set -table t -splits px.split eps=per_share")
	s.ok("screen -o csv -table t -columns eps,debt", ",4,2\n")
	s.ok("catalog set -table t -amendments replace")
	s.pipe(rows, 0, load, "does not merge amendments")
	s.ok("screen -o csv -table t -columns eps,debt", ",40,2\n")
}

func TestOnlyACompanyThatFilesForm20FIsNamed(t *testing.T) {
	s := newScript(t)
	const earlier = "EarningsPerShareDiluted USD/shares 2022-01-01 2022-12-31 1 20-F 2023-03-01\n"
	const later = "EarningsPerShareDiluted USD/shares 2023-01-01 2023-12-31 1 "
	s.ok(importFacts(t, earlier+later+"20-F/A 2024-03-01")+"foreign", "warning: the company files form 20-F")
	s.ok(importFacts(t, earlier+later+"10-K 2024-03-01")+"moved", "!20-F")
	s.ok(importFacts(t, "Assets USD - 2023-12-31 480 20-F 2024-03-01")+"amounts", "!20-F")
}

func TestARetentionKeepsSplits(t *testing.T) {
	const bars = "subject,report_date,close,split\nA,2024-03-14,160,\nA,2024-03-15,40,4\nA,2024-03-18,40,1\nA,2024-05-31,40,\n" +
		"A,2024-06-03,40,\nA,2024-07-01,40,\nA,2024-08-01,40,\nA,2024-08-29,40,\nA,2024-08-30,40,\n"
	s, file := newScript(t), tempFile(t, "px.csv", bars)
	s.ok("import -create -table px -cadence day " + file)
	s.pipe("subject,report_date,declare_date,eps\nA,2023-12-31,2024-02-01,8\n", 0, "import - -create -table fin")
	s.ok("catalog set -table px -splits px.split close=per_share")
	s.ok("catalog set -table fin -splits px.split eps=per_share")
	s.ok("catalog set -table px -keep 90d -yes", "!warning")
	expect := func(table string) {
		t.Helper()
		s.ok("screen -o csv -table px -columns pe=close/fin.eps", "A,A,20\n")
		s.ok("export -table "+table, "A,2024-03-15,", ",,4\n", "!2024-03-14", "!2024-03-18")
	}
	expect("px")
	for _, flag := range []string{"", " -mirror"} {
		s.ok("import -table px " + file + flag)
		expect("px")
	}
	exported := filepath.Join(t.TempDir(), "px.parquet")
	s.ok("export -table px " + exported)
	s.ok("import -create -table copy "+exported, "!warning")
	expect("copy")
}

func TestARetentionKeepsASplitThatACorrectionInherits(t *testing.T) {
	s := newScript(t)
	s.pipe("subject,report_date,declare_date,close,split\nA,2024-03-14,2024-03-14,160,\nA,2024-03-15,2024-03-15,40,4\n"+
		"A,2024-03-15,2024-03-20,41,\nA,2024-08-30,2024-08-30,40,\n", 0, "import - -create -table px -cadence day")
	s.ok("catalog set -table px -splits px.split -amendments merge close=per_share")
	s.ok("catalog set -table px -keep 90d -yes")
	s.ok("export -table px", "A,2024-03-15,", ",,4\n", "!2024-03-14")
}

func TestAnImportMakesTheSettingsThatASplitShows(t *testing.T) {
	const before, after = "A,2024-03-13,160,10,\nA,2024-03-14,160,10,\n", "A,2024-03-15,40,40,4\nA,2024-03-18,40,40,\n"
	const header = "subject,report_date,close,volume,split\n"
	t.Run("in the file that creates the table", func(t *testing.T) {
		s, copied := newScript(t), filepath.Join(t.TempDir(), "px.csv")
		s.pipe(header+before+after, 0, "import - -create -table px", "-splits px.split close=per_share volume=shares", "!warning")
		s.ok("export -table px " + copied)
		s.ok("import -create -table copy "+copied, "-splits copy.split")
		for _, table := range []string{"px", "copy"} {
			s.ok("panel -dates 2024-03-15 -columns p=max(close,2d) -table "+table, "A,2024-03-15,40\n")
		}
	})
	t.Run("in an update", func(t *testing.T) {
		s := newScript(t)
		s.pipe(header+before, 0, "import - -create -table px", "!per_share")
		s.pipe(header+after, 0, "import - -table px", "close=per_share")
	})
	t.Run("in another table, before or after its bars", func(t *testing.T) {
		s := newScript(t)
		const bars = "subject,report_date,close\nA,2024-03-13,160\nA,2024-03-14,160\nA,2024-03-15,40\nA,2024-03-18,40\n"
		s.pipe(bars, 0, "import - -create -table early", "!per_share")
		s.pipe("subject,report_date,ratio\nA,2024-03-15,4\n", 0, "import - -create -table actions -cadence day", "table early:", "-splits actions.ratio")
		s.pipe(bars, 0, "import - -create -table late", "table late:", "-splits actions.ratio close=per_share")
	})
	t.Run("but clears the flags of adjusted prices", func(t *testing.T) {
		s := newScript(t)
		s.pipe(header+before, 0, "import - -create -table px")
		s.ok("catalog set -table px -splits px.split close=per_share volume=shares")
		s.pipe(header+strings.ReplaceAll(before, "160,10", "40,40")+after, 0, "import - -table px", "close=not_per_share volume=not_shares", "!warning")
		s.ok("panel -dates 2024-03-15 -columns p=min(close,2d) -table px", "A,2024-03-15,40\n")
	})
}
