package model

import "github.com/kamaitachi/kamaitachi/protocol"

// ShareBasis fixes the shares in which values are counted, whatever date they are read at
// (docs/internals/spec/semantics.md#adjusted-history). The zero value gives each date its own
// shares.
type ShareBasis struct {
	Given bool
	Day   int64            // since 1970-01-01
	Known protocol.Instant // the latest declare date of the splits
}

// Adjusts reports whether splits change an indicator, or any input of a formula.
func (c *Catalog) Adjusts(slot, column int) bool {
	if !c.IsFormula(slot, column) {
		return c.tables[slot].Splits != "" && c.FollowsSplits(slot, column)
	}
	if f := c.Formula(slot, column); f.Err == nil {
		for _, in := range c.ReadsOf(f).Columns {
			if c.Adjusts(in.Table, in.Column) {
				return true
			}
		}
	}
	return false
}
