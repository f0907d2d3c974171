package oracle

import (
	"regexp"
	"slices"
	"strconv"
	"time"

	"github.com/kamaitachi/kamaitachi/protocol"
)

// Rule 30. The model drops all expired reports at once.

var retentionForm = regexp.MustCompile(`^([1-9][0-9]{0,5})([dmqy])$`)

// retention is a number of days or of months, and its length in days where a month has 31 and a
// year 366.
type retention struct{ days, months, length int }

func retentionOf(text string) (r retention, ok bool) {
	form := retentionForm.FindStringSubmatch(text)
	if form == nil {
		return r, false
	}
	n, _ := strconv.Atoi(form[1])
	r = map[string]retention{"d": {n, 0, n}, "m": {0, n, 31 * n}, "q": {0, 3 * n, 93 * n}, "y": {0, 12 * n, 366 * n}}[form[2]]
	return r, r.length <= 366_000
}

func dayOfTime(seconds int64) time.Time {
	year, month, day := time.Unix(seconds, 0).UTC().Date()
	return time.Date(year, month, day, 0, 0, 0, 0, time.UTC)
}

// cutoffOf returns the first second that a retention keeps.
func cutoffOf(keep string, newest int64) int64 {
	r, _ := retentionOf(keep)
	day := dayOfTime(newest)
	cutoff := day.AddDate(0, -r.months, 0)
	if cutoff.Day() != day.Day() { // the month is too short
		cutoff = cutoff.AddDate(0, 0, -cutoff.Day())
	}
	return max(cutoff.AddDate(0, 0, -r.days).Unix(), protocol.MinTime)
}

// cadenceDays returns how many days may lie between two reports in the future.
func cadenceDays(t *protocol.Table) int {
	return map[protocol.Cadence]int{0: 400, protocol.CadenceMonth: 62, protocol.CadenceDay: 31}[t.Cadence]
}

// datesOf returns the dates of all reports of a table, ascending.
func (m *Model) datesOf(t *protocol.Table) (dates []int64) {
	for key, s := range m.series {
		for i := range s.reports {
			if key.table == t.Number {
				dates = append(dates, s.reports[i].ReportDate)
			}
		}
	}
	slices.Sort(dates)
	return dates
}

// expire drops what a retention does not keep of a table, and counts it.
func (m *Model) expire(t *protocol.Table, keep string, done *protocol.Removed) {
	dates := m.datesOf(t)
	if keep == "" || len(dates) == 0 {
		return
	}
	newest := dates[len(dates)-1]
	cutoff := cutoffOf(keep, newest)
	done.Newest, done.Cutoff = protocol.At(newest), protocol.At(cutoff)
	for key := range m.series {
		if key.table == t.Number {
			m.expireSeries(t, key, cutoff, done)
		}
	}
}

// retainedPut checks the dates of a put against the table's retention.
func (c *check) retainedPut(m *Model, t *protocol.Table, columns []int, p *protocol.Put, now int64) {
	r, ok := retentionOf(t.Keep)
	if !ok || len(p.Reports) == 0 || c.err() != nil {
		return
	}
	stored := m.datesOf(t)
	all := slices.Clone(stored)
	for i := range p.Reports {
		all = append(all, p.Reports[i].ReportDate)
	}
	cutoff := cutoffOf(t.Keep, slices.Max(all))
	all = all[:len(stored)]
	for i := range p.Reports {
		if r := storedReport(t, columns, &p.Reports[i]); r.ReportDate >= cutoff || !hasSplit(&r, m.keptRatios(t)) {
			c.badIf(r.ReportDate < cutoff, "a report before the cutoff")
			all = append(all, r.ReportDate)
		}
	}
	slices.Sort(all)
	for i := 1; i < len(all) && all[0] < cutoff; i++ {
		day, most := dayOfTime(all[i]), r.length/2
		if day.Unix() > now {
			most = min(most, cadenceDays(t))
		}
		isNew := len(stored) == 0 || all[i] > stored[len(stored)-1]
		c.badIf(isNew && day.After(dayOfTime(all[i-1]).AddDate(0, 0, max(most, 10))), "a date that is far ahead")
	}
}

// newRetention checks that a report in the future does not make a new retention drop others.
func (c *check) newRetention(m *Model, t *protocol.Table, now int64) {
	if dates := m.datesOf(t); t.Keep != "" && len(dates) > 0 {
		newest := dates[len(dates)-1]
		future := dayOfTime(newest).AddDate(0, 0, -cadenceDays(t)).Unix() > now
		c.badIf(future && dates[0] < cutoffOf(t.Keep, newest), "the newest report is in the future")
	}
}
