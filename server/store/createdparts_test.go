package store

import (
	"bytes"
	"testing"

	"github.com/cockroachdb/pebble/v2/vfs"
	"github.com/google/go-cmp/cmp"

	"github.com/kamaitachi/kamaitachi/protocol"
)

var partsImport = protocol.ImportID{1}

// createdOn returns a list with one report for each date, all with the same sum.
func createdOn(sum uint64, dates ...int64) (list []Created) {
	for _, date := range dates {
		list = append(list, Created{ReportDate: date, Type: "t", Sum: sum})
	}
	return list
}

// writeParts writes lists with parts, and returns what they hold by subject.
func writeParts(t *testing.T, s *Store) map[string][]Created {
	long := make([]int64, 1000)
	for i := range long {
		long[i] = int64(i)
	}
	commit(t, s, 1, func(b *Batch) {
		for _, subject := range []string{"a", "a ", "b", "gone"} {
			b.PutCreated(partsImport, 1, subject, createdOn(1, 2, 4))
		}
		b.PutCreated(partsImport, 1, "ab", createdOn(1, long[:len(long)-1]...))
	})
	commit(t, s, 2, func(b *Batch) {
		b.AppendCreated(partsImport, 1, "a", 2, createdOn(2, 1, 4))
		b.AppendCreated(partsImport, 1, "ab", 2, createdOn(1, long[len(long)-1]))
		b.AppendCreated(partsImport, 1, "b", 2, createdOn(2, 5))
		b.AppendCreated(partsImport, 1, "gone", 2, createdOn(2, 5))
	})
	commit(t, s, 256, func(b *Batch) {
		b.AppendCreated(partsImport, 1, "a", 256, createdOn(3, 1))
		b.DeleteCreatedParts(partsImport, 1, "gone")
		b.PutCreated(partsImport, 1, "gone", nil)
	})
	return map[string][]Created{"a": append(append(createdOn(3, 1), createdOn(1, 2)...), createdOn(2, 4)...), "a ": createdOn(1, 2, 4),
		"ab": createdOn(1, long...), "b": append(createdOn(1, 2, 4), createdOn(2, 5)...)}
}

// expectLists checks the lists of a store, and that it and its format record have parts.
func expectLists(t *testing.T, s *Store, want map[string][]Created) {
	t.Helper()
	seen, parts := 0, false
	must(t, s.EachCreated(partsImport, func(_ uint32, subject string, list []Created) error {
		alone, inParts, err := s.CreatedInParts(partsImport, 1, subject)
		for _, got := range [][]Created{list, alone} {
			if !bytes.Equal(appendCreated(nil, got), appendCreated(nil, want[subject])) {
				t.Errorf("subject %q: %.500s", subject, cmp.Diff(want[subject], got))
			}
		}
		seen, parts = seen+1, parts || inParts
		return err
	}))
	format, err := get(s.db, keyFormat)
	must(t, err)
	if seen != len(want) || !parts || !bytes.HasSuffix(format, []byte(partsFlag)) {
		t.Errorf("%d lists, parts: %v, format %q; want %d lists with parts", seen, parts, format, len(want))
	}
}

func TestPartsSurviveACloseAndACheckpoint(t *testing.T) {
	for _, bulk := range []bool{false, true} {
		o := memOptions(vfs.NewMem())
		o.Bulk = bulk
		s := mustOpen(t, "db", o)
		want := writeParts(t, s)
		expectLists(t, s, want)
		dirs := []string{"db"}
		if !bulk {
			must(t, s.Checkpoint("copy"))
			dirs = append(dirs, "copy")
		}
		must(t, s.Close())
		o.ReadOnly = true
		for _, dir := range dirs {
			s = mustOpen(t, dir, o)
			expectLists(t, s, want)
			must(t, s.Close())
		}
	}
}

func TestPartsSurviveACrash(t *testing.T) {
	fs := vfs.NewCrashableMem()
	s := mustOpen(t, "db", memOptions(fs))
	want := writeParts(t, s)
	o := memOptions(fs.CrashClone(vfs.CrashCloneCfg{}))
	must(t, s.Close())
	if r, err := verify("db", o); err != nil || r.ProblemCount != 0 {
		t.Errorf("verify: %+v, %v", r, err)
	}
	s = mustOpen(t, "db", o)
	expectLists(t, s, want)
	must(t, s.Close())
}

func TestKilledStoreWithPartsOpens(t *testing.T) { checkStoredParts(t, "parts", "lone-killed") }

// Release 0.7.0 is the first that leaves parts in a store that it has closed cleanly.
func TestClosedStoreWithPartsOpens(t *testing.T) { checkStoredParts(t, "parts-closed", "lone-clean") }

// checkStoredParts checks that the only import of a fixture lists all its reports, in parts.
func checkStoredParts(t *testing.T, fixture, name string) {
	s := mustOpen(t, name, memOptions(unpack(t, "../testdata/formats/"+fixture+"/"+name+".tar.gz")))
	imports, err := s.Imports()
	if err != nil || len(imports) != 1 {
		t.Fatalf("imports: %+v, %v", imports, err)
	}
	lacking := imports[0].Created
	must(t, s.EachCreated(imports[0].ID, func(table uint32, subject string, _ []Created) error {
		list, parts, err := s.CreatedInParts(imports[0].ID, table, subject)
		if !parts || len(list) < 1_000 {
			t.Errorf("%d reports, parts: %v", len(list), parts)
		}
		lacking -= len(list)
		return err
	}))
	must(t, s.Close())
	if lacking != 0 {
		t.Errorf("the lists lack %d reports", lacking)
	}
}
