package importer

import (
	"slices"

	"github.com/kamaitachi/kamaitachi/protocol"
)

// A query for stored reports covers an area: some subjects and one range of dates. The area around
// a few scattered corrections can be the whole table, so it is divided until each query is expected
// to read in proportion to the rows that it is for.
const (
	probedSubjects = 2                          // whose reports tell how dense the table is
	narrowRange    = 7 * protocol.SecondsPerDay // is not worth dividing
	maxReadPerRow  = 32                         // stored reports
	queryCost      = 512                        // of one more query, in stored reports
)

// spot is where a report of the batch lies.
type spot struct {
	subject string
	date    int64
}

type area struct {
	subjects []string // sorted
	from, to int64
}

// areaOf returns the smallest area around some spots.
func areaOf(spots []spot) area {
	a := area{from: spots[0].date, to: spots[0].date}
	for n, s := range spots {
		if a.from, a.to = min(a.from, s.date), max(a.to, s.date); n == 0 || s.subject != spots[n-1].subject {
			a.subjects = append(a.subjects, s.subject)
		}
	}
	slices.Sort(a.subjects)
	a.subjects = slices.Compact(a.subjects)
	return a
}

// askStored queries the stored reports at and beside those of the batch.
func (c *comparison) askStored() error {
	if c.im.o.Table.Number == 0 {
		return nil // the table does not exist yet
	}
	spots := make([]spot, len(c.put.Reports))
	for n := range spots {
		spots[n] = spot{c.put.Reports[n].Subject, c.put.Reports[n].ReportDate}
	}
	all := areaOf(spots)
	if len(all.subjects) <= 2*probedSubjects || all.to-all.from <= narrowRange {
		return c.ask(all)
	}
	probe := area{[]string{all.subjects[0], all.subjects[len(all.subjects)/2]}, all.from, all.to}
	if err := c.ask(probe); err != nil {
		return err
	}
	found := 0
	for _, r := range c.stored {
		found += len(r.Subjects)
	}
	spots = slices.DeleteFunc(spots, func(s spot) bool { return slices.Contains(probe.subjects, s.subject) })
	return c.askAround(spots, float64(found)/probedSubjects/float64(all.to-all.from))
}

// askAround queries the stored reports around spots. density is the expected number of stored
// reports per subject and second.
func (c *comparison) askAround(spots []spot, density float64) error {
	a := areaOf(spots)
	expected := density * float64(a.to-a.from) * float64(len(a.subjects))
	if a.to-a.from <= narrowRange || expected <= float64(maxReadPerRow*len(spots)+queryCost) {
		return c.ask(a)
	}
	var early, late []spot
	for _, s := range spots {
		if s.date <= a.from+(a.to-a.from)/2 {
			early = append(early, s)
		} else {
			late = append(late, s)
		}
	}
	if err := c.askAround(early, density); err != nil {
		return err
	}
	return c.askAround(late, density)
}

// ask queries the stored reports of an area, and those beside it.
func (c *comparison) ask(a area) error {
	q := protocol.Period{Range: protocol.Range{From: protocol.At(a.from), To: protocol.At(a.to)},
		View: protocol.View{Table: c.im.o.Table.Name, IDs: c.asked, With: protocol.WithReports | protocol.WithSuperseded}}
	if len(q.IDs) == 0 {
		q.IDs = []string{protocol.ReportDateField} // a query needs a column, and the reports matter without values
	}
	widen(&q.Range)
	keep := func(r *protocol.Result, omitted bool) {
		c.stored, c.inherited = append(c.stored, r), c.inherited || !omitted
	}
	for q.Subjects = range slices.Chunk(a.subjects, compareSubjects) {
		if err := eachDeclared(c.im.ctx, c.query, &c.im.o.Table, q, keep); err != nil {
			return err
		}
	}
	return nil
}
