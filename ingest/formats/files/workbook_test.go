package files

import (
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"strings"
	"testing"

	"github.com/kamaitachi/kamaitachi/ingest/dataset"
	"github.com/kamaitachi/kamaitachi/ingest/formats/xlsx"
	"github.com/kamaitachi/kamaitachi/internal/data/times"
	"github.com/kamaitachi/kamaitachi/protocol"
)

const workbookDir = "testdata/"

// workbookOutcome returns the notes, reports and errors of a workbook, one to a line.
func workbookOutcome(t *testing.T, path string, stdin io.Reader, words map[string]string) string {
	t.Helper()
	var lines []string
	o := dataset.SourceOptions{Name: "f", Table: protocol.Table{Name: "t"}, Create: true}
	if words != nil {
		var err error
		if o.Mapping, err = dataset.ReadMapping("", words); err != nil {
			t.Fatal(err)
		}
	}
	f, err := Open(context.Background(), path, stdin, o)
	if err != nil {
		return err.Error()
	}
	defer f.Close()
	if f.Note() != "" {
		lines = append(lines, f.Note())
	}
	for {
		var rec dataset.Record
		switch err := f.Next(&rec); {
		case err == io.EOF:
			return strings.Join(lines, "\n")
		case err != nil:
			lines = append(lines, err.Error())
			if _, ok := errors.AsType[*dataset.RowError](err); !ok {
				return strings.Join(lines, "\n")
			}
		default:
			r := &rec.Report
			line := fmt.Sprint(r.Subject, " ", times.Format(r.ReportDate), " ", r.Values)
			if rec.Attributes.Name != "" {
				line += fmt.Sprintf(" %q", rec.Attributes.Name)
			}
			if r.DeclareDate.Given {
				line += " declared " + times.Format(r.DeclareDate.Seconds)
			}
			lines = append(lines, line)
		}
	}
}

func TestWorkbookCases(t *testing.T) {
	const uncomputed = " is a formula without a computed value"
	for _, c := range []struct {
		file  string
		words map[string]string
		want  []string // one for each line, which contains it
	}{
		{"15_codes_with_point_zero", nil, []string{"600915 2023-12-31 [410]"}},
		{"23_formula_without_value", nil, []string{"E2" + uncomputed}},
		{"23_formula_without_value", map[string]string{"ignore": "margin"}, []string{"us:FX1 2023-12-31 [10 4]"}},
		{"42_inline_text_and_value", nil, []string{"us:IN1 2023-12-31 [25]"}},
		{"x_1904_excel2013", nil, []string{"a:1 2023-12-31 [1]"}},
		{"x_bad_index", nil, []string{`cell C2: shared string "99" does not exist`}},
		{"x_duration", nil, []string{"a:1 2023-12-31 [1.25]", "a:2 2023-12-31 [100]"}},
		{"x_error_subject", nil, []string{`f:2: column subject: "#N/A": the cell holds a spreadsheet error`,
			`f:3: column name: "#N/A": the cell holds a spreadsheet error`}},
		{"x_escape", nil, []string{`a:1 2023-12-31 [1] "A_x0041_B"`, `a:2 2023-12-31 [1] "Acme"`}},
		{"x_formula_cached", nil, []string{"a:1 2023-12-31 [5 10]"}},
		{"x_formula_placeholder", nil, []string{"D2" + uncomputed}},
		{"x_formula_uncached", nil, []string{"D2" + uncomputed}},
		{"x_hidden_first", nil, []string{`reading sheet "Current"; -sheet selects another: "Old" (hidden)`, "a:1 2023-12-31 [2]"}},
		{"x_hidden_first", map[string]string{"sheet": "Old"}, []string{`reading sheet "Old"`, "a:1 2023-12-31 [1]"}},
		{"x_hidden_first", map[string]string{"subject": "code"}, []string{`(reading sheet "Current"; -sheet selects another`}},
		{"x_old_date", nil, []string{"a:1 1900-01-31 [1]"}},
		{"x_other_first", nil, []string{"a:1 2023-12-31 [1]"}},
		{"x_other_first", map[string]string{"sheet": "Sheet1"}, []string{"a:1 2023-12-31 [1]"}},
		{"x_part_case", nil, []string{"a:1 2023-12-31 [1]"}},
		{"z_local", map[string]string{"time-zone": "America/New_York"}, []string{"z:1 2023-12-31 [1] declared 2024-03-02T01:00:00Z"}},
		{"z_local", nil, []string{"z:1 2023-12-31 [1] declared 2024-03-01T20:00:00Z"}},
	} {
		path := workbookDir + c.file + ".xlsx"
		data, err := os.ReadFile(path)
		if err != nil {
			t.Fatal(err)
		}
		got := workbookOutcome(t, path, nil, c.words)
		lines := strings.Split(got, "\n")
		for i, want := range c.want {
			if len(lines) != len(c.want) || !strings.Contains(lines[i], want) {
				t.Errorf("%s %v:\n%s\nwant %s", c.file, c.words, got, want)
			}
		}
		if piped := workbookOutcome(t, dataset.Stdin, strings.NewReader(string(gzipped(t, string(data)))), c.words); piped != got {
			t.Errorf("%s, compressed on standard input:\n%s\nwant %s", c.file, piped, got)
		}
	}
}

func TestDetectReportsWorkbookErrorsAndTheSheet(t *testing.T) {
	if _, err := Detect(t.Context(), workbookDir+"x_bad_index.xlsx", nil, nil); !errors.Is(err, xlsx.ErrDamaged) {
		t.Errorf("a damaged workbook: %v", err)
	}
	if _, err := Detect(t.Context(), "../xlsx/testdata/merged.xlsx", nil, map[string]string{"sheet": "Figures"}); !errors.Is(err, xlsx.ErrMerged) {
		t.Errorf("merged cells: %v", err)
	}
	if m, err := Detect(t.Context(), workbookDir+"x_hidden_first.xlsx", nil, nil); err != nil || !strings.Contains(m.Text, `; reading sheet "Current"`) {
		t.Errorf("several sheets: %v, %v", m, err)
	}
}
