package importer_test

import (
	"context"
	"errors"
	"fmt"
	"io"
	"runtime"
	"slices"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"
	"pgregory.net/rapid"

	"github.com/kamaitachi/kamaitachi/ingest/dataset"
	"github.com/kamaitachi/kamaitachi/ingest/importer"
	"github.com/kamaitachi/kamaitachi/protocol"
)

func (m *modelSink) Remove(_ context.Context, table string, removals []protocol.Removal) error {
	return m.apply(&protocol.Write{Feed: &protocol.FeedWrite{Put: protocol.Put{Table: table}, Removals: removals}})
}

func (m *modelSink) listSubjects(_ context.Context, q *protocol.ListSubjects, l *protocol.SubjectList) error {
	m.mu.Lock()
	defer m.mu.Unlock()
	return m.model.Subjects(q, l)
}

func (m *modelSink) mirror(t rapid.TB, text string, dry, yes bool) (importer.MirrorSummary, error) {
	o := importer.Options{Table: *m.model.Catalog().Tables[0], Stored: m.stored, DryRun: dry, BatchRows: 3, InFlight: 2}
	return importer.Mirror(context.Background(), sourceOf(t, text), m, o, importer.MirrorOptions{Subjects: m.listSubjects, Yes: yes, SortBytes: 300})
}

func (m *modelSink) set(t rapid.TB, settings protocol.Table) {
	settings.Name = wideTable.Name
	if err := m.apply(&protocol.Write{Tables: &protocol.PutTables{Tables: []protocol.Table{settings}}}); err != nil {
		t.Fatal(err)
	}
}

func randomReports(t *rapid.T) string {
	of := func(texts ...string) string { return rapid.SampledFrom(texts).Draw(t, "field") }
	text := "subject,report_date,report_type,declare_date,period,year," + of("a,b", "b,1", "c,a") + "\n"
	for range rapid.IntRange(0, 16).Draw(t, "rows") {
		text += strings.Join([]string{of("x", "y", "z"), of("2023-12-31", "2023-09-30"), of("", "0408", "annual"),
			of("", "2023-11-01", "2024-03-01", "2024-04-01"), of("", "", "Q4"), of("", "", "2023", "2024"), of("", "1", "2"), of("", "1")}, ",") + "\n"
	}
	return text
}

func TestMirrorLeavesTheTableOfAFreshImport(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		settings := protocol.Table{Amendments: rapid.SampledFrom([]protocol.Amendments{0, protocol.AmendmentsMerge}).Draw(t, "amendments"),
			ReportTypes: []string{"annual"}}
		mirrored, fresh, old, text := newModelSink(t), newModelSink(t), randomReports(t), randomReports(t)
		if rapid.Bool().Draw(t, "similar") {
			lines := strings.SplitAfter(old, "\n")
			text = lines[0] + strings.Join(lines[min(2, len(lines)):], "") + strings.SplitAfterN(text, "\n", 3)[1]
		}
		mirrored.set(t, settings)
		fresh.set(t, settings)
		_, loadErr := mirrored.load(t, old, importer.Options{})
		imported, err := fresh.load(t, text, importer.Options{Replace: true})
		if err = errors.Join(loadErr, err); err != nil {
			t.Fatal(err)
		}
		before, want := mirrored.rows(t, "x", "y", "z"), fresh.rows(t, "x", "y", "z")
		var counts [4]int // new, changed, same, removed
		for id, row := range want {
			if was, ok := before[id]; !ok {
				counts[0]++
			} else if counts[1]++; cmp.Equal(was, row) {
				counts[1], counts[2] = counts[1]-1, counts[2]+1
			}
		}
		counts[3] = len(before) - counts[1] - counts[2]
		applied := mirrored.model.Applied()
		if 2*counts[3] > len(before) {
			if _, err := mirrored.mirror(t, text, false, false); !errors.Is(err, importer.ErrMassRemoval) {
				t.Fatalf("removing %d of %d: %v", counts[3], len(before), err)
			}
		}
		for _, dry := range []bool{true, false} {
			if mirrored.model.Applied() != applied {
				t.Fatal("something was written")
			}
			s, err := mirrored.mirror(t, text, dry, 2*counts[3] > len(before) && !dry)
			if got := [4]int{s.Changes.New, s.Changes.Changed, s.Changes.Same, s.Removed}; err != nil || got != counts ||
				s.Written != imported.Written || s.Repeated+s.Superseded != imported.Repeated+imported.Superseded {
				t.Fatalf("dry %t: %v, counts %v, want %v\n%+v\n%+v", dry, err, got, counts, s, imported)
			}
		}
		if diff := cmp.Diff(want, mirrored.rows(t, "x", "y", "z")); diff != "" {
			t.Fatal(diff)
		}
		applied = mirrored.model.Applied()
		if s, err := mirrored.mirror(t, text, false, false); err != nil || s.Differences() != 0 || mirrored.model.Applied() != applied {
			t.Fatalf("again: %v, %+v", err, s)
		}
	})
}

func TestMirrorOfAttributesKeepsSubjectsAndReports(t *testing.T) {
	m := newModelSink(t)
	for _, text := range []string{
		"subject,report_date,a,name,category,topics,tag.k,tag.other\nx,2023-12-31,1,X,fund,t,1,o\ny,2023-12-31,2,Y,,t,2,\nz,2023-12-31,3,Z,fund,t,3,o\n",
		"subject,effective,status\nx,2020-01-01,a\nx,2021-01-01,b\n",
	} {
		if _, err := m.load(t, text, importer.Options{}); err != nil {
			t.Fatal(err)
		}
	}
	for _, step := range []struct {
		text             string
		changed, cleared int
		err              error
	}{
		{"subject,name\nx,X\n", 0, 2, importer.ErrMassRemoval},
		{"subject,name,topics,tag.k\nx,X,,5\ny,Y,t,2\nw,W,,\n", 2, 1, nil},
		{"subject,name,topics,tag.k\nx,X,,5\ny,Y,t,2\nw,W,,\n", 0, 0, nil},
		{"subject,effective,status\nx,2021-01-01,b\nx,2022-01-01,c\n", 1, 0, nil},
		{"subject,effective,status\nx,2021-01-01,b\nx,2022-01-01,c\n", 0, 0, nil},
	} {
		if s, err := m.mirror(t, step.text, false, false); !errors.Is(err, step.err) || s.SubjectsChanged != step.changed || s.SubjectsCleared != step.cleared {
			t.Fatalf("%q: %v, %+v", step.text, err, s)
		}
	}
	var l protocol.SubjectList
	if err := m.model.Subjects(&protocol.ListSubjects{At: protocol.At(1_600_000_000), History: true}, &l); err != nil {
		t.Fatal(err)
	}
	var got []string
	for _, s := range l.Subjects {
		tags := slices.SortedFunc(slices.Values(s.Tags), func(a, b protocol.Tag) int { return strings.Compare(a.Kind, b.Kind) })
		got = append(got, fmt.Sprintln(s.Key, s.Name, s.Status, s.Category, s.Topics, tags))
	}
	want := []string{"w W 213001 stock [] []\n", "x X 213001 fund [] [{k 5} {other o}]\n", "y Y 213001 stock [t] [{k 2}]\n", "z z 213001 fund [] [{other o}]\n"}
	if diff := cmp.Diff(want, got); diff != "" || len(l.History) != 3 || len(m.rows(t, "x", "y", "z")) != 3 {
		t.Errorf("%s\nhistory %+v, reports %v", diff, l.History, m.rows(t, "x", "y", "z"))
	}
}

func TestMirrorFollowsARetentionBackInTime(t *testing.T) {
	m := newModelSink(t)
	if _, err := m.load(t, "subject,report_date,a\nx,2023-12-31,1\n", importer.Options{}); err != nil {
		t.Fatal(err)
	}
	m.set(t, protocol.Table{Keep: "1y"})
	const text = "subject,report_date,a\nx,2019-09-30,1\nx,2020-01-31,2\nx,2020-06-30,3\nx,2020-11-30,4\n"
	for _, differences := range []int{4, 0} {
		if s, err := m.mirror(t, text, false, true); err != nil || s.Expired != 1 || s.Differences() != differences || len(m.rows(t, "x")) != 3 {
			t.Fatalf("%v, %+v, %v", err, s, m.rows(t, "x"))
		}
	}
	if _, err := m.mirror(t, text+"x,2202-01-01,5\n", false, true); err == nil || !strings.Contains(err.Error(), "far ahead") {
		t.Errorf("a mistyped year: %v", err)
	}
}

// dailyRows is a source of 1,000 subjects, ordered by date. It notes the largest heap.
type dailyRows struct {
	left, written int
	peak          uint64
	value         [1]float64
}

func (d *dailyRows) Columns() []string             { return []string{"a"} }
func (d *dailyRows) Created() []string             { return nil }
func (d *dailyRows) Keep() protocol.Keep           { return 0 }
func (d *dailyRows) Progress() (done, total int64) { return 0, 0 }

func (d *dailyRows) Next(rec *dataset.Record) error {
	if d.left--; d.left < 0 {
		return io.EOF
	}
	if d.left == 0 {
		d.noteHeap()
	}
	*rec = dataset.Record{Report: protocol.Report{Subject: string(rune('一' + d.left%1000)), ReportDate: int64(d.left / 1000), Values: d.value[:]}}
	return nil
}

func (d *dailyRows) noteHeap() {
	var m runtime.MemStats
	runtime.GC()
	runtime.ReadMemStats(&m)
	d.peak = max(d.peak, m.HeapAlloc)
}

type countingSink struct {
	*modelSink
	rows *dailyRows
}

func (c countingSink) Put(_ context.Context, w *protocol.Put) error {
	if c.rows.written == 0 {
		c.rows.noteHeap()
	}
	c.rows.written += len(w.Reports)
	return nil
}

func TestMirrorMemoryDoesNotGrowWithTheReports(t *testing.T) {
	peak := func(rows int) int64 {
		m, src := newModelSink(t), &dailyRows{left: rows}
		_, err := importer.Mirror(t.Context(), src, countingSink{m, src}, importer.Options{Table: wideTable, Stored: m.stored},
			importer.MirrorOptions{Subjects: m.listSubjects, SortBytes: 1 << 20})
		if err != nil || src.written != rows {
			t.Fatalf("%v, %d of %d rows", err, src.written, rows)
		}
		return int64(src.peak)
	}
	if few, many := peak(50_000), peak(600_000); many-few > 3<<20 {
		t.Errorf("the heap has %d bytes for 50,000 rows and %d for 600,000", few, many)
	}
}
