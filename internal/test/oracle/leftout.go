package oracle

import (
	"slices"

	"github.com/kamaitachi/kamaitachi/protocol"
)

// This file has the subjects that a query leaves out as overdue or delisted
// (docs/reference/as-of.md).

// countLeftOut returns how many subjects a screen has left out, among those of its field Only.
func (s *screened) countLeftOut() (n int) {
	for of, by := range s.excluded {
		listed := len(s.q.Only) == 0 || slices.Contains(s.q.Only, of.Texts["subject"])
		if listed && (by.option == "fresh" || s.model.mistakes("among counts as left out")) {
			n++
		}
	}
	return n
}

// rankedUniverse returns the subjects that a ranking of a topic or a selection keeps. They are the
// universe of a screen that sees the ranking's reports, whatever the start of its range.
func (m *Model) rankedUniverse(keys []string, v *view, q *protocol.Snapshot) (kept []string) {
	if q.Fresh != protocol.FreshCurrent || m.mistakes("a ranking keeps everyone") {
		return keys
	}
	s := screened{model: m, table: v.table, q: &protocol.Screen{Table: v.table.Name, At: rankingDate(q.Timestamp, q.Range), KnownAt: v.known},
		purpose: ofCondition, leavesOut: true, types: v.types, day: m.moment(q.Timestamp, v.known, m.today(v.table))}
	s.openWorld()
	s.describe(keys)
	s.narrow()
	for _, of := range s.world.Subjects {
		kept = append(kept, of.Texts["subject"])
	}
	return kept
}

// rankingDate returns the earlier of a ranking's timestamp and the end of its range.
func rankingDate(timestamp protocol.Instant, span protocol.Range) protocol.Instant {
	if span.To.Given && (!timestamp.Given || span.To.Seconds < timestamp.Seconds) {
		return span.To
	}
	return timestamp
}
