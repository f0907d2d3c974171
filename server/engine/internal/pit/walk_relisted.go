package pit

import (
	"github.com/kamaitachi/kamaitachi/internal/query/expr"
	"github.com/kamaitachi/kamaitachi/server/engine/internal/model"
)

// This file keeps the steps of a walk within one company, if a daily series holds two (see
// model.Root.Relisting). The company is that of step 0. A value therefore depends only on its row's
// report, and windows can slide or be summarized as in any other series.

// company is the part of a series that a walk may reach.
type company struct {
	// since is the earliest report date of a step, or model.NoRelisting.
	since int64
	// newest is the lowest position of a step.
	newest int
}

// wholeSeries is the only company of a series without a relisting.
var wholeSeries = company{since: model.NoRelisting}

// relisting returns the date at which the steps of the current subject must stop, or
// model.NoRelisting.
func (w *walker) relisting() int64 {
	if w.spec.Kind == expr.Current || !w.out.table.Rules().Daily {
		return model.NoRelisting
	}
	return w.reader.Root.Relisting(w.subject, w.cursor)
}

// walkCompanies is walkStarts for a series with a relisting. It walks the rows of each company
// separately.
func (w *walker) walkCompanies(relisting int64) {
	// The reports of the earlier company begin at this position.
	boundary := int32(w.cursor.Search(relisting - 1))
	later, earlier := w.startRanges[:0], w.earlierStarts[:0]
	for _, s := range w.startRanges {
		n := min(max(boundary-s.position, 0), s.length)
		if n > 0 {
			later = append(later, startRange{row: s.row, position: s.position, length: n, view: s.view})
		}
		if n < s.length {
			earlier = append(earlier, startRange{row: s.row + n, position: s.position + n, length: s.length - n, view: s.view})
		}
	}
	w.startRanges, w.company = later, company{since: relisting}
	w.walkStarts()
	w.startRanges, w.company = earlier, company{since: model.NoRelisting, newest: int(boundary)}
	w.walkStarts()
	w.earlierStarts, w.company = later, wholeSeries
}
