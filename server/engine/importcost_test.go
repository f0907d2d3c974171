package engine_test

import (
	"fmt"
	"math/rand/v2"
	"runtime"
	"slices"
	"strings"
	"sync/atomic"
	"testing"

	"github.com/cockroachdb/pebble/v2/vfs"
	"github.com/google/go-cmp/cmp"

	"github.com/kamaitachi/kamaitachi/internal/base/invariants"
	"github.com/kamaitachi/kamaitachi/protocol"
	"github.com/kamaitachi/kamaitachi/server/engine"
	"github.com/kamaitachi/kamaitachi/server/store"
)

func importTables() *protocol.Write {
	x := []protocol.Indicator{{ID: "x"}}
	return &protocol.Write{Tables: &protocol.PutTables{Tables: []protocol.Table{{Number: 1, Name: "a", Indicators: x},
		{Number: 2, Name: "b", Indicators: x}}}}
}

// importWrite returns a random write among a few subjects, days and imports.
func importWrite(r *rand.Rand) *protocol.Write {
	subject := func() string { return fmt.Sprint("s", r.IntN(3)) }
	date := func() int64 { return int64(r.IntN(24)-12)*9*protocol.SecondsPerDay + int64(r.IntN(2))*3600 }
	id, table := protocol.ImportID{byte(r.IntN(3))}, []string{"a", "a", "b"}[r.IntN(3)] // the zero ID is no import
	var remove protocol.Remove
	switch r.IntN(40) {
	case 0:
		remove = protocol.Remove{Kind: protocol.RemoveImport, Import: id}
	case 1, 2:
		remove = protocol.Remove{Kind: protocol.RemoveReports, Table: table, Range: protocol.Range{From: protocol.At(date())}}
	case 3:
		remove = protocol.Remove{Kind: protocol.RemoveSubjects, Subjects: []string{subject()}}
	case 4:
		remove = protocol.Remove{Kind: protocol.RemoveTable, Table: "b"}
	case 5, 6:
		return importTables()
	case 7, 8, 9:
		return &protocol.Write{Rename: &protocol.Rename{From: subject(), To: subject(), Join: r.IntN(2) == 0}}
	default:
		p := &protocol.Put{Table: table, Import: id}
		for range 1 + r.IntN(3) {
			p.Reports = append(p.Reports, protocol.Report{Subject: subject(), ReportDate: date(), Values: []float64{float64(r.IntN(2))}})
		}
		return &protocol.Write{Put: p}
	}
	return &protocol.Write{Remove: &remove}
}

// Nodes differ in which lists of created reports they extend by parts.
func TestPartsChangeNoOutcome(t *testing.T) {
	for seed := range uint64(12) {
		r := rand.New(rand.NewPCG(seed, 1))
		writes := []*protocol.Write{importTables()}
		for range 300 {
			writes = append(writes, importWrite(r))
		}
		whole, want := applied(t, writes, 2, 1)
		parts, got := applied(t, writes, 2, 1+int(seed%3), (*engine.Engine).AlwaysAppendParts)
		if diff := cmp.Diff(want, got); diff != "" || whole.RowHash != parts.RowHash {
			t.Fatalf("seed %d: row hashes %s and %s (-whole +parts):\n%s", seed, whole.RowHash, parts.RowHash, diff)
		}
	}
}

// loggedFS counts the bytes of Pebble's write-ahead logs.
type loggedFS struct {
	vfs.FS
	bytes atomic.Int64
}

type loggedFile struct {
	vfs.File
	bytes *atomic.Int64
}

func (l loggedFile) Write(p []byte) (int, error) {
	l.bytes.Add(int64(len(p)))
	return l.File.Write(p)
}

func (l *loggedFS) Create(name string, category vfs.DiskWriteCategory) (vfs.File, error) {
	f, err := l.FS.Create(name, category)
	if err != nil || !strings.HasSuffix(name, ".log") {
		return f, err
	}
	return loggedFile{f, &l.bytes}, nil
}

func (l *loggedFS) ReuseForWrite(old, name string, category vfs.DiskWriteCategory) (vfs.File, error) {
	f, err := l.FS.ReuseForWrite(old, name, category)
	return loggedFile{f, &l.bytes}, err
}

// metered is an engine that measures its writes.
type metered struct {
	t  *testing.T
	e  *engine.Engine
	fs *loggedFS
}

func openMetered(t *testing.T) metered {
	m := metered{t: t, fs: &loggedFS{FS: vfs.NewMem()}}
	st, err := store.Open("db", store.Options{FS: m.fs})
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = st.Close() })
	if m.e, err = engine.Open(st, engine.Options{}); err != nil {
		t.Fatal(err)
	}
	m.apply(importTables())
	return m
}

func (m metered) apply(w *protocol.Write) {
	m.t.Helper()
	if outcomes, err := m.e.Apply(m.e.Applied()+1, []*protocol.Write{w}); err != nil || outcomes[0] != nil {
		m.t.Fatal(err, outcomes)
	}
}

// writeCosts are the bytes that writes logged and allocated.
type writeCosts struct{ logged, allocated []int64 }

func (m metered) measure(c *writeCosts, w *protocol.Write) {
	var before, after runtime.MemStats
	logged := m.fs.bytes.Load()
	runtime.ReadMemStats(&before)
	m.apply(w)
	runtime.ReadMemStats(&after)
	c.logged, c.allocated = append(c.logged, m.fs.bytes.Load()-logged), append(c.allocated, int64(after.TotalAlloc-before.TotalAlloc))
}

// expectFlat compares the medians, which exclude a new memtable or a sealed block.
func expectFlat(t *testing.T, what string, short, long *writeCosts) {
	t.Helper()
	median := func(v []int64) int64 { return slices.Sorted(slices.Values(v))[len(v)/2] }
	if a, b := median(short.logged), median(long.logged); a == 0 || b > a*5/4 {
		t.Errorf("%s logs %d bytes with a short history and %d with a long one", what, a, b)
	}
	if invariants.Enabled {
		return // that build decodes the whole history after each write, to check it
	}
	if a, b := median(short.allocated), median(long.allocated); b > 2*a {
		t.Errorf("%s allocates %d bytes with a short history and %d with a long one", what, a, b)
	}
}

const meteredSubjects = 12 // with the long history, more than an undo holds at once

// importDays returns a write of an import with the days [from, to) of all subjects, in date order.
func importDays(id byte, from, to int) *protocol.Write {
	p := &protocol.Put{Table: "a", Import: protocol.ImportID{id}, Keep: protocol.Merge}
	for day := from; day < to; day++ {
		for s := range meteredSubjects {
			p.Reports = append(p.Reports, protocol.Report{Subject: fmt.Sprint("s", s), ReportDate: int64(day) * protocol.SecondsPerDay,
				Values: []float64{float64(day)}})
		}
	}
	return &protocol.Write{Put: p}
}

func TestWritesCostTheSameWithALongHistory(t *testing.T) {
	costs := map[string]*[2]writeCosts{"the next day of an import": {}, "a late day of an import": {}, "one more day": {}, "its undo": {},
		"deleting a day": {}}
	for i, days := range []int{300, 6_060} { // alike modulo the sizes of head and blocks
		m := openMetered(t)
		for from := 0; from < days; from += days / 6 {
			m.apply(importDays(1, from, from+days/6))
		}
		for day := days; day < days+64; day += 2 {
			m.measure(&costs["the next day of an import"][i], importDays(1, day+1, day+2))
			m.measure(&costs["a late day of an import"][i], importDays(1, day, day+1)) // concurrent writes overtake each other
			m.measure(&costs["one more day"][i], importDays(2, day+2, day+3))
			m.measure(&costs["its undo"][i], &protocol.Write{Remove: &protocol.Remove{Kind: protocol.RemoveImport, Import: protocol.ImportID{2}}})
			m.apply(importDays(0, day+2, day+3))
			m.measure(&costs["deleting a day"][i], &protocol.Write{Remove: &protocol.Remove{Kind: protocol.RemoveReports, Table: "a",
				Range: protocol.Range{From: protocol.At(int64(day+2) * protocol.SecondsPerDay)}}})
		}
		undo := &protocol.Write{Remove: &protocol.Remove{Kind: protocol.RemoveImport, Import: protocol.ImportID{1}}}
		if m.apply(undo); undo.Removed.Reports != (days+64)*meteredSubjects || m.e.Stats().Reports != 0 {
			t.Errorf("undoing %d days removed %+v and left %d reports", days+64, undo.Removed, m.e.Stats().Reports)
		}
	}
	for what, c := range costs {
		expectFlat(t, what, &c[0], &c[1])
	}
}
