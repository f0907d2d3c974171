package oracle

import (
	"github.com/kamaitachi/kamaitachi/internal/test/oracle/screen"
	"github.com/kamaitachi/kamaitachi/protocol"
)

// This file decides where the rules for estimates apply
// (docs/guides/markets.md#estimates-and-forward-pe).

func (m *Model) holdsEstimates(t *protocol.Table) bool {
	return t.Forecasts && t.Cadence != protocol.CadenceDay && !m.mistakes("estimates are ordinary reports")
}

// readsEstimates reports whether the screen's date limits the declare dates of a table, and not its
// report dates.
func (s *screened) readsEstimates(t *protocol.Table) bool {
	inPeriod := s.step.period.until.Given && cadences[t.Cadence] == s.step.period.cadence
	return s.model.holdsEstimates(t) && !s.readsStored(t) && !inPeriod
}

// lastPriceDay is screen.World.LastPriceDay.
func (s *screened) lastPriceDay(of *screen.Subject) (day int, ok bool) {
	hasDate := givenDate(s.q, s.purpose).Given || s.step.until.Given
	if hasDate || isQuarterly(s.table) || s.model.holdsEstimates(s.table) || s.model.mistakes("an old data set has no estimates") {
		return 0, false
	}
	day = noDay
	for _, r := range s.model.reportsOf(s.table, of.Texts["subject"]) {
		day = max(day, dayNumber(r.ReportDate))
	}
	return day, day != noDay
}

// describeEstimates tells the world which tables hold estimates.
func (s *screened) describeEstimates() {
	s.world.HoldsEstimates = func(table string) bool { return s.model.holdsEstimates(s.tableOf(table)) }
	s.world.ReadsEstimates = func(table string) bool { return s.readsEstimates(s.tableOf(table)) }
	s.world.LastPriceDay = s.lastPriceDay
}
