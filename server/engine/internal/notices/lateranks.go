package notices

import (
	"fmt"

	"github.com/kamaitachi/kamaitachi/internal/query/expr"
	"github.com/kamaitachi/kamaitachi/protocol"
	"github.com/kamaitachi/kamaitachi/server/engine/internal/pit"
	"github.com/kamaitachi/kamaitachi/server/engine/internal/series"
)

// countLate counts the subjects that lack a rank at a step of a daily window. Each day is ranked as
// it was known at its end, and so without the reports that were first declared later.
func countLate(a *Audit, f *findings) {
	for i := range a.Reaches {
		reach := &a.Reaches[i]
		if !reach.Ranks || !a.daily(reach.Table()) {
			continue
		}
		for k, number := range a.reached(reach.Scope) {
			if k%expr.BlockSize == 0 && !a.reader.Proceed() {
				return
			}
			if f.late.has(number) || !mayDeclareLate(a, a.reader.Table(reach.Table()), number) {
				continue
			}
			d := a.reader.Reached(number, reach.Walks, a.since(number))
			if r, found := lateReport(&d, number); found {
				f.late.add(number, fmt.Sprintf("%.200s has no rank for %.80q on %s, because its report%s was declared on %s", reach.Written,
					a.reader.Root.Key(number), pit.DayText(pit.DayOf(r.Date)), a.inTable(d.Slot), pit.DayText(pit.DayOf(r.Declare))))
			}
		}
	}
}

// mayDeclareLate is false for most series whose reports were all declared on their days.
func mayDeclareLate(a *Audit, d *pit.Table, number uint32) bool {
	r := new(remembered)
	if a.Memo != nil {
		r = a.Memo.of(d.Slot, number)
	}
	if !r.hasLate {
		r.hasLate = true
		d.WithSeries(number, func(of series.Cursor) { r.late = !of.Regular(0, of.Len()) })
	}
	return r.late
}

// lateReport returns the newest visible report of a day at whose end no report of it was known.
func lateReport(d *pit.Table, number uint32) (late series.Report, found bool) {
	d.WithSeries(number, func(of series.Cursor) {
		then := d.Filter
		d.Visible(of, func(r series.Report) bool {
			then.HasKnown, then.Known = true, pit.EndOfDay(pit.DayOf(r.Date))
			late, found = r, r.Declare > then.Known && of.Newest(&then, protocol.DayStart(r.Date), then.Known) < 0
			return !found
		})
	})
	return late, found
}

// lateRanks finds ranks inside windows that are missing because their reports came after their day.
func lateRanks(a *Audit) protocol.Notice {
	late := &a.findings.late
	return notice(protocol.NoticeLateRanks, late.count, "%s, and each day is ranked as it was known then; rank outside the window, "+
		"as in pct(mean(x, 5d)), or store such values with the day of their publication as report_date", late.example)
}
