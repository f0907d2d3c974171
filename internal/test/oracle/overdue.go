package oracle

import (
	"maps"
	"math"
	"slices"
	"strings"

	"github.com/kamaitachi/kamaitachi/internal/test/oracle/screen"
	"github.com/kamaitachi/kamaitachi/protocol"
)

// This file decides which reports and subjects are overdue (docs/reference/as-of.md, Overdue
// reports).

// MistakesAsOf are values of Model.Mistake that each break one rule of that page.
var MistakesAsOf = []string{
	"known_at defaults to latest",
	"daily tables do not end tomorrow",
	"forecasts end tomorrow",
	"estimates are ordinary reports",
	"the date does not limit the revisions of estimates",
	"an old data set has no estimates",
	"undated reports are not delayed",
	"a monthly screen does not wait",
	"a time of day has its UTC day",
	"a time of day sees its day's close",
	"a day does not end at the close",
	"overdue subjects stay",
	"a daily report is overdue after 13 days",
	"the setting overdue is ignored",
	"age counts from the query's date",
	"a later report is the newest day",
	"no table holds events",
	"quotes of one day are events",
	"one subject makes the newest day",
	"a tie takes the earlier day",
	"a subject's rhythm is ignored",
	"the last interval is the usual one",
	"a monthly report is overdue after 550 days",
	"a subject's own day is ignored",
	"delisted subjects stay",
	"an initial status counts in the past",
	"named subjects leave too",
	"a watchlist loses its rows",
	"among counts as left out",
	"a ranking keeps everyone",
	"a ranking of a list leaves out too",
	"overdue values are read",
	"an overdue step 0 is read",
	"within does not lift the limit",
	"a window over events ends at the last event",
	"d counts events",
	"steps join two companies",
	"steps stop at any listing date",
	"a company has a report on its listing date",
}

// noDay is earlier than every report. As a limit it keeps all of them.
const noDay = math.MinInt32

// holdsEvents reports whether a table is one of events.
func (m *Model) holdsEvents(t *protocol.Table) bool {
	if t.Cadence != protocol.CadenceDay || t.Overdue != "" && t.Overdue != "never" || m.mistakes("no table holds events") {
		return false
	}
	subjects, regular, lone := 0, 0, map[int]int{}
	for key, of := range m.series {
		if key.table != t.Number {
			continue
		}
		oldest, newest := math.MaxInt, math.MinInt
		for _, r := range of.reports {
			oldest, newest = min(oldest, dayNumber(r.ReportDate)), max(newest, dayNumber(r.ReportDate))
		}
		subjects++
		if newest > oldest && newest-oldest <= 8*(len(of.reports)-1) {
			regular++
		}
		if len(of.reports) == 1 {
			lone[newest]++
		}
	}
	for _, sharing := range lone {
		if sharing > 1 && 2*(sharing+regular) > subjects && !m.mistakes("quotes of one day are events") {
			return false
		}
	}
	return 2*regular < subjects
}

// tableAges is what the screens of one query have found out about a table. The fields are nil until
// they are needed.
type tableAges struct {
	events *bool
	newest *int
}

func (s *screened) agesOf(t *protocol.Table) *tableAges {
	if s.ages[t.Number] == nil {
		s.ages[t.Number] = &tableAges{}
	}
	return s.ages[t.Number]
}

// holdsEvents is screen.World.HoldsEvents.
func (s *screened) holdsEvents(table string) bool {
	t := s.tableOf(table)
	ages := s.agesOf(t)
	if ages.events == nil {
		ages.events = new(s.model.holdsEvents(t))
	}
	return *ages.events
}

// firstTimely is screen.World.FirstTimely.
func (s *screened) firstTimely(table string, from int, history []*screen.Report) int {
	t := s.tableOf(table)
	limit := t.Overdue
	if s.model.mistakes("the setting overdue is ignored") {
		limit = ""
	}
	switch {
	case from == noDay, limit == "never", s.holdsEvents(table):
		return noDay
	case limit != "":
		first, _ := screen.DayBefore(from, limit)
		return first
	case t.Cadence == protocol.CadenceDay && s.model.mistakes("a daily report is overdue after 13 days"):
		limit = "13d"
	case t.Cadence == protocol.CadenceDay:
		limit = "14d"
	case t.Cadence.Monthly() && !s.model.mistakes("a monthly report is overdue after 550 days"):
		limit = "3m"
	default:
		limit = "550d"
	}
	first, _ := screen.DayBefore(from, limit)
	return min(first, from-2*s.usualInterval(history))
}

// usualInterval returns the usual number of days between some reports, which are newest first.
func (s *screened) usualInterval(history []*screen.Report) int {
	var intervals []int
	for i := 1; i < len(history) && len(intervals) < 3; i++ {
		if days := history[i-1].Day - history[i].Day; days > 0 {
			intervals = append(intervals, days)
		}
	}
	if len(intervals) == 0 || s.model.mistakes("a subject's rhythm is ignored") {
		return 0
	}
	if s.model.mistakes("the last interval is the usual one") {
		intervals = intervals[:1]
	}
	slices.Sort(intervals)
	return min(intervals[(len(intervals)-1)/2], 366)
}

// lastDayOf returns the day of a subject's newest report that is not dated after the query's date,
// or noDay. The start of a ranking's range does not hide that report.
func (s *screened) lastDayOf(t *protocol.Table, key string) int {
	unbounded := *s
	unbounded.span.From = protocol.Instant{}
	for _, r := range unbounded.visible(t, s.knownReports(t, s.model.reportsOf(t, key), protocol.Instant{})) {
		if day := dayNumber(r.ReportDate); day <= s.world.Day || s.model.mistakes("a later report is the newest day") {
			return day
		}
	}
	return noDay
}

// newestDay returns the newest day of a table, or noDay if it has none.
func (s *screened) newestDay(table string) int {
	t := s.tableOf(table)
	ages := s.agesOf(t)
	if ages.newest != nil {
		return *ages.newest
	}
	subjects := map[int]int{}
	for key := range s.model.subjects {
		if day := s.lastDayOf(t, key); day != noDay && !s.holdsEvents(table) {
			subjects[day]++
		}
	}
	newest := noDay
	for _, day := range slices.Sorted(maps.Keys(subjects)) {
		winsTie := subjects[day] == subjects[newest] && !s.model.mistakes("a tie takes the earlier day")
		if subjects[day] > subjects[newest] || winsTie || s.model.mistakes("one subject makes the newest day") {
			newest = day
		}
	}
	ages.newest = &newest
	return newest
}

// agesFrom is screen.World.AgesFrom.
func (s *screened) agesFrom(table string, of *screen.Subject) int {
	if s.step.until.Given || s.purpose == OfRow || s.model.mistakes("age counts from the query's date") {
		return s.world.Day
	}
	from := max(s.newestDay(table), s.newestDay(""))
	if of != nil && !s.model.mistakes("a subject's own day is ignored") {
		from = max(from, s.lastDayOf(s.table, of.Texts["subject"]))
	}
	return from
}

// firstFreshDay returns the oldest day of a current report with which a subject stays in the
// universe.
func (s *screened) firstFreshDay(of *screen.Subject) int {
	key := of.Texts["subject"]
	first, hasSpan := screen.DayBefore(s.world.Day, s.q.Fresh)
	if !hasSpan {
		if s.keepsRow(key) || s.model.mistakes("overdue subjects stay") {
			return noDay
		}
		first = s.firstTimely("", s.agesFrom("", nil), of.History("", screen.Uncut))
	}
	if s.step.period.until.Given {
		first = min(first, s.step.period.first)
	}
	return first
}

// leavesAsDelisted reports whether a subject's status removes it from the universe.
func (s *screened) leavesAsDelisted(key string) bool {
	isDelisted := func(of *protocol.Subject) bool { return strings.EqualFold(of.Status, "delisted") }
	if s.keepsRow(key) || s.model.mistakes("delisted subjects stay") {
		return false
	}
	isPast := givenDate(s.q, s.purpose).Given || s.step.until.Given
	if isPast && isDelisted(s.model.subjects[key]) && !s.model.mistakes("an initial status counts in the past") {
		return false
	}
	return isDelisted(s.model.subject(key, endOfDay(s.world.Day).Seconds))
}

// keepsRow reports whether a subject is exempt from the table's limit of age and from the rule for
// its status.
func (s *screened) keepsRow(key string) bool {
	switch {
	case s.q.Fresh == "none", s.purpose == ofCondition && !s.leavesOut:
		return true
	case s.purpose == ofPortfolio:
		return false
	case slices.Contains(s.q.Subjects, key), s.q.Selection.Subject == key:
		return !s.model.mistakes("named subjects leave too")
	}
	return slices.Contains(s.q.Only, key) && !s.usesUniverse && !s.model.mistakes("a watchlist loses its rows")
}
