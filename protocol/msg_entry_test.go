package protocol

import (
	"bytes"
	"errors"
	"slices"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"
	"pgregory.net/rapid"
)

// sampleWrites has a write of each kind, as a log entry holds them.
func sampleWrites() []*Write {
	var writes []*Write
	for _, s := range requestSamples() {
		w := &Write{Time: 1703980800}
		switch m := s.message.(type) {
		case *Put:
			w.Put = m
		case *Delete:
			w.Delete = m
		case *PutSubjects:
			w.Subjects = m
		case *PutTables:
			w.Tables = m
		case *Remove:
			w.Remove = m
		case *Rename:
			w.Rename = m
		case *FeedWrite:
			w.Feed = m
		default:
			continue
		}
		writes = append(writes, w)
	}
	return writes
}

func TestAnyEntryDecodesToWhatWasAppended(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		want := &Entry{Time: rapid.Int64().Draw(t, "time")}
		for range rapid.IntRange(0, 5).Draw(t, "writes") {
			w := rapid.SampledFrom(sampleWrites()).Draw(t, "write")
			w.Time, w.Level = want.Time, rapid.SampledFrom([]uint64{0, StrictLevel}).Draw(t, "level")
			want.Writes = append(want.Writes, w)
		}
		payload := want.AppendTo(nil)
		got := &Entry{}
		if err := got.Decode(payload); err != nil {
			t.Fatal(err)
		}
		if diff := cmp.Diff(want, got, equal); diff != "" {
			t.Fatal(diff)
		}
		if again := got.AppendTo(nil); !bytes.Equal(payload, again) {
			t.Fatalf("appended %x, decoded and appended %x", payload, again)
		}
		got.Recycle() // the next one is decoded into its memory
		if slices.ContainsFunc(got.Writes, func(w *Write) bool { return w.Put != nil }) {
			t.Fatal("a Put is still there whose memory is used again")
		}
	})
}

func TestAnEntryOfImpossibleWritesIsRefused(t *testing.T) {
	newer := append([]byte{markFixArray | 5}, 1, markFixArray, markFixArray, markFixArray, 1)
	for name, tt := range map[string]struct {
		payload []byte
		says    string
	}{
		"a read":           {[]byte{markFixArray | 2, 1, markFixArray | 2, byte(OpGet), markNil}, "GET is not a write"},
		"an unknown write": {[]byte{markFixArray | 2, 1, markFixArray | 2, 23, markNil}, "operation 23 is not a write"},
		"half a write":     {[]byte{markFixArray | 2, 1, markFixArray | 1, byte(OpPut)}, "without its message"},
		"newer":            {newer, "5 fields, this version supports 4"},
	} {
		if err := new(Entry).Decode(tt.payload); !errors.Is(err, ErrProtocol) || !strings.Contains(err.Error(), tt.says) {
			t.Errorf("%s: %v, want %q in it", name, err, tt.says)
		}
	}
}

func TestAClientIDHasSixteenBytes(t *testing.T) {
	payload := appendBin([]byte{markFixArray | 3, markNil, markNil}, []byte("short"))
	if err := new(Delete).Decode(payload); !errors.Is(err, ErrProtocol) || !strings.Contains(err.Error(), "5 bytes") {
		t.Errorf("got %v", err)
	}
}

func TestTheOriginOfAWriteIsThatOfWhatItCarries(t *testing.T) {
	want := sampleOrigin(7)
	for name, w := range map[string]*Write{
		"put": {Put: &Put{Origin: want}}, "delete": {Delete: &Delete{Origin: want}},
		"subjects": {Subjects: &PutSubjects{Origin: want}}, "tables": {Tables: &PutTables{Origin: want}},
	} {
		if got := w.Origin(); got != want || !got.Given() {
			t.Errorf("%s: %v", name, got)
		}
	}
	if (Origin{Sequence: 1}).Given() || (Origin{Client: want.Client}).Given() || (&Write{}).Origin().Given() {
		t.Error("half an origin counts as given")
	}
}
