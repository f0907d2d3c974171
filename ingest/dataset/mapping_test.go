package dataset_test

import (
	"bytes"
	"errors"
	"slices"
	"strings"
	"testing"

	"github.com/kamaitachi/kamaitachi/ingest/dataset"
	"github.com/kamaitachi/kamaitachi/protocol"
)

var wideTable = protocol.Table{Number: 1, Name: "wide", DefaultReportType: "0408",
	Indicators: []protocol.Indicator{{ID: "a", Code: "1"}, {ID: "b"}, {ID: "c"}}}

// TestCSVNamesAllUnknownColumns holds that one error names all columns that are not known.
func TestCSVNamesAllUnknownColumns(t *testing.T) {
	mapping, err := dataset.ParseMapping([]byte("[subject]\ncolumn = s\n[report_date]\ncolumn = d\n[indicators]\nv = nothing\nw = nobody\n"), "m.ini")
	if err != nil {
		t.Fatal(err)
	}
	for _, c := range []struct {
		header, want string
		mapping      *dataset.Mapping
	}{
		{"subject,report_date,a,p,q", `t.csv: unknown columns: "p", "q": table wide has no such indicators; -create adds them`, nil},
		{"subject,report_date,p", `t.csv: unknown column "p": table wide has no such indicator; -create adds it`, nil},
		{"s,d,v,w,p,q", `t.csv: unknown columns: "p", "q": mapping m.ini does not mention them; list each under [indicators] or [ignore]`, mapping},
		{"s,d,v,w", `t.csv: unknown columns: "nothing", "nobody": table wide has no such indicators; -create adds them`, mapping},
	} {
		in := dataset.NewInput(strings.NewReader(c.header + "\n"))
		_, err = dataset.NewCSV(in, dataset.SourceOptions{Name: "t.csv", Table: wideTable, Mapping: c.mapping})
		if !errors.Is(err, dataset.ErrUnknownColumn) || err.Error() != c.want {
			t.Errorf("%s: %v\nwant %s", c.header, err, c.want)
		}
	}
}

// TestMappingIgnoresColumnsWhateverTheirNames holds that a column which is not read may have no
// name, or that of another one, if the mapping says so; and that texts which a mapping names are
// empty fields.
func TestMappingIgnoresColumnsWhateverTheirNames(t *testing.T) {
	const text = "[rows]\nnull = N/A, -\n[subject]\ncolumn = s\n[report_date]\ncolumn = d\n[declare_date]\ncolumn = f\n[indicators]\na = a\nb = b\n"
	for ignore, want := range map[string]string{
		"[ignore]\ncolumns = x,\n": "",
		"[ignore]\ncolumns = x\n":  "column 1 has no name",
		"[ignore]\ncolumns =\n":    `column "x" appears twice`,
		"":                         `column "x" appears twice`,
	} {
		mapping, err := dataset.ParseMapping([]byte(text+ignore), "m.ini")
		if err != nil {
			t.Fatal(err)
		}
		in := dataset.NewInput(strings.NewReader(",s,d,f,a,b,x,x\n0,k,2023,N/A, - ,-1,2,3\n"))
		src, err := dataset.NewCSV(in, dataset.SourceOptions{Name: "t.csv", Table: wideTable, Mapping: mapping})
		if want != "" {
			if err == nil || !strings.Contains(err.Error(), want) {
				t.Errorf("%q: %v, want %s", ignore, err, want)
			}
			continue
		}
		if err != nil {
			t.Fatalf("%q: %v", ignore, err)
		}
		if rows := rowsOf(t, src); len(rows) != 1 || rows[0] != "k @1703980800 b=-1" {
			t.Errorf("%q: %q", ignore, rows)
		}
	}
}

// TestMappingHints holds the hints for columns that a person sees in the
// mapping, and that names with commas can be ignored as they stand.
func TestMappingHints(t *testing.T) {
	const text = "[subject]\ncolumn = s\n[report_date]\ncolumn = d\n[indicators]\na = a\nEURUSD=X = b\n[ignore]\ncolumns = junk, more, other\n"
	mapping, err := dataset.ParseMapping([]byte(text), "m.ini")
	if err != nil {
		t.Fatal(err)
	}
	const unmentioned = ": mapping m.ini does not mention it; list it under [indicators] or [ignore]"
	for header, want := range map[string]string{
		"s,d,a,A":                `t.csv: unknown column "A"` + unmentioned + `; it mentions "a", which matches another column`,
		"s,d,EURUSD=X":           `t.csv: unknown column "EURUSD=X"` + unmentioned + `; names with = # or ; must be quoted there: "EURUSD=X" = ID`,
		`s,d,"more, less"`:       `t.csv: unknown column "more, less"` + unmentioned,
		`s,d,"junk, more",other`: "t.csv: bad mapping m.ini: the file has no column EURUSD, a",
	} {
		in := dataset.NewInput(strings.NewReader(header + "\n"))
		_, err = dataset.NewCSV(in, dataset.SourceOptions{Name: "t.csv", Table: wideTable, Mapping: mapping})
		if err == nil || err.Error() != want {
			t.Errorf("%s: %v\nwant %s", header, err, want)
		}
	}
}

func TestIndicatorsMatchInAnyLetterCase(t *testing.T) {
	for text, create := range map[string]bool{"subject,report_date,INCOME\na,0,1\n": false, "SUBJECT,REPORT_DATE,INCOME\na,0,1\n": true} {
		src, err := newCSV(t, text, dataset.SourceOptions{Create: create})
		if err != nil {
			t.Fatal(err)
		}
		if got := rowsOf(t, src); !slices.Equal(got, []string{"a @0 income=1"}) {
			t.Errorf("%q: got %q", text, got)
		}
	}
}

func input(tb testing.TB, text []byte) dataset.Input {
	tb.Helper()
	return dataset.NewInput(bytes.NewReader(text))
}
