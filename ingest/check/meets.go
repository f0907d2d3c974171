package check

import (
	"context"
	"slices"

	"github.com/kamaitachi/kamaitachi/protocol"
)

// MeetsSplit reports whether the reports that were written to a table can show what a large split
// does to its values: if they have such a split in the indicator id of the table holder, or if that
// indicator has one around their dates.
func (w *Written) MeetsSplit(ctx context.Context, source Source, table, holder *protocol.Table, id string) (found bool, err error) {
	w.mu.Lock()
	l := w.leads
	subjects, wroteRatios := l.columns[id]
	w.mu.Unlock()
	if wroteRatios && holder.Name == table.Name {
		return len(subjects) > 0, nil
	}
	days := int64(repeatDays)
	if !table.Cadence.Monthly() {
		days = levelDays
	}
	i := inquiry{source: source, table: holder, sample: &sample{leads: l}}
	i.Range = widened(protocol.Range{From: protocol.At(l.from), To: protocol.At(l.to)}, days)
	err = i.scan(ctx, i.query([]string{id}), pick{search: true}, func(h *history) error {
		splits, _ := splitsOf(h, new(tally))
		if found = slices.ContainsFunc(splits, func(s split) bool { return isLarge(s.ratio) }); found {
			return errEnough
		}
		return nil
	})
	return found, err
}
