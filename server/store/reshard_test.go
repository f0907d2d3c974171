package store

import (
	"bytes"
	"errors"
	"fmt"
	"io/fs"
	"strings"
	"testing"

	"github.com/cockroachdb/pebble/v2/vfs"
	"github.com/google/go-cmp/cmp"

	"github.com/kamaitachi/kamaitachi/protocol"
)

var reshardImport = protocol.ImportID{1}

// wholeStore creates a store with an unsplit table 1, a split table 2, and an undoable import into
// both. Only one subject has a report of the type "rare", and only a journal one of "gone". Each
// list of created reports has a part.
func wholeStore(t *testing.T, dir string, o Options) {
	t.Helper()
	s := mustOpen(t, dir, o)
	commit(t, s, 7, func(b *Batch) {
		market(b, 0, 40, 3)
		b.PutTable(&protocol.Table{Number: 2, Name: "daily", DefaultReportType: "d", Placement: protocol.PlacementSplit,
			Indicators: []protocol.Indicator{{ID: "close"}}})
		m := protocol.Import{ID: reshardImport, Index: 7, Reports: 80, Created: 40, Changed: 3, Removed: 40, Undo: protocol.UndoAvailable}
		sequence := uint64(0)
		for table := uint32(1); table <= 2; table++ {
			for i := range 40 {
				key := marketKey(i)
				steps := AppendReportStep(nil, &ReportStep{Before: protocol.Report{Subject: key, Type: "gone", Values: []float64{1}}, Removed: true})
				b.PutUndo(m.ID, table, key, UndoRecord{sequence, steps})
				sequence, m.UndoBytes = sequence+1, m.UndoBytes+UndoKeyBytes(key)+len(steps)
				b.PutCreated(m.ID, table, key, []Created{{Type: "d", Sum: uint64(i)}})
				b.AppendCreated(m.ID, table, key, 7, []Created{{Type: "d", Sum: uint64(i + 1)}})
			}
		}
		for i := range 40 {
			b.PutStamp(2, marketKey(i), protocol.Stamp{Create: 1, Update: 2})
			for day := range int64(5) {
				b.PutRow(2, &protocol.Report{Subject: marketKey(i), ReportDate: day * protocol.SecondsPerDay, Type: "d", Values: []float64{float64(i)}})
			}
		}
		b.PutRow(2, &protocol.Report{Subject: marketKey(9), Type: "rare"})
		b.PutImport(&m)
	})
	must(t, s.Close())
}

// dataOf verifies a store, and returns its records but for those of its node.
func dataOf(t *testing.T, dir string, o Options) map[string]string {
	t.Helper()
	_, err := verify(dir, o)
	must(t, err)
	o.ReadOnly = true
	s, all := mustOpen(t, dir, o), map[string]string{}
	must(t, s.each(nil, nil, func(key, value []byte) error {
		if !bytes.Equal(key, keyKept) {
			all[string(key)] = string(value)
		}
		return nil
	}))
	must(t, s.Close())
	return all
}

// sharesOf extracts all shares of a store.
func sharesOf(t *testing.T, src string, shards int, o Options) (dirs []string) {
	t.Helper()
	for shard := range shards {
		dirs = append(dirs, fmt.Sprintf("%s-%d-of-%d", src, shard, shards))
		must(t, Extract(dirs[shard], src, protocol.NewShare(shard, shards), o))
	}
	return dirs
}

func amend(t *testing.T, dir string, o Options, fill func(b *Batch)) {
	t.Helper()
	s := mustOpen(t, dir, o)
	commit(t, s, s.Applied(), fill)
	must(t, s.Close())
}

func TestSharesMergeIntoTheStoreThatTheyCameFrom(t *testing.T) {
	o := memOptions(vfs.NewMem())
	wholeStore(t, "whole", o)
	want := dataOf(t, "whole", o)
	if diff := cmp.Diff(want, dataOf(t, sharesOf(t, "whole", 1, o)[0], o)); diff != "" {
		t.Errorf("the share of one shard differs:\n%s", diff)
	}
	dirs := sharesOf(t, "whole", 4, o)
	for shard, dir := range dirs {
		data, share := dataOf(t, dir, o), protocol.NewShare(shard, 4)
		for i := range 40 {
			_, has := data[string(appendStampKey(nil, 2, marketKey(i)))]
			if _, unsplit := data[string(appendStampKey(nil, 1, marketKey(i)))]; !unsplit || has != (share.Owner(protocol.SlotOf(marketKey(i))) == shard) {
				t.Errorf("shard %d, subject %d: in the unsplit table %t, in the split one %t", shard, i, unsplit, has)
			}
		}
		for _, name := range []string{"d", "rare", "gone"} {
			if data["mtype/"+name] == "" {
				t.Errorf("shard %d does not know the report type %s", shard, name)
			}
		}
	}
	dirs[0], dirs[2] = dirs[2], dirs[0]
	must(t, Merge("merged", dirs, o))
	must(t, Merge("again", sharesOf(t, "merged", 2, o), o))
	if diff := cmp.Diff(want, dataOf(t, "again", o)); diff != "" {
		t.Errorf("after 4 and 2 shards the store differs:\n%s", diff)
	}
}

func TestMergeDropsTheJournalsOfAnImportThatOneShardCannotUndo(t *testing.T) {
	o := memOptions(vfs.NewMem())
	wholeStore(t, "whole", o)
	dirs := sharesOf(t, "whole", 3, o)
	amend(t, dirs[1], o, func(b *Batch) {
		b.DeleteJournals(reshardImport)
		b.PutImport(&protocol.Import{ID: reshardImport, Index: 7, Reports: 80, Created: 2, Undo: protocol.UndoTooLarge})
	})
	must(t, Merge("merged", dirs, o))
	data := dataOf(t, "merged", o)
	want := protocol.Import{ID: reshardImport, Index: 7, Reports: 80, Created: 42, Changed: 3, Removed: 40, Undo: protocol.UndoTooLarge}
	key := appendImportKey(nil, reshardImport)
	if got, err := decodeImport(key, []byte(data[string(key)])); err != nil || got != want {
		t.Errorf("the import is %+v, want %+v: %v", got, want, err)
	}
	for key := range data {
		if strings.HasPrefix(key, "mundo/") {
			t.Fatalf("the journal %q is left", key)
		}
	}
}

func TestMergeFollowsTheSlotsOfRenamedSubjects(t *testing.T) {
	o := memOptions(vfs.NewMem())
	wholeStore(t, "whole", o)
	dirs, slot := sharesOf(t, "whole", 2, o), protocol.SlotOf("renamed")^1
	subject := protocol.NewSubject("renamed")
	amend(t, dirs[slot%2], o, func(b *Batch) {
		b.PutRow(2, &protocol.Report{Subject: subject.Key, Type: "d"})
		b.PutStamp(2, subject.Key, protocol.Stamp{})
	})
	if err := Merge("merged", dirs, o); !errors.Is(err, ErrDamaged) || !strings.Contains(err.Error(), "does not own") {
		t.Fatalf("a row at the wrong shard: %v", err)
	}
	for _, dir := range dirs {
		amend(t, dir, o, func(b *Batch) {
			b.PutSubject(&subject)
			b.PutSlot(subject.Key, slot)
		})
	}
	must(t, Merge("merged", dirs, o))
	if data := dataOf(t, "merged", o); data[string(appendStampKey(nil, 2, subject.Key))] == "" || data["mslot/renamed"] != "" {
		t.Error("the series of the renamed subject is missing, or its slot is left")
	}
}

func TestExtractAndMergeRejectStoresThatDoNotFit(t *testing.T) {
	o := memOptions(vfs.NewMem())
	wholeStore(t, "whole", o)
	wholeStore(t, "other", o)
	three, two, foreign := sharesOf(t, "whole", 3, o), sharesOf(t, "whole", 2, o), sharesOf(t, "other", 2, o)
	must(t, Extract("later", "whole", protocol.NewShare(1, 2), o))
	must(t, Extract("twin", "whole", protocol.NewShare(0, 2), o))
	s := mustOpen(t, "later", o)
	commit(t, s, 8, func(*Batch) {})
	must(t, s.Close())
	for cause, dirs := range map[string][]string{
		"there are none": nil, "holds all data": {"whole"}, "shard 1 of 3 is missing": {three[0], three[2]},
		"shard 2 of 3 is missing": three[:2], "shard 0 is given twice": {two[0], "twin"}, "different slot maps": {two[0], three[1]},
		"belongs to cluster": {two[0], foreign[1]}, "is at index 8": {two[0], "later"},
	} {
		if err := Merge("merged", dirs, o); !errors.Is(err, ErrShares) || !strings.Contains(err.Error(), cause) {
			t.Errorf("got %v, want %q", err, cause)
		}
	}
	if err := Extract("merged", two[0], protocol.NewShare(0, 4), o); !errors.Is(err, ErrShares) {
		t.Errorf("extracting from a share: %v", err)
	}
	if _, err := o.FS.Stat("merged"); !errors.Is(err, fs.ErrNotExist) {
		t.Errorf("a destination is left: %v", err)
	}
	want := dataOf(t, "other", o)
	if err := Merge("other", two, o); !errors.Is(err, fs.ErrExist) || !cmp.Equal(want, dataOf(t, "other", o)) {
		t.Errorf("merging into an existing store: %v", err)
	}
}
