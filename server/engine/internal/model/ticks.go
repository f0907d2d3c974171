package model

import "github.com/kamaitachi/kamaitachi/server/engine/internal/series"

// A tick is a change of a series that replaces only values of its newest report, and no split
// ratio. It leaves the history version of the series as it was, so that what was computed from
// earlier reports, from dates or from splits stays valid.

// ratioColumns returns the columns of a table that hold the split ratios of any table.
func (c *Catalog) ratioColumns(slot int) (columns []int) {
	for adjusted := range c.tables {
		if table, column, ok := c.Splits(adjusted); ok && table == slot {
			columns = append(columns, column)
		}
	}
	return columns
}

// setHistory sets the history version of a row whose series has just been replaced. old is the
// previous series if it was on the heap, and history its history version.
func (t *TableBuilder) setHistory(c *Chunk, row int, old *series.Series, history uint64) {
	if c.series[row].SharesHistory(old, t.ratios) {
		c.sums.of(row).History, t.t.ticking = history, true
	} else {
		c.history = c.changed
	}
}

// HistoryVersion returns the index of the last log entry that changed a series of the chunk other
// than by a tick.
func (c *Chunk) HistoryVersion() uint64 { return c.history }

// Ticking reports whether the table has had a tick since it was loaded.
func (t *Table) Ticking() bool { return t.ticking }
