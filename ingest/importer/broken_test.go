package importer_test

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"strings"
	"testing"

	"github.com/kamaitachi/kamaitachi/ingest/dataset"
	"github.com/kamaitachi/kamaitachi/ingest/importer"
	"github.com/kamaitachi/kamaitachi/protocol"
)

// failingSink fails from one put on, whose reports it may store all the same.
type failingSink struct {
	*modelSink
	puts, good int
	fault      error
	stores     bool
}

var errLost = errors.New("the node is gone")

func (f *failingSink) Put(ctx context.Context, w *protocol.Put) error {
	f.mu.Lock()
	f.puts++
	lost := f.puts > f.good
	f.mu.Unlock()
	if lost && !f.stores {
		return f.fault
	}
	if err := f.modelSink.Put(ctx, w); err != nil || !lost {
		return err
	}
	return f.fault
}

// TestImportFailureSaysWhatIsStored holds the counts and the message of an import that fails
// midway to what is known to be in and what may be, and that the same import again completes it.
func TestImportFailureSaysWhatIsStored(t *testing.T) {
	var text strings.Builder
	text.WriteString("subject,report_date,a\n")
	for i := range 1000 {
		fmt.Fprintf(&text, "s%03d,2023-12-31,%d\n", i, i)
	}
	refused := fmt.Errorf("%w: no", importer.ErrNotWritten)
	for _, c := range []struct {
		good   int
		fault  error
		stores bool
		says   string // with one write at once
	}{
		{3, errLost, false, "the first 300 (to line 301) are stored, at least 300 reports in total; up to 100 more may be stored, as the last writes were not " +
			"acknowledged; run the same command again to complete it: the node is gone"},
		{3, errLost, true, "the first 300 (to line 301) are stored, at least 300 reports in total; up to 100 more may be stored"},
		{3, refused, false, "the first 300 (to line 301) are stored, 300 reports in total; run the same command again to complete it: nothing was written: no"},
		{0, errLost, true, "no report is known to be stored, up to 100 may be, as the last writes were not acknowledged; run the same command again to complete it"},
		{0, refused, false, "no report is stored: nothing was written: no"},
	} {
		for _, inFlight := range []int{1, 4} {
			name := fmt.Sprintf("%d good, then %v, stored %v, %d at once", c.good, c.fault, c.stores, inFlight)
			m := newModelSink(t)
			in := dataset.NewInput(strings.NewReader(text.String()))
			src, err := dataset.NewCSV(in, dataset.SourceOptions{Table: wideTable})
			if err != nil {
				t.Fatal(err)
			}
			sink := &failingSink{modelSink: m, good: c.good, fault: c.fault, stores: c.stores}
			s, err := importer.Import(context.Background(), src, sink, importer.Options{Table: wideTable, BatchRows: 100, InFlight: inFlight})
			if !errors.Is(err, c.fault) || s.Written != 100*c.good || s.Prefix.Rows > s.Written || inFlight == 1 && !strings.Contains(err.Error(), c.says) {
				t.Errorf("%s: %+v, %v", name, s, err)
			}
			got, err := m.load(t, text.String(), importer.Options{})
			if in := got.Changes.Same; err != nil || in < s.Written || in > s.Written+s.Unknown || in+got.Changes.New != 1000 || got.Subjects != 1000 {
				t.Errorf("%s: %d are in and %d more may be, as it says, and in are %d: %+v, %v", name, s.Written, s.Unknown, in, got, err)
			}
		}
	}
}

func TestImportStopsAtBadDate(t *testing.T) {
	var text bytes.Buffer
	text.WriteString("subject,report_date,income\n")
	for line := 2; line <= 2000; line++ {
		date := "2023-12-31"
		if line == 1000 {
			date = "2023-12-32"
		}
		fmt.Fprintf(&text, "33:%d,%s,%d\n", line, date, line)
	}
	src, err := newCSV(t, text.String(), dataset.SourceOptions{})
	if err != nil {
		t.Fatal(err)
	}
	store := newMemory()
	s, err := importer.Import(context.Background(), src, store, importer.Options{Table: smallTable, BatchRows: 100})
	const want = "the import stopped after 999 rows: the first 900 (to line 901) are stored, 900 reports in total: too many bad rows: 1, " +
		"and at most 0 may be skipped (-max-errors); the last is test.csv:1000"
	if err == nil || err.Error() != want {
		t.Errorf("got  %v\nwant %s", err, want)
	}
	if s.Written != 900 || len(store.reports) != 900 {
		t.Errorf("says %d are in, %d are", s.Written, len(store.reports))
	}
}
