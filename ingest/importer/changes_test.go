package importer_test

import (
	"fmt"
	"maps"
	"slices"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"
	"pgregory.net/rapid"

	"github.com/kamaitachi/kamaitachi/ingest/importer"
)

// randomBatch is how many rows the imports of TestImportAgainstModel write at once.
const randomBatch = 3

// TestImportAgainstModel holds random imports, merging and replacing, whose files repeat
// identities within a batch and across batches, to a naive model: what is stored, and what the
// import and its dry run say that it changes. Some are written as their dry run has kept them.
func TestImportAgainstModel(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		m, naive := newModelSink(t), map[string][]string{}
		for range rapid.IntRange(1, 5).Draw(t, "imports") {
			replace := rapid.Bool().Draw(t, "replace")
			f := randomFile(t)
			load := m.load
			if rapid.Bool().Draw(t, "checked") {
				load = m.loadChecked
			}
			next, want, differ, alike := f.naively(naive, replace)
			dry, err := load(t, f.text, importer.Options{Replace: replace, DryRun: true, BatchRows: randomBatch})
			if err != nil || dry.Changes != want && !(f.isJSON && !replace && differ+alike > 0) {
				t.Fatalf("dry run of\n%s\nreplace %v: %+v, %v; want %+v", f.text, replace, dry.Changes, err, want)
			}
			s, err := load(t, f.text, importer.Options{Replace: replace, BatchRows: randomBatch, InFlight: 3})
			if err != nil || s.Changes != want {
				t.Fatalf("import of\n%s\nreplace %v: %+v, %v; want %+v", f.text, replace, s.Changes, err, want)
			}
			for _, s := range []importer.Summary{dry, s} {
				if s.Superseded != differ || s.Repeated != alike || s.Written != len(f.rows)-differ-alike {
					t.Fatalf("import of\n%s\n%+v, want %d superseded, %d repeated", f.text, s, differ, alike)
				}
			}
			if naive = next; cmp.Diff(naive, m.rows(t, "x", "y")) != "" {
				t.Fatalf("after\n%s\nreplace %v:\n%s", f.text, replace, cmp.Diff(naive, m.rows(t, "x", "y")))
			}
		}
	})
}

// fileOf is a file of rows, as text and as the model reads it.
type fileOf struct {
	text   string
	isJSON bool
	rows   []fileRow
}

// fileRow is a row of it.
type fileRow struct {
	key, year string
	cells     map[string]string // by column; "" = the column is there and has no value
}

// randomFile draws a CSV or an NDJSON. It mostly repeats identities.
func randomFile(t *rapid.T) (f fileOf) {
	columns := rapid.Permutation([]string{"a", "b", "c"}).Draw(t, "columns")[:rapid.IntRange(1, 3).Draw(t, "width")]
	if rapid.Bool().Draw(t, "period") {
		columns = append(slices.Clone(columns), "period")
	}
	lines := rapid.Bool().Draw(t, "ndjson")
	f.isJSON = lines
	if !lines {
		f.text = "subject,report_date," + strings.Join(columns, ",") + "\n"
	}
	days := []string{"2023", "1703980800", "20221231", "1672444800", "2021-12", "1640908800"}
	for _, n := range rapid.SliceOfN(rapid.IntRange(0, 5), 1, 12).Draw(t, "reports") {
		subject, day := []string{"x", "y"}[n/3], days[2*(n%3)]
		row := fileRow{key: subject + " " + days[2*(n%3)+1] + " 0408 {0 false}", year: day[:4], cells: map[string]string{}}
		line, object := subject+","+day, fmt.Sprintf(`{"subject":%q,"report_date":%q`, subject, day)
		for _, column := range columns {
			values := []string{"", "1", "2", "-0.5"}
			if column == "period" {
				values = []string{"", "FY"}
			}
			v := rapid.SampledFrom(values).Draw(t, "value")
			line += "," + v
			if lines && rapid.Bool().Draw(t, "absent") {
				continue
			}
			row.cells[column] = v
			if column == "period" {
				object += fmt.Sprintf(`,"period":%q`, v)
			} else if object += `,"` + column + `":` + v; v == "" {
				object += "null"
			}
		}
		if f.rows = append(f.rows, row); lines {
			line = object + "}"
		}
		f.text += line + "\n"
	}
	return f
}

// naively writes the rows one after the other over what is stored, and compares what is stored then
// with what was. A key that a row lacks keeps its value, and so does an empty period in JSON. A row
// differs from the last one of its identity or is alike.
func (f *fileOf) naively(stored map[string][]string, replace bool) (next map[string][]string, c importer.Changes, differ, alike int) {
	next, c.Counted = maps.Clone(stored), true
	last := map[string]string{}
	for _, row := range f.rows {
		now := []string{"", "-", "-", "-"}
		if old, ok := next[row.key]; ok && !replace {
			now = slices.Clone(old)
			now[0], _, _ = strings.Cut(now[0], " ")
		}
		said := ""
		for at, column := range []string{"period", "a", "b", "c"} {
			v := row.cells[column]
			said += v + ","
			if _, has := row.cells[column]; !has || f.isJSON && at == 0 && v == "" {
				continue
			}
			if now[at] = v; v == "" && at > 0 {
				now[at] = "-"
			}
		}
		now[0] += " " + row.year
		if before, again := last[row.key]; again && before == said {
			alike++
		} else if again {
			differ++
		}
		next[row.key], last[row.key] = now, said
	}
	for key := range last {
		old, was := stored[key]
		if !was {
			old = []string{"", "-", "-", "-"}
		}
		changed := 0
		for i := 1; i < 4; i++ {
			if old[i] != next[key][i] {
				changed++
			}
		}
		c.Values += changed
		switch {
		case !was:
			c.New++
		case !slices.Equal(old, next[key]):
			c.Changed++
		default:
			c.Same++
		}
	}
	return next, c, differ, alike
}
