package notices

import (
	"fmt"
	"strings"

	"github.com/kamaitachi/kamaitachi/internal/query/expr"
	"github.com/kamaitachi/kamaitachi/protocol"
	"github.com/kamaitachi/kamaitachi/server/engine/internal/pit"
	"github.com/kamaitachi/kamaitachi/server/engine/internal/series"
)

// countIntraday counts the subjects for which a function over time meets several report dates in
// one day. A window is then missing, and other functions read only the last report.
func countIntraday(a *Audit, f *findings) {
	if len(a.Reaches) == 0 {
		return
	}
	root, affected, least := a.reader.Root, map[uint32]bool{}, ""
	for i := range a.Reaches {
		reach := &a.Reaches[i]
		for k, number := range subjectsOf(a, reach) {
			if k%expr.BlockSize == 0 && !a.reader.Proceed() {
				return
			}
			day, found := intradayDay(a, reach, number)
			if !found {
				continue
			}
			if !reach.Foreign { // several shards may see the subject of "of"
				affected[number] = true
			}
			if key := root.Key(number); least == "" || key <= least {
				example := fmt.Sprintf("%s\x00%.200s meets several report dates in one day%s, as for %q on %s",
					key, reach.Written, a.inTable(reach.Table()), key, pit.DayText(day))
				if least == "" || example < f.intradayExample {
					least, f.intradayExample = key, example
				}
			}
		}
	}
	f.intraday = len(affected)
}

// subjectsOf returns the subjects that countIntraday must examine for a function.
func subjectsOf(a *Audit, reach *expr.Reach) []uint32 {
	if reach.Ranks || !a.reader.Root.Table(reach.Table()).Intraday() {
		return nil
	}
	if !reach.Foreign {
		return a.reached(reach.Scope)
	}
	if reach.Subject == "" {
		return a.reader.Root.AllSubjects()
	}
	if number, ok := a.reader.Root.Resolve(reach.Subject); ok {
		return []uint32{number}
	}
	return nil
}

// intradayDay returns the latest day within a function's reach on which a subject has several
// visible report dates in the series of step 0.
func intradayDay(a *Audit, reach *expr.Reach, number uint32) (day int64, found bool) {
	a.reader.Table(reach.Table()).WithSeries(number, func(of series.Cursor) {
		if !of.Intraday() {
			return
		}
		since := a.since(number)
		if reach.Foreign { // any row may read this subject through "of", including the oldest
			since = a.Since
		}
		d := a.reader.Reached(number, reach.Walks, since)
		newer := series.Report{Date: series.NoDate}
		d.Visible(of, func(r series.Report) bool {
			if newer.Date == series.NoDate {
				newer = r
			} else if d.Rules().OneSeries(r.Type(), newer.Type()) {
				day, found = pit.DayOf(r.Date), series.TimesOfOneDay(newer.Date, r.Date)
				newer = r
			}
			return !found
		})
	})
	return day, found
}

// intraday finds functions over time that leave out reports, because they take one step a day.
func intraday(a *Audit) protocol.Notice {
	_, example, found := strings.Cut(a.findings.intradayExample, "\x00")
	if !found {
		return protocol.Notice{}
	}
	return notice(protocol.NoticeIntraday, max(a.findings.intraday, 1), "%s; a window over such a day is missing, and other functions read its last report; minute bars "+
		"are not supported, so aggregate them to one report a day, or import quotes into a table with a market zone (-market-zone)", example)
}
