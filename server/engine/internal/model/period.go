package model

import (
	"github.com/kamaitachi/kamaitachi/internal/query/expr"
	"github.com/kamaitachi/kamaitachi/protocol"
)

// Period is the report dates that a cross-section of a monthly or quarterly clock compares (rule
// 43). They lie on both sides of the date of its screen. The zero value is no period.
type Period struct {
	Given   bool
	Monthly bool  // the cadence of the clock
	First   int64 // the earliest day, since 1970-01-01
	Until   int64 // the latest report date
}

// Limit returns the latest report date of a table in a screen at a time. Tables of the clock's
// cadence show the whole period.
func (p Period) Limit(c *Catalog, slot int, at protocol.Instant) protocol.Instant {
	if !p.Given {
		return at
	}
	if cadence := c.Table(slot).Cadence; cadence == protocol.CadenceDay || cadence.Monthly() != p.Monthly {
		return at
	}
	return protocol.At(p.Until)
}

// FirstFreshDay returns the day of the earliest report that the setting fresh keeps on a day. All
// reports of a period are fresh.
func (p Period) FirstFreshDay(age expr.Span, day int64) int64 {
	first := age.Start(day)
	if p.Given {
		first = min(first, p.First)
	}
	return max(first, protocol.MinTime/protocol.SecondsPerDay)
}
