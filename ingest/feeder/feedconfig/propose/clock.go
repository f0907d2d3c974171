package propose

import (
	"cmp"
	"time"

	"github.com/kamaitachi/kamaitachi/ingest/dataset/cells"
	"github.com/kamaitachi/kamaitachi/ingest/feeder/feedconfig/schema"
	"github.com/kamaitachi/kamaitachi/protocol"
)

// clock says how the times of a section depend on zones.
type clock struct {
	instant     string // The name of the report date, if it has times with a zone.
	local       bool   // A date has times without a zone.
	localQuotes bool   // The quotes that complete the bars have such times.
	needsZone   bool   // Quotes cannot be fed without a market zone.
	foreignDays bool   // Days are stored as instants that only a market zone turns back into days.
}

func (r *reports) noteClock() {
	r.clock.local = r.date.Class == schema.LocalTime || r.declared != nil && r.declared.Class == schema.LocalTime
	if r.date.Class == schema.Instant {
		r.clock.instant = r.date.name
		r.clock.foreignDays = r.get("cadence") == "day" && r.hasForeignMidnights()
	}
}

// hasForeignMidnights reports whether the report dates may be the midnights of another zone than
// UTC. The offset of every zone is a multiple of a quarter of an hour.
func (r *reports) hasForeignMidnights() bool {
	const quarterHour = 15 * 60
	layout, err := cells.ParseLayout(r.get("date-layout"), cells.Clock{Zone: time.UTC})
	if err != nil { // The section asks for its layout.
		return false
	}
	sample := r.probes.Dates(r.q, r.q.Outputs[0].Expr, r.date.Expr)
	midnights, foreign := 0, false
	for _, row := range sample {
		if seconds, err := layout.Parse(row[1]); err == nil && seconds%quarterHour == 0 {
			midnights++
			foreign = foreign || seconds != protocol.DayStart(seconds)
		}
	}
	return foreign && 2*midnights > len(sample)
}

// needsMarketZone reports whether rows would be stored on wrong days without a market zone.
func (s *section) needsMarketZone() bool {
	return s.enabled() && (s.clock.needsZone || s.clock.foreignDays)
}

// addZoneKeys adds the keys about zones.
func (s *section) addZoneKeys(m market) {
	c, zone := s.clock, m.zone()
	switch {
	case c.instant != "" && zone == "" && !m.needed:
		s.check("%s counts for its day in UTC. If the market's day differs, set market-zone.", c.instant)
	case c.instant != "" && !c.local:
		s.set("time-zone", "UTC", "a time at midnight UTC stands for its day, and any other for the market's day")
	}
	const question = "the times of the quotes have no zone. In which zone are they written? Answer with a name such as UTC"
	switch {
	case c.local && c.needsZone && s.quotes == nil:
		s.settings = append(s.settings, undecided("time-zone", question+"."))
	case c.local && c.instant != "":
		s.set("time-zone", "UTC", checkMark+"the zone of times that have none")
	case c.local: // In the market's own zone, each time stays on the day that it names.
		s.set("time-zone", cmp.Or(zone, "UTC"), checkMark+"the zone of times that have none")
	}
	if c.localQuotes {
		s.settings = append(s.settings, undecided("quote-time-zone", question+", or local for the zone of each subject."))
	}
}
