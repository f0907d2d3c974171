package importer_test

import (
	"context"
	"errors"
	"fmt"
	"io"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"

	"github.com/kamaitachi/kamaitachi/ingest/dataset"
	"github.com/kamaitachi/kamaitachi/ingest/importer"
	"github.com/kamaitachi/kamaitachi/protocol"
)

const dailyHeader = "subject,report_date,name,a\n"

func dailyLine(subject, day, value int) string {
	return fmt.Sprintf("s%03d,%d,name %d,%d\n", subject, (15_000+day)*protocol.SecondsPerDay, subject, value)
}

// dailyLines returns rows in date order.
func dailyLines(subjects, days int) (lines []string) {
	for day := range days {
		for s := range subjects {
			lines = append(lines, dailyLine(s, day, day))
		}
	}
	return lines
}

// visitSink counts how often a write comes to a subject, and how many stored reports are read.
type visitSink struct {
	*modelSink
	visits, read int
}

func (v *visitSink) Put(ctx context.Context, w *protocol.Put) error {
	subjects := map[string]bool{}
	for i := range w.Reports {
		subjects[w.Reports[i].Subject] = true
	}
	v.visits += len(subjects)
	return v.modelSink.Put(ctx, w)
}

func (v *visitSink) load(t *testing.T, lines []string, o importer.Options) importer.Summary {
	t.Helper()
	o.Table, o.WindowTime = wideTable, time.Hour
	o.Stored = func(ctx context.Context, q *protocol.Period, r *protocol.Result) error {
		err := v.stored(ctx, q, r)
		v.read += len(r.Subjects)
		return err
	}
	s, err := importer.Import(t.Context(), sourceOf(t, dailyHeader+strings.Join(lines, "")), v, o)
	if err != nil {
		t.Fatal(err)
	}
	s.Elapsed, s.FirstSuperseded, s.Daily = 0, "", false // they depend on the order
	return s
}

func TestAnyOrderOfRowsVisitsEachSubjectOncePerWindow(t *testing.T) {
	const subjects, days, batch = 40, 50, 100
	byDate := dailyLines(subjects, days)
	bySubject, shuffled := slices.Sorted(slices.Values(byDate)), slices.Clone(byDate)
	rand.New(rand.NewPCG(1, 1)).Shuffle(len(shuffled), func(i, j int) { shuffled[i], shuffled[j] = shuffled[j], shuffled[i] })
	again := []string{dailyLine(0, 0, -1), dailyLine(1, 1, 1), "s002,,name 2,\n"}
	sorted := &visitSink{modelSink: newModelSink(t)}
	want := sorted.load(t, slices.Concat(bySubject, again), importer.Options{BatchRows: batch})
	for _, lines := range [][]string{byDate, shuffled} {
		for windows, bytes := range map[int]int{1: 0, 4: 80 << 10} {
			v := &visitSink{modelSink: newModelSink(t)}
			got := v.load(t, slices.Concat(lines, again), importer.Options{BatchRows: batch, WindowBytes: bytes})
			if diff := cmp.Diff(want, got) + cmp.Diff(sorted.rows(t, "s000", "s039"), v.rows(t, "s000", "s039")); diff != "" {
				t.Errorf("%d windows:\n%s", windows, diff)
			}
			if least, most := (windows-1)*subjects, windows*subjects+len(lines)/batch+len(again); v.visits < least || v.visits > most {
				t.Errorf("%d windows: %d visits, want %d to %d", windows, v.visits, least, most)
			}
		}
	}
}

func TestScatteredCorrectionsReadFewStoredReports(t *testing.T) {
	const subjects, days = 60, 300
	v := &visitSink{modelSink: newModelSink(t)}
	v.load(t, dailyLines(subjects, days), importer.Options{})
	var lines []string
	for s := range subjects {
		lines = append(lines, dailyLine(s, days, 1), dailyLine(s, s*7%days, -1))
	}
	v.read = 0
	got := v.load(t, lines, importer.Options{}).Changes
	if want := (importer.Changes{Counted: true, New: subjects, Changed: subjects, Values: 2 * subjects}); got != want || v.read > subjects*days/3 {
		t.Errorf("read %d of %d stored reports, and counted %+v", v.read, subjects*days, got)
	}
}

func TestAFailedWindowClaimsOnlyStoredRows(t *testing.T) {
	const subjects, days = 10, 30
	lines := dailyLines(subjects, days)
	keys := make([]string, subjects)
	for s := range keys {
		keys[s] = fmt.Sprintf("s%03d", s)
	}
	for good := range 15 {
		sink := &failingSink{modelSink: newModelSink(t), good: good, fault: errLost}
		o := importer.Options{Table: wideTable, BatchRows: 20, WindowBytes: 12 << 10, InFlight: 1 + good%2}
		s, err := importer.Import(t.Context(), sourceOf(t, dailyHeader+strings.Join(lines, "")), sink, o)
		stored := sink.rows(t, keys...)
		if !errors.Is(err, errLost) || s.Written != len(stored) || good == 14 && s.Prefix.Rows == 0 {
			t.Fatalf("%d good writes store %d reports: %+v, %v", good, len(stored), s, err)
		}
		for _, line := range lines[:s.Prefix.Rows] {
			if cells := strings.Split(line, ","); stored[cells[0]+" "+cells[1]+" 0408 {0 false}"] == nil {
				t.Fatalf("%d good writes: the first %d rows are said to be stored, but not %s", good, s.Prefix.Rows, line)
			}
		}
	}
}

func TestHeldRowsAreWrittenBeforeABadRow(t *testing.T) {
	text := dailyHeader + strings.Join(dailyLines(10, 10), "") + "s000,yesterday,,1\n"
	s, err := newModelSink(t).load(t, text, importer.Options{BatchRows: 20})
	if !errors.Is(err, importer.ErrTooManyErrors) || s.Written != 100 || s.Prefix.Rows != 100 {
		t.Errorf("%+v, %v", s, err)
	}
}

// stalledSource waits before it reports the end of its rows.
type stalledSource struct {
	dataset.Source
	until chan struct{}
}

func (s stalledSource) Next(rec *dataset.Record) error {
	err := s.Source.Next(rec)
	if err == io.EOF {
		<-s.until
	}
	return err
}

func TestHeldRowsAreWrittenWhileAPipeWaits(t *testing.T) {
	src := stalledSource{sourceOf(t, dailyHeader+strings.Join(dailyLines(5, 4), "")), make(chan struct{})}
	sink := newMemory()
	sink.fail = func(write string) error {
		if write == "put 20" {
			close(src.until)
		}
		return nil
	}
	s, err := importer.Import(t.Context(), src, sink, importer.Options{Table: wideTable, BatchRows: 20, WindowTime: time.Millisecond})
	if err != nil || s.Written != 20 {
		t.Errorf("%+v, %v", s, err)
	}
}
