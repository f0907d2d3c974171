package cli

import (
	"fmt"
	"path/filepath"
	"slices"
	"strings"
	"testing"
)

func TestLocalMidnightUpdatesTheReportAtItsInstant(t *testing.T) {
	const header = "subject,report_date,declare_date,x\n"
	onlineAndOffline(t, func(t *testing.T, target importTarget) {
		for i, c := range []struct{ stored, file, flags, want string }{
			{"A,2023-01-05T05:00:00Z,,1", "A,2023-01-05 00:00:00-05:00,,2 | A,2023-01-06 00:00:00-05:00,,3", "", "2023-01-05T05:00:00Z=2 2023-01-06=3"},
			{"A,2023-01-04T15:00:00Z,,1", "A,2023-01-05T00:00:00+09:00,,2", "-check", "2023-01-04T15:00:00Z=2"},
			{"A,2023-01-04T15:00:00Z,,1", "A,2023-01-05T00:00:00+09:00,,2", "-mirror", "2023-01-04T15:00:00Z=2"},
			{"A,2023-01-04T15:00:00Z,,1", "A,2023-01-05T00:00:00+09:00,,2", "-indicator =x -value x", "2023-01-04T15:00:00Z=2"},
			{"A,2023-01-04T15:00:00Z,,1", "A,1672844400,,2", "-time-zone Asia/Tokyo", "2023-01-04T15:00:00Z=2"},
			{"A,2023-01-04T15:00:00Z,,1", "A,05.01.2023T00:00+09:00,,2", "-date-layout DD.MM.YYYYThh:mmZ", "2023-01-04T15:00:00Z=2"},
			{"A,2022,2023-01-05T05:00:00Z,1", "A,2022,2023-01-05T00:00:00-05:00,2", "", "2022-12-31=2"},
			{"A,2023-01-04T15:00:00Z,,1 | A,2023-01-05,,1", "A,2023-01-05T00:00:00+09:00,,2", "", "2023-01-04T15:00:00Z=2 2023-01-05=2"},
			{"A,2023-01-05,,1 | A,2023-01-05T04:00:00Z,,1 | A,2023-01-05T05:00:00Z,,1", "A,2023-01-05T00:00:00-05:00,,2", "",
				"2023-01-05=1 2023-01-05T04:00:00Z=1 2023-01-05T05:00:00Z=2"},
			{"A,2023-01-05T04:00:00Z,,1", "A,2023-01-05T00:00:00-05:00,,2", "-duplicates keep", "2023-01-05=2 2023-01-05T04:00:00Z=1"},
			{"A,2023-01-05T05:00:00Z,,1", "A,2023-01-05,,2", "-time-zone America/New_York -duplicates keep", "2023-01-05=2 2023-01-05T05:00:00Z=1"},
		} {
			table := fmt.Sprint("t", i)
			for _, step := range [][2]string{{c.stored, "-create"}, {c.file, c.flags}} {
				target.output(header+strings.ReplaceAll(step[0], " | ", "\n")+"\n", 0, "", strings.Fields("import - -table "+table+" "+step[1])...)
			}
			if got := datesAndValues(target.output("", 0, "", "export", "-table", table)); got != c.want {
				t.Errorf("%s, then %s %s: %s, want %s", c.stored, c.file, c.flags, got, c.want)
			}
		}
	})
}

// datesAndValues returns the report date and last column of subject A's rows in an export.
func datesAndValues(export string) string {
	var rows []string
	for line := range strings.Lines(export) {
		if fields := strings.Split(strings.TrimSpace(line), ","); fields[0] == "A" {
			rows = append(rows, fields[1]+"="+fields[len(fields)-1])
		}
	}
	slices.Sort(rows)
	return strings.Join(rows, " ")
}

func TestTypedTimesWithoutAZoneAreUTCWithAWarning(t *testing.T) {
	s := newScript(t)
	for _, format := range []string{"parquet", "xlsx"} {
		line := "import ../../../ingest/formats/files/testdata/typed/z_local." + format + " -create -table " + format
		s.ok(line, "warning: times without a zone", "-time-zone")
		s.ok("export -table "+format, "2024-03-01T20:00:00Z")
		s.ok(line+" -time-zone UTC", "!warning", "1 unchanged")
	}
}

func TestCellsWithUnitsSeparatorsAndFooters(t *testing.T) {
	s := newScript(t)
	for i, c := range []struct{ rows, flags, says, want string }{ // an empty want is a rejection
		{"2023,,45 bp|2024,,1.5%", "-percent fraction", "!flags", "0.0045 0.015"},
		{"2023,,(45bps)|2024,,1.5%", "-percent number", "!flags", "-0.45 1.5"},
		{"2023,,-2.5 BP|2024,,3‰", "", "!flags", "-0.00025 0.003"},
		{"2023,,45 bp|2024,,4 p", "-suffix flags", "!flags", "45 4"},
		{"2023,,45 bp|2024,,: c", "", "!flags", "45 "},
		{"2023,,1|2024,,3 pc", "", `"3 pc"`, ""},
		{"2023,,1|2024,,3 pc", "-indicator =x -value x", `"3 pc"`, ""},
		{"2023,,1|2024,,3 pc", "-mirror", `"3 pc"`, ""},

		{`2023,"9,41M",104.250|2024,"-0,37%",98.730`, "", `"9,41M"`, "104250 98730"},
		{`2023,0.25,"1,234"|2024,,5`, "", "-decimal", "1234 5"},
		{`2023,"9,41M",104.250|2024,,98.73`, "", "!-decimal", "104.25 98.73"},
		{`2023,"9,41M",104.250|2024,0.25,98.730`, "", "!-decimal", "104.25 98.73"},
		{`2023,"1,2",104.250|2024,3,98.730`, "", "suggests another decimal", "104.25 98.73"},
		{`2023,"12,15",104.250|2024,see note,98.730`, "", "!-decimal", "104.25 98.73"},
		{`2023,"9,41M",104.250|2024,,98.730`, "-decimal .", "!-decimal", "104.25 98.73"},

		{"2023,,1|2024,,2|Source: a vendor", "-skip notes", "1 skipped", "1 2"},
		{"2023,,1|2024,,2|1) provisional,,|,note,|,,note|Source:,a,vendor|Total,,3", "-skip notes", "5 skipped", "1 2"},
		{"2023,,1|2024,,2|Source: a vendor", "", "-skip notes", ""},
		{`2023,,1|2024,,2|Note: a, b, c, d|,,,,note|Source: "X" ltd`, "-skip notes", "3 skipped", "1 2"},
		{"2023,,1|Dec 31, 2024,,2", "-skip notes", "number of fields", ""},
		{"2023,,1|2O24,,2", "-skip notes", "2O24", ""},
		{"2023,,1|2024Q4,,many", "-skip notes", "many", ""},
	} {
		table, status := fmt.Sprint("t", i), 0
		if c.want == "" {
			status = 1
		}
		s.pipe("day,other,x\n"+strings.ReplaceAll(c.rows, "|", "\n")+"\n", status,
			"import - -create -subject =A -date day -ignore other -table "+table+" "+c.flags, c.says)
		if first, second, ok := strings.Cut(c.want, " "); ok {
			_, export, _ := run(t, s.env, "export", "-table", table)
			if got := datesAndValues(export); got != "2023-12-31="+first+" 2024-12-31="+second {
				t.Errorf("%s %s: %s, want %s", c.rows, c.flags, got, c.want)
			}
		}
	}
	s.pipe("subject,x\nA,1\nSource: a vendor\n", 0, "import - -create -table c -date =2023 -skip notes", "1 skipped")
	path := tempFile(t, "joined.csv", "subject,year,quarter,x\nA,2023,4,1\nSource: a vendor\n")
	if _, out, err := run(t, s.env, "import", path, "-create", "-table", "j", "-date", "year + quarter", "-skip", "notes"); !strings.Contains(out, "1 skipped") {
		t.Error(out, err)
	}
}

func TestAnIdenticalImportCountsNoChangeWhereValuesAreInherited(t *testing.T) {
	const file = "subject,report_date,declare_date,a,b\ns,2023,,1,2\ns,2023,2024-02-01,5,\ns,2023,2024-03-01,,\ns,2023,2024-04-01,5,7\n"
	s := newScript(t)
	s.pipe(file, 0, "import - -table m -create")
	s.ok("catalog set -table m -amendments merge")
	for _, flags := range []string{"", "-dry-run", "-replace", "-mirror"} {
		s.pipe(file, 0, "import - -table m "+flags, " 0 changed, 4 unchanged")
	}
	s.pipe(strings.Replace(file, "5,7", "5,", 1), 0, "import - -table m", " 1 changed, 3 unchanged")
}

func TestAnExportKeepsOrNamesEverySetting(t *testing.T) {
	const rows = "subject,report_date,eps,split\nA,2023,8,2\n"
	s, path := newScript(t), filepath.Join(t.TempDir(), "t.parquet")
	s.pipe(rows, 0, "import - -create -table t -placement split")
	s.ok("catalog set -table t -splits t.split -amendments merge -keep 9y -report-types 0408 -series 0408:12m -cadence month eps=flow,per_share")
	s.ok("export -table t " + path)
	s.pipe(rows, 0, "import - -create -table used -amendments replace")
	s.pipe(rows, 0, "import - -create -table empty")
	s.ok("delete -table empty -all -yes")
	for _, table := range []string{"new", "empty"} {
		s.ok("import "+path+" -create -table "+table, "!in the file, but")
		s.ok("catalog list -o csv", table+",0408:12m,month,9y,0408,merge,"+table+".split,eps,split")
	}
	s.ok("import "+path+" -create -table used", `warning: -splits is "used.split" in the file, but "none"`, "-amendments is", "-keep is",
		"-report-types is", "-series is", "-cadence is", "-placement is", "the kind of eps is")
	s.ok("catalog list -o csv", "used,,quarter,,,replace,,,everywhere")
}

func TestACopyOfATableReadsItself(t *testing.T) {
	s, dir := newScript(t), t.TempDir()
	s.pipe("subject,report_date,close,split\nA,2024-01-02,100,\n", 0, "import - -create -cadence day -table px")
	s.pipe(`tables: {px: {splits: px.split, indicators: {close: {per_share: true}}, formulas: {twice: px.close * 2},
  screens: {cheap: {where: px.close < 60}}}}`, 0, "catalog apply -")
	parquet, csv, catalog := filepath.Join(dir, "px.parquet"), filepath.Join(dir, "px.csv"), filepath.Join(dir, "px.json")
	s.ok("export -table px " + parquet)
	s.ok("export -table px " + csv + " -catalog " + catalog)
	s.ok("catalog delete -table px -screen cheap") // The names of saved screens are unique among all tables.
	for _, c := range [][2]string{{"one", parquet}, {"text", csv + " -catalog " + catalog}, {"two", parquet + " " + parquet}, {"a.b", parquet}} {
		table := " -table " + c[0]
		s.ok("import -create "+c[1]+table, "!warning")
		s.pipe("subject,report_date,close,split\nA,2024-01-03,55,2\n", 0, "import -"+table)
		s.ok("screen -o csv -columns twice,ago(close,1d)"+table, ",110,50\n")
		s.ok("screen -o csv -saved cheap", "\nA")
		s.ok("catalog delete -screen cheap" + table)
	}
}
