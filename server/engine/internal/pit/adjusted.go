package pit

import (
	"github.com/kamaitachi/kamaitachi/protocol"
	"github.com/kamaitachi/kamaitachi/server/engine/internal/model"
	"github.com/kamaitachi/kamaitachi/server/engine/internal/series"
)

// AdjustRun adjusts the stored values of a run of the query's own table, if splits apply to their
// column. They are at the start of values.
func (r *Reader) AdjustRun(run *series.Run, column int, values []float64) {
	r.splits.adjustRange(r.Own, column, run.Cursor, run.Subject, int(run.From), values[:run.To-run.From])
}

// adjustedDaily fills dst with an adjusted column of current daily reports that are not shown. It
// reads them as one batch, and opens a series again only if a split may follow its report.
func (b *Block) adjustedDaily(p *Reports, from *Adjustment, column int, dst []float64) {
	b.stored(p, column, dst)
	r, rows := b.reader, p.searched.And(b.Members)
	today, endsSplits := r.Day*protocol.SecondsPerDay, p.table.showsSplits(from.SplitSource)
	for i := range rows.Rows {
		filed := p.heads[i].KnownFrom()
		if from.merges {
			filed = r.splits.filed(from, b.Number(i), p.heads[i])
		}
		if r.Shares.Given || filed < today && (!endsSplits || filed < p.heads[i].Date) {
			dst[i] = r.splits.adjusted(from, b.Number(i), filed, dst[i])
		}
	}
}

// showsSplits reports whether all splits that apply are visible reports of the table, so that no
// split is later than a current report, not even on a weekend.
func (t *Table) showsSplits(from SplitSource) bool {
	known := t.reader.KnownIn(t.Slot)
	if from.Slot != t.Slot || t.Filter.Types != nil || t.Filter.HasKnown && (!known.Given || known.Seconds > t.Filter.Known) {
		return false
	}
	var day model.DateRange
	err := t.Base.ResolveDates(&day, new(series.Filter), protocol.At(EndOfDay(t.reader.Day)), &protocol.Range{})
	return err == nil && day.To <= t.To
}
