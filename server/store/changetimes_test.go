package store

import (
	"bytes"
	"errors"
	"slices"
	"strings"
	"testing"

	"github.com/cockroachdb/pebble/v2/vfs"

	"github.com/kamaitachi/kamaitachi/protocol"
)

var someChangeTimes = []ChangeTime{{Table: 1, Changed: 90, Late: 80}, {Table: 1, Tag: protocol.Tag{Kind: "exchange", Text: "X"}, Watched: 70}}

func putSomeChangeTimes(b *Batch) {
	b.PutTime(100)
	b.PutChangeTimes(100, someChangeTimes)
}

func checkMarkRecord(t *testing.T, when string, s *Store, wantMark string, want []ChangeTime) {
	t.Helper()
	mark, err := s.Mark()
	must(t, err)
	times, err := s.ChangeTimes()
	if err != nil || mark != wantMark || !slices.Equal(times, want) {
		t.Errorf("%s: the mark is %q, and the times are %v (%v)", when, mark, times, err)
	}
}

func TestChangeTimesAndTheMarkShareARecord(t *testing.T) {
	o, mark := memOptions(vfs.NewMem()), strings.Repeat("a", 2*markBytes)
	s := mustOpen(t, "data", o)
	commit(t, s, 1, putSomeChangeTimes)
	checkMarkRecord(t, "after a commit", s, "", someChangeTimes)
	must(t, s.SetMark(mark))
	checkMarkRecord(t, "after a mark", s, mark, someChangeTimes)
	_, err := s.SetChangeTimes(someChangeTimes[:1])
	must(t, errors.Join(err, s.Close()))

	s = mustOpen(t, "data", o)
	defer s.Close()
	checkMarkRecord(t, "after opening", s, mark, someChangeTimes[:1])
	commit(t, s, 2, putSomeChangeTimes)
	checkMarkRecord(t, "after another commit", s, mark, someChangeTimes)
	must(t, s.set(keyMark, append(bytes.Repeat([]byte{0xaa}, markBytes), changeTimesVersion+1)))
	checkMarkRecord(t, "after a later release", s, mark, nil)
	commit(t, s, 3, putSomeChangeTimes)
	commit(t, s, 4, func(b *Batch) { b.PutTime(101) })
	checkMarkRecord(t, "after a commit of an earlier release", s, mark, nil)
}

func TestOnlyABackupLosesTheChangeTimes(t *testing.T) {
	for epoch, want := range map[uint64][]ChangeTime{0: someChangeTimes, NewEpoch(): nil} {
		o := memOptions(vfs.NewMem())
		s := mustOpen(t, "data", o)
		commit(t, s, 1, putSomeChangeTimes)
		must(t, errors.Join(s.SetMark(strings.Repeat("a", 2*markBytes)), s.Close()))
		must(t, Renumber("data", o, Origin{Cluster: s.ClusterID(), Node: s.NodeID(), Applied: 7, Epoch: epoch}))
		s = mustOpen(t, "data", o)
		checkMarkRecord(t, "after renumbering", s, "", want)
		must(t, s.Close())
	}
}

func TestVerifyChecksTheChangeTimes(t *testing.T) {
	o := memOptions(vfs.NewMem())
	s := mustOpen(t, "data", o)
	must(t, errors.Join(s.set(keyMark, append(make([]byte, markBytes), changeTimesVersion)), s.Close()))
	if _, err := verify("data", o); !errors.Is(err, ErrDamaged) {
		t.Errorf("truncated times: %v", err)
	}
}

func FuzzChangeTimes(f *testing.F) {
	f.Add(appendChangeTimes(nil, 100, someChangeTimes))
	f.Fuzz(func(t *testing.T, b []byte) {
		asOf, times, err := decodeChangeTimes(b)
		if err == nil && !bytes.Equal(appendChangeTimes(nil, asOf, times), b) {
			t.Fatalf("%x was read as %+v, which is written differently", b, times)
		}
	})
}
