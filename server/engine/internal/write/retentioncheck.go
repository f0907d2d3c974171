package write

import (
	"slices"

	"github.com/kamaitachi/kamaitachi/protocol"
	"github.com/kamaitachi/kamaitachi/server/engine/internal/series"
	"github.com/kamaitachi/kamaitachi/server/engine/internal/validate"
)

// checkExpired checks a Remove of the kind RemoveExpired for a table.
func checkExpired(t *protocol.Table, r *protocol.Remove) error {
	keep, err := protocol.ParseRetention(r.Keep)
	switch {
	case err != nil:
		return refused("keep", r.Keep, err)
	case r.Keep != "" && (!r.Dry || keep.N == 0):
		return validate.BadRequest("remove: keep must be a retention, and needs a dry run; to set or clear it, write the table")
	case r.Keep == "" && t.Keep == "":
		return validate.BadRequest("remove: table %q has no retention, so no report expires", t.Name)
	}
	return nil
}

// hasBefore reports whether a table has a report before a time.
func (d *draft) hasBefore(slot int, cutoff int64) (found bool) {
	if d.next.Partial(slot) {
		return d.surveyed(slot).Oldest < cutoff
	}
	d.eachSeries(slot, func(_ uint32, s series.Cursor) bool {
		found = s.Date(s.Len()-1) < cutoff
		return !found
	})
	return found
}

// checkNewRetention rejects the retention of t, the next definition of the table in a slot, if it
// would drop reports because of a date that is far ahead of now.
func (d *draft) checkNewRetention(slot int, t *protocol.Table, now int64) error {
	newest := d.newestAnywhere(slot)
	if newest == series.NoDate || protocol.DayStart(newest) <= now+int64(t.Cadence.MaxStep())*protocol.SecondsPerDay {
		return nil
	}
	cutoff := retentionOf(t).Cutoff(newest)
	if !d.hasBefore(slot, cutoff) {
		return nil
	}
	subject := d.firstWith(slot, newest)
	if d.next.Partial(slot) {
		subject = d.surveyed(slot).Subject
	}
	return validate.BadRequest("table %q: keep %s would drop all reports before %s, because subject %q has a report of %s, which is in "+
		"the future; delete that report if its date is a mistake, or else delete the old reports first", t.Name, t.Keep, timeText(cutoff),
		subject, timeText(newest))
}

// firstWith returns the first key whose newest report in a table has a date, or "".
func (d *draft) firstWith(slot int, date int64) (first string) {
	for n := range d.next.SubjectLimit() {
		if date != series.NoDate && newestOf(d.next.Table(slot), d.tables[slot], n) == date && (first == "" || d.next.Key(n) < first) {
			first = d.next.Key(n)
		}
	}
	return first
}

// datesAhead returns the oldest report of a Put, and the ascending dates from stored on, which is
// the table's newest report date.
func datesAhead(p *protocol.Put, stored int64) (first *protocol.Report, ahead []int64) {
	if first = &p.Reports[0]; stored != series.NoDate {
		ahead = append(ahead, stored)
	}
	for i := range p.Reports {
		r := &p.Reports[i]
		if r.ReportDate < first.ReportDate {
			first = r
		}
		if r.ReportDate > stored && (len(ahead) == 0 || r.ReportDate != ahead[len(ahead)-1]) {
			ahead = append(ahead, r.ReportDate)
		}
	}
	slices.Sort(ahead)
	return first, ahead
}

// checkDates rejects a Put with a report that the table's retention would drop at once, or whose
// date is so far ahead that it would expire others by mistake. A split before the cutoff is not
// dropped, and so plays no part. stored is the table's newest report date. It returns the oldest
// date of the Put, and the newest of the table afterwards.
func (d *draft) checkDates(plan *putPlan, p *protocol.Put, stored, now int64) (oldest, newest int64, err error) {
	slot := plan.slot
	t := d.next.Catalog().Table(slot)
	keep := retentionOf(t)
	first, ahead := datesAhead(p, stored)
	oldest, newest = first.ReportDate, ahead[len(ahead)-1]
	cutoff := keep.Cutoff(newest)
	if ratios := d.keptRatios(slot); oldest < cutoff && len(ratios) > 0 {
		p = &protocol.Put{Reports: slices.DeleteFunc(slices.Clone(p.Reports), func(r protocol.Report) bool {
			return r.ReportDate < cutoff && hasKeptRatio(&r, plan, ratios)
		})}
		if len(p.Reports) == 0 {
			return oldest, newest, nil
		}
		first, ahead = datesAhead(p, stored)
	}
	if at := keep.Leap(ahead, t.Cadence, now); at >= 0 && (first.ReportDate < cutoff || d.hasBefore(slot, cutoff)) {
		r := &p.Reports[slices.IndexFunc(p.Reports, func(r protocol.Report) bool { return r.ReportDate == ahead[at] })]
		return 0, 0, validate.BadRequest("subject %q: report_date %s is far ahead of the newest report, of %s, and table %q (keep %s) would "+
			"drop all reports before %s; if the date is right, set keep to none, write the report, and set keep again", r.Subject,
			timeText(r.ReportDate), timeText(ahead[at-1]), t.Name, t.Keep, timeText(cutoff))
	}
	if first.ReportDate < cutoff {
		return 0, 0, validate.BadRequest("subject %q: report_date %s is before %s, the cutoff of table %q, which keeps %s before its newest "+
			"report, of %s; omit such reports, or raise keep", first.Subject, timeText(first.ReportDate), timeText(cutoff), t.Name, t.Keep, timeText(newest))
	}
	return oldest, newest, nil
}
