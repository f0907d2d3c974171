package engine_test

import (
	"errors"
	"testing"

	"github.com/kamaitachi/kamaitachi/protocol"
	"github.com/kamaitachi/kamaitachi/server/engine"
)

// An event loop computes no ranks, so it answers a screen only while they are cached.
func TestAWriteDiscardsOnlyTheRanksThatItChanges(t *testing.T) {
	d := openTradingDay(t, 300, 9, []string{"place = pct(close)"}, engine.Options{})
	past := protocol.At((d.today-2)*protocol.SecondsPerDay - 1)
	screens := []*protocol.Screen{
		{Table: "px", Where: "place > 0.5"}, {Table: "px", Where: "place > 0.5", At: past},
		{Table: "px", Where: "rank(high) > 5", At: past}, {Table: "finance", Where: "pct(indicator_2) > 0.5"},
	}
	e, r := d.engines[0], new(protocol.ScreenResult)
	for _, c := range []struct {
		name   string
		change func()
		kept   [4]bool
	}{
		{"a quote", func() { d.put(4, 5, d.today, d.today, 1) }, [...]bool{false, true, true, true}},
		{"a new day", func() { d.put(4, 5, d.today+1, d.today+1, 1) }, [...]bool{false, true, true, true}},
		{"a correction", func() { d.put(4, 5, d.today-3, d.today-3, 1) }, [...]bool{false, false, false, true}},
		{"a filing", func() { put(t, e, marketKey(7), 1, 2, 3, 4, 5, 6) }, [...]bool{true, true, true, false}},
	} {
		for _, q := range screens {
			if err := errors.Join(e.Screen(t.Context(), q, r), e.Screen(t.Context(), q, r)); err != nil {
				t.Fatal(err)
			}
		}
		c.change()
		for i, q := range screens {
			if err := e.Quick().Screen(t.Context(), q, r); (err == nil) != c.kept[i] {
				t.Errorf("after %s, screen %d: %v, want its ranks kept: %t", c.name, i, err, c.kept[i])
			}
		}
	}
}
