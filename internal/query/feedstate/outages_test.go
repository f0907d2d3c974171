package feedstate

import (
	"slices"
	"testing"

	"github.com/kamaitachi/kamaitachi/protocol"
)

func TestFeedsThatStopTogetherAreOneOutage(t *testing.T) {
	const now = 1000
	beat := func(at, interval int64) protocol.Feed {
		return protocol.Feed{Heartbeat: at, LastSuccess: at, Interval: interval}
	}
	failing := func(source string, since int64) protocol.Feed {
		return protocol.Feed{Source: source, Heartbeat: now, LastSuccess: since, Failing: true, Interval: 5}
	}
	lagging := protocol.Feed{Heartbeat: now, LastSuccess: now, LagMillis: 60_000, Interval: 5}
	for name, c := range map[string]struct {
		feeds []protocol.Feed
		want  []int
	}{
		"working feeds":          {[]protocol.Feed{beat(now, 5), beat(now-4, 5)}, []int{0, 0}},
		"a dead feeder":          {[]protocol.Feed{beat(now, 5), beat(904, 5), beat(900, 5), beat(902, 5)}, []int{0, 3, 0, 0}},
		"a second feeder dies":   {[]protocol.Feed{beat(930, 5), beat(900, 5), beat(902, 5)}, []int{1, 2, 0}},
		"it was lagging before":  {[]protocol.Feed{beat(900, 5), {Heartbeat: 900, LagMillis: 60_000, Interval: 5}}, []int{2, 0}},
		"two intervals":          {[]protocol.Feed{beat(750, 60), beat(800, 5)}, []int{0, 2}},
		"a silent source":        {[]protocol.Feed{lagging, lagging}, []int{2, 0}},
		"a dead database":        {[]protocol.Feed{failing("pg://a -from x", 900), failing("pg://a -from y", 960)}, []int{2, 0}},
		"two dead databases":     {[]protocol.Feed{failing("pg://a -from x", 900), failing("pg://b -from x", 960)}, []int{1, 1}},
		"a second failure later": {[]protocol.Feed{failing("pg://a -from x", 700), failing("pg://a -from y", 960)}, []int{1, 1}},
	} {
		if got := Outages(c.feeds, now); !slices.Equal(got, c.want) {
			t.Errorf("%s: got %v, want %v", name, got, c.want)
		}
	}
}
