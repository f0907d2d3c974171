package importer

import (
	"cmp"
	"fmt"
	"slices"

	"github.com/kamaitachi/kamaitachi/internal/data/times"
	"github.com/kamaitachi/kamaitachi/protocol"
)

// A report whose dates were once read in another time zone has another identity, so importing it
// again adds a second report instead of correcting the first. This file finds such pairs.

// Offsets of time zones are multiples of zoneStep up to maxZoneOffset, in seconds.
const (
	hour          = 3600
	zoneStep      = hour / 4
	maxZoneOffset = 14 * hour
)

// widen extends the range of a query to the reports that may be beside those within it.
func widen(r *protocol.Range) {
	r.From.Seconds = max(r.From.Seconds-maxZoneOffset, protocol.MinTime)
	r.To.Seconds = min(r.To.Seconds+maxZoneOffset, protocol.MaxTime)
}

// reportDates are the dates in the identity of a report.
type reportDates struct {
	date     int64
	declared protocol.Instant
}

func (r reportDates) String() string {
	text := "report_date " + times.Format(r.date)
	if r.declared.Given {
		text += ", declare_date " + times.Format(r.declared.Seconds)
	}
	return text
}

func (r reportDates) hasTimeOfDay() bool {
	return r.date%protocol.SecondsPerDay != 0 || r.declared.Given && r.declared.Seconds%protocol.SecondsPerDay != 0
}

// shiftOf reports whether the dates differ from stored ones as by another time zone. An hour after
// the stored declare day does not count: mappings date a correction of the same day so.
func (r reportDates) shiftOf(stored reportDates) bool {
	near := func(d int64) bool { return d%zoneStep == 0 && max(d, -d) <= maxZoneOffset }
	var later int64
	if r.declared.Given {
		later = r.declared.Seconds - stored.declared.Seconds
	}
	correction := r.date == stored.date && later == hour && stored.declared.Seconds%protocol.SecondsPerDay == 0
	return r.declared.Given == stored.declared.Given && near(r.date-stored.date) && near(later) && !correction
}

// timeline is the reports of one subject and type, ordered by report date.
type timeline []reportDates

// around returns the reports within maxZoneOffset of a date.
func (t timeline) around(date int64) timeline {
	find := func(date int64) int {
		i, _ := slices.BinarySearchFunc(t, date, func(r reportDates, date int64) int { return cmp.Compare(r.date, date) })
		return i
	}
	return t[find(date-maxZoneOffset):find(date+maxZoneOffset+1)]
}

// intraday reports whether the timeline has several report dates within hours of a date.
func (t timeline) intraday(date int64) bool {
	near := t.around(date)
	return len(near) > 0 && near[0].date != near[len(near)-1].date
}

type timelineKey struct{ subject, typ string }

func (c *comparison) timelineKey(subject, typ string) timelineKey {
	return timelineKey{subject, cmp.Or(typ, c.im.seen.identities.defaultType)}
}

// anyTimeOfDay reports whether a report of the batch or a stored one is not dated by days alone.
func (c *comparison) anyTimeOfDay() bool {
	for _, res := range c.stored {
		for i := range res.Heads {
			if (reportDates{res.Heads[i].ReportDate, res.Heads[i].DeclareDate}).hasTimeOfDay() {
				return true
			}
		}
	}
	for i := range c.put.Reports {
		if r := &c.put.Reports[i]; (reportDates{r.ReportDate, r.DeclareDate}).hasTimeOfDay() {
			return true
		}
	}
	return false
}

// timelines returns the stored reports and those of the batch.
func (c *comparison) timelines() (stored, batch map[timelineKey]timeline) {
	stored, batch = map[timelineKey]timeline{}, map[timelineKey]timeline{}
	for _, res := range c.stored {
		for i := range res.Subjects {
			h := &res.Heads[i]
			key := c.timelineKey(res.Subjects[i].Key, h.Type)
			stored[key] = append(stored[key], reportDates{h.ReportDate, h.DeclareDate})
		}
	}
	for i := range c.put.Reports {
		r := &c.put.Reports[i]
		key := c.timelineKey(r.Subject, r.Type)
		batch[key] = append(batch[key], reportDates{r.ReportDate, r.DeclareDate})
	}
	for _, lines := range []map[timelineKey]timeline{stored, batch} {
		for _, t := range lines {
			slices.SortFunc(t, func(a, b reportDates) int { return cmp.Compare(a.date, b.date) })
		}
	}
	return stored, batch
}

// countBeside counts the new reports of the batch that are a few hours beside a stored one which
// the batch does not have. Intraday series, whose reports are meant to be hours apart, are exempt.
func (c *comparison) countBeside(changes *Changes) {
	var fresh []int
	for _, row := range c.rows {
		if !row.now.stored {
			fresh = append(fresh, row.last)
		}
	}
	if len(fresh) == 0 || c.stored == nil || !c.anyTimeOfDay() {
		return
	}
	slices.Sort(fresh)
	stored, batch := c.timelines()
	for _, n := range fresh {
		r := &c.put.Reports[n]
		key, own := c.timelineKey(r.Subject, r.Type), reportDates{r.ReportDate, r.DeclareDate}
		if batch[key].intraday(own.date) {
			continue
		}
		for _, old := range stored[key].around(own.date) {
			if !own.shiftOf(old) || old.date != own.date && stored[key].intraday(old.date) || c.rows[c.hash(r.Subject, r.Type, old.date, old.declared)] != nil {
				continue
			}
			if changes.Beside++; changes.Beside == 1 {
				changes.FirstBeside = fmt.Sprintf("%s, %s, beside %s", r.Subject, own, old)
			}
			break
		}
	}
}
