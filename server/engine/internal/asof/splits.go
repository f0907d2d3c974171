package asof

import (
	"github.com/kamaitachi/kamaitachi/protocol"
	"github.com/kamaitachi/kamaitachi/server/engine/internal/model"
)

// ShareBasis fixes the shares in which values are counted, whatever date they are read at
// (docs/internals/spec/semantics.md#adjusted-history). A value that was filed after Day is
// converted back to the shares of that day. The zero value gives each date its own shares.
type ShareBasis struct {
	Day int64
	// Known is the latest declare date of the splits.
	Known protocol.Instant
	Given bool
}

// Splits says which split ratios of a table apply. It is comparable.
type Splits struct {
	// Day is the last day on which a split applies.
	Day int64
	// Known is the latest declare date of a split.
	Known protocol.Instant
}

// SplitsIn returns the limits of the split ratios in a table. Like In, it leaves out a limit on
// declare dates that hides no report.
func (m *Moment) SplitsIn(rt *model.Root, slot int) Splits {
	day, known := m.day, m.knownIn(slot)
	switch {
	case m.shares.Given:
		day, known = m.shares.Day, limitOf(m.shares.Known)
	case m.timed && isTimeOfDay(known):
		// A split applies from the start of its day in the table's market, so the time is moved
		// into the day that stands for the market's day.
		start := m.zoneIn(rt.Catalog(), slot).Day(known)
		known = min(max(known, start), start+protocol.SecondsPerDay-1)
	}
	if rt.Table(slot).AllKnownBy(known) {
		known = noLimit
	}
	return Splits{Day: day, Known: instantOf(known)}
}
