package oracle

import (
	"slices"

	"github.com/kamaitachi/kamaitachi/protocol"
)

// This file decides which reports a screen sees (docs/reference/as-of.md).

// Purpose is the kind of query for which the model computes a screen.
type Purpose int

// The purposes. From OfRanking on, the screen stands for expressions in a query of stored reports.
const (
	// OfScreen is an ordinary screen.
	OfScreen Purpose = iota
	// ofPortfolio is the screen of a backtest of a portfolio.
	ofPortfolio
	// OfRanking computes a formula in a snapshot or selection.
	OfRanking
	// OfRow computes a formula in a row of a history (rule 33). At is the end of the row's day.
	OfRow
	// ofCondition is the condition of a ranking.
	ofCondition
)

// publicationDays is the time after which an undated quarterly report is taken to be public.
const publicationDays = 90

// narrowing is what a step of a function over time changes in the sight of its query.
type narrowing struct {
	// until limits report dates, and knownBy limits declare dates.
	until, knownBy protocol.Instant
	// period replaces until in the tables of its cadence.
	period period
	// hindsight lifts the limits of the query itself.
	hindsight bool
}

func isLatest(knownAt protocol.Instant) bool { return knownAt == protocol.At(protocol.MaxTime) }

func isTimeOfDay(seconds int64) bool { return !isDay(seconds) && !isDay(seconds+1) }

func isQuarterly(t *protocol.Table) bool { return t.Cadence < protocol.CadenceMonth }

func endOfDay(day int) protocol.Instant { return protocol.At(int64(day+1)*protocol.SecondsPerDay - 1) }

// earlier returns the stricter of two limits, either of which may be absent.
func earlier(a, b protocol.Instant) protocol.Instant {
	if !a.Given || b.Given && b.Seconds < a.Seconds {
		return b
	}
	return a
}

// dayIn returns the day of a time in a table, for a query of the table own.
func dayIn(t, own *protocol.Table, seconds int64) int {
	if !isTimeOfDay(seconds) {
		return dayNumber(seconds)
	}
	return dayNumber(localDay(zoned(t, own), seconds))
}

// zoned returns the table whose market zone applies to t in a query of the table own.
func zoned(t, own *protocol.Table) *protocol.Table {
	if t.MarketZone != "" {
		return t
	}
	return own
}

// givenDate returns the time that gives a screen its date. It is absent if the date is today.
func givenDate(q *protocol.Screen, purpose Purpose) protocol.Instant {
	if q.At.Given || isLatest(q.KnownAt) && purpose < OfRanking {
		return q.At
	}
	return q.KnownAt
}

// dateOf returns the date of a screen. The table is nil if it is unknown.
func (m *Model) dateOf(q *protocol.Screen, purpose Purpose) int {
	t, given := m.tableNamed(q.Table), givenDate(q, purpose)
	if given.Given && t != nil && purpose < OfRanking && !m.mistakes("a time of day has its UTC day") {
		return dayIn(t, t, given.Seconds)
	}
	return dayNumber(m.moment(given, m.today(t)))
}

func (m *Model) mistakes(mistake string) bool { return m.Mistake == mistake }

// date returns the query's date, or the day of a step's screen.
func (s *screened) date() int {
	day := s.model.dateOf(s.q, s.purpose)
	switch {
	case !s.step.until.Given:
		return day
	case s.q.At.Given && !s.step.hindsight:
		return min(day, dayNumber(s.step.until.Seconds))
	}
	return dayNumber(s.step.until.Seconds)
}

// readsStored reports whether a table is the one whose stored reports a ranking or history returns.
func (s *screened) readsStored(t *protocol.Table) bool {
	return s.purpose >= OfRanking && t.Number == s.table.Number
}

// atIn returns the latest report date that the screen sees in a table.
func (s *screened) atIn(t *protocol.Table) protocol.Instant {
	limit := s.step.until
	if s.step.period.until.Given && cadences[t.Cadence] == s.step.period.cadence {
		limit = s.step.period.until
	}
	if s.step.hindsight {
		return limit
	}
	return earlier(limit, s.queryAtIn(t))
}

// queryAtIn is atIn without the limits of a step.
func (s *screened) queryAtIn(t *protocol.Table) protocol.Instant {
	at, daily := s.q.At, t.Cadence == protocol.CadenceDay
	switch {
	case at.Given && (!isTimeOfDay(at.Seconds) || s.purpose >= OfRanking):
		return at
	case at.Given && daily && t.MarketZone != "":
		return endOfDay(dayIn(t, s.table, at.Seconds))
	case at.Given:
		return earlier(at, endOfDay(dayIn(t, s.table, at.Seconds)))
	case !daily, s.purpose == ofCondition && s.readsStored(t), s.model.mistakes("daily tables do not end tomorrow"):
		return protocol.Instant{}
	case t.Forecasts && !s.model.mistakes("forecasts end tomorrow"):
		return protocol.Instant{}
	}
	return endOfDay(dayNumber(s.model.moment()) + 1)
}

// knownIn returns the query's known_at in a table, given or implied. It is absent if the query sees
// all declarations.
func (s *screened) knownIn(t *protocol.Table) protocol.Instant {
	knownAt := s.q.KnownAt
	switch {
	case s.readsStored(t), s.purpose >= OfRanking && isQuarterly(s.table), s.model.mistakes("known_at defaults to latest"):
	case s.purpose == OfRow:
		knownAt = earlier(knownAt, s.q.At)
	case !knownAt.Given:
		knownAt = s.q.At
	}
	if isLatest(knownAt) {
		return protocol.Instant{}
	}
	return knownAt
}

// delays reports whether the undated reports of a table are known only after publicationDays.
func (s *screened) delays(t *protocol.Table) bool {
	if !isQuarterly(t) || isQuarterly(s.table) && s.purpose != ofPortfolio {
		return false
	}
	if s.table.Cadence == protocol.CadenceMonth && s.model.mistakes("a monthly screen does not wait") {
		return false
	}
	knownAt, today := s.knownIn(t), dayNumber(s.model.moment(s.model.today(s.table)))
	day := dayNumber(knownAt.Seconds)
	if s.purpose < OfRanking {
		day = dayIn(s.table, s.table, knownAt.Seconds)
	}
	return knownAt.Given && day < today && !s.model.mistakes("undated reports are not delayed")
}

// knownFrom returns the declare date of a report, or else its report date.
func knownFrom(r *protocol.Report) int64 {
	if r.DeclareDate.Given {
		return r.DeclareDate.Seconds
	}
	return r.ReportDate
}

// publicFrom is knownFrom in a table whose undated reports may be delayed.
func publicFrom(r *protocol.Report, delayed bool) int64 {
	if delayed && !r.DeclareDate.Given {
		return r.ReportDate + publicationDays*protocol.SecondsPerDay
	}
	return knownFrom(r)
}

// knownReports returns the stored reports of a table that the screen knows, and that were known by
// a further limit, which may be absent.
func (s *screened) knownReports(t *protocol.Table, stored []protocol.Report, limit protocol.Instant) []protocol.Report {
	knownAt, delays := s.knownIn(t), s.delays(t)
	if s.step.hindsight {
		knownAt = protocol.Instant{}
	}
	limit = earlier(limit, s.step.knownBy)
	var date protocol.Instant
	if s.readsEstimates(t) && !s.model.mistakes("the date does not limit the revisions of estimates") {
		if date = s.step.until; !s.step.hindsight {
			date = earlier(date, s.q.At)
		}
	}
	return slices.DeleteFunc(slices.Clone(stored), func(r protocol.Report) bool {
		from := publicFrom(&r, delays)
		return limit.Given && from > limit.Seconds || s.isUnknown(t, from, knownAt) || s.isUnknown(t, from, date)
	})
}

// isUnknown reports whether a limit, which may be absent, hides what a table has published at a
// time.
func (s *screened) isUnknown(t *protocol.Table, from int64, limit protocol.Instant) bool {
	byDays := limit.Given && isTimeOfDay(limit.Seconds) && s.purpose < OfRanking && !s.model.mistakes("a time of day sees its day's close")
	if byDays && isDay(from) {
		return !s.isOver(t, dayNumber(from), limit.Seconds)
	}
	return limit.Given && from > limit.Seconds
}

// isOver reports whether a day of a table is over at a time.
func (s *screened) isOver(t *protocol.Table, day int, seconds int64) bool {
	// No zone or session reaches two days beyond its day, so only the nearest days need a look.
	if distance := dayNumber(seconds) - day; distance > 2 || distance < -2 {
		return distance > 0
	}
	if closing, ok := lastClose(t, day); ok && !s.model.mistakes("a day does not end at the close") {
		return seconds >= closing
	}
	return dayNumber(localDay(zoned(t, s.table), seconds+1)) > day
}

// isOpen reports whether a screen's known_at is a time of day at which a day is not over in some
// table.
func (s *screened) isOpen(day int) bool {
	knownAt := s.knownIn(s.table)
	if s.purpose >= OfRanking || !knownAt.Given || !isTimeOfDay(knownAt.Seconds) {
		return false
	}
	return slices.ContainsFunc(s.model.tables, func(t protocol.Table) bool { return !s.isOver(&t, day, knownAt.Seconds) })
}

// knownRatios returns those stored reports of a table whose split ratios the screen knows. A split
// applies from the start of its day.
func (s *screened) knownRatios(t *protocol.Table, stored []protocol.Report) []protocol.Report {
	knownAt, limit := s.knownIn(t), s.step.knownBy
	if s.step.hindsight {
		knownAt = protocol.Instant{}
	}
	byDays := knownAt.Given && s.purpose < OfRanking
	if shares := s.model.Shares; shares != nil {
		knownAt, limit, byDays = shares.known, protocol.Instant{}, false
	}
	return slices.DeleteFunc(slices.Clone(stored), func(r protocol.Report) bool {
		if from := knownFrom(&r); byDays && (isDay(from) || dayNumber(from) != dayIn(t, s.table, knownAt.Seconds)) {
			return !known(&r, limit) || dayNumber(from) > dayIn(t, s.table, knownAt.Seconds)
		}
		return !known(&r, earlier(knownAt, limit))
	})
}
