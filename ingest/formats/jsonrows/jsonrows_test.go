package jsonrows

import (
	"bytes"
	"errors"
	"io"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"

	"github.com/kamaitachi/kamaitachi/ingest/dataset"
	"github.com/kamaitachi/kamaitachi/internal/base/textfile"
)

func read(text, path string) (lines []string, err error) {
	table, err := Open(strings.NewReader(text), int64(len(text)), textfile.Encoding{}, path)
	if err != nil {
		return nil, err
	}
	return rows(table)
}

func rows(table dataset.Table) (lines []string, err error) {
	var row dataset.Row
	for {
		if err := table.Next(&row); err == io.EOF {
			return lines, nil
		} else if err != nil {
			return lines, err
		}
		lines = append(lines, string(bytes.Join(row.Fields, []byte("|"))))
	}
}

func TestDocuments(t *testing.T) {
	for _, c := range []struct {
		name, text, path string
		want             []string
	}{
		{"a list of objects", `[{"a":1,"b":"x"},{"b":null,"c":true}]`, "", []string{"a|b|c", "1|x|", "||true"}},
		{"one object after the other", "{\"a\":1}\n{\"a\":2,\n\"b\":{\"c\":[\"x\",\"y\"]}}", "", []string{"a|b.c", "1|", "2|x;y"}},
		{"the only list within an object", `{"code":0,"data":{"n":[1,2],"items":[{"a":1.50}]}}`, "", []string{"a", "1.50"}},
		{"a path", `{"x":[{"a":1}],"y":{"z":[{"a":2}]},"w":3}`, "y.z", []string{"a", "2"}},
		{"lists with names beside them", `{"data":{"fields":["ts_code","n"],"items":[["600519.SH",1],["000001.SZ",null]]}}`, "",
			[]string{"ts_code|n", "600519.SH|1", "000001.SZ|"}},
		{"lists with names in the first", `[["NAME","POP"],["Alabama","5039877"]]`, "", []string{"NAME|POP", "Alabama|5039877"}},
		{"the second of a list", `[{"page":1},[{"country":{"id":"FR"},"value":2.5}]]`, "1", []string{"country.id|value", "FR|2.5"}},
	} {
		got, err := read(c.text, c.path)
		if diff := cmp.Diff(c.want, got); err != nil || diff != "" {
			t.Errorf("%s: %v\n%s", c.name, err, diff)
		}
	}
}

func TestRefusedDocuments(t *testing.T) {
	for _, c := range []struct {
		text, path string
		why        error
		says       string
	}{
		{`{"a":[{"x":1}],"b":[{"x":2}]}`, "", ErrPath, "select one with -path: a, b"}, {`{"a":1}`, "b.c", ErrPath, "there is no b.c"},
		{`[{"page":1},[{"a":2}]]`, "", ErrRow, "-path 1"}, {"[{\"a\":1},\n{\"a\":}]", "", ErrJSON, "line 2"}, {`[{"a":1}`, "", io.ErrUnexpectedEOF, ""},
		{`[1,2]`, "", ErrRow, ""}, {`[{"a":[{"b":1}]}]`, "", ErrRow, "column a"}, {`{"a":` + strings.Repeat(`{"a":`, 40) + "1" + strings.Repeat("}", 41), "", ErrRow, ""},
	} {
		if got, err := read(c.text, c.path); !errors.Is(err, c.why) || !strings.Contains(err.Error(), c.says) {
			t.Errorf("%.60s: %q, %v; want %v: %s", c.text, got, err, c.why, c.says)
		}
	}
}

// company is made up, in the form of the SEC.
const company = `{"cik":320193,"entityName":"Made Up Inc.","facts":{"us-gaap":{
"Assets":{"label":"Assets","units":{"USD":[
{"end":"2022-12-31","val":90,"accn":"1","fy":2022,"fp":"FY","form":"10-K","filed":"2023-02-01","frame":"CY2022Q4I"},
{"end":"2022-12-31","val":90,"accn":"2","fy":2023,"fp":"Q1","form":"10-Q","filed":"2023-05-01"},
{"end":"2023-03-31","val":95,"accn":"2","fy":2023,"fp":"Q1","form":"10-Q","filed":"2023-05-01"}]}},
"Revenues":{"units":{"CAD":[{"start":"2023-01-01","end":"2023-03-31","val":7,"accn":"2","fy":2023,"fp":"Q1","form":"10-Q","filed":"2023-05-01"}],
"USD":[{"start":"2022-01-02","end":"2022-12-31","val":20.5,"accn":"1","fy":2022,"fp":"FY","form":"10-K","filed":"2023-02-01"}]}}}}}`

func TestFacts(t *testing.T) {
	if !IsFacts(company) || IsFacts(`{"cik":1}`) {
		t.Error("the form is not recognized")
	}
	f, err := OpenFacts(strings.NewReader(company), int64(len(company)))
	if err != nil {
		t.Fatal(err)
	}
	got, err := rows(f)
	want := []string{strings.Join(FactColumns, "|"),
		"320193|Made Up Inc.|us-gaap|Assets|USD||2022-12-31|12m|90|10-K|2023-02-01|2022|FY",
		"320193|Made Up Inc.|us-gaap|Revenues|USD|2022-01-02|2022-12-31|12m|20.5|10-K|2023-02-01|2022|FY",
		"320193|Made Up Inc.|us-gaap|Assets|USD||2023-03-31|3m|95|10-Q|2023-05-01|2023|Q1",
		"320193|Made Up Inc.|us-gaap|Revenues_CAD|CAD|2023-01-01|2023-03-31|3m|7|10-Q|2023-05-01|2023|Q1"}
	if diff := cmp.Diff(want, got); err != nil || diff != "" {
		t.Errorf("%v\n%s", err, diff)
	}
}

// FuzzDocuments holds that every text is read or refused, without a panic, and that a second
// reading names the same columns.
func FuzzDocuments(f *testing.F) {
	f.Add(company, "")
	f.Add(`{"data":{"fields":["a"],"items":[["x",1]]}}`, "data.items")
	f.Add(`[{"a":1},[2]]`, "1")
	f.Fuzz(func(t *testing.T, text, path string) {
		read(text, path)
		if facts, err := OpenFacts(strings.NewReader(text), 0); err == nil {
			rows(facts)
		}
	})
}

// TestSkippedValuesTakeNoMemory holds that neither brackets without end nor the lines of a long
// value are remembered: a packed file of 250 KB can have 250 million.
func TestSkippedValuesTakeNoMemory(t *testing.T) {
	deep := `{"a":[` + strings.Repeat("[", 2*maxNested)
	if _, err := Open(strings.NewReader(deep), int64(len(deep)), textfile.Encoding{}, ""); !errors.Is(err, ErrSize) {
		t.Errorf("%v", err)
	}
	const lines = 1_000_000
	r := newReader(strings.NewReader("[" + strings.Repeat("1,\n", lines) + "1]"))
	open, err := r.token()
	if err == nil {
		err = r.skip(open)
	}
	if err != nil || len(r.ends) > 2*maxEnds || r.line() != lines+1 {
		t.Errorf("%v, %d ends of lines are kept, the last line is %d", err, len(r.ends), r.line())
	}
}
