package oracle

import (
	"cmp"
	"math"
	"slices"
	"strings"
	"time"
	_ "time/tzdata" // for systems without a zone database

	"github.com/kamaitachi/kamaitachi/protocol"
)

// zone sets the market zone of a table where by gives one.
func (c *check) zone(t, by *protocol.Table) {
	switch by.MarketZone {
	case "":
	case "none":
		t.MarketZone = ""
	default:
		if _, err := time.LoadLocation(by.MarketZone); err != nil || by.MarketZone == "Local" {
			c.bad("market zone %q", by.MarketZone)
			return
		}
		t.MarketZone = strings.Clone(by.MarketZone)
	}
}

// midnights sets or clears the local midnights of a table that has its new zone.
func (c *check) midnights(t, by *protocol.Table) {
	c.badIf(by.LocalMidnights && by.NoLocalMidnights, "local midnights are set and cleared")
	if by.LocalMidnights || by.NoLocalMidnights {
		t.LocalMidnights = by.LocalMidnights
	}
	c.badIf(t.LocalMidnights && t.MarketZone == "", "local midnights without a zone")
}

// hasDays reports whether a zone converts the report dates of a table.
func hasDays(t *protocol.Table) bool { return t.Cadence == protocol.CadenceDay || t.LocalMidnights }

// unmoved checks that a new zone, a daily cadence or local midnights move no stored date (rule 38).
func (c *check) unmoved(m *Model, t *protocol.Table) {
	old := m.tableNamed(t.Name)
	if old == nil || old.MarketZone == t.MarketZone && (hasDays(old) || !hasDays(t)) {
		return
	}
	for key := range m.subjects {
		for _, r := range m.reportsOf(old, key) {
			moved := storedDate(t, r.ReportDate) != r.ReportDate || storedDeclare(t, r.DeclareDate.Seconds) != r.DeclareDate.Seconds
			c.badIf(moved, "the zone would move a report of %q", key)
		}
	}
}

// localDay returns 00:00:00Z of the calendar day that a time has in the zone of a table.
func localDay(t *protocol.Table, seconds int64) int64 {
	location, _ := time.LoadLocation(t.MarketZone) // check.zone has loaded it; "" is UTC
	year, month, day := time.Unix(seconds, 0).In(location).Date()
	return time.Date(year, month, day, 0, 0, 0, 0, time.UTC).Unix()
}

// today returns the day of a query that names none (rule 39). The table may be nil.
func (m *Model) today(t *protocol.Table) protocol.Instant {
	if t == nil || t.MarketZone == "" {
		return protocol.Instant{}
	}
	return protocol.At(localDay(t, m.moment()))
}

func isDay(seconds int64) bool { return seconds%protocol.SecondsPerDay == 0 }

func storedDate(t *protocol.Table, seconds int64) int64 {
	if t.MarketZone == "" || !hasDays(t) || isDay(seconds) {
		return seconds
	}
	return localDay(t, seconds)
}

func storedDeclare(t *protocol.Table, seconds int64) int64 {
	if t.MarketZone == "" || isDay(seconds) {
		return seconds
	}
	return max(seconds, localDay(t, seconds))
}

// inZone returns a report with the dates that its table stores.
func inZone(t *protocol.Table, r protocol.Report) protocol.Report {
	r.ReportDate, r.DeclareDate.Seconds = storedDate(t, r.ReportDate), storedDeclare(t, r.DeclareDate.Seconds)
	r.Type = cmp.Or(r.Type, t.DefaultReportType)
	return r
}

// putInZone returns a put with stored dates, in which the latest time of each report wins.
func putInZone(t *protocol.Table, p *protocol.Put) *protocol.Put {
	if t.MarketZone == "" {
		return p
	}
	order := func(seconds int64) int64 {
		if isDay(seconds) {
			return math.MinInt64
		}
		return seconds
	}
	stored := *p
	stored.Reports = nil
	for i, r := range p.Reports {
		wins := func(o protocol.Report) bool {
			a, b := inZone(t, o), inZone(t, r)
			later := cmp.Or(cmp.Compare(order(o.ReportDate), order(r.ReportDate)), cmp.Compare(order(o.DeclareDate.Seconds), order(r.DeclareDate.Seconds)))
			return identityOf(t.Number, &a) == identityOf(t.Number, &b) && later > 0
		}
		if !slices.ContainsFunc(p.Reports[:i], wins) {
			stored.Reports = append(stored.Reports, inZone(t, r))
		}
	}
	return &stored
}

// removeInZone returns a remove whose ranges have stored dates.
func removeInZone(t *protocol.Table, r protocol.Remove) *protocol.Remove {
	convert := func(span *protocol.Range, stored func(*protocol.Table, int64) int64) {
		if !isDay(span.To.Seconds+1) || span.From == span.To {
			span.To.Seconds = stored(t, span.To.Seconds)
		}
		span.From.Seconds = stored(t, span.From.Seconds)
	}
	convert(&r.Range, storedDate)
	convert(&r.Declared, storedDeclare)
	return &r
}
