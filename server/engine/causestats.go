package engine

import (
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/kamaitachi/kamaitachi/internal/query/delays"
	"github.com/kamaitachi/kamaitachi/internal/query/feedstate"
	"github.com/kamaitachi/kamaitachi/protocol"
	"github.com/kamaitachi/kamaitachi/server/engine/internal/derived"
)

// heartbeatTolerance is the difference, in seconds, between the time of a heartbeat and that of its
// arrival which the log's delay may explain.
const heartbeatTolerance = 5

// heartbeatArrivals knows when this node applied the last write of each feed. Unlike the time in
// the feed's record, the age of an arrival depends on no host's wall clock.
type heartbeatArrivals struct {
	times sync.Map // of time.Time, by the name of the feed
}

func (h *heartbeatArrivals) note(entries []protocol.Entry, outcomes [][]error, now func() time.Time) {
	for i := range entries {
		for j, w := range entries[i].Writes {
			if w.Feed != nil && j < len(outcomes[i]) && outcomes[i][j] == nil {
				h.times.Store(strings.Clone(w.Feed.Name), now())
			}
		}
	}
}

// redate returns a copy of feeds whose times follow their arrivals. now is the present, and seconds
// is the same moment in UTC seconds. A feed without an arrival keeps its times.
func (h *heartbeatArrivals) redate(feeds []protocol.Feed, now time.Time, seconds int64) []protocol.Feed {
	feeds = slices.Clone(feeds)
	for i := range feeds {
		f := &feeds[i]
		stored, _ := h.times.Load(f.Name)
		arrival, known := stored.(time.Time)
		shift := seconds - int64(now.Sub(arrival).Seconds()) - f.Heartbeat
		if !known || max(shift, -shift) <= heartbeatTolerance {
			continue
		}
		f.Heartbeat += shift
		if f.LastSuccess > 0 {
			f.LastSuccess += shift
		}
	}
	return feeds
}

// appendCauseStats appends the figures by which alerts tell a dead feeder from a dead loader: the
// outages of feeds, and for each table with a calendar whether it is late although its own feeds
// work. Unlike in the table's verdict, a stopped feed of subjects does not hide late data.
func (e *Engine) appendCauseStats(s protocol.StatList, rt *derived.Root) protocol.StatList {
	now := e.now()
	feeds := e.heartbeats.redate(rt.Feeds(), e.clockTime(), now)
	for i, size := range feedstate.Outages(feeds, now) {
		s = append(s, protocol.Stat{Name: "feed_outage_size_" + feeds[i].Name, Number: float64(size)})
	}
	for slot := range rt.Slots() {
		t := rt.Catalog().Table(slot)
		if len(t.Calendars) == 0 {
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

// clockTime returns the present with its reading of the monotonic clock.
func (e *Engine) clockTime() time.Time {
	if e.clock != nil {
		return e.clock()
	}
	return time.Now()
}
