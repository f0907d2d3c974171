package dataset_test

import (
	"bytes"
	"compress/gzip"
	"errors"
	"fmt"
	"io"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"

	"github.com/kamaitachi/kamaitachi/ingest/dataset"
	"github.com/kamaitachi/kamaitachi/internal/data/times"
	"github.com/kamaitachi/kamaitachi/protocol"
)

// smallTable is what the tests of readers read into.
var smallTable = protocol.Table{Number: 1, Name: "small", DefaultReportType: "0408", Indicators: []protocol.Indicator{
	{ID: "income", Code: "1001"}, {ID: "profit", Code: "1002"}, {ID: "收入", Code: "1003"},
}}

// rowsOf prints everything that a source yields: a line per record or per bad row, as short as it
// tells them apart.
func rowsOf(t testing.TB, src dataset.Source) (lines []string) {
	t.Helper()
	for {
		var rec dataset.Record
		err := src.Next(&rec)
		if err == io.EOF {
			return lines
		}
		var row *dataset.RowError
		if errors.As(err, &row) {
			lines = append(lines, "error "+row.Error())
			continue
		}
		if err != nil {
			t.Fatal(err)
		}
		lines = append(lines, printRecord(src.Columns(), &rec))
	}
}

func printRecord(columns []string, rec *dataset.Record) string {
	r, u := &rec.Report, &rec.Attributes
	var b strings.Builder
	b.WriteString(r.Subject)
	if !rec.NoReport {
		fmt.Fprintf(&b, " @%d", r.ReportDate)
		if r.DeclareDate.Given {
			fmt.Fprintf(&b, " declared %d", r.DeclareDate.Seconds)
		}
		for _, f := range []struct{ name, text string }{{"type", r.Type}, {"period", r.Period}} {
			if f.text != "" {
				fmt.Fprintf(&b, " %s %s", f.name, f.text)
			}
		}
		if r.Year != 0 {
			fmt.Fprintf(&b, " year %d", r.Year)
		}
		for i, v := range r.Values {
			if v == v {
				fmt.Fprintf(&b, " %s=%v", columns[i], v)
			}
		}
	}
	if u.Set != 0 {
		fmt.Fprintf(&b, " {%q %q %q %q %q %q set %b}", u.Name, u.Status, u.ListingDate, u.Category, u.Topics, u.Tags, u.Set)
	}
	return b.String()
}

func newCSV(t testing.TB, text string, o dataset.SourceOptions) (dataset.Source, error) {
	t.Helper()
	o.Name = "test.csv"
	if o.Table.Name == "" {
		o.Table = smallTable
	}
	return dataset.NewCSV(input(t, []byte(text)), o)
}

// toUTF8 is what to do about text in another encoding.
const toUTF8 = "convert it to UTF-8 in the source"

// noTime is why what is no time is refused.
const noTime = "not a date or UTC seconds: use " + times.Forms

func TestCSVCanonicalRows(t *testing.T) {
	const text = "subject,report_date,report_type,declare_date,period,year,name,status,listing_date,category,topics," +
		"tag.concept,income,1002,收入\r\n" +
		`33:1,2023-12-31,0409,2024-03-01,596001,2023,"A, ""B""",213001,1999-01-02,stock,p;q,internet finance; 金融 ,1.5,-2e3,` + "\r\n" +
		"33:1,2023-09-30,,,,,,,,,,,,,0\r\n" +
		"\r\n" +
		"33:2,1969-12-31T23:59:55Z,,1970-01-01T00:00:01Z,,,,,,,,,-0,.5,+1.\n" +
		" 33:3 , 86400 ,,,,,,,,,;,, 7 ,,\n" +
		"33:4,,,,,,名字,,,,,,,,"
	src, err := newCSV(t, text, dataset.SourceOptions{})
	if err != nil {
		t.Fatal(err)
	}
	want := []string{
		`33:1 @1703980800 declared 1709251200 type 0409 period 596001 year 2023 income=1.5 1002=-2000` +
			` {"A, \"B\"" "213001" "1999-01-02" "stock" ["p" "q"] [{"concept" "internet finance"} {"concept" "金融"}] set 111111}`,
		`33:1 @1696032000 收入=0`,
		`33:2 @-5 declared 1 income=-0 1002=0.5 收入=1`,
		`33:3 @86400 income=7`,
		`33:4 {"名字" "" "" "" [] [] set 1}`,
	}
	if diff := cmp.Diff(want, rowsOf(t, src)); diff != "" {
		t.Error(diff)
	}
}

func TestCSVBadRowNamesItsPlace(t *testing.T) {
	long := strings.Repeat("x", protocol.MaxKeyLen+1)
	for _, test := range []struct {
		column, value string // of one column beside subject and report_date; or these themselves
		want          string
		is            error
	}{
		{"subject", "", "column subject: it is empty", dataset.ErrEmpty},
		{"subject", `"a,b"`, `column subject: "a,b": it contains a comma, which is a list separator; specify a replacement, which may be empty: -comma ''`, protocol.ErrNameComma},
		{"subject", "a\x01", `column subject: "a\x01": it contains a control character`, protocol.ErrControl},
		{"subject", "a\xff", `column subject: "a\xff": it is not valid UTF-8; ` + toUTF8, protocol.ErrNotUTF8},
		{"subject", long, `column subject: "` + long[:60] + `... (256 bytes)": it is too long: 256 bytes, at most 255 are allowed`,
			protocol.ErrTooLong},
		{"report_date", "", "column report_date: it is empty", dataset.ErrEmpty},
		{"report_date", "2023-02-30", `column report_date: "2023-02-30": ` + noTime,
			dataset.ErrDate},
		{"report_date", "03.04.2023", `column report_date: "03.04.2023": not a date or UTC seconds: it can be read as DD.MM.YYYY and ` +
			`MM.DD.YYYY: choose one with -date-layout`,
			dataset.ErrDate},
		{"report_date", "1.5", `column report_date: "1.5": ` + noTime, dataset.ErrDate},
		{"report_date", "0000-12-31", `column report_date: "0000-12-31": ` + noTime, dataset.ErrDate},
		{"report_date", "253402300800", `column report_date: "253402300800": outside the years 0001 to 9999`, dataset.ErrTimeRange},
		{"report_date", "99999999999999999999", `column report_date: "99999999999999999999": ` + noTime,
			dataset.ErrDate},
		{"declare_date", "soon", `column declare_date: "soon": ` + noTime, dataset.ErrDate},
		{"report_type", "a\tb", `column report_type: "a\tb": it contains a control character`, protocol.ErrControl},
		{"period", `"Q1,Q2"`, `column period: "Q1,Q2": it contains a comma, which is a list separator; specify a replacement, which may be empty: -comma ''`, protocol.ErrNameComma},
		{"year", "2023.5", `column year: "2023.5": not a year from 0 to 9999`, dataset.ErrYear},
		{"year", "-1", `column year: "-1": not a year from 0 to 9999`, dataset.ErrYear},
		{"year", "10000", `column year: "10000": not a year from 0 to 9999`, dataset.ErrYear},
		{"income", "12x", `column income: "12x": not a decimal number`, dataset.ErrNumber},
		{"income", `"1,500"`, `column income: "1,500": not a decimal number: -thousands , reads 1500, -decimal , reads 1.5`, dataset.ErrNumber},
		{"income", "see text", `column income: "see text": not a decimal number: correct it, or declare that it means no value ` +
			`(-missing); a text column cannot be an indicator: ignore it (-ignore)`, dataset.ErrNumber},
		{"income", "0x10", `column income: "0x10": not a decimal number`, dataset.ErrNumber},
		{"income", "-0X1p-2", `column income: "-0X1p-2": not a decimal number`, dataset.ErrNumber},
		{"income", "1_0", `column income: "1_0": not a decimal number`, dataset.ErrNumber},
		{"income", "1e999", `column income: "1e999": too large for a 64-bit float`, dataset.ErrNumberRange},
		{"income", "-Inf", `column income: "-Inf": NaN and infinities cannot be stored`, dataset.ErrNotFinite},
		{"income", "infinity", `column income: "infinity": NaN and infinities cannot be stored`, dataset.ErrNotFinite},
		{"name", "a\x7f", `column name: "a\x7f": it contains a control character`, protocol.ErrControl},
		{"name", strings.Repeat("x", 5000), `column name: "` + long[:60] +
			`... (5000 bytes)": it is too long: 5000 bytes, at most 4096 are allowed`, protocol.ErrTooLong},
		{"topics", `"p,q"`, `column topics: "p,q": it contains a comma, which is a list separator; separate topics with semicolons`, protocol.ErrNameComma},
		{"topics", "a;" + long, `column topics: "a;` + long[:58] +
			`... (258 bytes)": it is too long: 256 bytes, at most 255 are allowed`, protocol.ErrTooLong},
		{"topics", strings.Repeat("a;", protocol.MaxTopics+1), `column topics: "` + strings.Repeat("a;", 30) +
			`... (2050 bytes)": too many items`, dataset.ErrTooMany},
		{"tag.k", strings.Repeat("a;", protocol.MaxTags+1), `column tag.k: "` + strings.Repeat("a;", 30) +
			`... (2050 bytes)": too many items`, dataset.ErrTooMany},
		{"income", "1,2", "the number of fields differs from the header: more than 3; quote any text that contains a comma, and " +
			"use -skip commas if lines end with a comma, which starts another field", dataset.ErrFields},
		{"income", `a"b`, "misplaced or unclosed quotation mark", dataset.ErrQuote},
		{"income", `"1`, "misplaced or unclosed quotation mark", dataset.ErrQuote},
	} {
		t.Run(test.column+"="+test.value[:min(20, len(test.value))], func(t *testing.T) {
			header, row := "subject,report_date,"+test.column, "33:1,2023-12-31,"+test.value
			switch test.column {
			case "subject":
				header, row = "report_date,subject,income", "2023-12-31,"+test.value+",1"
			case "report_date":
				header, row = "subject,report_date,income", "33:1,"+test.value+",1"
			}
			src, err := newCSV(t, header+"\n"+row+"\n", dataset.SourceOptions{})
			if err != nil {
				t.Fatal(err)
			}
			var rec dataset.Record
			err = src.Next(&rec)
			if err == nil || err.Error() != "test.csv:2: "+test.want {
				t.Errorf("got  %v\nwant test.csv:2: %s", err, test.want)
			}
			if !errors.Is(err, test.is) {
				t.Errorf("error is not %q: %v", test.is, err)
			}
		})
	}
}

func TestCSVRowWithoutDate(t *testing.T) {
	const header = "subject,report_date,report_type,year,name,income\n"
	for row, want := range map[string]string{
		"33:1,,,,name,":     `33:1 {"name" "" "" "" [] [] set 1}`,
		"33:1,,,,name,1":    "error test.csv:2: column report_date: it is empty",
		"33:1,,0408,,name,": "error test.csv:2: column report_date: it is empty",
		"33:1,,,2023,name,": "error test.csv:2: column report_date: it is empty",
		"33:1,,,,,":         "error test.csv:2: column report_date: it is empty; to skip lines with units, totals or notes, use -skip notes",
		"33:1,0,,,name":     "error test.csv:2: the number of fields differs from the header: 5 instead of 6",
	} {
		src, err := newCSV(t, header+row, dataset.SourceOptions{})
		if err != nil {
			t.Fatal(err)
		}
		if diff := cmp.Diff([]string{want}, rowsOf(t, src)); diff != "" {
			t.Errorf("%s\n%s", row, diff)
		}
	}
}

// TestCSVLineWithoutSubjectIsNoReport holds that a line of units or notes is refused for what it
// is, not for its texts, and is left out where a mapping skips rows without a subject or date.
func TestCSVLineWithoutSubjectIsNoReport(t *testing.T) {
	const units = "error test.csv:2: column subject: it is empty: the line is not a report; to skip lines with units, totals or notes, use -skip notes"
	src, err := newCSV(t, "subject,report_date,income\n,,CNY\n33:1,0,1\n", dataset.SourceOptions{})
	if err != nil {
		t.Fatal(err)
	}
	if diff := cmp.Diff([]string{units, "33:1 @0 income=1"}, rowsOf(t, src)); diff != "" {
		t.Error(diff)
	}
	mapping, err := dataset.ParseMapping([]byte("[rows]\nwithout_subject = skip\nwithout_report_date = skip\n[subject]\ncolumn = s\n"+
		"[report_date]\ncolumn = d\n[indicators]\nv = income\n"), "m.ini")
	if err != nil {
		t.Fatal(err)
	}
	if src, err = newCSV(t, "s,d,v\n,,CNY\nSource: us,,n/a\n33:1,0,1\n", dataset.SourceOptions{Mapping: mapping}); err != nil {
		t.Fatal(err)
	}
	var rec dataset.Record
	for line := 2; line <= 3; line++ {
		if row, ok := errors.AsType[*dataset.RowError](src.Next(&rec)); !ok || !row.Skip {
			t.Errorf("line %d is not skipped: %v", line, row)
		}
	}
	if diff := cmp.Diff([]string{"33:1 @0 income=1"}, rowsOf(t, src)); diff != "" {
		t.Error(diff)
	}
}

// TestCSVCutShortInItsArchive holds that the rows before the end are read, and what the error says.
func TestCSVCutShortInItsArchive(t *testing.T) {
	var packed bytes.Buffer
	z := gzip.NewWriter(&packed)
	z.Write([]byte("subject,report_date,income\n33:1,0,1\n"))
	z.Flush() // what follows is in a block of its own
	z.Write([]byte("33:2,0,1\n"))
	z.Close()
	text, err := gzip.NewReader(bytes.NewReader(packed.Bytes()[:packed.Len()-12]))
	if err != nil {
		t.Fatal(err)
	}
	src, err := dataset.NewCSV(dataset.NewInput(text), dataset.SourceOptions{Name: "a.csv.gz", Table: smallTable})
	for rows := 0; err == nil; rows++ {
		if err = src.Next(&dataset.Record{}); err == nil && rows > 1 {
			t.Fatal("the end is not noticed")
		}
	}
	if !errors.Is(err, io.ErrUnexpectedEOF) || !strings.HasPrefix(err.Error(), "a.csv.gz: the compressed file is truncated after line ") {
		t.Error(err)
	}
}

// TestCSVWithARowForEachValueIsRefused holds that a column with names of indicators and one with
// their values do not become two indicators, unless the table has these.
func TestCSVWithARowForEachValueIsRefused(t *testing.T) {
	const text = "subject,report_date,indicator,value\n33:1,0,1001,5\n"
	_, err := newCSV(t, text, dataset.SourceOptions{Create: true})
	const want = `test.csv: bad header: with "indicator" and "value" each row is one value: -indicator indicator -value value reads it`
	if !errors.Is(err, dataset.ErrHeader) || err.Error() != want {
		t.Errorf("%v\nwant %s", err, want)
	}
	table := protocol.Table{Name: "own", Indicators: []protocol.Indicator{{ID: "indicator"}, {ID: "value"}}}
	src, err := newCSV(t, text, dataset.SourceOptions{Create: true, Table: table})
	if err != nil {
		t.Fatal(err)
	}
	if diff := cmp.Diff([]string{"33:1 @0 indicator=1001 value=5"}, rowsOf(t, src)); diff != "" {
		t.Error(diff)
	}
}

func TestCSVHeaderErrors(t *testing.T) {
	for _, test := range []struct {
		header, want string
		is           error
	}{
		{"", "bad header: the file is empty", dataset.ErrHeader},
		{"a,subject", `unknown column "a": table small has no such indicator; -create adds it`, dataset.ErrUnknownColumn},
		{"subject,report_date,proft", `unknown column "proft": table small has no such indicator; -create adds it; did you mean "profit" for "proft"?`,
			dataset.ErrUnknownColumn},
		{"subject,report_date,declared_date,a,icnome", `unknown columns: "declared_date", "a", "icnome": table small has no such indicators; -create ` +
			`adds them; did you mean "declare_date" for "declared_date", "income" for "icnome"?`, dataset.ErrUnknownColumn},
		{"subject,report_date,end_date", `unknown column "end_date": the end of a report's period is its report_date; use the column as such (-date end_date), or ignore it (-ignore end_date)`,
			dataset.ErrUnknownColumn},
		{"report_date,income", `bad header: there is no column subject among "report_date", "income"; specify the subject column ` +
			"(-subject), or run import -detect to inspect the file", dataset.ErrHeader},
		{"a;b|c", `bad header: the first line, "a;b|c", has semicolons and no comma: -delimiter ';' reads it`, dataset.ErrHeader},
		{"subject,income", "bad header: there is no column report_date, which indicators need: each row is the report of one date; specify the date " +
			"column: -date COLUMN, or the date of all rows: -date =2023-12-31", dataset.ErrHeader},
		{"subject,,income\na,1,2", "bad header: column 2 has no name; name it, or ignore it: -ignore 'column 2' (pandas: to_csv(..., index=False))", dataset.ErrHeader},
		{"subject,subject", `bad header: column "subject" appears twice; rename one of them, or ignore it by position: -ignore 'column 2'`, dataset.ErrHeader},
		{"subject,report_date,income,1001", `bad header: column "1001" maps to the same indicator as another column`, dataset.ErrHeader},
		{"subject,\xff", `bad header: column 2, "\xff", is not UTF-8; ` + toUTF8, dataset.ErrHeader},
		{"subject,tag.", "it is empty", protocol.ErrNameEmpty},
		{`subject,"a`, "bad header: misplaced or unclosed quotation mark", dataset.ErrHeader},
		{strings.Repeat("a", dataset.MaxRowBytes+1), "bad header: the row is too long", dataset.ErrHeader},
		{strings.Repeat(",", dataset.MaxColumns), "bad header: more than 5136 columns; if their names are dates or subjects, use -columns dates or -columns subjects", dataset.ErrHeader},
	} {
		_, err := newCSV(t, test.header, dataset.SourceOptions{})
		if err == nil || err.Error() != "test.csv: "+test.want || !errors.Is(err, test.is) {
			t.Errorf("%.40q:\ngot  %v\nwant test.csv: %s", test.header, err, test.want)
		}
	}
}

func TestCSVCreatesColumns(t *testing.T) {
	const text = "subject,report_date,debt,income,\"a \"\"b\"\"\"\n33:1,0,1,2,3\n"
	src, err := newCSV(t, text, dataset.SourceOptions{Create: true})
	if err != nil {
		t.Fatal(err)
	}
	if diff := cmp.Diff([]string{"debt", `a "b"`}, src.Created()); diff != "" {
		t.Error(diff)
	}
	if diff := cmp.Diff([]string{`33:1 @0 debt=1 income=2 a "b"=3`}, rowsOf(t, src)); diff != "" {
		t.Error(diff)
	}
	wide := "subject,report_date"
	for i := range protocol.MaxIndicators - len(smallTable.Indicators) + 1 {
		wide += fmt.Sprintf(",i%d", i)
	}
	if _, err = newCSV(t, wide, dataset.SourceOptions{Create: true}); !errors.Is(err, dataset.ErrUnknownColumn) {
		t.Errorf("one more than a table may have: %v", err)
	}
}
