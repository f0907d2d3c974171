package asof

import (
	"github.com/kamaitachi/kamaitachi/internal/query/expr"
	"github.com/kamaitachi/kamaitachi/protocol"
	"github.com/kamaitachi/kamaitachi/server/engine/internal/model"
)

// Period is the report dates that a cross-section of a monthly or quarterly clock compares
// (docs/internals/spec/semantics.md, rule 43). They lie on both sides of the date of its screen.
// The zero value is no period.
type Period struct {
	// First is the earliest day, and Until is the latest report date as a time.
	First, Until int64
	Given        bool
	// Monthly is set if the clock is a monthly table.
	Monthly bool
}

// limit returns the latest report date of a table in a screen at a time. Tables of the clock's
// cadence show the whole period.
func (p *Period) limit(c *model.Catalog, slot int, at int64) int64 {
	if p.covers(c, slot) {
		return p.Until
	}
	return at
}

// covers reports whether there is a period, and a table has the cadence of its clock.
func (p *Period) covers(c *model.Catalog, slot int) bool {
	if !p.Given {
		return false
	}
	cadence := c.Table(slot).Cadence
	return cadence != protocol.CadenceDay && cadence.Monthly() == p.Monthly
}

// FirstFreshDay returns the day of the earliest report that the option "fresh" keeps. All reports
// of a period are fresh.
func (m *Moment) FirstFreshDay(age expr.Span) int64 {
	first := age.Start(m.day)
	if m.period.Given {
		first = min(first, m.period.First)
	}
	return max(first, protocol.MinTime/protocol.SecondsPerDay)
}
