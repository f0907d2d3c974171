package files

import (
	"errors"
	"fmt"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"
	"golang.org/x/text/encoding/unicode"

	"github.com/kamaitachi/kamaitachi/ingest/dataset"
)

const (
	oneTicker  = "Price,Close,Volume\nTicker,YF1,YF1\nDate,,\n2024-01-02,10.5,100\n"
	twoTickers = "Price,Close,Close,Volume,Volume\nTicker,YF2,YF3,YF2,YF3\nDate,,,,\n2024-01-02,10.5,20.5,100,200\n"
	bothRead   = "YF2 2024-01-02 Close=10.5 Volume=100|YF3 2024-01-02 Close=20.5 Volume=200"
	csmar      = "Stkcd,Accper,B001\n证券代码,统计截止日期,营业总收入\n没有单位,没有单位,元\n000924,2023-12-31,410.5\n"
	amounts    = "subject,report_date,v\na,2023,\"(1,234)\"\nb,2023,\"$2,500.50\"\nc,2023,\"1,23,456\"\nd,2023,1.5B\ne,2023,1.2亿元\n"
	amountsAre = "a 2023-12-31 v=-1234|b 2023-12-31 v=2500.5|c 2023-12-31 v=123456|d 2023-12-31 v=1.5e+09|e 2023-12-31 v=1.2e+08"
	eurostat   = "freq,unit,geo\\TIME_PERIOD\t2021 \t2022 \nA,PC,AT\t4.2 \t4.8 p\nA,PC,BE\t: \t3.0 \n"
	eurostatIs = "A.PC.AT 2021-12-31 v=4.2|A.PC.AT 2022-12-31 v=4.8|A.PC.BE 2022-12-31 v=3"
	quarters   = "ticker,year,quarter,v\nYQ1,2023,1,10.5\nYQ1,2023,2,12.5\n"
	quartersIs = "YQ1 2023-03-31 v=10.5|YQ1 2023-06-30 v=12.5"
	twoRows    = "a 2023-12-31 v=1|b 2023-12-31 v=2"
)

// readText reads a file with options that are separated by &, and joins its reports with |.
func readText(t *testing.T, path, options string) (string, error) {
	t.Helper()
	reports, err := read(t, path, strings.FieldsFunc(options, func(r rune) bool { return r == '&' })...)
	return strings.ReplaceAll(strings.Join(reports, "|"), "  ", " "), err
}

func TestShapesAndSpellings(t *testing.T) {
	for _, c := range []struct{ name, text, options, want string }{
		{"CSMAR", csmar, "subject=Stkcd&date=Accper", "000924 2023-12-31 B001=410.5"},
		{"CSMAR with -skip", csmar, "subject=Stkcd&date=Accper&skip=units,notes", "000924 2023-12-31 B001=410.5"},
		{"one ticker", oneTicker, "", "YF1 2024-01-02 Close=10.5 Volume=100"},
		{"one ticker with flags", oneTicker, "subject==X&date=Price&skip=units,notes", "X 2024-01-02 Close=10.5 Volume=100"},
		{"one ticker by position", oneTicker, "subject==X&date=column 1", "X 2024-01-02 Close=10.5 Volume=100"},
		{"two tickers", twoTickers, "", bothRead},
		{"two tickers with level names", twoTickers, "subject=Ticker&date=Date", bothRead},
		{"two tickers as columns", twoTickers, "skip=1,units&columns=subjects&date=Ticker&indicator==Close", bothRead},
		{"two tickers, some ignored", twoTickers, "ignore=YF2,Volume", "YF3 2024-01-02 Close=20.5"},
		{"one field of two tickers", "Price,Close,Close\nTicker,A,B\nDate,,\n2023,1,2\n", "skip=1,units&columns=subjects&date=Ticker&indicator==v",
			"A 2023-12-31 v=1|B 2023-12-31 v=2"},
		{"grouped by ticker", "Ticker,A,A,7203.T,7203.T\nPrice,o,c,o,c\nDate,,,,\n2022,,,3,4\n2023,1,,5,6\n", "",
			"7203.T 2022-12-31 o=3 c=4|A 2023-12-31 o=1|7203.T 2023-12-31 o=5 c=6"},
		{"levels without names", ",Close,,Volume,\nDate,YF2,YF3,YF2,YF3\n2024-01-02,10.5,20.5,100,200\n", "columns=indicators,subjects", bothRead},
		{"a title", "Report \"A\"\n,,\nexported,today\nsubject,report_date,v\na,2023,1\nb,2023,2\n", "", twoRows},
		{"a blank units row", "subject,report_date,v\n,,\na,2023,1\nb,2023,2\n", "skip=units", twoRows},

		{"amounts", amounts, "", amountsAre},
		{"amounts with -thousands", amounts, "thousands=,", amountsAre},
		{"Eurostat", eurostat, "delimiter=tab&columns=dates&subject=column 1&comma=.&indicator==v&missing=:", eurostatIs},
		{"Eurostat detected", eurostat, "columns=dates&subject=column 1&comma=.&indicator==v", eurostatIs},
		{"Eurostat with a flag like a scale", "geo\\TIME_PERIOD\t2021 \nAT\t3.1 b\n", "columns=dates&subject=column 1&indicator==v", "AT 2021-12-31 v=3.1"},
		{"a chosen decimal comma", "subject;report_date;v\na;2023;1.250\nb;2023;2,5\n", "decimal=,", "a 2023-12-31 v=1250|b 2023-12-31 v=2.5"},
		{"thousands of euros", "subject;report_date;v\na;2023;350,5 T€\n", "", "a 2023-12-31 v=350500"},
		{"decimal commas", "subject;report_date;v\na;31.12.2023;1.234\nb;01.02.2023;1.234,5\n", "", "a 2023-12-31 v=1234|b 2023-02-01 v=1234.5"},
		{"DataBank", "Country Code,2021 [YR2021],2022 [YR2022]\nAAA,1.5,..\nBBB,2.5,3.5\n", "subject=Country Code&columns=dates&indicator==v",
			"AAA 2021-12-31 v=1.5|BBB 2021-12-31 v=2.5|BBB 2022-12-31 v=3.5"},
		{"year and quarter", quarters, "subject=ticker&date=year + quarter&date-layout=YYYY Q", quartersIs},
		{"year and quarter by name", quarters, "subject=ticker&date=year + quarter", quartersIs},
		{"year and month by name", "subject,Year,Month,v\na,2023,2,1\n", "date=Year + Month", "a 2023-02-28 v=1"},

		{"codes", "subject,report_date,v\n931,2021,1\n\"=\"\"000931\"\"\",2022,2\n=\"000931\",2023,3\n931.SZ,2023,4\nA1,2023,5\n", "pad=6",
			"000931 2021-12-31 v=1|000931 2022-12-31 v=2|000931 2023-12-31 v=3|000931.SZ 2023-12-31 v=4|A1 2023-12-31 v=5"},
		{"CR", "subject,report_date,v\ra,2023,1\rb,2023,2\r", "", twoRows},
		{"mixed line ends", "subject,report_date,v\r\na,2023,1\rb,2023,2\n", "", twoRows},
		{"blank lines", " \nsubject,report_date,v\na,2023,1\n   \n,,\nb,2023,2\n\t\n", "", twoRows},
		{"spaces", "subject, report_date, name, v\na, 2023, Alfa Works, 1\nb, 2023, \"B, Inc.\" , 2\n", "",
			"a 2023-12-31 Alfa Works v=1|b 2023-12-31 B, Inc. v=2"},
		{"an unnamed column", ",code,day,v\n0,a,2023,1\n", "subject=code&date=day&indicator==v&value=v&ignore=*", "a 2023-12-31 v=1"},
		{"letter case", "SUBJECT,Report Date,Name,v\na,2023,Alfa,1\n", "", "a 2023-12-31 Alfa v=1"},
		{"letter case of options", "CODE,Day,Note,v\na,2023,x,1\nb,2023,y,2\n", "subject=code&date=day&ignore=note", twoRows},
		{"an indicator like a reserved name", "subject,report_date,Year\na,2023,7\n", "", "a 2023-12-31 Year=7"},
		{"semicolons", "subject;report_date;v\na;2023;1\nb;2023;2\n", "", twoRows},
		{"tabs", "subject\treport_date\tname\tv\na\t2023\tA, B\t1.234\nb\t2023\tC\t2.5\n", "", "a 2023-12-31 A, B v=1.234|b 2023-12-31 C v=2.5"},
		{"a separator hint", "sep=|\r\nsubject|report_date|v\r\na|2023|1\r\nb|2023|2\r\n", "", twoRows},
		{"NDJSON", `{"Subject":"a","Report_Date":"2023","v":1}` + "\r  \r" + `{"subject":"b","report_date":"2023","v":2}` + "\r", "", twoRows},
	} {
		if got, err := readText(t, put(t, "a.txt", []byte(c.text)), c.options); err != nil || got != c.want {
			t.Errorf("%s: %v\ngot  %s\nwant %s", c.name, err, got, c.want)
		}
	}
}

func TestWorkbookWithThreeHeaderRows(t *testing.T) {
	for _, skip := range []string{"", "&skip=units,notes"} {
		got, err := readText(t, "testdata/three_header_rows.xlsx", "subject=Stkcd&date=Accper&report-type=Typrep"+skip)
		if want := "000924 2023-12-31 B001100000=410.5"; err != nil || got != want {
			t.Errorf("%q: got %s, %v; want %s", skip, got, err, want)
		}
	}
}

func TestDetectedMappingsReadSeveralHeaderRows(t *testing.T) {
	for path, want := range map[string]string{
		put(t, "a.csv", []byte(twoTickers)): "YF2 2024-01-02 close=10.5 adj_close=10.5 volume=100|YF3 2024-01-02 close=20.5 adj_close=20.5 volume=200",
		put(t, "b.csv", []byte(strings.NewReplacer("Price", "Attributes", "Ticker", "Symbols").Replace(twoTickers))): bothRead, // of no known vendor
		"testdata/three_header_rows.xlsx": "000924 2023-12-31 B001100000=410.5",
	} {
		detected, err := Detect(t.Context(), path, nil, nil)
		if err != nil {
			t.Fatal(err)
		}
		m, err := dataset.ParseMapping([]byte(detected.Text), "m.ini")
		if err != nil {
			t.Fatalf("%v\n%s", err, detected.Text)
		}
		f, err := Open(t.Context(), path, nil, dataset.SourceOptions{Create: true, Mapping: m})
		if err != nil {
			t.Fatalf("%v\n%s", err, detected.Text)
		}
		lines, err := reports(f)
		if got := strings.ReplaceAll(strings.Join(lines, "|"), "  ", " "); errors.Join(err, f.Close()) != nil || got != want {
			t.Errorf("got %s, %v; want %s\n%s", got, err, want, detected.Text)
		}
	}
}

func TestDetectAsksNothingAboutFlags(t *testing.T) {
	text := "geo\\TIME_PERIOD\t2021 \t2022 \nAT\t4 p\t: c\nBE\t3.1 b\t5.5 ep\n"
	detected, err := Detect(t.Context(), put(t, "a.tsv", []byte(text)), nil, nil)
	if err != nil {
		t.Fatal(err)
	}
	if strings.Contains(detected.Text, "decimal") || strings.Contains(detected.Text, "3.1 b") {
		t.Error(detected.Text)
	}
}

func TestAmbiguousShapesNameTheFlag(t *testing.T) {
	for _, c := range []struct{ text, options, want string }{
		{"subject;report_date;v\na;2023;1.234\n", "", "-thousands . reads 1234"},
		{"subject,report_date,v\na,2023,\"(1,234)\"\n", "", "-thousands , reads -1234"},
		{"subject,report_date,v\na,2023,1.5 b\n", "", "-suffix"},
		{"subject,report_date,v\na,2023,1.5 bn\nb,2023,45 bp\n", "", "-suffix"},
		{"subject,report_date,v\na,03/04/2023,1\n", "", "-date-layout"},
		{"subject,y,n,v\na,2023,1,1\n", "date=y + n", "-date-layout 'YYYY Q'"},
		{"subject,year,quarter,v\na,2023,1,1\n", "", "-date 'year + quarter'"},
		{",Close,Close\n,A,B\nDate,,\n2023,1,2\n", "", "-columns indicators,subjects"},
		{twoTickers, "subject==X", "omit -subject"},
		{twoTickers, "columns=subjects&indicator==x", "omit -columns and -indicator"},
		{twoTickers + "2024-01-03,1,2\n", "", "a.csv:5: the number of fields differs"},
		{"subject,report_date,v\na,45291,1\n", "", "-date-layout days reads 2023-12-31"},
		{"subject,report_date,v\na,202312,1\n", "", "YYYYMM"},
		{"subject,report_date,v\na,2023,1\nTotal,,1\n", "", "-skip notes"},
		{"subject,report_date,v\na,2023,1\nSource: us\n", "", "-skip notes"},
		{"subject,report_date,v\na,soon,1\n", "", `"soon"`},
	} {
		if got, err := readText(t, put(t, "a.csv", []byte(c.text)), c.options); err == nil || !strings.Contains(err.Error(), c.want) {
			t.Errorf("%q: got %s, %v; want an error with %s", c.text, got, err, c.want)
		}
	}
}

// Line ends are translated beyond the sample, and across the ends of reads.
func TestLongFileWithMixedLineEnds(t *testing.T) {
	var text strings.Builder
	var want []string
	text.WriteString("subject,report_date,v\r")
	for i := range 30_000 {
		fmt.Fprintf(&text, "s%d,2023,%d%s", i, i, []string{"\r", "\r\n", "\n"}[i%3])
		want = append(want, fmt.Sprintf("s%d 2023-12-31  v=%d", i, i))
	}
	got, err := read(t, put(t, "a.csv", []byte(text.String()+"x,bad,1\r")))
	if err == nil || !strings.HasPrefix(err.Error(), "a.csv:30002:") || !cmp.Equal(got, want) {
		t.Errorf("%d reports, %v", len(got), err)
	}
}

func TestEncodingsOfJSON(t *testing.T) {
	const row = `{"subject":"Müller","report_date":"2023","v":1}`
	wide := func(text string) string {
		text, err := unicode.UTF16(unicode.LittleEndian, unicode.UseBOM).NewEncoder().String(text)
		if err != nil {
			t.Fatal(err)
		}
		return text
	}
	latin := strings.Replace(row, "ü", "\xfc", 1)
	for _, c := range []struct{ text, options string }{
		{wide(row + "\r\n"), ""}, {wide(row + "\r\n"), "percent=number"}, {wide("[" + row + "]"), ""},
		{latin, "encoding=windows-1252&percent=number"}, {"[" + latin + "]", "encoding=windows-1252"},
	} {
		if got, err := readText(t, put(t, "a.txt", []byte(c.text)), c.options); err != nil || got != "Müller 2023-12-31 v=1" {
			t.Errorf("%q with %q: got %s, %v", c.text, c.options, got, err)
		}
	}
}

func TestInvalidMappingValuesAreRejected(t *testing.T) {
	for text, want := range map[string]string{
		"[indicators]\nGr\xf6\xdfe = size\n":               "not UTF-8",
		"[declare_date]\ncolumn = d\nchanges_only = yse\n": "expected yes or no",
	} {
		if _, err := dataset.ParseMapping([]byte(text), "m.ini"); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%q: got %v, want %s", text, err, want)
		}
	}
}

func TestMappingWithCRLineEnds(t *testing.T) {
	m, err := dataset.ParseMapping([]byte("; a vendor\r[file]\rdelimiter = tab\r"), "m.ini")
	if err != nil || m.Form().Delimiter != '\t' {
		t.Errorf("got %+v, %v", m.Form(), err)
	}
}
