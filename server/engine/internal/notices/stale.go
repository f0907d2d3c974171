package notices

import (
	"fmt"
	"math"

	"github.com/kamaitachi/kamaitachi/internal/query/expr"
	"github.com/kamaitachi/kamaitachi/protocol"
	"github.com/kamaitachi/kamaitachi/server/engine/internal/pit"
)

// ageMatters reports whether the query reads a table's current reports however old they are.
func ageMatters(a *Audit, use *expr.Usage) bool {
	if use.Table != a.reader.Own {
		return use.Unbounded != ""
	}
	onlyLast := use.Months > 0 && !use.Periods && use.Unbounded == ""
	return !a.Bounded && !onlyLast
}

// findAges finds the days on which countStale depends.
func findAges(a *Audit, use *expr.Usage, t *tableFindings) {
	if !ageMatters(a, use) {
		return
	}
	if t.newestDay, t.oldestReturned = a.Cache.NewestDay(use.Table), math.MaxInt64; !a.Counted {
		for _, c := range a.older(use.Table, expr.Returned, math.MaxInt64) {
			t.oldestReturned = min(t.oldestReturned, c.Day)
		}
	}
}

// maxAge returns the days after which a report of a table is stale.
func maxAge(a *Audit, slot int) int64 {
	if a.daily(slot) {
		return staleDaily
	}
	return staleReports
}

// staleLimit returns the maximum age of a table's reports, and the day on which it is measured. A
// query about now takes a table that ended long ago as an archive, whose present is its end.
func staleLimit(a *Audit, use *expr.Usage, t *tableFindings) (age, day int64, ended bool) {
	age, day = maxAge(a, use.Table), a.reader.Day
	if ended = t.newestDay < day-age; ended && day >= pit.DayOf(a.Today) {
		day = t.newestDay
	}
	return age, day, ended
}

// countStale counts the old reports among the matches, if they affect the result.
func countStale(a *Audit, use *expr.Usage, t *tableFindings) {
	age, day, _ := staleLimit(a, use, t)
	if !ageMatters(a, use) || !a.Counted && t.oldestReturned >= day-age {
		return
	}
	t.stale += len(a.older(use.Table, expr.Matches, day-age))
}

// stale finds old reports that affect the result.
func stale(a *Audit, use *expr.Usage, t *tableFindings) protocol.Notice {
	if use.Table == a.reader.Own && a.Bounded {
		return nothingFresh(a, a.findings)
	}
	payments := use.Table != a.reader.Own && t.rare > t.frequent                 // within would hide them
	if t.stale == 0 || payments || a.reader.Root.UndatedBefore(use.Table) != 0 { // undated values hold until they change
		return protocol.Notice{}
	}
	own, n, newest, remedy := use.Table == a.reader.Own, t.stale, t.newestDay, ""
	age, day, ended := staleLimit(a, use, t)
	goBack := goBackRemedy(a)
	switch {
	case ended && day != newest:
		remedy = "the table ends on " + pit.DayText(newest) + ", so " + goBack + " or import newer reports"
	case !own && ended:
		remedy = fmt.Sprintf("%s and write %s within %dd", goBack, use.Unbounded, age)
	case !own:
		remedy = fmt.Sprintf("write %s within %dd", use.Unbounded, age)
	case a.Ranking && !a.Counted:
		remedy = "set from to " + pit.DayText(day-age)
	case a.Ranking: // a range would hide earlier periods from the condition
		remedy = "add " + DatedFrom(day-age) + " to the condition"
	case ended && a.Among:
		remedy = "add " + DatedFrom(day-age) + " to among"
	case ended: // fresh counts from today
		remedy = "set among to " + DatedFrom(day-age)
	default:
		remedy = fmt.Sprintf("set fresh to %dd", age)
	}
	return notice(protocol.NoticeStale, n, "among the matches, the reports%s of %s are over %d days old on %s; %s",
		a.inTable(use.Table), subjects(n), age, pit.DayText(day), remedy)
}

// countFresh counts the subjects before and after the option fresh.
func countFresh(a *Audit, f *findings) {
	f.seen, f.kept = len(a.BeforeFresh), a.AfterFresh
	if f.kept > 0 || a.Panel {
		return
	}
	for _, c := range a.reader.OwnTable().AppendCurrent(nil, a.BeforeFresh) {
		f.newest = max(f.newest, c.Date)
	}
}

// nothingFresh finds a universe that the option fresh has emptied.
func nothingFresh(a *Audit, f *findings) protocol.Notice {
	if f.kept > 0 || a.Panel { // see emptiedDates
		return protocol.Notice{}
	}
	return notice(protocol.NoticeStale, f.seen, "fresh leaves out every subject on %s, because the newest report is of %s; "+
		"set at to that date, or import newer reports", pit.DayText(a.reader.Day), pit.DayText(pit.DayOf(f.newest)))
}

// goBackRemedy returns how to make a query end on a date that the message has just named.
func goBackRemedy(a *Audit) string {
	if a.Panel {
		return "end the panel on that date"
	}
	return "set at to that date"
}
