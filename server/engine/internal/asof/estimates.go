package asof

import (
	"github.com/kamaitachi/kamaitachi/protocol"
	"github.com/kamaitachi/kamaitachi/server/engine/internal/model"
	"github.com/kamaitachi/kamaitachi/server/engine/internal/series"
)

// An estimate is dated at the end of the period that it forecasts, and declared long before. In a
// table of estimates, the query's date therefore limits declare dates instead of report dates, and
// the current report is that of the nearest period that has not ended (docs/reference/as-of.md).

// readsEstimates reports whether the moment applies these rules to a table. A ranking or a history
// returns its own table's stored reports, and the cross-section of a period compares the reports of
// that period.
func (m *Moment) readsEstimates(c *model.Catalog, slot int) bool {
	return c.HoldsEstimates(slot) && !(m.storedOwn && slot == m.own) && !m.period.covers(c, slot)
}

// estimatesIn returns the limits of a table for which readsEstimates holds.
func (m *Moment) estimatesIn(rt *model.Root, slot int) (Limits, error) {
	known := m.knowledgeBy(rt, slot, m.knownIn(slot))
	filter := series.Filter{Knowledge: stricter(known, m.knowledgeBy(rt, slot, m.at))}
	var dates model.DateRange
	err := rt.Table(slot).ResolveDates(&dates, &filter, protocol.Instant{}, &protocol.Range{})
	dates.Estimates = model.Estimates{Given: true, Day: int32(m.day)}
	if c := rt.Catalog(); m.IsPresent() && c.Table(m.own).Cadence.Monthly() && !c.HoldsEstimates(m.own) {
		dates.Estimates.HasPrices, dates.Estimates.Prices = true, int32(m.own)
	}
	return LimitsOf(&filter, &dates), err
}

// stricter returns the limit on declare dates that hides what either of two limits hides.
func stricter(a, b series.Knowledge) series.Knowledge {
	switch {
	case !a.HasKnown:
		return b
	case !b.HasKnown:
		return a
	}
	a.Known = min(a.Known, b.Known)
	a.Unfinished = instantOf(min(limitOf(a.Unfinished), limitOf(b.Unfinished)))
	return a
}
