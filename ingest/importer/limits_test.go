package importer

import (
	"context"
	"fmt"
	"strings"
	"testing"

	"github.com/kamaitachi/kamaitachi/ingest/dataset"
	"github.com/kamaitachi/kamaitachi/protocol"
)

// dryRuns shares limits between the dry runs of files, and counts the subjects that they ask for.
type dryRuns struct {
	Limits
	asked int
}

func newDryRuns() *dryRuns {
	d := &dryRuns{}
	d.Subjects = func(_ context.Context, q *protocol.ListSubjects, _ *protocol.SubjectList) error {
		if q.History {
			d.asked += q.Limit
		}
		return nil
	}
	return d
}

func (d *dryRuns) run(t *testing.T, rows string) error {
	t.Helper()
	table := protocol.Table{Number: 1, Name: "t", Indicators: []protocol.Indicator{{ID: "a"}}}
	in := dataset.NewInput(strings.NewReader("subject,topics,report_date,a\n" + rows))
	src, err := dataset.NewCSV(in, dataset.SourceOptions{Name: "t.csv", Table: table})
	if err != nil {
		t.Fatal(err)
	}
	_, err = Import(t.Context(), src, nil, Options{Table: table, DryRun: true, Limits: &d.Limits})
	return err
}

func TestDryRunOfAFileChecksOnlyItsOwnSubjects(t *testing.T) {
	const files = 200
	d := newDryRuns()
	for i := range files {
		if err := d.run(t, fmt.Sprintf("s%d,all,2023,1\n", i)); err != nil {
			t.Fatal(err)
		}
	}
	if d.asked != files*(1+nearSubjects) || d.earlier.used != files || len(d.earlier.slots) != minSlots {
		t.Errorf("it asked for %d subjects, and keeps %d identities in %d slots", d.asked, d.earlier.used, len(d.earlier.slots))
	}
}

func TestDryRunKeepsNothingOfWhatAFileRepeats(t *testing.T) {
	d := newDryRuns()
	for year := 2000; year < 2020; year++ {
		if err := d.run(t, fmt.Sprintf("s,all,%d,1\ns,all,%d,1\n", year, year+1)); err != nil {
			t.Fatal(err)
		}
	}
	if s := d.loads[d.ids.text("s")]; len(s.topics) != 1 || s.distinct != 21 || d.asked != 1+nearSubjects {
		t.Errorf("%d updates of topics and %d reports; it asked for %d subjects", len(s.topics), s.distinct, d.asked)
	}
}

func TestDryRunCountsTheMemoryOfEarlierFiles(t *testing.T) {
	d := newDryRuns()
	d.MemoryMax = 10 * (subjectMemory + len("s0") + valueMemory)
	for i := range 11 {
		if err := d.run(t, fmt.Sprintf("s0,,2023,1\ns%x,,2024,1\n", i)); (err != nil) != (i == 10) {
			t.Errorf("file %d: %v", i, err)
		}
	}
}
