package asof

import (
	"github.com/kamaitachi/kamaitachi/server/engine/internal/model"
	"github.com/kamaitachi/kamaitachi/server/engine/internal/series"
)

// The age of a report counts from its table's newest day. A write to any subject can move that day,
// and so change the values of all other subjects.

// DaySearch returns the search for a table's newest day, among the reports that pass a filter, and
// are dated neither after the time to nor after the query's day.
func (m *Moment) DaySearch(rt *model.Root, history *series.Reader, slot int, f *series.Filter, to int64) model.DaySearch {
	return model.DaySearch{Root: rt, History: history, Slot: slot, Filter: f, To: min(to, endOfDay(m.day))}
}

// DayFollowsEnd reports whether the query's day is after the day on which daily tables end. Only a
// known_at in the future has that effect. A ranking's own table has no such end, and may then have
// another newest day than the same table has in a formula.
func (m *Moment) DayFollowsEnd() bool { return endOfDay(m.day) > m.until }

// newestDay returns the first second of a table's newest day among this node's subjects.
func (m *Moment) newestDay(rt *model.Root, history *series.Reader, slot int, types series.TypeChoice) (int64, error) {
	limits, err := m.In(rt, slot)
	if err != nil {
		return model.NoDay, err
	}
	rt.DefaultTypes(slot, &types)
	filter, dates := limits.Select(types)
	search := m.DaySearch(rt, history, slot, &filter, dates.To)
	return search.Find()
}

// MovesNewestDay reports whether the changes of this node's subjects between a root and a later
// root with the same catalog may move a table's newest day. It is true if other shards, or history
// that cannot be read, would decide. The zero TypeChoice stands for the default report types.
func (m *Moment) MovesNewestDay(from, to *model.Root, history *series.Reader, slot int, types series.TypeChoice) bool {
	if from.Table(slot).SameReports(to.Table(slot)) || to.Catalog().HoldsEvents(slot) && !to.Partial(slot) {
		return false
	}
	slots, last := []int{slot}, m.LastReportDate()
	if from.UniverseVersion(slots, last) == to.UniverseVersion(slots, last) {
		return false
	}
	if to.Partial(slot) {
		return true
	}
	before, errBefore := m.newestDay(from, history, slot, types)
	after, errAfter := m.newestDay(to, history, slot, types)
	return before != after || errBefore != nil || errAfter != nil
}
