package notices

import (
	"cmp"
	"fmt"
	"slices"
	"time"

	"github.com/kamaitachi/kamaitachi/internal/query/expr"
	"github.com/kamaitachi/kamaitachi/protocol"
	"github.com/kamaitachi/kamaitachi/server/engine/internal/pit"
	"github.com/kamaitachi/kamaitachi/server/engine/internal/series"
)

// countSameDay counts the rows of a panel that have a time of day, and read a report which has no
// time of publication and so counts from the start of that UTC day.
func countSameDay(a *Audit, f *findings) {
	start := a.reader.Day * protocol.SecondsPerDay
	if !a.Panel || a.Hindsight || a.At.Seconds == pit.EndOfDay(a.reader.Day) || a.reader.Known.Seconds < start {
		return
	}
	var done []int
	for i := range a.Usages {
		for _, slot := range a.Usages[i].Current {
			if !slices.Contains(done, slot) {
				done = append(done, slot)
				f.addSameDay(a, slot, a.list(expr.WholeUniverse))
			}
		}
		for _, use := range a.Usages[i].Keys {
			others := keyedSubjects(a, use)
			for _, read := range use.Reads {
				f.addSameDay(a, read.Table, others)
			}
		}
	}
}

// keyedSubjects returns the subjects that a call to of() reads.
func keyedSubjects(a *Audit, use *expr.KeyUsage) (numbers []uint32) {
	rows := keyRowsOf(a, use.Scope)
	defer rows.source.End()
	a.reader.Fail(use.Keys(rows, func(key string, _ expr.Bits) {
		if number, ok := a.reader.Root.Find(key); ok {
			numbers = append(numbers, number)
		}
	}))
	slices.Sort(numbers)
	return slices.Compact(numbers)
}

// addSameDay notes a table if it has such a report of some subjects. The first report suffices,
// since a join may have a million times, each with a whole universe.
func (f *findings) addSameDay(a *Audit, slot int, numbers []uint32) {
	c, d, at := a.reader.Root.Catalog(), a.reader.Table(slot), a.At.Seconds
	start, zone := protocol.DayStart(at), cmp.Or(c.Zone(slot), c.Zone(a.reader.Own))
	if d.Empty || zone.Day(at+1) > start { // the day has ended in the market
		return
	}
	sees := func(number uint32) (found bool) {
		d.WithSeries(number, func(of series.Cursor) {
			if row := of.Newest(&d.Filter, d.From, d.To); row >= 0 {
				found = of.Report(row).KnownFrom() == start
			}
		})
		return found
	}
	if !slices.ContainsFunc(numbers, sees) {
		return
	}
	kind := &f.sameDay
	if zone.Day(at) < start {
		kind = &f.laterDay
	}
	kind.add(0, fmt.Sprintf("the row at %s sees what was published on %s%s",
		time.Unix(at, 0).In(cmp.Or(zone.Location(), time.UTC)).Format(time.RFC3339), pit.DayText(a.reader.Day), a.inTable(slot)))
}

// sameDay finds a time of day that sees the close, or a filing, of its day.
func sameDay(a *Audit) protocol.Notice {
	return sameDayNotice(a, &a.findings.sameDay, "perhaps later that day")
}

// laterDay finds an evening west of Greenwich that sees the next day, which has begun in UTC.
func laterDay(a *Audit) protocol.Notice {
	return sameDayNotice(a, &a.findings.laterDay, "which is a later day in the market")
}

func sameDayNotice(a *Audit, found *affected, when string) protocol.Notice {
	if found.count == 0 {
		return protocol.Notice{}
	}
	const longWeekend = 5
	remedy := "set known_at to at-1d"
	if a.Bounded && a.reader.Day-a.FirstFresh < longWeekend { // it would leave out the previous close
		remedy += fmt.Sprintf(" and set fresh to %dd", longWeekend)
	}
	return notice(protocol.NoticeSameDay, 1, "%s, %s, because a date without a time counts from midnight UTC; %s, "+
		"or store the times of publication as declare dates", found.example, when, remedy)
}
