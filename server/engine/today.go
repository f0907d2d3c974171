package engine

import (
	"github.com/kamaitachi/kamaitachi/internal/base/wallclock"
	"github.com/kamaitachi/kamaitachi/internal/query/savedscreen"
	"github.com/kamaitachi/kamaitachi/protocol"
	"github.com/kamaitachi/kamaitachi/server/engine/internal/asof"
	"github.com/kamaitachi/kamaitachi/server/engine/internal/derived"
	"github.com/kamaitachi/kamaitachi/server/engine/internal/series"
)

// now returns the time by the clock of the machine, in UTC seconds.
func (e *Engine) now() int64 {
	if e.clock != nil {
		return e.clock().Unix()
	}
	return wallclock.Now().Unix()
}

// current returns the newest root, after a version of an attribute that has begun since it was
// made. Where a write is under way that does it.
func (e *Engine) current() *derived.Root {
	rt := e.root.Load()
	if rt.NextChange() == series.Latest || e.now() < rt.NextChange() || !e.applying.TryLock() {
		return rt
	}
	defer e.done()
	e.writer.AdvanceDay()
	return e.root.Load()
}

// Turned reports whether answers have changed since the newest write because a version of an
// attribute has begun, or whether one has begun in only some market zones.
func (e *Engine) Turned() bool {
	rt := e.current()
	return rt.DayAdvanced() || rt.NextChange() != series.Latest && e.now() >= rt.NextChange() || e.betweenMidnights(rt)
}

// betweenMidnights reports whether a version of an attribute has begun in UTC and not in a market
// zone, or the reverse. Cached responses expire only with the UTC day, so none is used or kept.
func (e *Engine) betweenMidnights(rt *derived.Root) bool {
	return rt.ZonedAttributes() && rt.ZonesDiffer(e.now())
}

// MarketZone returns the market zone of a table; "" if it has none or does not exist.
func (e *Engine) MarketZone(table string) string {
	if t := e.TableSettings(table); t != nil {
		return t.MarketZone
	}
	return ""
}

// day returns the start of today in the zone of the plan's table.
func (p *plan) day(e *Engine) int64 {
	if p.today == 0 {
		p.today = p.Root.Catalog().Today(p.Slot, p.time(e), nil)
	}
	return p.today
}

// time returns the present time, which is the same for all steps of the plan.
func (p *plan) time(e *Engine) int64 {
	if p.now == 0 {
		p.now = e.now()
	}
	return p.now
}

// clock returns the present time of the plan.
func (p *plan) clock(e *Engine) asof.Clock { return asof.Clock{Now: p.time(e), Today: p.day(e)} }

// moment returns the moment at which the expressions of a ranking with the given limits read.
func (p *plan) moment(e *Engine, at, known protocol.Instant) asof.Moment {
	return asof.OfRanking(p.Root.Catalog(), p.Slot, at, known, p.clock(e))
}

// today returns the days from which the delays of saved screens count. All shards of a job get the
// same days.
func (s *scratch) today(rt *derived.Root) savedscreen.Today {
	return func(t *protocol.Table) int64 {
		slot, _ := rt.Catalog().Find(t.Name) // The table is of this catalog.
		return rt.Catalog().Today(slot, (*screenSource)(s).Now(), s.zoneDays)
	}
}

// resolveDay resolves on which day the attributes of subjects count.
func (p *plan) resolveDay(e *Engine, timestamp, known protocol.Instant) {
	if p.Root.ZonedAttributes() && !timestamp.Given && !known.Given {
		timestamp = protocol.At(p.day(e))
	}
	p.Root.ResolveDay(&p.Selection, timestamp, known)
}
