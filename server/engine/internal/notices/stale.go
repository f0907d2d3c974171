package notices

import (
	"fmt"
	"math"

	"github.com/kamaitachi/kamaitachi/internal/query/expr"
	"github.com/kamaitachi/kamaitachi/protocol"
	"github.com/kamaitachi/kamaitachi/server/engine/internal/pit"
)

// A screen leaves overdue subjects out. A ranking returns stored reports of any age, so these rules
// tell its caller which of them a screen would not have shown.

// ranksAnyAge reports whether a usage is that of a ranking's own table, whose reports can become
// overdue and are not limited by the ranking's range.
func ranksAnyAge(a *Audit, use *expr.Usage) bool {
	expires := a.reader.Root.Catalog().Expires(use.Table)
	return a.Ranking && use.Table == a.reader.Own() && !a.Bounded && expires
}

// findAges finds the days on which countStale depends.
func findAges(a *Audit, use *expr.Usage, t *tableFindings) {
	if !ranksAnyAge(a, use) {
		return
	}
	t.newestDay, t.oldestReturned = a.Cache.NewestDay(use.Table), math.MaxInt64
	if a.Counted {
		return
	}
	for _, c := range a.Current(use.Table, expr.Returned) {
		t.oldestReturned = min(t.oldestReturned, pit.DayOf(c.Date))
	}
}

// staleLimit returns the limit of age of the ranking's table, and the day from which it counts.
func staleLimit(a *Audit, t *tableFindings) (age expr.Span, day int64) {
	age = a.reader.Root.Catalog().AgeLimit(a.reader.Own()).Least
	return age, min(a.reader.Day(), t.newestDay)
}

// countStale counts the overdue reports among the matches, if they affect the result.
func countStale(a *Audit, use *expr.Usage, t *tableFindings) {
	if !ranksAnyAge(a, use) {
		return
	}
	age, day := staleLimit(a, t)
	first := age.Start(day)
	if !a.Counted && t.oldestReturned >= first {
		return
	}
	for _, c := range a.Current(use.Table, expr.Matches) {
		if pit.DayOf(c.Date) < first {
			t.stale++
		}
	}
}

// stale finds overdue reports that affect a ranking.
func stale(a *Audit, _ *expr.Usage, t *tableFindings) protocol.Notice {
	if t.stale == 0 {
		return protocol.Notice{}
	}
	age, day := staleLimit(a, t)
	first := pit.DayText(age.Start(day))
	remedy := "set from to " + first
	if a.Counted { // A range would hide earlier periods from the condition.
		remedy = fmt.Sprintf("add report_date >= date(%q) to the condition", first)
	}
	return notice(protocol.NoticeStale, t.stale, "among the matches, the reports of %s are older than %s on %s; %s",
		subjects(t.stale), age, pit.DayText(day), remedy)
}
