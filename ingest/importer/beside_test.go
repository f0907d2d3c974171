package importer_test

import (
	"strings"
	"testing"

	"github.com/kamaitachi/kamaitachi/ingest/importer"
)

func TestReportsBesideStoredOnesAreCounted(t *testing.T) {
	file := func(rows string) string {
		return "subject,report_date,declare_date,a\nx," + strings.ReplaceAll(rows, " ", ",1\nx,") + ",1\n"
	}
	for _, c := range []struct {
		name, stored, imported string
		want                   int
		first                  string
	}{
		{"the day before", "2024-01-03T15:00:00Z, 2024-01-04T15:00:00Z,", "2024-01-04T00:00:00+09:00, 2024-01-05,", 2,
			"x, report_date 2024-01-04, beside report_date 2024-01-03T15:00:00Z"},
		{"half a day", "2024-01-03T11:00:00Z, 2024-01-04T11:00:00Z,", "2024-01-04, 2024-01-05,", 2, ""},
		{"west of Greenwich", "2024-01-04T05:00:00Z,", "2024-01-04,", 1, ""},
		{"both dates", "2023-12-30T18:30:00Z,2024-03-28T18:30:00Z", "2023-12-31,2024-03-29", 1, ""},
		{"declare date", "2023-12-31,2024-03-01T20:00:00Z", "2023-12-31,2024-03-02T01:00:00Z", 1, ""},
		{"the same report", "2024-01-03T15:00:00Z,", "2024-01-03T15:00:00Z,", 0, ""},
		{"the next day", "2024-01-03T15:00:00Z,", "2024-01-04T15:00:00Z,", 0, ""},
		{"an hourly series", "2024-01-03T22:00:00Z, 2024-01-03T23:00:00Z,", "2024-01-04,", 0, ""},
		{"a restatement", "2023-12-31,2024-03-01T20:01:07Z", "2023-12-31,2024-03-01T22:14:00Z", 0, ""},
		{"a correction of the same day", "2023-12-31,2024-03-01", "2023-12-31,2024-03-01T01:00:00Z", 0, ""},
		{"both are in the file", "2023-12-31,2024-03-01", "2023-12-31,2024-03-01 2023-12-31,2024-03-01T08:00:00Z", 0, ""},
	} {
		m := newModelSink(t)
		if _, err := m.load(t, file(c.stored), importer.Options{}); err != nil {
			t.Fatal(err)
		}
		for _, dry := range []bool{true, false} {
			s, err := m.loadChecked(t, file(c.imported), importer.Options{DryRun: dry})
			if err != nil || s.Changes.Beside != c.want || c.first != "" && s.Changes.FirstBeside != c.first {
				t.Errorf("%s, dry run %v: %+v, %v; want %d", c.name, dry, s.Changes, err, c.want)
			}
		}
	}
}
