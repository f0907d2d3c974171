package importer_test

import (
	"context"
	"slices"
	"strings"
	"testing"

	"github.com/kamaitachi/kamaitachi/ingest/dataset"
	"github.com/kamaitachi/kamaitachi/ingest/importer"
	"github.com/kamaitachi/kamaitachi/protocol"
)

func TestImportWarnsAboutLookalikes(t *testing.T) {
	// The table has a report of 000777, outside the dates of the files.
	stored := func(_ context.Context, q *protocol.Period, r *protocol.Result) error {
		if slices.Contains(q.Subjects, "000777") && !q.Range.From.Given {
			r.Subjects = append(r.Subjects, &protocol.Subject{Key: "000777"})
		}
		return nil
	}
	const header = "subject,report_date,income\n"
	for text, want := range map[string]string{
		header + "000931,2021,1\n931,2022,1\n":        "the subjects 931 and 000931 differ only in leading zeros; if they are the same, import with -pad 6",
		header + "hk:700.HK,2021,1\nhk:0700.HK,0,1\n": "-pad 4",
		header + "a,2021,1\nTotal,2021,1\n":           `the last row is read as the subject "Total"`,
		header + "777,2021,1\n":                       "777 and 000777",
		header + "000777,2021,1\n9310,0,1\n931,0,1\n": "",
		"subject,report_date,Income\na,2021,1\n":      `"Income" differs from "income" only in letter case`,
	} {
		src, err := newCSV(t, text, dataset.SourceOptions{Create: true})
		if err != nil {
			t.Fatal(err)
		}
		sum, err := importer.Import(context.Background(), src, newMemory(), importer.Options{Table: smallTable, Stored: stored})
		if got := strings.Join(sum.Lookalikes, "\n"); err != nil || !strings.Contains(got, want) || (got == "") != (want == "") {
			t.Errorf("%q: got %q, %v; want %q", text, got, err, want)
		}
	}
}
