package store

import (
	"fmt"
	"math/rand/v2"
	"testing"

	"github.com/cockroachdb/pebble/v2/vfs"
)

// writeOldParts writes rows and lists with parts, and compacts them into the last level. It returns
// the lists.
func writeOldParts(t *testing.T, s *Store) map[string][]Created {
	lists := map[string][]Created{}
	for index := uint64(1); index <= 4; index++ {
		commit(t, s, index, func(b *Batch) {
			market(b, int(index), 3, 4)
			for n := range 50 {
				subject, part := fmt.Sprint("s", n), make([]Created, 500)
				for i := range part {
					part[i] = Created{ReportDate: int64(len(lists[subject]) + i), Type: "t", Sum: rand.Uint64()}
				}
				b.AppendCreated(partsImport, 1, subject, index, part)
				lists[subject] = append(lists[subject], part...)
			}
		})
	}
	s.awaitBehind()
	s.merger.loaded.Store(0)
	must(t, s.db.Compact(t.Context(), []byte{0}, []byte{0xff}, false))
	return lists
}

// dataFiles returns the size of all data files, and the numbers of the oldest files that have rows.
func dataFiles(t *testing.T, s *Store) (size uint64, withRows string) {
	levels, err := s.db.SSTables()
	must(t, err)
	for level, files := range levels {
		for _, f := range files {
			size += f.Size
			if level == len(levels)-1 && f.Largest.UserKey[0] >= prefixRow {
				withRows += f.FileNum.String() + " "
			}
		}
	}
	return size, withRows
}

func TestCloseFreesFoldedPartsAndRewritesNoRows(t *testing.T) {
	for _, bulk := range []bool{false, true} {
		o := Options{FS: vfs.NewMem(), Logger: quiet(), Bulk: bulk}
		s := mustOpen(t, "db", o)
		want := writeOldParts(t, s)
		before, rowsBefore := dataFiles(t, s)
		must(t, s.Close())
		o.ReadOnly = true
		s = mustOpen(t, "db", o)
		if after, rows := dataFiles(t, s); after > before*5/4 || bulk && rows != rowsBefore {
			t.Errorf("bulk %v: %d bytes became %d, and the files of rows %s became %s", bulk, before, after, rowsBefore, rows)
		}
		expectLists(t, s, want, true)
		must(t, s.Close())
	}
}

func TestCheckpointFreesFoldedParts(t *testing.T) {
	o := Options{FS: vfs.NewMem(), Logger: quiet()}
	s := mustOpen(t, "db", o)
	want := writeOldParts(t, s)
	before, _ := dataFiles(t, s)
	must(t, s.Checkpoint("copy"))
	awaitTrue(t, "the lists are compacted", func() bool { return s.replaced.Load() == 0 })
	must(t, s.flush())
	if after, _ := dataFiles(t, s); after > before*5/4 {
		t.Errorf("%d bytes became %d", before, after)
	}
	for _, s := range []*Store{s, mustOpen(t, "copy", o)} {
		expectLists(t, s, want, true)
		must(t, s.Close())
	}
}
