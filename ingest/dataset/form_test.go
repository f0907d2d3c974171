package dataset_test

import (
	"errors"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"

	"github.com/kamaitachi/kamaitachi/ingest/dataset"
)

// read returns the rows of a CSV that is read by words, as the flags of the import command give
// them: "delimiter=;" and so on.
func read(t *testing.T, text string, words ...string) ([]string, error) {
	t.Helper()
	given := map[string]string{}
	for _, w := range words {
		name, value, _ := strings.Cut(w, "=")
		given[name] = value
	}
	m, err := dataset.ReadMapping("", given)
	if err != nil {
		return nil, err
	}
	src, err := newCSV(t, text, dataset.SourceOptions{Mapping: m, Create: true})
	if err != nil {
		return nil, err
	}
	return rowsOf(t, src), nil
}

// TestWords holds what each word does to a file that is not canonical.
func TestWords(t *testing.T) {
	const day = "33:1 @1703980800 "
	for _, c := range []struct {
		name, text string
		words      []string
		want       []string
	}{
		{"decimal commas", "code;d;income\n33:1;31.12.2023;1.234,5\n",
			[]string{"delimiter=;", "thousands=.", "subject=code", "date=d", "date-layout=DD.MM.YYYY"}, []string{day + "income=1234.5"}},
		{"tabs", "subject\treport_date\tincome\n33:1\t2023\t1.5\n", []string{"delimiter=tab"}, []string{day + "income=1.5"}},
		{"a preamble, units and notes", "Source, \"us\n\nsubject,report_date,income\n,,USD\n33:1,2023,1\n\nFootnote\n", []string{"skip=2,units,notes"},
			[]string{day + "income=1", "error test.csv:7: the number of fields differs from the header: 1 instead of 3"}},
		{"commas at the ends of lines", "subject,report_date,income\n33:1,2023,1,\n33:1,2022,2,,\n", []string{"skip=commas"},
			[]string{day + "income=1", "33:1 @1672444800 income=2"}},
		{"an empty column at the end", "subject,report_date,income,,\n33:1,2023,1,,\n33:1,2022,2,x,\n", []string{"percent=number"},
			[]string{day + "income=1", `error test.csv:3: column 4: "x": the column has no name, so it must be empty; name it, or ignore it: -ignore 'column 4'`}},
		{"words for no value", "subject,report_date,income,profit\n33:1,2023,x,-200\n33:1,2022,NA,1\n", []string{"missing=x,-200"},
			[]string{day[:len(day)-1], "33:1 @1672444800 profit=1"}},
		{"one subject", "DATE,income\n2023-12-31,.\n2022-12-31,5\n", []string{"subject==33:1", "date=DATE"},
			[]string{day[:len(day)-1], "33:1 @1672444800 income=5"}},
		{"one date, type and topic", "code,income\n33:1,5\n", []string{"subject=code", "date==2023", "report-type==annual", "topic==us;all"},
			[]string{day + `type annual income=5 {"" "" "" "" ["us" "all"] [] set 10000}`}},
		{"two columns of time", "Date;Time;income\n10/03/2004;18.00.00;2,6\n",
			[]string{"delimiter=;", "decimal=,", "subject==33:1", "date=Date + Time", "date-layout=DD/MM/YYYY hh.mm.ss"}, []string{"33:1 @1078941600 income=2.6"}},
		{"columns by place", ",x,x,income\n0,33:1,2023,1\n", []string{"subject=column 2", "date=column 3", "ignore=column 1"}, []string{day + "income=1"}},
		{"names with commas", "subject,report_date,\"Revenue, net\"\n\"Korea, South\",2023,1\n", []string{"comma="},
			[]string{"Korea South @1703980800 Revenue net=1"}},
		{"what the table lacks is left out", "subject,report_date,income,note,other\n33:1,2023,1,see,2\n", []string{"ignore=*"},
			[]string{day + "income=1"}},
	} {
		t.Run(c.name, func(t *testing.T) {
			got, err := read(t, c.text, c.words...)
			if err != nil {
				t.Fatal(err)
			}
			if diff := cmp.Diff(c.want, got); diff != "" {
				t.Error(diff)
			}
		})
	}
}

// TestShapes holds the reports of files whose columns are no indicators.
func TestShapes(t *testing.T) {
	const last, before = "@1703980800", "@1672444800"
	for _, c := range []struct {
		name, text string
		words      []string
		want       []string
	}{
		{"dates in columns", "subject,note,2022,2023,\n33:1,x,1,\n33:2,,..,4,\n", []string{"columns=dates", "indicator==income", "ignore=note", "skip=commas"},
			[]string{"error test.csv:2: the number of fields differs from the header: 4 instead of 5", "33:2 " + last + " income=4"}},
		{"dates in columns, indicators in rows", "code,item,2022,2023\n33:1,income,1,2\n33:2,income,5,\n33:1,profit,3,4\n",
			[]string{"columns=dates", "subject=code", "indicator=item"},
			[]string{"33:1 " + before + " income=1 profit=3", "33:1 " + last + " income=2 profit=4", "33:2 " + before + " income=5"}},
		{"days in American columns", "Province/State,Country/Region,1/22/20,1/23/20\nHubei,China,444,444\n,France,2,3\n",
			[]string{"columns=dates", "subject=Country/Region + Province/State", "indicator==income", "date-layout=M/D/YY"},
			[]string{"China Hubei @1579651200 income=444", "China Hubei @1579737600 income=444", "France @1579651200 income=2", "France @1579737600 income=3"}},
		{"subjects in columns", "Date,AAPL,MSFT\n2023-12-31,1,\n2022-12-31,,2\n", []string{"columns=subjects", "date=Date", "indicator==income"},
			[]string{"AAPL " + last + " income=1", "MSFT " + before + " income=2"}},
		{"a row for each value", "subject,report_date,what,n\n33:1,2023,income,1\n33:1,2022,income,2\n33:1,2023,profit,3\n33:1,2023,income,4\n",
			[]string{"indicator=what", "value=n"}, []string{"33:1 " + last + " income=4 profit=3", "33:1 " + before + " income=2"}},
		{"transposed", "subject,33:1,33:2\nreport_date,2023,2022\nincome,1,2\nprofit,,3\n", []string{"columns=reports"},
			[]string{"33:1 " + last + " income=1", "33:2 " + before + " income=2 profit=3"}},
	} {
		t.Run(c.name, func(t *testing.T) {
			got, err := read(t, c.text, c.words...)
			if err != nil {
				t.Fatal(err)
			}
			if diff := cmp.Diff(c.want, got); diff != "" {
				t.Error(diff)
			}
		})
	}
}

// TestWordsThatDoNotFit holds one line that says what is wrong, and which word mends it.
func TestWordsThatDoNotFit(t *testing.T) {
	for _, c := range []struct{ text, words, want string }{
		{"a,b\n", "subject=c", `there is no column "c" among "a", "b"; write a constant for all rows with =, such as =c`},
		{"subject,2022\n", "columns=dates", "-columns dates: specify the indicator of the values: -indicator =ID"},
		{"subject,report_date,a,b\n", "indicator=a", "-indicator a: specify the value column: -value COLUMN"},
		{"subject,report_date,a,b,c\n", "indicator=a value=b", `"c": each row has a single value, in another column; ignore these: -ignore c`},
		{"subject,2022,x\n", "columns=dates indicator==income", `"x": not a date; ignore such columns (-ignore)`},
		{"Kode,2022\n", "columns=dates indicator==income subject=code", `there is no column "code" among "Kode", "2022"`},
		{"subject\n", "decimal=;", "-decimal ;: expected one of . ,"},
		{"subject\n", "thousands=x", "-thousands x: expected one of . , space '"},
		{"subject\n", "percent=x", "-percent x: expected fraction or number"},
		{"subject\n", "skip=x", `-skip x: "x": expected a number of lines, units, notes or commas`},
		{"subject\n", "format=xls", "-format xls: expected one of csv, ndjson, json, xlsx, parquet, sqlite, companyfacts"},
		{"subject\n", "time-zone=Nowhere", "-time-zone Nowhere: unknown time zone Nowhere; expected a name such as UTC or Asia/Shanghai"},
		{"subject\n", "date-layout=QQ", `-date-layout QQ: layout "QQ": unknown element "Q"`},
		{"subject,2022\n", "", `there is no column report_date`},
		{"subject,a,2022\n", "", `if column names such as "2022" are dates: -columns dates -indicator =ID`},
	} {
		_, err := read(t, c.text, strings.Fields("percent=number "+c.words)...)
		if err == nil || !strings.Contains(err.Error(), c.want) {
			t.Errorf("%s: %v\nwant %s", c.words, err, c.want)
		}
	}
}

func TestAnEmptyMappingFileIsRefused(t *testing.T) {
	path := filepath.Join(t.TempDir(), "m.ini")
	if err := os.WriteFile(path, nil, 0o600); err != nil {
		t.Fatal(err)
	}
	if _, err := dataset.LoadMapping(path); !errors.Is(err, dataset.ErrMapping) || !strings.Contains(err.Error(), "the file is empty") {
		t.Error(err)
	}
}

// TestMappingsAnswerTheirQuestions holds that a mapping with an open question of -detect is not
// used.
func TestMappingsAnswerTheirQuestions(t *testing.T) {
	_, err := dataset.ParseMapping([]byte("[file]\ndecimal = ?\n"), "m.ini")
	if !errors.Is(err, dataset.ErrMapping) || !strings.Contains(err.Error(), "[file]: decimal = ?: unresolved setting") {
		t.Error(err)
	}
	path := filepath.Join(t.TempDir(), "m.ini")
	if err := os.WriteFile(path, []byte("[file]\ndecimal = ?\n"), 0o600); err != nil {
		t.Fatal(err)
	}
	if _, err := dataset.ReadMapping(path, map[string]string{"decimal": ","}); err != nil {
		t.Errorf("a flag answers it: %v", err)
	}
}
