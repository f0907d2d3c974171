package series

import (
	"math/rand/v2"
	"slices"
	"testing"

	"github.com/kamaitachi/kamaitachi/protocol"
)

// The same put given twice has the same meaning, and takes the general path.
func TestReplacingTheNewestReportEqualsTheGeneralEdit(t *testing.T) {
	rnd, direct := rand.New(rand.NewPCG(1, 2)), 0
	for range 2_000 {
		m := newModel(4 << rnd.IntN(3))
		old := m.apply(Cursor{}, m.randomEdit(rnd, 40))
		if old == nil {
			continue
		}
		put, before := Put{Report: old.report(0)}, slices.Clone(old.words)
		put.meta += rnd.Uint64N(2) // another year
		for range rnd.IntN(testColumns + 1) {
			put.Values = append(put.Values, []float64{rnd.Float64(), protocol.Missing}[rnd.IntN(2)])
		}
		edit := Edit{Puts: []Put{put}, Stamp: protocol.Stamp{Create: 1, Update: 2}}
		if old.replacesNewest(&edit) {
			direct++
		}
		got := m.Apply(m.reader.Open(old), edit)
		want := m.Apply(m.reader.Open(old), Edit{Puts: []Put{put, put}, Stamp: edit.Stamp})
		if !got.SharesHistory(want, nil) || !slices.Equal(got.words, want.words) || got.stamp != want.stamp {
			t.Fatalf("%+v applied to %+v is %+v, want %+v", put, old, got, want)
		}
		if !slices.Equal(old.words, before) {
			t.Fatal("the old series has changed")
		}
	}
	if direct == 0 {
		t.Error("no edit took the direct path")
	}
}
