package times

import (
	"cmp"
	"math"
	"slices"

	"github.com/kamaitachi/kamaitachi/internal/base/marketzone"
	"github.com/kamaitachi/kamaitachi/protocol"
)

// Market converts dates for one table (docs/internals/spec/semantics.md, rule 38). The zero value
// stands for a table without a market zone, and changes nothing.
type Market struct {
	Zone  marketzone.Zone
	Daily bool // the table has a zone, and is daily or has local midnights, so all its report dates are days
}

// StoresDays reports whether a market zone turns all report dates of a table into days.
func StoresDays(t *protocol.Table) bool {
	return t.Cadence == protocol.CadenceDay || t.LocalMidnights
}

// MarketOf returns the conversions of a table. It fails if this machine does not know its zone.
func MarketOf(t *protocol.Table) (Market, error) {
	zone, err := marketzone.Load(t.MarketZone)
	if err != nil {
		return Market{}, protocol.Errorf(protocol.CodeUnsupported, "table %q has the market zone %q, which this machine does not know; "+
			"update its time zone data and restart, or set another zone", t.Name, t.MarketZone)
	}
	return Market{zone, zone.Given() && StoresDays(t)}, nil
}

// ReportDate returns the stored form of a report date.
func (m Market) ReportDate(r Reading) int64 {
	switch {
	case !m.Daily:
		return r.Seconds
	case r.IsDay():
		return r.Day()
	}
	return m.Zone.Day(r.Seconds)
}

// DeclareDate returns the stored form of a declare date. A local midnight does not move back.
func (m Market) DeclareDate(r Reading) int64 {
	if m.Zone.Given() && r.IsDay() {
		return r.Forward()
	}
	return m.Zone.DeclareTime(r.Seconds)
}

// ReportRange converts a range of report dates as it is on the wire.
func (m Market) ReportRange(r protocol.Range) protocol.Range {
	if !m.Daily {
		return r
	}
	return convertRange(r, m.ReportDate)
}

// DeclareRange converts a range of declare dates as it is on the wire.
func (m Market) DeclareRange(r protocol.Range) protocol.Range { return convertRange(r, m.DeclareDate) }

func convertRange(r protocol.Range, convert func(Reading) int64) protocol.Range {
	from, to := TimedBounds(r)
	if from {
		r.From.Seconds = convert(Reading{Seconds: r.From.Seconds})
	}
	if to {
		r.To.Seconds = convert(Reading{Seconds: r.To.Seconds})
	}
	return r
}

// TimedBounds reports which bounds of a range on the wire are instants. A day arrives as 00:00:00Z,
// or as 23:59:59Z at the end of a range of more than one second.
func TimedBounds(r protocol.Range) (from, to bool) {
	return Timed(r.From), Timed(r.To) && (!endsDay(r.To.Seconds) || r.From == r.To)
}

// Timed reports whether a date on the wire is a valid time, and not a day.
func Timed(at protocol.Instant) bool {
	return at.Given && at.Seconds%protocol.SecondsPerDay != 0 && at.Seconds > protocol.MinTime && at.Seconds <= protocol.MaxTime
}

// RowDates are the dates of a report before their conversion. An absent declare date is zero.
type RowDates struct{ Report, Declare Reading }

// order sorts the rows that become one report. A day precedes all its times.
func (r RowDates) order() (order [2]int64) {
	for i, date := range [...]Reading{r.Report, r.Declare} {
		if order[i] = date.Seconds; date.IsDay() {
			order[i] = math.MinInt64
		}
	}
	return order
}

// KeepLatest removes, in place, each converted report that follows one of the same identity and a
// later time. Applying the others in order lets the latest time win.
func KeepLatest(reports []protocol.Report, read []RowDates, defaultType string) []protocol.Report {
	latest, kept := make(map[protocol.Removal][2]int64, len(reports)), reports[:0]
	for i, r := range reports {
		id, order := identityOf(&r, defaultType), read[i].order()
		if before, seen := latest[id]; !seen || slices.Compare(order[:], before[:]) >= 0 {
			latest[id], kept = order, append(kept, r)
		}
	}
	return kept
}

// OnlyLatest removes, in place, all converted reports of an identity but those of its latest time.
// Of quotes with equal times, the last one stays. Rows that were given the same day all stay, so
// that the node can reject them if they differ.
func (m Market) OnlyLatest(reports []protocol.Report, read []RowDates, defaultType string) []protocol.Report {
	latest := make(map[protocol.Removal]int, len(reports))
	for i := range reports {
		id := identityOf(&reports[i], defaultType)
		order, before := read[i].order(), read[latest[id]].order()
		if _, seen := latest[id]; !seen || slices.Compare(order[:], before[:]) >= 0 {
			latest[id] = i
		}
	}
	kept := reports[:0]
	for i, r := range reports {
		last, isQuote := latest[identityOf(&r, defaultType)], m.Daily && !read[i].Report.IsDay()
		if i == last || !isQuote && read[i].order() == read[last].order() {
			kept = append(kept, r)
		}
	}
	return kept
}

func identityOf(r *protocol.Report, defaultType string) protocol.Removal {
	id := protocol.Removal{Subject: r.Subject, ReportDate: r.ReportDate, Type: cmp.Or(r.Type, defaultType)}
	if r.DeclareDate.Given {
		id.DeclareDate = r.DeclareDate
	}
	return id
}
