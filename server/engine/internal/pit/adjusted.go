package pit

import (
	"github.com/kamaitachi/kamaitachi/protocol"
	"github.com/kamaitachi/kamaitachi/server/engine/internal/model"
	"github.com/kamaitachi/kamaitachi/server/engine/internal/series"
)

// AdjustRun adjusts for splits the stored values of a run of reports in the query's own table. The
// run's values must be at the start of values. It does nothing if splits do not apply to the
// column.
func (r *Reader) AdjustRun(run *series.Run, column int, values []float64) {
	r.splits.adjustRange(r.Own, column, run.Cursor, run.Subject, int(run.From), values[:run.To-run.From])
}

// readAdjustedDaily fills dst with a column of the current reports of a daily table, adjusted for
// splits. It requires that reports.shown is nil. It reads the stored values as one batch, and opens
// a series again only if a split may have followed the filing.
func (b *Block) readAdjustedDaily(reports *Reports, adjustment *Adjustment, column int, dst []float64) {
	b.readStored(reports, column, dst)
	r := b.reader
	rows := reports.searched.And(b.Members)
	today := r.Day * protocol.SecondsPerDay
	seesAllSplits := reports.table.seesAllSplits(adjustment.SplitSource)
	for i := range rows.Rows {
		filed := reports.found[i].KnownFrom()
		if adjustment.merges {
			filed = r.splits.filedAt(adjustment, b.Number(i), reports.found[i])
		}
		splitMayFollow := filed < today && (!seesAllSplits || filed < reports.found[i].Date)
		if r.Shares.Given || splitMayFollow {
			dst[i] = r.splits.adjust(adjustment, b.Number(i), filed, dst[i])
		}
	}
}

// seesAllSplits reports whether every split that applies to the query is a visible report of this
// table. In that case no split is dated after a subject's current report, even if the query's day
// is on a weekend.
func (t *Table) seesAllSplits(from SplitSource) bool {
	known := t.reader.KnownIn(t.Slot)
	if from.Slot != t.Slot || t.Filter.Types != nil {
		return false
	}
	hidesKnownSplits := t.Filter.HasKnown && (!known.Given || known.Seconds > t.Filter.Known)
	if hidesKnownSplits {
		return false
	}
	var day model.DateRange
	err := t.Base.ResolveDates(&day, new(series.Filter), protocol.At(EndOfDay(t.reader.Day)), &protocol.Range{})
	return err == nil && day.To <= t.To
}
