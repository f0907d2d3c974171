package importer

import (
	"fmt"
	"slices"

	"github.com/kamaitachi/kamaitachi/ingest/dataset"
	"github.com/kamaitachi/kamaitachi/protocol"
)

// Midnight with an offset is read as a calendar day, but release 0.1.0 stored it as that instant.
// Importing such a row again must update the stored report instead of adding one beside it.

// shiftedRow is a report of a batch that has a local midnight among its dates.
type shiftedRow struct {
	row   int
	shift dataset.Shift
}

// adoptInstants gives each such report the dates of one that is stored at exactly its instants. If
// the calendar day has a copy too, both are updated, since a query may use either.
func (i *importer) adoptInstants(b *batch) error {
	if len(i.shifted) == 0 {
		return nil
	}
	c := comparison{im: i, query: i.o.Instants, put: &b.put}
	if err := c.askStored(); err != nil {
		return fmt.Errorf("look for stored reports at local midnight: %w", err)
	}
	stored, _ := c.timelines()
	for _, s := range i.shifted {
		r := b.put.Reports[s.row]
		day := reportDates{r.ReportDate, r.DeclareDate}
		instant := day
		instant.date += int64(s.shift.ReportDate)
		instant.declared.Seconds += int64(s.shift.DeclareDate)
		near := stored[c.timelineKey(r.Subject, r.Type)].around(day.date)
		if !slices.Contains(near, instant) {
			continue
		}
		b.put.Reports[s.row].ReportDate, b.put.Reports[s.row].DeclareDate = instant.date, instant.declared
		intraday := slices.ContainsFunc(near, func(d reportDates) bool {
			return (d.date-day.date)%protocol.SecondsPerDay != 0 && (d.date-instant.date)%protocol.SecondsPerDay != 0
		})
		if slices.Contains(near, day) && !intraday {
			if r.Values = b.values[:b.ends[s.row]]; s.row > 0 {
				r.Values = r.Values[b.ends[s.row-1]:]
			}
			b.addReport(&r, r.Subject, b.flags[s.row]&^rowFresh)
		}
	}
	i.shifted = i.shifted[:0]
	return nil
}
