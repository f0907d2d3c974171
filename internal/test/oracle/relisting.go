package oracle

import (
	"time"

	"github.com/kamaitachi/kamaitachi/protocol"
)

// relistingDay returns the first day of the later company in a subject's reports of a table, or
// noDay if they are those of one company (docs/reference/expressions.md, Reused tickers).
func (m *Model) relistingDay(t *protocol.Table, key string) int {
	listed, err := time.Parse(time.DateOnly, m.subjects[key].ListingDate)
	if err != nil || t.Cadence != protocol.CadenceDay || m.mistakes("steps join two companies") {
		return noDay
	}
	listing := dayNumber(listed.Unix())
	last, next := noDay, noDay
	for _, r := range m.reportsOf(t, key) {
		if day := dayNumber(r.ReportDate); day < listing {
			last = max(last, day)
		} else if next == noDay || day < next {
			next = day
		}
	}
	wait := 14
	if m.mistakes("a company has a report on its listing date") {
		wait = 0
	}
	if last == noDay || next-listing > wait || next-last <= 14 && !m.mistakes("steps stop at any listing date") {
		return noDay
	}
	return next
}
