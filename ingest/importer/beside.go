package importer

import (
	"cmp"
	"slices"

	"github.com/kamaitachi/kamaitachi/internal/base/marketzone"
	"github.com/kamaitachi/kamaitachi/internal/base/shellword"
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

// hasTimes reports whether one of some reports is not dated by days alone.
func hasTimes(reports []protocol.Report) bool {
	for n := range reports {
		if r := &reports[n]; (reportDates{r.ReportDate, r.DeclareDate}).hasTimeOfDay() {
			return true
		}
	}
	return false
}

// hasStoredTimes is hasTimes for the stored reports.
func (c *comparison) hasStoredTimes() bool {
	for _, res := range c.stored {
		for i := range res.Heads {
			if (reportDates{res.Heads[i].ReportDate, res.Heads[i].DeclareDate}).hasTimeOfDay() {
				return true
			}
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

// shiftedPair is a new report of a batch, and a stored report that is a few hours beside it.
type shiftedPair struct {
	report *protocol.Report
	stored reportDates
}

// shiftedPairs returns the pairs whose stored report the batch does not have. Intraday series,
// whose reports are meant to be hours apart, have none.
func (c *comparison) shiftedPairs() (pairs []shiftedPair) {
	if c.stored == nil || !c.hasStoredTimes() && !hasTimes(c.put.Reports) {
		return nil
	}
	stored, batch := c.timelines()
	for n := range c.put.Reports {
		r := &c.put.Reports[n]
		key, own := c.timelineKey(r.Subject, r.Type), reportDates{r.ReportDate, r.DeclareDate}
		if row := c.rows[c.hash(r.Subject, r.Type, own.date, own.declared)]; row.now.stored || row.last != n || batch[key].intraday(own.date) {
			continue
		}
		for _, old := range stored[key].around(own.date) {
			isIntraday := old.date != own.date && stored[key].intraday(old.date)
			if own.shiftOf(old) && !isIntraday && c.rows[c.hash(r.Subject, r.Type, old.date, old.declared)] == nil {
				pairs = append(pairs, shiftedPair{r, old})
				break
			}
		}
	}
	return pairs
}

// judgeBeside rejects a batch whose rows are stored under other times. A later quote is also a few
// hours beside a stored report, so either a subject must have several rows with the same shift, or
// most rows must have the stored values. The latter says nothing about the single quote of a pipe.
func (c *comparison) judgeBeside() error {
	pairs := c.shiftedPairs()
	if len(pairs) == 0 {
		return nil
	}
	if err := c.judgeTwins(pairs); err != nil {
		return err
	}
	type shift struct {
		subject        string
		date, declared int64
	}
	shifts, equal := map[shift]int64{}, c.countEqual(pairs)
	found := 2*equal > len(pairs) && !c.im.judge.Stream
	for _, p := range pairs {
		r := p.report
		key := shift{r.Subject, r.ReportDate - p.stored.date, r.DeclareDate.Seconds - p.stored.declared.Seconds}
		date, again := shifts[key]
		shifts[key], found = r.ReportDate, found || again && date != r.ReportDate
	}
	if !found {
		return nil
	}
	r := pairs[0].report
	return ambiguous("%d rows seem to be stored already, as read in another time zone, such as %s, %s, beside %s; give the zone of the "+
		"earlier import with -time-zone, or undo that import if its zone was wrong; if they are different reports, add -duplicates keep",
		len(pairs), r.Subject, reportDates{r.ReportDate, r.DeclareDate}, pairs[0].stored)
}

// judgeTwins rejects a plain day beside a report that is stored at the local midnight of that day,
// whatever their values. Only a daily table can have two reports that are so close.
func (c *comparison) judgeTwins(pairs []shiftedPair) error {
	table := &c.im.table
	if table.Cadence == protocol.CadenceDay {
		return nil
	}
	for _, p := range pairs {
		day, instant := p.report.ReportDate, p.stored.date
		if times.Timed(protocol.At(day)) || !times.Timed(protocol.At(instant)) {
			continue
		}
		zone := marketzone.Fitting(1, func(z marketzone.Zone) int {
			if z.Midnight(day) == instant {
				return 0
			}
			return 1
		})
		return ambiguous("the row of %s for %s would be a second report beside the stored one at %s. If the table stores local midnights as "+
			"instants, take a backup, and move them to their days: kamaitachi repair-dates -table %s -market-zone %s; otherwise give the "+
			"zone of the earlier import with -time-zone; if they are different reports, add -duplicates keep",
			p.report.Subject, times.Format(day), times.Format(instant), shellword.Quote(table.Name),
			shellword.Quote(cmp.Or(table.MarketZone, zone, "ZONE")))
	}
	return nil
}

// countEqual counts the pairs whose stored report has all values of the new report.
func (c *comparison) countEqual(pairs []shiftedPair) (equal int) {
	rows := map[uint64]*protocol.Report{}
	for _, p := range pairs {
		rows[c.hash(p.report.Subject, p.report.Type, p.stored.date, p.stored.declared)] = p.report
	}
	for _, res := range c.stored {
		for n, h := range res.Heads {
			r := rows[c.hash(res.Subjects[n].Key, h.Type, h.ReportDate, h.DeclareDate)]
			if r == nil {
				continue
			}
			same := 0
			for j, column := range c.columns {
				if valueAt(r.Values, column) == res.Value(n, j) {
					same++
				}
			}
			if same > 0 && same == valuesIn([]protocol.Report{*r}) {
				equal++
			}
		}
	}
	return equal
}
