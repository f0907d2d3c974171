package importer_test

import (
	"context"
	"errors"
	"fmt"
	"strings"
	"sync"
	"testing"

	"github.com/google/go-cmp/cmp"
	"github.com/google/go-cmp/cmp/cmpopts"
	"pgregory.net/rapid"

	"github.com/kamaitachi/kamaitachi/ingest/dataset"
	"github.com/kamaitachi/kamaitachi/ingest/importer"
	"github.com/kamaitachi/kamaitachi/internal/test/oracle"
	"github.com/kamaitachi/kamaitachi/protocol"
)

// modelSink is a Sink over the oracle's model, which keeps everything as semantics.md wants it
// kept.
type modelSink struct {
	mu    sync.Mutex
	model *oracle.Model
}

var wideTable = protocol.Table{Number: 1, Name: "wide", DefaultReportType: "0408",
	Indicators: []protocol.Indicator{{ID: "a", Code: "1"}, {ID: "b"}, {ID: "c"}}}

func newModelSink(t rapid.TB) *modelSink {
	m := &modelSink{model: oracle.New()}
	if err := m.apply(&protocol.Write{Tables: &protocol.PutTables{Tables: []protocol.Table{wideTable}}}); err != nil {
		t.Fatal(err)
	}
	return m
}

func (m *modelSink) apply(w *protocol.Write) error {
	m.mu.Lock()
	defer m.mu.Unlock()
	w.Time = 100
	return m.model.Apply(m.model.Applied()+1, w)
}

func (m *modelSink) PutTables(_ context.Context, w *protocol.PutTables) error {
	return m.apply(&protocol.Write{Tables: w})
}

func (m *modelSink) PutSubjects(_ context.Context, w *protocol.PutSubjects) error {
	return m.apply(&protocol.Write{Subjects: w})
}

func (m *modelSink) Put(_ context.Context, w *protocol.Put) error {
	return m.apply(&protocol.Write{Put: w})
}

func (m *modelSink) stored(_ context.Context, q *protocol.Period, r *protocol.Result) error {
	m.mu.Lock()
	defer m.mu.Unlock()
	return m.model.Period(q, r)
}

// rows returns all that is stored of the subjects: values and what a report says besides, by
// identity.
func (m *modelSink) rows(t rapid.TB, subjects ...string) map[string][]string {
	var r protocol.Result
	err := m.stored(context.Background(), &protocol.Period{Subjects: subjects, View: protocol.View{IDs: []string{"a", "b", "c"},
		With: protocol.WithReports | protocol.WithSuperseded}}, &r)
	if err != nil {
		t.Fatal(err)
	}
	rows := map[string][]string{}
	for i := range r.Subjects {
		h := &r.Heads[i]
		row := []string{fmt.Sprint(h.Period, " ", h.Year)}
		for c := range r.IDs {
			if v := r.Value(i, c); v == v {
				row = append(row, fmt.Sprint(v))
			} else {
				row = append(row, "-")
			}
		}
		rows[fmt.Sprint(r.Subjects[i].Key, " ", h.ReportDate, " ", h.Type, " ", h.DeclareDate)] = row
	}
	return rows
}

// load imports a CSV, or an NDJSON.
func (m *modelSink) load(t rapid.TB, text string, o importer.Options) (importer.Summary, error) {
	o.Table, o.Stored = wideTable, m.stored
	return importer.Import(context.Background(), sourceFor(t, text, &o), m, o)
}

// loadChecked is load as the command does it: a dry run first, and then what that has kept.
func (m *modelSink) loadChecked(t rapid.TB, text string, o importer.Options) (importer.Summary, error) {
	var read importer.Kept
	o.Table = wideTable
	check := o
	check.DryRun, check.Keep = true, &read
	if s, err := importer.Import(context.Background(), sourceFor(t, text, &o), nil, check); err != nil || !read.Whole() {
		t.Fatalf("%+v, %v, whole: %v", s, err, read.Whole())
	}
	o.Stored = m.stored
	return read.Import(context.Background(), m, o)
}

// TestDryRunKeepsNoMoreThanItsLimit holds that the dry run of a file with more says the same of it,
// and keeps nothing.
func TestDryRunKeepsNoMoreThanItsLimit(t *testing.T) {
	var text strings.Builder
	text.WriteString("subject,report_date,name,a\n")
	for i := range 100 {
		fmt.Fprintf(&text, "s%d,2023,name %d,%d\n", i/2, i/2, i)
	}
	want := importer.Summary{}
	for _, limit := range []int{0, 1, 4_000} {
		read := importer.Kept{Limit: limit}
		o := importer.Options{Table: wideTable, DryRun: true, Keep: &read, BatchRows: 7}
		s, err := importer.Import(context.Background(), sourceOf(t, text.String()), nil, o)
		s.Elapsed = 0
		if limit == 0 {
			want = s
		}
		if diff := cmp.Diff(want, s); err != nil || diff != "" || read.Whole() != (limit == 0) || s.Rows != 100 {
			t.Errorf("limit %d: whole %v, %v\n%s", limit, read.Whole(), err, diff)
		}
	}
}

// sourceOf returns the source of a CSV, or of an NDJSON.
func sourceOf(t rapid.TB, text string) dataset.Source {
	return sourceFor(t, text, &importer.Options{Replace: true})
}

func sourceFor(t rapid.TB, text string, o *importer.Options) dataset.Source {
	in := dataset.NewInput(strings.NewReader(text))
	open := dataset.NewCSV
	if strings.HasPrefix(text, "{") {
		open = dataset.NewNDJSON
	}
	src, err := open(in, dataset.SourceOptions{Name: "t.csv", Table: wideTable, MarksAbsent: !o.Replace})
	if err != nil {
		t.Fatal(err)
	}
	return src
}

// TestImportKeepsOtherColumns holds the two meanings of an import: merge by
// column, and replace.
func TestImportKeepsOtherColumns(t *testing.T) {
	const first = "subject,report_date,period,a,b\nx,2023-12-31,FY,1,2\ny,2023-12-31,FY,3,4\n"
	const second = "subject,report_date,b,c\nx,2023-12-31,,6\nz,2023,,7\n"
	for _, c := range []struct {
		replace bool
		rows    map[string][]string
		changes importer.Changes
	}{
		{false, map[string][]string{"x 1703980800 0408 {0 false}": {"FY 2023", "1", "-", "6"}, "y 1703980800 0408 {0 false}": {"FY 2023", "3", "4", "-"},
			"z 1703980800 0408 {0 false}": {" 2023", "-", "-", "7"}}, importer.Changes{Counted: true, New: 1, Changed: 1, Values: 3}},
		{true, map[string][]string{"x 1703980800 0408 {0 false}": {" 2023", "-", "-", "6"}, "y 1703980800 0408 {0 false}": {"FY 2023", "3", "4", "-"},
			"z 1703980800 0408 {0 false}": {" 2023", "-", "-", "7"}}, importer.Changes{Counted: true, New: 1, Changed: 1, Values: 4}},
	} {
		m := newModelSink(t)
		s, err := m.load(t, first, importer.Options{})
		if want := (importer.Changes{Counted: true, New: 2, Values: 4}); err != nil || s.Changes != want {
			t.Fatalf("first: %+v, %v; want %+v", s.Changes, err, want)
		}
		before := m.rows(t, "x", "y", "z")
		s, err = m.load(t, second, importer.Options{Replace: c.replace, DryRun: true})
		if err != nil || s.Changes != c.changes || s.Written != 2 {
			t.Errorf("dry run, replace %v: %+v, %v; want %+v", c.replace, s, err, c.changes)
		}
		if diff := cmp.Diff(before, m.rows(t, "x", "y", "z")); diff != "" {
			t.Errorf("a dry run changes something:\n%s", diff)
		}
		s, err = m.load(t, second, importer.Options{Replace: c.replace})
		if err != nil || s.Changes != c.changes {
			t.Errorf("replace %v: %+v, %v; want %+v", c.replace, s.Changes, err, c.changes)
		}
		if diff := cmp.Diff(c.rows, m.rows(t, "x", "y", "z")); diff != "" {
			t.Errorf("replace %v:\n%s", c.replace, diff)
		}
		s, err = m.load(t, second, importer.Options{Replace: c.replace})
		if want := (importer.Changes{Counted: true, Same: 2}); err != nil || s.Changes != want {
			t.Errorf("the same again, replace %v: %+v, %v; want %+v", c.replace, s.Changes, err, want)
		}
	}
}

// TestImportCountsRepeatedRows holds that rows of one identity that say the same are counted
// apart from those that differ.
func TestImportCountsRepeatedRows(t *testing.T) {
	m := newModelSink(t)
	text := "subject,report_date,a\nx,2023-12-31,1\nx,20231231,1\nx,2023-12-31,2\nx,2023,2\ny,2023Q4,\ny,2023-12-31,\n"
	got, err := m.load(t, text, importer.Options{})
	want := importer.Summary{Rows: 6, Written: 2, Superseded: 1, Repeated: 3, Subjects: 2, Prefix: importer.Prefix{Rows: 6, Line: 7},
		Changes: importer.Changes{Counted: true, New: 2, Values: 1}, FirstSuperseded: "line 4: x, report_date 2023-12-31"}
	if diff := cmp.Diff(want, got, cmpopts.IgnoreFields(importer.Summary{}, "Elapsed")); err != nil || diff != "" {
		t.Errorf("%v\n%s", err, diff)
	}
}

// TestImportCountsEarlyDeclarations holds that a report declared before its report date is counted,
// by day.
func TestImportCountsEarlyDeclarations(t *testing.T) {
	m := newModelSink(t)
	s, err := m.load(t, "subject,report_date,declare_date,a\nx,2023-12-31T16:00:00Z,2023-12-31,1\nx,2022-12-31,20221230,1\nx,2021,2020,1\n", importer.Options{})
	if err != nil || s.Early != 2 || s.FirstEarly != "line 3: x, report_date 2022-12-31, declare_date 2022-12-30" {
		t.Errorf("%d, %q, %v", s.Early, s.FirstEarly, err)
	}
	o := importer.Options{Table: wideTable, DryRun: true}
	o.Table.Forecasts = true
	s, err = importer.Import(t.Context(), sourceFor(t, "subject,report_date,declare_date,a\nx,2021,2020,1\n", &o), nil, o)
	if err != nil || s.Early != 0 {
		t.Errorf("%d forecasts are early, %v", s.Early, err)
	}
}

// TestImportCountsDatesThatAreZero holds that 0 in place of a date is read as its second, and
// counted for a warning; 1970-01-01 is not.
func TestImportCountsDatesThatAreZero(t *testing.T) {
	m := newModelSink(t)
	s, err := m.load(t, "subject,report_date,a\nx,1970-01-01,1\ny, 0 ,1\nz,0,1\nx,2023,1\n", importer.Options{})
	if err != nil || s.Written != 4 || s.ZeroDates != 2 || s.FirstZeroDate != "line 3: y, report_date 1970-01-01" {
		t.Errorf("%+v, %v", s, err)
	}
}

// TestCSVColumnOfDeletedIndicator holds that a file whose column names a deleted indicator,
// by id or code, is refused with the reason, created or not, in every form; and that its place is
// never asked for.
func TestCSVColumnOfDeletedIndicator(t *testing.T) {
	table := wideTable
	table.Indicators = []protocol.Indicator{{ID: "a", Code: "1", Retired: true}, {ID: "b"}}
	reason := `: table wide had an indicator of that name, which was deleted; its position, 0, stays empty, and its id and code cannot be ` +
		`reused: rename or remove the column`
	for _, c := range []struct{ text, column string }{
		{"subject,report_date,a\nx,2023,1\n", "a"}, {"subject,report_date,1\nx,2023,1\n", "1"},
		{`{"subject":"x","report_date":"2023","a":1}` + "\n", "a"},
	} {
		for _, create := range []bool{false, true} {
			in := dataset.NewInput(strings.NewReader(c.text))
			o := dataset.SourceOptions{Name: "f", Table: table, Create: create}
			var src dataset.Source
			var err error
			if strings.HasPrefix(c.text, "{") {
				src, err = dataset.NewNDJSON(in, o)
			} else {
				src, err = dataset.NewCSV(in, o)
			}
			if err == nil {
				err = src.Next(&dataset.Record{})
			}
			if !errors.Is(err, dataset.ErrUnknownColumn) || !strings.HasSuffix(err.Error(), "unknown column \""+c.column+"\""+reason) {
				t.Errorf("%q, create %v: %v", c.text, create, err)
			}
		}
	}
	m := newModelSink(t)
	if err := m.apply(&protocol.Write{Remove: &protocol.Remove{Kind: protocol.RemoveIndicator, Table: "wide", Indicator: "a"}}); err != nil {
		t.Fatal(err)
	}
	in := dataset.NewInput(strings.NewReader("subject,report_date,b\nx,2023,1\n"))
	src, err := dataset.NewCSV(in, dataset.SourceOptions{Table: table})
	if err != nil {
		t.Fatal(err)
	}
	s, err := importer.Import(context.Background(), src, m, importer.Options{Table: table, Replace: true, DryRun: true, Stored: m.stored})
	if want := (importer.Changes{Counted: true, New: 1, Values: 1}); err != nil || s.Changes != want {
		t.Errorf("%+v, %v; want %+v", s.Changes, err, want)
	}
}
