package series

import (
	"math/rand/v2"
	"slices"
	"testing"
)

func TestDecodedRangesAreThoseOfTheCursor(t *testing.T) {
	const days = 700
	m, rnd := newModel(0), rand.New(rand.NewPCG(1, 2))
	all := []*Series{dailySeries(m.Editor, days), dailySeries(m.Editor, days+3)}
	var d Decoded
	for i, from := 0, 0; i < 20_000; i++ {
		if i%1000 == 0 {
			d.Reset()
		}
		// Both subjects have one range, and there are more columns than are kept.
		subject, column := rnd.IntN(20)/19, rnd.IntN(decodedColumns+3)
		from = min(max(from+rnd.IntN(41)-20, 0), days-1)
		c := m.reader.Open(all[subject])
		got := make([]float64, min(rnd.IntN(1+rnd.IntN(400)), days-from))
		want := make([]float64, len(got))
		PrefetchColumn([]Extent{{c.s, int32(from), int32(from + max(len(got), 1))}}, column)
		d.Column(c, 0, uint32(subject*decodedSubjects), got, column, from)
		if c.Column(want, column, from); !slices.Equal(bitsOf(got), bitsOf(want)) {
			t.Fatalf("read %d, of column %d from %d: %v, want %v", i, column, from, got, want)
		}
	}
}

func TestDecodedKeepsNothingOfAFailedLoad(t *testing.T) {
	m, s := coldModel(1000)
	var d Decoded
	got, want := make([]float64, 50), make([]float64, 50)
	m.reader.MemoryOnly = true
	if d.Column(m.reader.Open(s), 0, 0, got, 0, 500); m.reader.Err() == nil {
		t.Fatal("the block is resident")
	}
	m.reader.Reset()
	m.reader.MemoryOnly = false
	d.Column(m.reader.Open(s), 0, 0, got, 0, 500)
	if m.reader.Open(s).Column(want, 0, 500); !slices.Equal(got, want) {
		t.Errorf("%v, want %v", got, want)
	}
}
