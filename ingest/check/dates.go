package check

import (
	"time"

	"github.com/kamaitachi/kamaitachi/protocol"
)

// dayOf returns the number of the UTC day of a time.
func dayOf(seconds int64) int64 { return protocol.DayStart(seconds) / protocol.SecondsPerDay }

// nearestMonthEnd returns the month whose end is nearest to a time: 3 January ends December.
func nearestMonthEnd(seconds int64) (year int, month time.Month) {
	year, month, _ = time.Unix(seconds-15*protocol.SecondsPerDay, 0).UTC().Date()
	return year, month
}

// widened returns a range with more days at both ends.
func widened(r protocol.Range, days int64) protocol.Range {
	if r.From.Given {
		r.From.Seconds = max(r.From.Seconds-days*protocol.SecondsPerDay, protocol.MinTime)
	}
	if r.To.Given {
		r.To.Seconds = min(r.To.Seconds+days*protocol.SecondsPerDay, protocol.MaxTime)
	}
	return r
}
