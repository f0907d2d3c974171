package export_test

import (
	"context"
	"errors"
	"fmt"
	"io"
	"slices"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"

	"github.com/kamaitachi/kamaitachi/internal/data/dataframe"
	"github.com/kamaitachi/kamaitachi/internal/data/export"
	"github.com/kamaitachi/kamaitachi/internal/test/oracle"
	"github.com/kamaitachi/kamaitachi/protocol"
)

// limited answers from the naive model, and refuses answers with more rows than most.
type limited struct {
	*oracle.Model
	most, refused, largest int
	listed                 int // This counts the subjects of all listings.
}

func (l *limited) Subjects(_ context.Context, q *protocol.ListSubjects, list *protocol.SubjectList) error {
	err := l.Model.Subjects(q, list)
	l.listed += len(list.Subjects)
	return err
}

func (l *limited) Query(_ context.Context, q protocol.Query, r *protocol.Result) error {
	if err := l.Model.Query(q, r); err != nil {
		return err
	}
	if r.Rows() > l.most {
		l.refused++
		return protocol.Errorf(protocol.CodeTooLarge, "more than %d rows", l.most)
	}
	l.largest = max(l.largest, r.Rows())
	return nil
}

// model has 1 to 40 reports of each of 60 subjects, some with two declarations, and dated versions.
func model(t *testing.T) (*oracle.Model, protocol.Table) {
	t.Helper()
	m := oracle.New()
	table := protocol.Table{Number: 1, Name: "finance", Indicators: []protocol.Indicator{{ID: "a", Code: "1"}, {ID: "b", Unit: "CNY"}}}
	put := &protocol.Put{}
	subjects := &protocol.PutSubjects{}
	for s := range 60 {
		key := fmt.Sprintf("s:%02d", s)
		for i := range 1 + s*7%40 {
			r := protocol.Report{Subject: key, ReportDate: int64(i) * 90 * protocol.SecondsPerDay, Values: []float64{float64(i), protocol.Missing}}
			put.Reports = append(put.Reports, r)
			if i%9 == 0 {
				r.DeclareDate, r.Values = protocol.At(r.ReportDate+protocol.SecondsPerDay), []float64{float64(-i), 1}
				put.Reports = append(put.Reports, r)
			}
		}
		if s%10 == 0 {
			subjects.Subjects = append(subjects.Subjects, protocol.SubjectUpdate{Subject: protocol.Subject{Key: key, Name: "later"},
				Set: protocol.FieldName, Effective: protocol.At(1_000 * protocol.SecondsPerDay)})
		}
	}
	for i, w := range []*protocol.Write{{Tables: &protocol.PutTables{Tables: []protocol.Table{table}}}, {Put: put}, {Subjects: subjects}} {
		if err := m.Apply(uint64(i+1), w); err != nil {
			t.Fatal(err)
		}
	}
	return m, table
}

// all returns the lines of an export as CSV, and the number of rows of its longest page.
func all(t *testing.T, r export.Reader, o export.Options) (lines []string, longest int, x *export.Export) {
	t.Helper()
	x, err := export.Open(t.Context(), r, o)
	if err != nil {
		t.Fatal(err)
	}
	e := dataframe.NewCSV()
	text := e.Begin(nil, x.Columns())
	for {
		f, err := x.Next(t.Context())
		if errors.Is(err, io.EOF) {
			return strings.Split(strings.TrimSpace(string(e.End(text))), "\n"), longest, x
		}
		if err != nil {
			t.Fatal(err)
		}
		longest = max(longest, f.Rows)
		text = e.Append(text, f)
	}
}

// However little an answer may have, all reports come, each once, the oldest of a subject first.
func TestEveryReportIsExportedOnce(t *testing.T) {
	m, table := model(t)
	whole, _, x := all(t, &limited{Model: m, most: 1 << 30}, export.Options{Table: table})
	if x.Subjects != 60 || x.Reports != len(whole)-1-6 {
		t.Errorf("%d reports of %d subjects are counted, and there are %d lines", x.Reports, x.Subjects, len(whole))
	}
	reports := func(lines []string) []string {
		var keys []string
		for _, line := range lines[1:] {
			if fields := strings.Split(line, ","); fields[1] != "" { // attributes may be there again
				keys = append(keys, strings.Join(append(fields[:6:6], fields[len(fields)-2:]...), ","))
			}
		}
		return keys
	}
	want := reports(whole)
	if !slices.IsSorted(want) {
		t.Error("the reports are not in order")
	}
	for _, most := range []int{2, 3, 17, 100, 5_000} {
		r := &limited{Model: m, most: most}
		got, longest, x := all(t, r, export.Options{Table: table, Ahead: most%2 == 0})
		if diff := cmp.Diff(want, reports(got)); diff != "" {
			t.Errorf("with %d rows an answer: %s", most, diff)
		}
		if longest > most+60 || x.Subjects != 60 || x.Reports != len(want) || most < 17 && r.refused == 0 {
			t.Errorf("with %d rows an answer: a page has %d rows, %d reports of %d subjects, %d refused", most, longest, x.Reports, x.Subjects, r.refused)
		}
	}
	if _, err := export.Open(t.Context(), &limited{Model: m}, export.Options{Table: table, IDs: []string{"c"}}); !errors.Is(err, protocol.ErrUnknownIndicator) {
		t.Errorf("an unknown indicator: %v", err)
	}
}

// One report that is too large for an answer cannot be divided.
func TestExportOfWhatCannotBeDividedFails(t *testing.T) {
	m, table := model(t)
	x, err := export.Open(t.Context(), &limited{Model: m}, export.Options{Table: table, Subjects: []string{"s:01"}})
	for err == nil {
		_, err = x.Next(t.Context())
	}
	if !errors.Is(err, protocol.ErrTooLarge) {
		t.Errorf("got %v", err)
	}
}

// tagged lists subjects that have tags of many kinds.
type tagged struct{ limited }

func (tagged) Subjects(_ context.Context, _ *protocol.ListSubjects, l *protocol.SubjectList) error {
	for i := range 20 {
		s := &protocol.Subject{Key: fmt.Sprintf("s:%02d", i)}
		for j := range 60 {
			s.Tags = append(s.Tags, protocol.Tag{Kind: fmt.Sprint(i, "/", j), Text: "x"})
		}
		l.Subjects = append(l.Subjects, s)
	}
	return nil
}

// TestExportOfManyKindsOfTagsIsRefused holds that whoever may write tags cannot make the rows of an
// export as wide as the memory.
func TestExportOfManyKindsOfTagsIsRefused(t *testing.T) {
	_, table := model(t)
	if _, err := export.Open(t.Context(), &tagged{}, export.Options{Table: table}); !errors.Is(err, protocol.ErrTooLarge) {
		t.Errorf("%v", err)
	}
	if _, err := export.Open(t.Context(), &tagged{}, export.Options{Table: table, Subjects: []string{"s:01"}}); err != nil {
		t.Errorf("one subject: %v", err)
	}
}

func TestPagesKeepToTheirMemory(t *testing.T) {
	m, table := oracle.New(), protocol.Table{Number: 1, Name: "prices", Indicators: []protocol.Indicator{{ID: "a"}, {ID: "b"}, {ID: "c"}, {ID: "d"}}}
	put := &protocol.Put{}
	for i := range 20 * 400 {
		put.Reports = append(put.Reports, protocol.Report{Subject: fmt.Sprint("s", i/400), ReportDate: int64(i % 400), Values: []float64{1, 2, 3, 4}})
	}
	for i, w := range []*protocol.Write{{Tables: &protocol.PutTables{Tables: []protocol.Table{table}}}, {Put: put}} {
		if err := m.Apply(uint64(i+1), w); err != nil {
			t.Fatal(err)
		}
	}
	reader := &limited{Model: m, most: len(put.Reports)}
	want, unbounded, _ := all(t, reader, export.Options{Table: table})
	got, longest, _ := all(t, reader, export.Options{Table: table, PageBytes: 512 << 10})
	if !slices.Equal(got, want) || longest != 2000 || unbounded <= longest {
		t.Errorf("%d lines of %d; the longest page has %d rows, and %d without a bound", len(got), len(want), longest, unbounded)
	}
}

func TestAnExportOfFewSubjectsDoesNotListAll(t *testing.T) {
	m, table := model(t)
	for _, c := range []struct {
		keys      []string
		maxListed int
	}{
		{[]string{"s:00"}, 16},
		{[]string{"s:37"}, 16},
		{[]string{"s:59", "s:03", "s:03"}, 26},
		{[]string{"s:09", "s:15", "s:16", "s:47", "s:48"}, 60}, // s:15 and s:47 end a page.
	} {
		reader := &limited{Model: m, most: 10_000}
		e, err := export.Open(t.Context(), reader, export.Options{Table: table, Subjects: c.keys})
		for err == nil {
			_, err = e.Next(t.Context())
		}
		if !errors.Is(err, io.EOF) {
			t.Fatalf("%v: %v", c.keys, err)
		}
		if want := len(slices.Compact(c.keys)); e.Subjects != want || reader.listed > c.maxListed {
			t.Errorf("%v: exported %d subjects and listed %d, want %d and at most %d", c.keys, e.Subjects, reader.listed, want, c.maxListed)
		}
	}
}
