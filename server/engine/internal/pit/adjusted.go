package pit

import (
	"github.com/kamaitachi/kamaitachi/internal/query/expr"
	"github.com/kamaitachi/kamaitachi/protocol"
	"github.com/kamaitachi/kamaitachi/server/engine/internal/model"
	"github.com/kamaitachi/kamaitachi/server/engine/internal/series"
	"github.com/kamaitachi/kamaitachi/server/engine/internal/timeindex"
)

// This file holds two shortcuts that adjust many values for splits at once: a run of one series,
// and the current reports of a daily table. splits.go explains the adjustment itself.

// AdjustRun adjusts for splits the stored values of a run of reports in the query's own table. The
// run's values must be at the start of values. It does nothing if splits do not apply to the
// column.
func (r *Reader) AdjustRun(run *series.Run, column int, values []float64) {
	r.splits.adjustRange(r.Own(), column, run.Cursor, run.Subject, int(run.From), values[:run.To-run.From])
}

// LastSplit returns the day of a subject's last split after one day and up to another, among the
// splits that apply to the query's own table and were declared by known. Without such a split it
// returns after.
func (r *Reader) LastSplit(number uint32, after, through int64, known protocol.Instant) int64 {
	slot, column, ok := r.Root.Catalog().Splits(r.Own())
	if !ok || through <= after {
		return after
	}
	between := r.splitsBetween(SplitSource{slot, column}, number, after, through, known)
	if len(between) == 0 {
		return after
	}
	return between[0].day
}

// readAdjustedDaily fills dst with a column of the current reports of a daily table, adjusted for
// splits. It requires that reports.shown is nil. It reads the stored values as one batch, and opens
// a series again only if a split may have followed the filing.
func (b *Block) readAdjustedDaily(reports *Reports, adjustment *Adjustment, column int, dst []float64) {
	b.readStored(reports, column, dst)
	r := b.reader
	rows := b.Members.And(reports.searched.Or(b.indexedBeforeSplits(reports, adjustment)))
	queryDayStart := r.Day() * protocol.SecondsPerDay
	seesAllSplits := reports.table.seesAllSplits(adjustment.SplitSource)
	for i := range rows.Rows {
		report := reports.foundReport(i)
		filed := report.KnownFrom()
		if adjustment.merges {
			filed = r.splits.filedAt(adjustment, b.Number(i), report)
		}
		// A split applies only if it is dated after the filing, and by the day of the query. If the
		// table sees all splits, the split must also be dated by the current report, so only a
		// value that was filed before the date of that report can change.
		splitMayFollow := filed < queryDayStart && (!seesAllSplits || filed < report.Date)
		if r.Shares().Given || splitMayFollow {
			dst[i] = r.splits.adjust(adjustment, b.Number(i), filed, dst[i])
		}
	}
}

// indexedBeforeSplits returns the rows from the time index whose values a split may change.
func (b *Block) indexedBeforeSplits(reports *Reports, adjustment *Adjustment) expr.Bits {
	r := b.reader
	// The index lists only this shard's ratios, and compares them with the date of a report.
	borrowsRatios := r.Root.Partial(adjustment.Slot) && !r.Root.Partial(reports.table.Slot)
	mayUndoSplits := r.Shares().Given || reports.table.Base.HasFirstCopy()
	if !reports.section.Valid() || borrowsRatios || mayUndoSplits {
		return reports.indexed
	}
	return reports.section.SplitAfter(&timeindex.Splits{Slot: adjustment.Slot, Column: adjustment.Column, To: EndOfDay(r.Day())})
}

// seesAllSplits reports whether every split that applies to the query is a visible report of this
// table. In that case no split is dated after a subject's current report, even if the query's day
// is on a weekend.
func (t *Table) seesAllSplits(ratios SplitSource) bool {
	splitsKnown := t.reader.SplitsIn(t.reader.Root, t.Slot).Known
	if ratios.Slot != t.Slot || t.Filter.Types != nil {
		return false
	}
	hidesKnownSplits := t.Filter.HasKnown && (!splitsKnown.Given || splitsKnown.Seconds > t.Filter.Known)
	if hidesKnownSplits || t.Filter.Delays() {
		return false
	}
	// Splits apply through the end of the query's day, so the table's dates must reach as far.
	var throughQueryDay model.DateRange
	err := t.Base.ResolveDates(&throughQueryDay, new(series.Filter), protocol.At(EndOfDay(t.reader.Day())), &protocol.Range{})
	return err == nil && throughQueryDay.To <= t.To
}
