package lateness

import (
	"fmt"

	"github.com/kamaitachi/kamaitachi/internal/query/feedstate"
	"github.com/kamaitachi/kamaitachi/protocol"
	"github.com/kamaitachi/kamaitachi/server/engine/internal/model"
)

// A feed proves only that its table equals the source, whose own loader may have died. So a fed
// daily table is late, even without a calendar, once its newest report would be overdue today
// (docs/reference/as-of.md). Tables of events and archives expect no new reports.

// newestDay caches the day of a table's newest report that is not in the future.
type newestDay struct {
	day     int64
	foundAt int64  // It is the time of the search, or 0 if there was none.
	changes uint64 // It is the table's count of changes at that time.
}

// expectsNewReports reports whether the rule applies to a table, unless it holds events.
func expectsNewReports(rt *model.Root, slot int) bool {
	info := rt.Catalog().Table(slot)
	if info.Cadence != protocol.CadenceDay || info.Overdue == protocol.OverdueNever {
		return false
	}
	feed := rt.FeedOf(slot)
	return feed != nil && !feedstate.IsArchive(feed)
}

// inspectAge returns the finding without a calendar, on this node's share of a table.
func (t *table) inspectAge(rt *model.Root, now int64) Finding {
	data, n := rt.Table(t.slot), &t.newest
	// The search visits all subjects, so only a table that is late repeats it within a second.
	if n.foundAt != now || n.changes != data.Changes() && t.verdict.Stale.IsStale() {
		*n = newestDay{day: noDay, foundAt: now, changes: data.Changes()}
		endOfTomorrow := protocol.DayStart(now) + 2*protocol.SecondsPerDay - 1
		if date, ok := data.NewestDate(endOfTomorrow); ok {
			n.day = protocol.DayStart(date)
		}
	}
	return Finding{Table: t.verdict.Table, Changed: int64(data.Census().Irregularity()), Reported: n.day}
}

// judgeAge is judgeTable for this rule.
func (t *table) judgeAge(rt *model.Root, now int64, others [][]Finding) (_ protocol.Staleness, decided bool) {
	if !expectsNewReports(rt, t.slot) {
		return protocol.Staleness{}, true
	}
	catalog, found := rt.Catalog(), t.inspectAge(rt, now)
	today := catalog.Today(t.slot, now, nil) / protocol.SecondsPerDay
	firstCurrent := catalog.AgeLimit(t.slot).Least.Start(today) * protocol.SecondsPerDay
	if found.Reported < firstCurrent && rt.Partial(t.slot) && !found.merge(others) {
		return protocol.Staleness{}, false
	}
	holdsEvents := catalog.MayHoldEvents(t.slot) && found.Changed > 0
	if found.Reported >= firstCurrent || found.Reported == noDay || holdsEvents {
		return protocol.Staleness{}, true
	}
	return protocol.Staleness{Code: protocol.NoticeDataLate, Since: found.Reported + protocol.SecondsPerDay, Message: fmt.Sprintf(
		"the newest report of table %q is of %s, and overdue; check what loads the source of its feed, "+
			"or give the feed the option archive if the source gets no new reports", found.Table, dayText(found.Reported))}, true
}
