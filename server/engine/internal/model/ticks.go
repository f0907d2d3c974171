package model

import (
	"github.com/kamaitachi/kamaitachi/internal/query/expr"
	"github.com/kamaitachi/kamaitachi/server/engine/internal/series"
)

// A tick is a change of a series that replaces only values of its newest report, and no split
// ratio. It leaves the history version of the series as it was, so that what was computed from
// earlier reports, from dates or from splits stays valid.

// tickVersions holds the log indexes of a table's last ticks, or 0 for none since it was loaded.
type tickVersions struct {
	// last is the last tick that changed any value.
	last uint64
	// byColumn has the last tick that changed each column. The columns of a wide table share
	// entries, so an entry may be too new, but never too old.
	byColumn [32]uint64
}

func (t *tickVersions) of(column int) *uint64 { return &t.byColumn[uint(column)%uint(len(t.byColumn))] }

// ratioColumns returns the columns of a table that hold the split ratios of any table.
func (c *Catalog) ratioColumns(slot int) (columns []int) {
	for adjusted := range c.tables {
		if table, column, ok := c.Splits(adjusted); ok && table == slot {
			columns = append(columns, column)
		}
	}
	return columns
}

// tick replaces the series of a row by one that shares its history. Its dates and columns are
// those of the previous one, so the calendar and the shape of the chunk stay.
func (t *TableBuilder) tick(c *Chunk, row int, next *series.Series, version uint64) {
	sum := *c.sums.of(row)
	sum.Version, sum.Values = version, uint32(int(sum.Values)+next.NewestValues()-c.series[row].NewestValues())
	c.sums.set(row, sum)
	for column := range next.ChangedColumns(c.series[row]) {
		*t.t.ticks.of(column), t.t.ticks.last = version, version
	}
	c.series[row], c.changed = next, version
	c.touched.Set(row)
	t.t.changes++
}

// HistoryVersion returns the index of the last log entry that changed a series of the chunk other
// than by a tick.
func (c *Chunk) HistoryVersion() uint64 { return c.history }

// EditVersion is like HistoryVersion, but leaves out the entries that changed only reports after a
// time, such as a new day's prices.
func (c *Chunk) EditVersion(until int64) uint64 { return c.edits.version(until) }

// EditedSince returns the start of the earliest day that a change after a HistoryVersion may have
// affected.
func (c *Chunk) EditedSince(version uint64) int64 {
	for _, e := range c.edits.earlier {
		if e.draft > version {
			return e.since
		}
	}
	return c.edits.last.since
}

// noteEdit records a change of a series, from a date on, that is not a tick.
//
// A cache may leave it to its reader to take the values of a subject's newest report from the
// chunk, and so ignore ticks. The edit therefore also covers a report that has had ticks and may no
// longer be the newest, and a report that has become the newest.
func (c *Chunk) noteEdit(before, after series.Summary, since int64, version uint64) {
	if before.Version > before.History {
		since = min(since, before.Newest.Date)
	}
	if after.Reports > 0 {
		since = min(since, after.Newest.Date)
	}
	// A new chunk may replace another, as it does when a table is cleared.
	if c.edits.last.draft == 0 {
		since = series.Earliest
	}
	c.history, c.edits = version, c.edits.with(tableEdit{startOfEdit(since), version})
}

// LastTick returns the index of the last tick that changed a value, or 0 if the table has had none
// since it was loaded.
func (t *Table) LastTick() uint64 { return t.ticks.last }

// LastTickOf is LastTick for the values of one column. It may return the index of a later tick.
func (t *Table) LastTickOf(column int) uint64 { return *t.ticks.of(column) }

// ChangedSince returns the rows whose series have changed since a log entry, with or without
// counting ticks. It may also return other rows of the last write.
func (c *Chunk) ChangedSince(since uint64, ticks bool) (rows expr.Bits) {
	if ticks && since >= c.touchedAfter {
		return c.touched
	}
	for i := range ChunkRows {
		if sum := c.sums.of(i); sum.History > since || ticks && sum.Version > since {
			rows.Set(i)
		}
	}
	return rows
}
