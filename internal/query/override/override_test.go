package override

import (
	"testing"

	"github.com/google/go-cmp/cmp"

	"github.com/kamaitachi/kamaitachi/protocol"
)

func TestAChangeOfAScreenReplacesWhatItGives(t *testing.T) {
	base := protocol.Screen{Where: "a > 1", At: protocol.At(5), KnownAt: protocol.At(6), Offset: 3, Limit: 4, Today: true}
	if got := Screen(base, &protocol.ScreenChange{}); cmp.Diff(base, got) != "" {
		t.Errorf("no change makes %+v", got)
	}
	all := protocol.ScreenChange{At: protocol.At(0), KnownAt: protocol.At(1), Whose: protocol.UniverseOfDay, Offset: protocol.Some(0), Limit: protocol.Some(9)}
	if got, want := Screen(base, &all), (protocol.Screen{Where: "a > 1", At: protocol.At(0), KnownAt: protocol.At(1), Limit: 9}); cmp.Diff(want, got) != "" {
		t.Errorf("the change makes %+v", got)
	}
	dates := protocol.ScreenChange{Dates: []int64{7, 8}, Known: protocol.KnownByDay}
	many := Backtest(base, &dates)
	if single := many.Single(1); many.At.Given || many.Replies() != 2 || dates.Replies() != 2 || single.At != protocol.At(8) || single.KnownAt != protocol.At(6) {
		t.Errorf("two dates make %+v", many)
	}
}
