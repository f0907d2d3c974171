package series

import (
	"math"
	"math/rand/v2"
	"testing"
)

func TestBatchReadsWhatCursorsRead(t *testing.T) {
	const days = 700
	m, cold := coldModel(days)
	all := []*Series{dailySeries(m.Editor, days), cold, dailySeries(m.Editor, 20), dailySeries(m.Editor, 300),
		m.Editor.Apply(Cursor{}, Edit{Puts: dailyPuts(400, days)})}
	rnd, batched := rand.New(rand.NewPCG(1, 2)), 0
	date := func() int64 { return m.reader.Open(all[0]).Date(rnd.IntN(days)) - rnd.Int64N(2) }
	var b Batch
	for range 3000 {
		q := Search{Series: all, Rows: []uint8{0, 1, 2, 3, 4}, From: Earliest, To: date(), Near: rnd.IntN(days+50) - 1,
			Filter: &Filter{HasKnown: rnd.IntN(4) == 0, Known: date()}}
		if rnd.IntN(4) == 0 {
			q.From = date()
		}
		positions := map[int]int{}
		b.Reset()
		b.Find(&q, func(row, position int, r Report) {
			if c := m.reader.Open(all[row]); position != c.Newest(q.Filter, q.From, q.To) || r != c.Report(position) {
				t.Fatalf("series %d up to %d: %v at position %d", row, q.To, r, position)
			}
			positions[row] = position
			batched++
		})
		for row, s := range all {
			c := m.reader.Open(s)
			position := c.Newest(q.Filter, q.From, q.To)
			if _, found := positions[row]; !found && position >= 0 && b.Add(row, c, position) {
				positions[row] = position
			}
		}
		got, column := make([]float64, len(all)), rnd.IntN(10)
		b.Column(got, column)
		for row, position := range positions {
			if want := m.reader.Open(all[row]).Value(position, column); math.Float64bits(got[row]) != math.Float64bits(want) {
				t.Fatalf("series %d, position %d, column %d: %v, want %v", row, position, column, got[row], want)
			}
		}
	}
	if batched < 3000 {
		t.Errorf("Find has found only %d reports", batched)
	}
}
