package feedstate

import (
	"cmp"
	"slices"
	"strings"

	"github.com/kamaitachi/kamaitachi/protocol"
)

const (
	// heartbeatSlack is how many seconds late the heartbeat of a working feed may be.
	heartbeatSlack = 5
	// noticeWithin is how many seconds apart two feeds may notice one fault of their database. A
	// polled feed notices it only at its next poll.
	noticeWithin = 120
)

// Outages groups the stopped feeds by their likely cause, such as a dead feeder, so that an alert
// fires once for each cause. For each feed it returns the size of the group that the feed
// represents, or 0. A group is represented by the feed whose stop shows first, which is the one
// with the shortest heartbeat interval. Among equals it is the first in the list.
func Outages(feeds []protocol.Feed, now int64) []int {
	var stopped []int
	for i := range feeds {
		if outageOf(&feeds[i], now) != "" {
			stopped = append(stopped, i)
		}
	}
	slices.SortStableFunc(stopped, func(a, b int) int { return cmp.Compare(intervalOf(&feeds[a]), intervalOf(&feeds[b])) })
	sizes := make([]int, len(feeds))
	var representatives []int
	for _, i := range stopped {
		group := slices.IndexFunc(representatives, func(r int) bool { return stoppedTogether(&feeds[r], &feeds[i], now) })
		if group < 0 {
			group = len(representatives)
			representatives = append(representatives, i)
		}
		sizes[representatives[group]]++
	}
	return sizes
}

func stoppedTogether(a, b *protocol.Feed, now int64) bool {
	window := max(intervalOf(a), intervalOf(b)) + heartbeatSlack
	if Failing(a) && Failing(b) && databaseOf(a) == databaseOf(b) {
		window = max(window, noticeWithin)
	}
	apart := stoppedSince(a) - stoppedSince(b)
	if Overdue(a, now) && Overdue(b, now) {
		apart = a.Heartbeat - b.Heartbeat // one of them may have been lagging or failing before
	}
	return max(apart, -apart) <= window
}

func intervalOf(f *protocol.Feed) int64 { return cmp.Or(f.Interval, protocol.DefaultFeedInterval) }

// databaseOf returns the source of a feed without the flags that follow it.
func databaseOf(f *protocol.Feed) string {
	database, _, _ := strings.Cut(f.Source, " -")
	return database
}
