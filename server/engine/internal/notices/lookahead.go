package notices

import (
	"github.com/kamaitachi/kamaitachi/internal/query/expr"
	"github.com/kamaitachi/kamaitachi/protocol"
	"github.com/kamaitachi/kamaitachi/server/engine/internal/pit"
)

// countDeclaredLater counts the reports of a ranking that were declared after its timestamp. Unlike
// the date of a screen, that timestamp limits only report dates.
func countDeclaredLater(a *Audit, use *expr.Usage, t *tableFindings) {
	isPast := a.At.Given && pit.DayOf(a.At.Seconds) < pit.DayOf(a.Today)
	if !a.Ranking || !isPast || a.reader.HidesDeclarations() || a.daily(use.Table) {
		return
	}
	for _, c := range a.Current(use.Table, expr.WholeUniverse) {
		if c.Declare > a.At.Seconds {
			t.later++
		}
	}
}

// lookAhead finds values that were not known at the query's date.
func lookAhead(a *Audit, use *expr.Usage, t *tableFindings) protocol.Notice {
	if t.later == 0 {
		return protocol.Notice{}
	}
	day := pit.DayText(pit.DayOf(a.At.Seconds))
	return notice(protocol.NoticeLookAhead, t.later, "the reports%s of %s were declared after %s; set known_at to %s",
		a.inTable(use.Table), subjects(t.later), day, day)
}
