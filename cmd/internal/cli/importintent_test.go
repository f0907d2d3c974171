package cli

import (
	"fmt"
	"strings"
	"testing"

	"github.com/kamaitachi/kamaitachi/server"
)

// intentCase imports a file into the table t of an empty node, after an earlier file.
type intentCase struct {
	name          string
	before, flags string // The earlier file, and the flags of both imports.
	rows          string // A space separates the lines of a file.
	rejection     string // It is a part of the error; "" = the file is accepted.
	remedy        string // With these flags, a rejected file is accepted.
	column, want  string // The cells of a column afterwards.
}

func (i intentCase) run(t *testing.T) {
	target, _ := nodeTarget(t, server.Options{})
	load := func(rows string, status int, says, flags string) {
		t.Helper()
		file := tempFile(t, "rows", strings.NewReplacer(" ", "\n", "~", " ").Replace(rows)+"\n")
		target.output("", status, says, append([]string{"import", file}, strings.Fields("-table t -create "+flags)...)...)
	}
	if i.before != "" {
		load(i.before, 0, "", strings.ReplaceAll(i.flags, "-mirror", ""))
	}
	if i.rejection != "" {
		state := func() string {
			_, export, _ := run(t, nil, append([]string{"export", "-table", "t"}, target.flags...)...)
			return export
		}
		before := state()
		load(i.rows, 1, i.rejection, i.flags)
		load(i.rows, 1, i.rejection, i.flags+" -dry-run")
		if after := state(); after != before {
			t.Errorf("the rejected file has changed the table from\n%s\nto\n%s", before, after)
		}
		if i.remedy == "" {
			return
		}
	}
	load(i.rows, 0, "", i.flags+" "+i.remedy)
	if got := strings.Join(target.exported("t", i.column), ","); got != i.want {
		t.Errorf("%s is %s, want %s", i.column, got, i.want)
	}
}

func runIntentCases(t *testing.T, cases []intentCase) {
	for _, c := range cases {
		t.Run(c.name, c.run)
	}
}

const xHeader = "subject,report_date,x "

func TestImportRejectsConflictingRows(t *testing.T) {
	var far strings.Builder
	for i := range 5_000 {
		fmt.Fprintf(&far, "s%d,2023,1 ", i)
	}
	const twice, quotes = xHeader + "A,2023,400 B,2023,1 A,2023,110", xHeader + "A,2024-01-09T16:00:00-05:00,2 A,2024-01-09T10:00:00-05:00,1"
	runIntentCases(t, []intentCase{
		{name: "different", rows: twice, rejection: "line 2 and line 4", remedy: "-duplicates last", column: "x", want: "110,1"},
		{name: "mirror", flags: "-mirror", rows: twice, rejection: "line 2 and line 4", remedy: "-duplicates last", column: "x", want: "110,1"},
		{name: "far apart", rows: xHeader + far.String() + "s1,2023,2", rejection: "line 3 and line 5002"},
		{name: "long format", flags: "-indicator k -value v", rows: "subject,report_date,k,v A,2023,y,1 A,2023,x,1 A,2023,x,2",
			rejection: "line 3 and line 4", remedy: "-duplicates last", column: "x", want: "2"},
		{name: "equal", rows: xHeader + "A,2023,1 A,2023,1", column: "x", want: "1"},
		{name: "quotes", flags: "-market-zone America/New_York", rows: quotes + " A,2024-01-09T17:00:00-05:00,3", column: "x", want: "3"},
		{name: "mirrored quotes", flags: "-market-zone America/New_York -mirror", rows: quotes, column: "x", want: "2"},
	})
	target, _ := nodeTarget(t, server.Options{})
	piped := strings.ReplaceAll(twice, " ", "\n")
	target.output(piped, 1, "line 2 and line 4", "import", "-", "-table", "t", "-create", "-check")
	target.output(piped, 0, "1 superseded", "import", "-", "-table", "t", "-create")
}

func TestImportRejectsOtherSpellingsOfKeys(t *testing.T) {
	const stored = xHeader + "000001,2022,1 AAPL,2022,1 Nestl\u00e9,2022,1 hk:700.HK,2022,1"
	cases := []intentCase{
		{name: "zeros", before: stored, rows: xHeader + "1,2023,2", rejection: "-pad 6", remedy: "-pad 6", column: "x", want: "1,2,1,1,1"},
		{name: "distinct", before: stored, rows: xHeader + "aapl,2023,2", rejection: "-pad 0", remedy: "-pad 0", column: "x", want: "1,1,1,2,1"},
		{name: "more zeros", before: stored, rows: xHeader + "hk:0700.HK,2023,2", rejection: "subject rename"},
		{name: "in the file", rows: xHeader + "931,2022,1 000931,2023,2", rejection: "-pad 6", remedy: "-pad 6", column: "subject", want: "000931,000931"},
		{name: "attributes", before: stored, rows: "subject,name 1,Bank", rejection: "-pad 6"},
		{name: "unlike", before: stored, rows: xHeader + "10,2023,2", column: "x", want: "1,2,1,1,1"},
	}
	for _, key := range []string{"Aapl", "ＡＡＰＬ", "Nestle\u0301", "０００００１"} {
		cases = append(cases, intentCase{name: key, before: stored, rows: xHeader + key + ",2023,2", rejection: "Unicode form"})
	}
	runIntentCases(t, cases)

	onlineAndOffline(t, func(t *testing.T, target importTarget) {
		const both = "subject,report_date,x\n1,2022,1\n01,2022,1\n"
		target.output(both, 0, "2 subjects", "import", "-", "-table", "t", "-create", "-pad", "0")
		target.output(both, 0, "2 unchanged", "import", "-", "-table", "t")
		target.output("subject,report_date,x\n001,2022,1\nB,2022,1\n", 0, "1 rejected", "import", "-", "-table", "u", "-create", "-max-errors", "1")
	})
}

// loader returns a function that imports a file, in which a space separates the lines.
func loader(t *testing.T, target importTarget) func(rows string, status int, says, flags string) {
	return func(rows string, status int, says, flags string) {
		t.Helper()
		file := tempFile(t, "rows", strings.ReplaceAll(rows, " ", "\n")+"\n")
		target.output("", status, says, append([]string{"import", file}, strings.Fields(flags)...)...)
	}
}

func TestMembersRejectOtherSpellingsOfKeys(t *testing.T) {
	onlineAndOffline(t, func(t *testing.T, target importTarget) {
		const list = "-members -topic =csi300 -member-as-of =2023-12-11"
		load := loader(t, target)
		load("subject 000001 002594 AAPL", 0, "3 new", "-members -topic =csi300")
		load("subject 1 2594 AAPL", 1, "add -pad 6", list)
		load("subject 1 2594 AAPL", 1, "add -pad 6", list+" -dry-run")
		load("subject 000001 002594 aapl", 1, "line 4", list)
		load("subject 000001 002594 AAPL 000002 2", 1, "in an earlier row", list)
		load("subject 1 2594 AAPL", 0, "3 unchanged", list+" -pad 6")
		keys := tempFile(t, "keys.csv", "code,subject\naapl,AAPL\n")
		load("subject 000001 002594 aapl", 0, "3 unchanged", list+" -keys "+keys)
		load("subject 1", 0, "1 subjects are new", "-members -topic =other -pad 0")
	})
}

func TestCodesOfTwoMarketsAreDifferentSubjects(t *testing.T) {
	onlineAndOffline(t, func(t *testing.T, target importTarget) {
		load := loader(t, target)
		load(xHeader+"000001,2022,1 000002,2022,1 000003,2022,1 000700,2022,1", 0, "", "-create -table cn")
		load(xHeader+"00700,2022,2", 1, "add -pad 6", "-table cn")
		load(xHeader+"700,2022,2", 1, "leading zeros", "-create -table hk")
		load(xHeader+"00700,2022,2 000700,2022,2", 1, "leading zeros", "-create -table hk")
		load(xHeader+"000700,2022,2 00700,2022,2", 1, "leading zeros", "-create -table hk")
		load(xHeader+"00700,2022,2", 0, "1 new", "-create -table hk")
		load(xHeader+"00005.HK,2022,2", 0, "1 new", "-table hk")
		load(xHeader+"0005.HK,2022,2", 1, "leading zeros", "-table cn")
		load(xHeader+"00001,2022,2", 0, "1 new", "-table hk")
		load(xHeader+"700,2023,2", 1, "add -pad 5", "-table hk")
		load(xHeader+"0700,2023,2", 1, "add -pad 5", "-table hk")
		load(xHeader+"700,2023,2", 1, "add -pad 6", "-table cn")
		load("subject,name 00002,CLP", 0, "", "-table cn")
		load("subject 00003 000003", 0, "1 subjects are new", "-members -topic =connect")
	})
}

func TestAnIndicatorInTwoSpellingsIsNotSplit(t *testing.T) {
	const long, byRow, twins = "subject,report_date,k,v ", "-indicator k -value v", "only in letter case"
	const wide = "subject,report_date,X,x A,2022,1, A,2023,,2"
	const first, second = `{"subject":"A","report_date":"2022","X":1}`, `{"subject":"A","report_date":"2023","x":2}`
	const both = `{"subject":"A","report_date":"2022","X":1,"x":2}`
	mapped := "-map " + tempFile(t, "m.ini", "[subject]\ncolumn = subject\n[report_date]\ncolumn = report_date\n[indicators]\nX = X\nx = x\n")
	described := "-catalog " + tempFile(t, "t.json", `{"name":"t","indicators":[{"id":"X"},{"id":"x"}]}`)
	runIntentCases(t, []intentCase{
		{name: "case and width", flags: byRow, rows: long + "A,2021,X,1 A,2022,x,2 A,2023,ｘ,3", column: "X", want: "1,2,3"},
		{name: "form", flags: byRow, rows: long + "A,2022,\u00e9,1 A,2023,e\u0301,2", column: "\u00e9", want: "1,2"},
		{name: "conflict", flags: byRow, rows: long + "A,2022,X,1 A,2022,x,2", rejection: "line 2 and line 3"},
		{name: "dates", flags: "-columns dates -indicator k", rows: "subject,k,2022-12-31 A,X,1 B,x,2", column: "X", want: "1,2"},
		{name: "stored width", before: xHeader + "A,2022,1", rows: "subject,report_date,ｘ A,2023,2", column: "x", want: "1,2"},
		{name: "columns", rows: wide, rejection: twins, remedy: mapped, column: "x", want: ",2"},
		{name: "beside a stored one", before: xHeader + "A,2021,3", rows: wide, rejection: twins, remedy: mapped, column: "x", want: "3,,2"},
		{name: "mirror", flags: "-mirror", rows: wide, rejection: twins},
		{name: "described columns", flags: described, rows: wide, column: "x", want: ",2"},
		{name: "ndjson", rows: first + " " + second, column: "X", want: "1,2"},
		{name: "described keys", flags: described, rows: first + " " + second, column: "x", want: ",2"},
		{name: "one object", flags: "-format ndjson", rows: both, rejection: "(-map)", remedy: mapped, column: "x", want: "2"},
		{name: "json", rows: "[" + first + "," + second + "]", rejection: twins, remedy: mapped, column: "x", want: ",2"},
	})

	target, _ := nodeTarget(t, server.Options{})
	load := loader(t, target)
	load("subject,2022-12-31 A,1", 0, "", "-table t -create -columns dates -indicator =x")
	load("subject,2023-12-31 A,2", 0, "", "-table t -create -columns dates -indicator =X")
	if got := strings.Join(target.exported("t", "x"), ","); got != "1,2" {
		t.Errorf("x is %s, want 1,2", got)
	}
}

func TestImportRejectsHiddenReports(t *testing.T) {
	const typed = "subject,report_date,report_type,x "
	const rivals, days = typed + "A,2023,consolidated,400 A,2023,parent,40", " A,2024-01-08,1 A,2024-01-09,2 A,2024-01-10,3"
	runIntentCases(t, []intentCase{
		{name: "rivals", rows: rivals, rejection: "-report-types consolidated,parent", remedy: "-report-types consolidated,parent", column: "x", want: "400,40"},
		{name: "stored rival", before: typed + "A,2023,consolidated,400", rows: typed + "A,2023,parent,40", rejection: "catalog set -table t -report-types"},
		{name: "other dates", before: typed + "A,2023,annual,400", rows: typed + "A,2024Q1,quarter,40", column: "x", want: "400,40"},
		{name: "no type", flags: "-report-types annual", before: typed + "A,2022,annual,1", rows: xHeader + "A,2023,2",
			rejection: "give all rows a type", remedy: "-report-type =annual", column: "report_type", want: "annual,annual"},
		{name: "daily rows", before: xHeader + "A,2023Q3,1 A,2023Q4,2", rows: "subject,report_date,close" + days, rejection: "-table NAME"},
		{name: "daily in all but name", flags: "-cadence quarter", before: xHeader[:len(xHeader)-1] + days, rows: "subject,report_date,close" + days,
			column: "close", want: "1,2,3"},
	})

	target, _ := nodeTarget(t, server.Options{})
	mapping := tempFile(t, "m.ini", "[table]\nreport_types = consolidated, parent\n")
	target.output("subject,report_date,x\nA,2020,1\n", 0, "", "import", "-", "-create", "-table", "t")
	load := []string{"import", tempFile(t, "rivals.csv", strings.ReplaceAll(rivals, " ", "\n")), "-table", "t", "-map", mapping}
	target.output("", 1, "catalog set", load...)
	target.output("", 0, "", "delete", "-table", "t", "-all", "-yes")
	target.output("", 0, "set -report-types", load...)
	target.output("", 0, "400", "screen", "-table", "t", "-columns", "x")
}

func TestNewTablesMergeAmendments(t *testing.T) {
	const rows = "subject,report_date,declare_date,revenue,assets\nA,2023,2024-02-01,400,\nA,2023,2024-03-01,,900\n"
	target, _ := nodeTarget(t, server.Options{})
	for n, c := range [][2]string{{"", ",400,900"}, {"-mirror", ",400,900"}, {"-amendments replace", ",,900"}} {
		table := fmt.Sprint("t", n)
		if out := target.output(rows, 0, "", strings.Fields("import - -create -table "+table+" "+c[0])...); strings.Contains(out, "warning") {
			t.Error(out)
		}
		target.output("", 0, c[1], "screen", "-table", table, "-columns", "revenue,assets", "-o", "csv")

		file := tempFile(t, "export.parquet", "")
		target.output("", 0, "", "export", "-table", table, file)
		target.output("", 0, "", "import", file, "-create", "-table", table+"copy")
		target.output("", 0, c[1], "screen", "-table", table+"copy", "-columns", "revenue,assets", "-o", "csv")
	}
}

func TestAbsentKeysKeepTheirValues(t *testing.T) {
	const stored = "subject,report_date,period,x,y A,2023,FY,1,2 B,2023,FY,3,4 C,2023,FY,5,6"
	line := func(subject, members string) string {
		return `{"subject":"` + subject + `","report_date":"2023",` + members + "}"
	}
	lines := []string{line("A", `"x":7`), line("B", `"y":8,"period":"Y"`), line("C", `"x":9,"y":null`)}
	ndjson := strings.Join(lines, " ")
	runIntentCases(t, []intentCase{
		{name: "late key", before: stored, rows: ndjson, column: "y", want: "2,8,"},
		{name: "early key", before: stored, rows: ndjson, column: "x", want: "7,3,9"},
		{name: "period", before: stored, rows: ndjson, column: "period", want: "FY,Y,FY"},
		{name: "mapped", before: stored, flags: "-subject subject", rows: ndjson, column: "y", want: "2,8,"},
		{name: "array", before: stored, rows: "[" + strings.Join(lines, ",") + "]", column: "y", want: "2,8,"},
		{name: "replace", before: stored, flags: "-replace", rows: ndjson, column: "y", want: ",8,"},
		{name: "one report", flags: "-duplicates last", rows: line("A", `"x":1`) + " " + line("A", `"y":2`), column: "x", want: "1"},
	})

	// Each of these lines has its own set of keys.
	target, _ := nodeTarget(t, server.Options{})
	target.output("subject,report_date,k0\ns02,2023,5\n", 0, "", "import", "-", "-table", "t", "-create")
	var sparse strings.Builder
	for i := 1; i <= 40; i++ {
		sparse.WriteString(line(fmt.Sprintf("s%02d", i), fmt.Sprintf(`"k%d":1`, i%39)) + "\n")
	}
	target.output(sparse.String(), 0, "(39 new, 1 changed, 0 unchanged; 40 values changed)", "import", "-", "-table", "t", "-create")
	if got := strings.Join(target.exported("t", "k0"), ","); got != ",5"+strings.Repeat(",", 37)+"1," {
		t.Errorf("k0 is %s", got)
	}
	target.output("", 0, `"k0":null`, "export", "-table", "t", "-format", "ndjson")
}

func TestImportStoresTimesOnTheirOwnDays(t *testing.T) {
	const declared = "subject,report_date,declare_date,x "
	const evening = xHeader + "A,2024-01-09T19:30:00-05:00,2"
	runIntentCases(t, []intentCase{
		{name: "evening", rows: evening + " A,2024-01-09T15:00:00-05:00,1", column: "report_date", want: "2024-01-09T20:00:00Z,2024-01-09T23:59:59Z"},
		{name: "morning", rows: xHeader + "A,2024-01-09T07:30:00+08:00,1", column: "report_date", want: "2024-01-09"},
		{name: "early filing", rows: declared + "A,2023,2024-03-01T07:30:00+08:00,1", column: "declare_date", want: "2024-03-01"},
		{name: "late filing", rows: declared + "A,2023,2024-03-01T19:30:00-05:00,1", column: "declare_date", want: "2024-03-02T00:30:00Z"},
		{name: "bars", rows: evening + " A,2024-01-09T19:31:00-05:00,3", rejection: "-days utc", remedy: "-days utc", column: "x", want: "2,3"},
		{name: "stored at the instant", before: xHeader + "A,2024-01-10T00:30:00Z,1", rows: evening, column: "x", want: "2"},
	})
}

func TestImportRejectsRowsOfAnotherZone(t *testing.T) {
	rows := func(dates string) string {
		return "subject,report_date,declare_date,x A," + strings.ReplaceAll(dates, " ", ",1 A,") + ",1"
	}
	var cases []intentCase
	for _, c := range []struct {
		name, stored, imported string
		rejected               bool
		want                   string
	}{
		{"the day before", "2024-01-03T15:00:00Z, 2024-01-04T15:00:00Z,", "2024-01-04, 2024-01-05,", true, "1,1,1,1"},
		{"west of Greenwich", "2024-01-04T05:00:00Z,", "2024-01-04,", true, "1,1"},
		{"both dates", "2023-12-30T18:30:00Z,2024-03-28T18:30:00Z", "2023-12-31,2024-03-29", true, "1,1"},
		{"declare date", "2023-12-31,2024-03-01T20:00:00Z", "2023-12-31,2024-03-02T01:00:00Z", true, "1,1"},
		{"the same report", "2024-01-03T15:00:00Z,", "2024-01-03T15:00:00Z,", false, "1"},
		{"the next day", "2024-01-03T15:00:00Z,", "2024-01-04T15:00:00Z,", false, "1,1"},
		{"an hourly series", "2024-01-03T22:00:00Z, 2024-01-03T23:00:00Z,", "2024-01-04,", false, "1,1,1"},
		{"a restatement", "2023-12-31,2024-03-01T20:01:07Z", "2023-12-31,2024-03-01T22:14:00Z", false, "1,1"},
		{"a correction of the same day", "2023-12-31,2024-03-01", "2023-12-31,2024-03-01T01:00:00Z", false, "1,1"},
		{"both are in the file", "2023-12-31,2024-03-01", "2023-12-31,2024-03-01 2023-12-31,2024-03-01T08:00:00Z", false, "1,1"},
	} {
		one := intentCase{name: c.name, before: rows(c.stored), rows: rows(c.imported), column: "x", want: c.want}
		if c.rejected {
			one.rejection, one.remedy = "-time-zone", "-duplicates keep"
		}
		cases = append(cases, one)
	}
	const morning = xHeader + "A,2024-01-08T15:00:00Z,1 A,2024-01-09T15:00:00Z,1"
	runIntentCases(t, append(cases,
		intentCase{name: "a day beside its midnight", before: xHeader + "A,2023-09-29T16:00:00Z,3 A,2023-12-30T16:00:00Z,4",
			rows: "subject,report_date,y A,2023-12-31,2", rejection: "repair-dates -table t -market-zone Asia/Shanghai"},
		intentCase{name: "a later quote", before: morning, rows: xHeader + "A,2024-01-09T21:00:00Z,2", column: "x", want: "1,1,2"},
		intentCase{name: "a corrected history", before: morning, rows: xHeader + "A,2024-01-08T20:00:00Z,2 A,2024-01-09T20:00:00Z,2", rejection: "-time-zone"}))
}

func TestImportRejectsMisreadColumnsAndRows(t *testing.T) {
	const parts = "subject,report_date,x,margin A,2023,1.5,0.1 B,2023,2,0.2 "
	runIntentCases(t, []intentCase{
		{name: "letter case", before: xHeader + "A,2022,1", rows: "subject,report_date,X A,2023,2", column: "x", want: "1,2"},
		{name: "letter case of a key", before: xHeader + "A,2022,1", rows: `{"subject":"A","report_date":"2023","X":2}`, column: "x", want: "1,2"},
		{name: "letter case in long format", flags: "-indicator k -value v", before: "subject,report_date,k,v A,2022,x,1",
			rows: "subject,report_date,k,v A,2023,X,2", column: "x", want: "1,2"},
		{name: "declare dates", rows: "subject,report_date,declared_date,x A,2023,20240301,1", rejection: "-declare-date declared_date",
			remedy: "-declare-date declared_date", column: "declare_date", want: "2024-03-01"},
		{name: "report types", rows: "subject,report_date,report_typ,x A,2023,1,1", rejection: "-report-type report_typ"},
		{name: "a similar name", rows: "subject,report_date,decline_rate A,2023,0.2", column: "decline_rate", want: "0.2"},
		{name: "total", rows: parts + "Total,2023,3.5,0.15", rejection: "-skip notes", remedy: "-skip notes", column: "subject", want: "A,B"},
		{name: "total of a date", rows: parts + "A,2024,1,1 B,2024,1,1 合计,2024,2,", rejection: "line 6", remedy: "-pad 0", column: "x", want: "1.5,1,2,1,2"},
		{name: "total above a note", flags: "-date =2023", rows: "subject,x A,1 B,2 合计,3 数据来源：Wind,", rejection: "-skip notes",
			remedy: "-skip notes", column: "subject", want: "A,B"},
		{name: "statistics", rows: xHeader + "A,2023,1 B,2023,2 Average,2023,1.5 Total:,2023,3 Count,2023,2 Max,2023,2", rejection: "line 4",
			remedy: "-skip notes", column: "subject", want: "A,B"},
		{name: "subtotals", rows: xHeader + "A,2023,1 B,2023,2 小计,2023,3 MAX,2023,4 小计,2023,4 合计,2023,7", rejection: "line 4",
			remedy: "-skip notes", column: "subject", want: "A,B,MAX"},
		{name: "a company", rows: parts + "Total,2023,9,0.15", column: "subject", want: "A,B,Total"},
		{name: "letters", rows: xHeader + "A,2023,150~p", rejection: "-suffix flags", remedy: "-suffix flags", column: "x", want: "150"},
		{name: "no date", rows: xHeader + "A,2023,1 B,0,1", rejection: "0 is no date", remedy: "-max-errors 1", column: "subject", want: "A"},
	})
}

func TestImportRejectsMixedCurrencies(t *testing.T) {
	const wide, long, tagged = "subject,report_date,x,y ", "subject,report_date,id,v ", "subject,report_date,tag.currency,y "
	const mixed, byRow = `mixed currencies in y ("£" and "$")`, "-indicator id -value v"
	runIntentCases(t, []intentCase{
		{name: "signs", rows: wide + "A,2024,$1,£1 B,2024,2~USD,$2", rejection: mixed},
		{name: "spellings", rows: wide + "A,2024,$1,¥1 B,2024,US$2,2元 C,2024,3,$-", column: "x", want: "1,2,3"},
		{name: "codes", rows: wide + "A,2024,1,¥1 B,2024,1,2~JPY C,2024,1,CNY~3", rejection: `("JPY" and "CNY")`},
		{name: "tags", rows: tagged + "A,2024,fx:GBP,£1 B,2024,fx:USD,$2 A,2025,,£1", column: "y", want: "1,1,2"},
		{name: "stored tags", before: tagged + "A,2023,fx:GBP,1 B,2023,fx:USD,2", rows: wide + "A,2024,1,£3 B,2024,1,$4", column: "y", want: "1,3,2,4"},
		{name: "one tag", rows: tagged + "A,2024,fx:GBP,£1 A,2025,fx:GBP,$2", rejection: mixed},
		{name: "long", flags: byRow, rows: long + "A,2024,x,$1 A,2024,y,£1 B,2024,y,2", column: "y", want: "1,2"},
		{name: "long and mixed", flags: byRow, rows: long + "A,2024,x,$1 A,2024,y,£1 B,2024,y,$2", rejection: mixed},
		{name: "subjects in columns", flags: "-columns subjects -indicator =y", rows: "report_date,A,B 2024,£1,$2", rejection: mixed},
		{name: "several blocks", rows: wide + "A,2024,1,£1 " + strings.Repeat("C,2024-01-01,1,1 ", 20_000) + "B,2024,1,$2", rejection: mixed},
	})
}
