package dataset_test

import (
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"
	"github.com/kamaitachi/kamaitachi/ingest/dataset"
)

func newNDJSON(t testing.TB, text string, o dataset.SourceOptions) dataset.Source {
	t.Helper()
	o.Name, o.Table = "test.ndjson", smallTable
	src, err := dataset.NewNDJSON(input(t, []byte(text)), o)
	if err != nil {
		t.Fatal(err)
	}
	return src
}

func TestNDJSONRows(t *testing.T) {
	const text = `{"subject":"33:1","report_date":"2023-12-31","report_type":"0409","declare_date":100000000,"period":"596001",` +
		`"year":2023,"name":"A\u00e9\n"}` + "\r\n" +
		`{"subject":"33:1","report_date":"2023-12-31","report_type":"0409","declare_date":100000000,"period":"596001",` +
		`"year":"2023","name":"A, \"B\" \u91d1","topics":["p","q"],"tag.concept":"internet finance; 金融","income":1.5,"1002":-2e3,"收入":null}` + "\n\n" +
		` { "report_date" : -86400 , "subject" : "33:2" , "1001" : -0.0 , "topics" : [ ] , "period":"" } ` + "\n" +
		`{"subject":"33:3","name":"名字"}`
	want := []string{
		`error test.ndjson:1: column name: "Aé\n": it contains a control character`,
		`33:1 @1703980800 declared 100000000 type 0409 period 596001 year 2023 income=1.5 1002=-2000` +
			` {"A, \"B\" 金" "" "" "" ["p" "q"] [{"concept" "internet finance"} {"concept" "金融"}] set 110001}`,
		`33:2 @-86400 income=-0`,
		`33:3 {"名字" "" "" "" [] [] set 1}`,
	}
	src := newNDJSON(t, text, dataset.SourceOptions{})
	if diff := cmp.Diff(want, rowsOf(t, src)); diff != "" {
		t.Error(diff)
	}
}

func TestNDJSONBadObjectIsOneRow(t *testing.T) {
	const (
		fine   = `{"subject":"33:1","report_date":0,"income":1}`
		object = "not a JSON object of strings, numbers and arrays of strings"
		text   = "expected a number as the value of an indicator, got a string"
		lone   = `unpaired surrogate (\ud800 to \udfff)`
	)
	for text, want := range map[string]string{
		`[]`:                                            object + ": it starts an array, but each line must be an object: jq -c '.[]' FILE converts it",
		`{`:                                             object,
		`{"subject"}`:                                   object,
		`{"subject":"33:1",}`:                           object + ": remove the comma before the closing brace",
		`// a comment`:                                  object + ": NDJSON has no comments or code fences; remove the line",
		`{"subject":"33:1","income":"n/a"}`:             `column income: "n/a": ` + text + ": write null for a missing value, or read the file with -format json",
		`{"subject":"33:1" "period"}`:                   object,
		`{"subject":"33:1"`:                             object,
		`{"subject":"33:1"}}`:                           object + ": unexpected data after it",
		"{\"subject\":\"33:1\"}\x00":                    object + ": unexpected data after it",
		`{"subject":"a` + "\t" + `b"}`:                  "column subject: " + object,
		`{"subject":"\x"}`:                              "column subject: " + object,
		`{"subject":"a\"}`:                              "column subject: " + object,
		`{"subject":331}`:                               `column subject: "331": ` + object + ": expected a string",
		`{"subject":true}`:                              "column subject: " + object,
		`{"subject":["33:1"]}`:                          "column subject: " + object,
		`{"subject":{}}`:                                "column subject: " + object + ": nested objects are not supported; -format json flattens them into columns such as a.b",
		`{"subject":"33:1","subject":"33:2"}`:           "column subject: it is given twice",
		`{"subject":"33:1","income":1,"1001":1}`:        "column income: it is given twice",
		`{"subject":"33:1","income":"1"}`:               `column income: "1": ` + text + ": write it without quotation marks, or read the file with -format json",
		`{"subject":"33:1","income":"much"}`:            `column income: "much": ` + text + ": remove it if it is not an indicator",
		`{"subject":"33:1","income":01}`:                object,
		`{"subject":"33:1","income":1.}`:                "column income: " + object,
		`{"subject":"33:1","income":.5}`:                "column income: " + object,
		`{"subject":"33:1","income":+1}`:                "column income: " + object,
		`{"subject":"33:1","income":1e}`:                "column income: " + object,
		`{"subject":"33:1","income":NaN}`:               "column income: " + object + ": NaN and Infinity are not JSON; write null for a missing value",
		`{"subject":"33:1","income":nul}`:               "column income: " + object,
		`{"subject":"33:1","income":1e999}`:             `column income: "1e999": too large for a 64-bit float`,
		`{"subject":"33:1","year":2.5}`:                 `column year: "2.5": not a year from 0 to 9999`,
		`{"subject":"33:1","topics":["a",1]}`:           "column topics: " + object + ": expected an array of strings",
		`{"subject":"33:1","topics":["a" "b"]}`:         "column topics: " + object,
		`{"subject":"33:1","topics":["a;b"]}`:           `column topics: "a;b": it contains a semicolon, which is a list separator`,
		`{"subject":"33:1","debt":1}`:                   `column debt: unknown column "debt": table small has no such indicator; -create adds it`,
		`{"subject":"33:1","report_date":"2023-13-01"}`: `column report_date: "2023-13-01": ` + noTime,
		`{"subject":"33:1","report_date":20231231}`: `column report_date: "20231231": not a date or UTC seconds: ` +
			`write a day as text: "2023-12-31"`,
		`{"subject":"33:1","report_date":1.7e9}`:         `column report_date: "1.7e9": not a date or UTC seconds`,
		`{"subject":"33:1","income":1}`:                  "column report_date: it is empty",
		`{"report_date":0}`:                              "column subject: it is empty",
		"{\"subject\":\"\xff\"}":                         `column subject: "\xff": it is not valid UTF-8; ` + toUTF8,
		"{\"subject\":\"33:1\",\"name\":\"a\\n\xc3\"}":   `column name: "a\n�": it is not valid UTF-8; ` + toUTF8,
		"{\"su\xffbject\":\"33:1\"}":                     "column su\ufffdbject: it is not valid UTF-8; " + toUTF8,
		"{\"subject\":\"33:1\"}\xff":                     object + ": unexpected data after it",
		`{"subject":"33:\ud800"}`:                        `column subject: "33:�": ` + lone,
		`{"subject":"33:\udc00\ud800"}`:                  `column subject: "33:��": ` + lone,
		`{"subject":"33:1","topics":["\ud800\\udc00"]}`:  `column topics: "�\\udc00;": ` + lone,
		`{"subject":"33:1","tag.\ud83d":"x"}`:            "column tag.\ufffd: " + lone,
		`"` + strings.Repeat("x", dataset.MaxRowBytes+1): "the row is too long: more than 1048576 bytes",
	} {
		src := newNDJSON(t, text+"\n"+fine, dataset.SourceOptions{})
		if diff := cmp.Diff([]string{"error test.ndjson:1: " + want, "33:1 @0 income=1"}, rowsOf(t, src)); diff != "" {
			t.Errorf("%.60q\n%s", text, diff)
		}
	}
}

// TestBadValuesSuggestTheColumnOfADate holds that a misspelt declare_date is not only advised to be
// taken out.
func TestBadValuesSuggestTheColumnOfADate(t *testing.T) {
	o := dataset.SourceOptions{Create: true}
	src, err := newCSV(t, "subject,report_date,declared_date\na,2023,2024-03-01\n", o)
	if err != nil {
		t.Fatal(err)
	}
	for _, rows := range [][]string{rowsOf(t, src), rowsOf(t, newNDJSON(t, `{"subject":"a","report_date":"2023","declared_date":"2024-03-01"}`, o))} {
		if len(rows) != 1 || !strings.HasSuffix(rows[0], "; did you mean the column declare_date?") {
			t.Errorf("%q", rows)
		}
	}
}

func TestNDJSONCreatesColumns(t *testing.T) {
	src := newNDJSON(t, `{"subject":"a","report_date":0,"income":1}
{"subject":"a","report_date":86400,"debt":2,"income":1}
{"subject":"a","report_date":172800,"cash":3}`, dataset.SourceOptions{Create: true})
	want := []string{"a @0 income=1", "a @86400 income=1 debt=2", "a @172800 cash=3"}
	if diff := cmp.Diff(want, rowsOf(t, src)); diff != "" {
		t.Error(diff)
	}
	if diff := cmp.Diff([]string{"debt", "cash"}, src.Created()); diff != "" {
		t.Error(diff)
	}
	if diff := cmp.Diff([]string{"income", "debt", "cash"}, src.Columns()); diff != "" {
		t.Error(diff)
	}
}
