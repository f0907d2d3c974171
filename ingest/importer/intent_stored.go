package importer

import (
	"cmp"
	"fmt"
	"slices"

	"github.com/kamaitachi/kamaitachi/ingest/dataset"
	"github.com/kamaitachi/kamaitachi/internal/base/shellword"
	"github.com/kamaitachi/kamaitachi/protocol"
)

// probedRows is the number of rows of each report type that are always compared with the table. To
// compare all rows would double the reads of an import, so that needs a sign in this sample.
const probedRows = 64

// storedAround returns the comparison of some reports of a batch with the stored reports.
func (i *importer) storedAround(b *batch, reports []protocol.Report) (*comparison, error) {
	c := &comparison{im: i, query: i.o.Instants, put: &protocol.Put{IDs: b.put.IDs, Keep: protocol.Merge, Reports: reports}, at: map[int]int{}}
	c.choose()
	if err := c.askStored(); err != nil {
		return nil, fmt.Errorf("compare with the stored data: %w", err)
	}
	c.match()
	return c, nil
}

// judgeStored rejects new reports that repeat stored reports in another time zone, or that compete
// with stored reports of another type.
func (i *importer) judgeStored(b *batch) error {
	j, reports := i.judge, b.put.Reports
	mayCorrect := i.mayCorrect(reports)
	// Daily tables are large and seldom have declare dates, so there a correction needs a sign too.
	if !j.comparesAll && !hasTimes(reports) && (!mayCorrect || i.table.Cadence == protocol.CadenceDay) {
		reports = j.sample(reports)
	}
	if len(reports) == 0 {
		return nil
	}
	c, err := i.storedAround(b, reports)
	if err != nil {
		return err
	}
	if !j.comparesAll && (c.hasStoredTimes() || mayCorrect && c.hasDeclared() || len(i.table.ReportTypes) == 0 && c.hasOtherTypes()) {
		j.comparesAll = true
		if len(reports) < len(b.put.Reports) {
			return i.judgeStored(b)
		}
	}
	if j.form.Duplicates != dataset.DuplicatesKeep {
		err = c.judgeBeside()
	}
	return cmp.Or(err, c.judgeStoredRivals(), c.judgeUndeclared())
}

// sample returns those of some reports that are among the first of their type.
func (j *judge) sample(reports []protocol.Report) (some []protocol.Report) {
	full := -1 // It is the last report of a type that has its sample.
	for n := range reports {
		typ := reports[n].Type
		switch {
		case full >= 0 && typ == reports[full].Type:
		case j.probed[typ] < probedRows:
			j.probed[typ]++
			some = append(some, reports[n])
		default:
			full = n
		}
	}
	return some
}

// hasOtherTypes reports whether a stored report has another type than the first row.
func (c *comparison) hasOtherTypes() bool {
	own := cmp.Or(c.put.Reports[0].Type, c.im.seen.defaultType)
	return slices.ContainsFunc(c.stored, func(res *protocol.Result) bool {
		return slices.ContainsFunc(res.Heads, func(h protocol.Head) bool { return h.Type != own })
	})
}

// judgeStoredRivals is judgeTypes for the rows that bring a type to a stored subject and date.
func (c *comparison) judgeStoredRivals() error {
	i := c.im
	if len(i.table.ReportTypes) > 0 || i.o.About != nil {
		return nil
	}
	types := map[spot][]string{}
	for _, res := range c.stored {
		for n, h := range res.Heads {
			at := spot{res.Subjects[n].Key, h.ReportDate}
			types[at] = append(types[at], h.Type)
		}
	}
	for n := range c.put.Reports {
		r := &c.put.Reports[n]
		stored := types[spot{r.Subject, r.ReportDate}]
		if slices.Contains(stored, cmp.Or(r.Type, i.seen.defaultType)) {
			continue
		}
		for _, other := range stored {
			if err := i.judgeRival(r, other); err != nil {
				return err
			}
		}
	}
	return nil
}

// judgeCadence rejects daily rows of only new indicators for a quarterly table that has reports.
// They would become the latest reports, and so hide all stored values.
func (i *importer) judgeCadence(b *batch) error {
	j, t := i.judge, &i.table
	isQuarterly := cmp.Or(t.Cadence, protocol.CadenceQuarter) == protocol.CadenceQuarter
	if j.hasCadence || !isQuarterly || i.sum.Cadence != protocol.CadenceDay || len(b.put.IDs) == 0 || len(i.src.Created()) < len(b.put.IDs) {
		return nil
	}
	j.hasCadence = true
	hasReports, err := j.Keys.Subjects.HasReports(i.ctx, t.Name)
	if err != nil || !hasReports {
		return err
	}
	c, err := i.storedAround(b, b.put.Reports)
	if err != nil {
		return err
	}
	var stored []protocol.Report
	for _, res := range c.stored {
		for n, h := range res.Heads {
			stored = append(stored, protocol.Report{Subject: res.Subjects[n].Key, ReportDate: h.ReportDate})
		}
	}
	if CadenceOf(stored) == protocol.CadenceDay { // The table is daily in all but its setting.
		return nil
	}
	return ambiguous("the rows are daily and have only new indicators, but table %s is quarterly, and they would hide its latest "+
		"reports; give them a table of their own with -table NAME; if %[1]s is meant to be daily, run kamaitachi catalog set -table %s "+
		"-cadence day", t.Name, shellword.Quote(t.Name))
}
