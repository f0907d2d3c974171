package model

import "slices"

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

// AdjustsAny reports whether Adjusts holds for one of some columns.
func (c *Catalog) AdjustsAny(slot int, columns []int) bool {
	return slices.ContainsFunc(columns, func(column int) bool { return c.Adjusts(slot, column) })
}
