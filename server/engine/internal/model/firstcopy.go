package model

import (
	"github.com/kamaitachi/kamaitachi/internal/query/feedstate"
	"github.com/kamaitachi/kamaitachi/protocol"
)

// With backfill, a feed without dates stores its first copy twice: on its day, and at
// FirstCopyDate, so that earlier queries have values. Both reports count the shares of the day of
// the copy. That day is found in the series, and not in the feed's record, which an export or feed
// drop would lose.

// FirstCopyDate is the date of the reports that extend a first copy into the past.
const FirstCopyDate = feedstate.Beginning

// AdjustsFirstCopy reports whether a table's reports at FirstCopyDate are adjusted as a first copy.
// A table that has its own split ratios has real dates.
func (c *Catalog) AdjustsFirstCopy(slot int) bool {
	if c.tables[slot].Splits == "" || c.tables[slot].Cadence != protocol.CadenceDay {
		return false
	}
	ratios, _, ok := c.Splits(slot)
	return ok && ratios != slot
}

// mayReadLaterSplits reports whether the values of a table at a date may depend on later splits. A
// shard does not know the dates of other shards.
func (r *Root) mayReadLaterSplits(slot int) bool {
	if slot >= len(r.tables) || !r.catalog.AdjustsFirstCopy(slot) {
		return false
	}
	dates := r.Table(slot).calendar
	return r.Partial(slot) || dates != nil && dates.firstCopy
}
