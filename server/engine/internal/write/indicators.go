package write

import (
	"slices"

	"github.com/kamaitachi/kamaitachi/protocol"
	"github.com/kamaitachi/kamaitachi/server/engine/internal/model"
	"github.com/kamaitachi/kamaitachi/server/engine/internal/series"
)

// removeIndicator deletes an indicator and all its values in one log entry.
func (d *draft) removeIndicator(slot, column int, done *protocol.Removed) error {
	for n := range d.next.SubjectLimit() {
		values, err := d.stripColumns(slot, n, []int{column})
		if err != nil {
			return err
		}
		done.Values += values
	}
	d.retireColumn(slot, column)
	done.Indicators++
	return nil
}

// retireColumn deletes an indicator from the catalog.
func (d *draft) retireColumn(slot, column int) {
	tables := d.next.Catalog().CopyTables()
	t := *tables[slot]
	t.Indicators = slices.Clone(t.Indicators)
	t.Indicators[column].Retired = true
	tables[slot] = &t
	d.build.SetCatalog(model.NewCatalog(tables, d.index))
	d.batch.PutTable(&t)
	d.stale[slot] = true
}

// stripColumns removes columns from a subject's series, and returns how many values they had. Rows
// without one are not written to the store again.
func (d *draft) stripColumns(slot int, n uint32, columns []int) (values int, err error) {
	if d.table(slot).rows(n) == 0 {
		return 0, nil
	}
	s, err := d.seriesNow(slot, n)
	if err != nil || !s.Exists() {
		return 0, err
	}
	columns = slices.DeleteFunc(slices.Clone(columns), func(column int) bool { return s.Shape().Index(column) < 0 })
	for _, column := range columns {
		values += s.CountColumn(column)
	}
	if values == 0 {
		return 0, nil
	}
	out := d.rewrite(slot, n, s, series.Earliest, func(c series.Cursor) *series.Series { return d.w.editor().DropColumns(c, columns...) })
	d.putSeries(d.next.Catalog().Table(slot).Number, d.next.Key(n), out, func(i int) bool {
		return slices.ContainsFunc(columns, func(column int) bool { return !protocol.IsMissing(s.Value(i, column)) })
	})
	return values, nil
}

// IndicatorCount is a dry run of deleting an indicator, between two of its parts.
type IndicatorCount struct {
	Counts
	epoch uint64
	slot  int
	next  uint32 // subject
}

// CountIndicator continues a dry run of deleting an indicator by a bounded part, and reports
// whether more is left. A table that is not Long takes one part.
func (w *Writer) CountIndicator(op *protocol.Write, c *IndicatorCount) (more bool, err error) {
	err = w.preview(func(d *draft) error {
		if !w.Covers(op) {
			return errNotLoaded
		}
		p, err := checkRemove(d.next, op.Remove)
		if err != nil {
			return err
		}
		if summed := Summed(d.next, op); c.epoch != d.next.Epoch() || c.slot != p.slot || c.Summed != summed {
			*c = IndicatorCount{Counts: Counts{Summed: summed}, epoch: d.next.Epoch(), slot: p.slot}
		}
		c.Index, c.Indicators = d.next.Applied(), 1
		for work := 0; c.next < d.next.SubjectLimit() && work <= undividedSteps*w.stepWork; c.next++ {
			if sum := d.next.Table(p.slot).Summary(c.next); sum.Reports > 0 {
				s, err := d.seriesNow(p.slot, c.next)
				if err != nil {
					return err
				}
				c.Values += s.CountColumn(p.column)
				work += workOf(1, int(sum.Reports), int(sum.Values))
			}
		}
		more = c.next < d.next.SubjectLimit()
		return nil
	})
	return more && err == nil, err
}
