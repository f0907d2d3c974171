package write

import (
	"slices"

	"github.com/kamaitachi/kamaitachi/protocol"
	"github.com/kamaitachi/kamaitachi/server/engine/internal/model"
	"github.com/kamaitachi/kamaitachi/server/engine/internal/series"
)

// From protocol.StrictLevel on, a retention keeps split ratios, because the values of other tables
// need them for as long as those values are kept. Of an expired day, only the report whose ratio
// counts remains, and it loses its other values: an old price among missing days would be read as
// the price of those days. Such a report depends on no other, so only a new report before the
// cutoff, or a change of the catalog, can make it expire later.

// ratioRule says which values of a table are split ratios that a retention keeps.
type ratioRule struct {
	columns []int // It is the result of keptRatios.
	// merges is true if amendments inherit values. A draft has the reports as filed, so it must
	// derive an inherited ratio itself.
	merges bool
}

func (d *draft) ratioRule(slot int, columns []int) ratioRule {
	return ratioRule{columns, d.next.Catalog().Table(slot).Amendments == protocol.AmendmentsMerge}
}

// value returns what the report at a position has filed or inherited in a column.
func (r ratioRule) value(s series.Cursor, position, column int) float64 {
	own := s.Value(position, column)
	if !r.merges || !protocol.IsMissing(own) {
		return own
	}
	report := s.Report(position)
	_, end := s.Between(report.Date, report.Date)
	var from model.Inheritance
	var inherited []float64
	for i := int(end) - 1; i >= position; i-- {
		if earlier := s.Report(i); earlier.Type() == report.Type() {
			inherited, _ = from.Next(report.Date, earlier.DeclareDate(), []float64{s.Value(i, column)})
		}
	}
	if inherited == nil {
		return own
	}
	return inherited[0]
}

// keptRatios returns the columns of a table that the current write does not expire.
func (d *draft) keptRatios(slot int) (columns []int) {
	if !d.strict {
		return nil
	}
	c := d.next.Catalog()
	for other := range d.next.Slots() {
		if holder, column, ok := c.Splits(other); ok && holder == slot {
			columns = append(columns, column)
		}
	}
	slices.Sort(columns)
	return slices.Compact(columns)
}

// hasKeptRatio reports whether a report of a Put has a split in one of the columns of keptRatios.
func hasKeptRatio(r *protocol.Report, plan *putPlan, ratios []int) bool {
	for i, v := range r.Values {
		if protocol.IsSplit(v) && i < len(plan.columns) && slices.Contains(ratios, plan.columns[i]) {
			return true
		}
	}
	return false
}

// expiry is what a retention does to the reports of one subject.
type expiry struct {
	gone []int // It has the positions of the reports that are removed, in ascending order.
	// again has the ratios of each of those reports that is written again with them alone. The
	// values are in the order of keptRatios.
	again []keptReport
}

type keptReport struct {
	position int
	ratios   []float64
}

// expiryOf returns what expires of a series.
func expiryOf(s series.Cursor, cutoff int64, ratios ratioRule) (e expiry) {
	for first := s.Search(cutoff - 1); first < s.Len(); {
		end := s.Len()
		if len(ratios.columns) > 0 {
			end = s.Search(protocol.DayStart(s.Date(first)) - 1)
		}
		kept := ratiosOfDay(s, first, end, ratios)
		for position := first; position < end; position++ {
			at := slices.IndexFunc(kept, func(k keptReport) bool { return k.position == position })
			// A report may inherit its ratio from one that is removed, and must then file it
			// itself.
			if at >= 0 && len(kept) == end-first && s.CountValues(position, position+1) == kept[at].count() {
				continue
			}
			if e.gone = append(e.gone, position); at >= 0 {
				e.again = append(e.again, kept[at])
			}
		}
		first = end
	}
	return e
}

// ratiosOfDay returns the reports whose splits count, among those of a day at the positions
// [first, end). In each column, that is the latest positive ratio that is not superseded.
func ratiosOfDay(s series.Cursor, first, end int, ratios ratioRule) (kept []keptReport) {
	var all series.Filter
	for i, column := range ratios.columns {
		position := s.NextVisible(first, end, &all)
		for position < end && !(ratios.value(s, position, column) > 0) {
			position = s.NextVisible(position+1, end, &all)
		}
		if position >= end || !protocol.IsSplit(ratios.value(s, position, column)) {
			continue
		}
		at := slices.IndexFunc(kept, func(k keptReport) bool { return k.position == position })
		if at < 0 {
			at, kept = len(kept), append(kept, keptReport{position, slices.Repeat([]float64{protocol.Missing}, len(ratios.columns))})
		}
		kept[at].ratios[i] = ratios.value(s, position, column)
	}
	return kept
}

func (k *keptReport) count() (values int) {
	for _, ratio := range k.ratios {
		if !protocol.IsMissing(ratio) {
			values++
		}
	}
	return values
}

// discount takes the reports and values that remain out of the counts of the removed reports.
func (e *expiry) discount(done *protocol.Removed) {
	for i := range e.again {
		done.Reports--
		done.Values -= e.again[i].count()
	}
}

// expireSeries drops the expired reports of a subject, except for its splits.
func (d *draft) expireSeries(slot int, n uint32, cutoff int64, ratios []int, done *protocol.Removed) error {
	s, err := d.seriesNow(slot, n)
	if err != nil || !s.Exists() {
		return err
	}
	e, t := expiryOf(s, cutoff, d.ratioRule(slot, ratios)), d.next.Catalog().Table(slot)
	put := protocol.Put{Table: t.Name}
	for _, kept := range e.again {
		r := d.reportAt(s, kept.position, d.next.Key(n))
		r.Values = kept.ratios
		put.Reports = append(put.Reports, r)
	}
	stamp := s.Stamp()
	d.take(slot, n, s, e.gone, done)
	if e.discount(done); len(put.Reports) == 0 {
		return nil
	}
	put.CreateTime, put.UpdateTime = protocol.At(stamp.Create), protocol.At(stamp.Update)
	return d.stage(&put, &putPlan{slot: slot, columns: ratios}, stamp.Update)
}
