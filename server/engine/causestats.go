package engine

import (
	"github.com/kamaitachi/kamaitachi/internal/query/delays"
	"github.com/kamaitachi/kamaitachi/internal/query/feedstate"
	"github.com/kamaitachi/kamaitachi/protocol"
	"github.com/kamaitachi/kamaitachi/server/engine/internal/derived"
)

// appendCauseStats appends the figures by which alerts tell a dead feeder from a dead loader: the
// outages of feeds, and for each table that can be late whether it is late although its own feeds
// work. Unlike in the table's verdict, a stopped feed of subjects does not hide late data.
func (e *Engine) appendCauseStats(s protocol.StatList, rt *derived.Root) protocol.StatList {
	now := e.now()
	feeds := e.observedFeeds(rt)
	for i, size := range feedstate.Outages(feeds, now) {
		s = append(s, protocol.Stat{Name: "feed_outage_size_" + feeds[i].Name, Number: float64(size)})
	}
	for slot := range rt.Slots() {
		t := rt.Catalog().Table(slot)
		if len(t.Calendars) == 0 && (t.Cadence != protocol.CadenceDay || rt.FeedOf(slot) == nil) {
			continue
		}
		late := protocol.Stat{Name: "table_late_" + t.Name}
		if delays.Late(e.LateTables(), []string{t.Name}).IsStale() && !feedstate.TableStopped(feeds, t.Name, now) {
			late.Number = 1
		}
		s = append(s, late, protocol.Stat{Name: "table_updates_" + t.Name, Number: float64(rt.Table(slot).Changes())})
	}
	return s
}
