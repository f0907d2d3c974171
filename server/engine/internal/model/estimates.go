package model

import "github.com/kamaitachi/kamaitachi/protocol"

// HoldsEstimates reports whether the table in a slot is a monthly or quarterly table of forecasts.
func (c *Catalog) HoldsEstimates(slot int) bool {
	t := c.Table(slot)
	return t.Forecasts && t.Cadence != protocol.CadenceDay
}

// Estimates says which visible report is current in a table of estimates: the earliest whose period
// has not ended. With the zero value, the newest visible report is current.
type Estimates struct {
	// Day is the earliest day of a current report, counted from 1970.
	Day int32
	// Prices is the slot of the query's daily or monthly table, if HasPrices is set. A subject
	// whose periods have all ended by Day then has the estimate of its last day in that table. So a
	// query without a date still reads a data set that ended years ago.
	Prices           int32
	Given, HasPrices bool
}
