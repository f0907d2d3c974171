package savedscreen

import (
	"testing"

	"github.com/kamaitachi/kamaitachi/protocol"
)

func TestADelayCountsFromToday(t *testing.T) {
	const day, today = protocol.SecondsPerDay, 100 * protocol.SecondsPerDay
	for _, c := range []struct {
		lag      int
		at, want protocol.Instant
	}{
		{lag: -30, want: protocol.At(today - 29*day - 1)},
		{lag: -1, want: protocol.At(today - 1)},
		{lag: 0},
		{lag: 30},
		{lag: -30, at: protocol.At(50 * day), want: protocol.At(20 * day)},
	} {
		tables := []*protocol.Table{{Name: "px", Screens: []protocol.SavedScreen{{Name: "s", Known: protocol.KnownAtDate, Lag: c.lag}}}}
		q := protocol.Screen{Saved: "s", At: c.at}
		if err := Resolve(&q, tables, func(*protocol.Table) int64 { return today }); err != nil || q.KnownAt != c.want || q.At != c.at {
			t.Errorf("%+v: at %v, known at %v, %v", c, q.At, q.KnownAt, err)
		}
	}
}
