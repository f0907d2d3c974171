package server

import (
	"github.com/kamaitachi/kamaitachi/internal/query/feedstate"
	"github.com/kamaitachi/kamaitachi/protocol"
)

// appendFeeds appends the statistics of each feed. The node computes them, so they also show a
// feeder that has died.
func (n *Node) appendFeeds(s protocol.StatList) protocol.StatList {
	flag := map[bool]int{true: 1}
	l := n.engine.Feeds()
	for i := range l.Feeds {
		f := &l.Feeds[i]
		if !feedstate.Overdue(f, l.Now) { // only a feeder can measure it
			s = append(s, stat("feed_slot_bytes_"+f.Name, f.SlotBytes))
		}
		found := feedstate.FindingsOf(f)
		s = append(s,
			stat("feed_lag_seconds_"+f.Name, float64(feedstate.LagMillis(f, l.Now))/1000),
			stat("feed_repaired_"+f.Name, found.Repaired),
			stat("feed_skipped_rows_"+f.Name, found.Skipped),
			stat("feed_last_success_"+f.Name, f.LastSuccess),
			stat("feed_last_error_"+f.Name, f.LastErrorAt),
			stat("feed_failing_"+f.Name, flag[f.Failing]),
			stat("feed_silent_"+f.Name, flag[f.Silent(l.Now)]),
		)
	}
	return s
}
