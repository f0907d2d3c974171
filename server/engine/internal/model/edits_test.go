package model

import (
	"math/rand/v2"
	"testing"
)

func TestTheVersionOfADateCoversAllEditsUpToIt(t *testing.T) {
	const days = 5 * maxEdits
	var edits tableEdits
	var changed [days]uint64 // the last draft that each day depends on
	rnd, draft := rand.New(rand.NewPCG(1, 2)), uint64(0)
	for today := range days {
		for _, since := range []int{today, max(today-rnd.IntN(12)/10*rnd.IntN(5), 0)} {
			draft++
			edits = edits.with(tableEdit{int64(since), draft})
			for day := range days {
				if day >= since {
					changed[day] = draft
				}
				if got := edits.version(int64(day)); got < changed[day] || got > changed[day] && today < maxEdits {
					t.Fatalf("after draft %d, day %d has version %d, want %d", draft, day, got, changed[day])
				}
			}
		}
	}
	if len(edits.earlier) > maxEdits {
		t.Errorf("%d edits are kept", len(edits.earlier))
	}
}
