package engine

import (
	"slices"

	"github.com/kamaitachi/kamaitachi/internal/query/delays"
	"github.com/kamaitachi/kamaitachi/protocol"
	"github.com/kamaitachi/kamaitachi/server/engine/internal/asof"
	"github.com/kamaitachi/kamaitachi/server/engine/internal/model"
	"github.com/kamaitachi/kamaitachi/server/engine/internal/pit"
	"github.com/kamaitachi/kamaitachi/server/engine/internal/series"
)

// An adjusted period or recent query gives a asof.ShareBasis to each pit.Reader that it uses: to
// those of its formulas, and to the reader that adjusts its stored values.

// resolveShares finds the last day of an adjusted query, unless splits change none of its columns.
func (p *plan) resolveShares(q protocol.Query, e *Engine) {
	c := p.Root.Catalog()
	if !delays.IsAdjusted(q) || !c.AdjustsAny(p.Slot, p.columns) {
		return
	}
	last := p.day(e)
	if horizon := delays.Horizon(q); horizon.Given {
		last = min(last, horizon.Seconds)
	}
	p.shares = asof.ShareBasis{Given: true, Day: pit.DayOf(last), Known: q.Asked().KnownAt}
}

// adjustRuns adjusts the stored values of some runs, which lie column after column.
func (p *plan) adjustRuns(sc *scratch, runs []series.Run, values []float64) error {
	if !p.shares.Given {
		return nil
	}
	r, rows, row := &sc.adjuster, rowsOf(runs), 0
	r.Start(sc.ctx, &p.Root.Root, &sc.Reader, nil)
	defer r.End()
	r.MoveTo(asof.Unlimited(p.Slot, p.shares))
	for i := range runs {
		for c, column := range p.columns {
			if !p.Root.Catalog().IsFormula(p.Slot, column) {
				r.AdjustRun(&runs[i], column, values[c*rows+row:])
			}
		}
		row += int(runs[i].To - runs[i].From)
		if err := sc.query.Check(); err != nil {
			return err
		}
	}
	return r.Failure()
}

// findRowShares gives the formulas of each row of a query that is not adjusted one share basis. A
// report that was filed after a split counts the new shares, although its date is before the split.
// Its formulas count them too, so that they agree with its stored values. They name the day of that
// split, and not that of the filing, so that most rows of a date still share their moment.
func (p *plan) findRowShares(sc *scratch) error {
	w, c := &sc.formulas, p.Root.Catalog()
	if p.shares.Given || !c.AdjustsAny(p.Slot, w.Columns) {
		return nil
	}
	known := w.Moment.KnownIn(p.Slot)
	readsAsKnown := c.Table(p.Slot).Cadence.Monthly()
	r := &sc.adjuster
	r.Start(sc.ctx, &p.Root.Root, &sc.Reader, nil)
	defer r.End()
	r.MoveTo(asof.Unlimited(p.Slot, asof.ShareBasis{}))
	for i := range w.rows {
		row := &w.rows[i]
		if row.rowMoment == noMoment {
			continue
		}
		own := pit.DayOf(row.report.Date)
		day := r.LastSplit(row.number, own, pit.DayOf(row.report.KnownFrom()), known)
		// A daily or monthly row sees only the filings and the splits that were known on its day,
		// so it has nothing to undo. Without a basis of their own, its windows slide from row to
		// row.
		if !readsAsKnown || day != own {
			row.shares = asof.ShareBasis{Given: true, Day: day, Known: known}
		}
		if err := sc.query.Check(); err != nil {
			return err
		}
	}
	return r.Failure()
}

// midnightMargin is the seconds after midnight in which a new response may be of the previous day.
const midnightMargin = 3600

// splitsUntracked reports whether the splits of an adjusted query can change while the versions of
// its subjects do not: if other shards have the ratios, or if an announced split may take effect.
func (e *Engine) splitsUntracked(rt *model.Root, q protocol.Query) bool {
	c, v := rt.Catalog(), q.Asked()
	slot, ok := c.Find(v.Table)
	if !ok {
		return true
	}
	ratios, _, ok := c.Splits(slot)
	if !ok || rt.Partial(ratios) {
		return ok
	}
	tomorrow := c.Today(slot, e.now()-midnightMargin, nil) + protocol.SecondsPerDay
	if horizon := delays.Horizon(q); horizon.Given && horizon.Seconds < tomorrow {
		return false
	}
	announces := func(number uint32, exists bool) bool {
		if !exists {
			return false
		}
		sum := rt.Table(ratios).Summary(number)
		return sum.Reports > 0 && sum.Newest.Date >= tomorrow
	}
	for i := range v.Numbers.Len() {
		if announces(rt.FindNumber(v.Numbers.At(i))) {
			return true
		}
	}
	_, keys := q.Scope()
	return slices.ContainsFunc(keys, func(key string) bool { return announces(rt.Resolve(key)) })
}
