package write

import (
	"cmp"
	"slices"

	"github.com/kamaitachi/kamaitachi/protocol"
	"github.com/kamaitachi/kamaitachi/server/engine/internal/validate"
)

// describeTable sets the series, the cadence and the settings of a table where a write gives them.
func describeTable(t *protocol.Table, by *protocol.Table) error {
	spans, err := protocol.ParseSeries(by.Series)
	if err != nil {
		return refused("series", by.Series, err)
	}
	if by.Series != "" {
		t.Series = spans.String()
	}
	switch by.Cadence {
	case protocol.CadenceUnknown:
	case protocol.CadenceQuarter:
		t.Cadence = protocol.CadenceUnknown // quarters are what is said by saying nothing
	case protocol.CadenceMonth, protocol.CadenceDay:
		t.Cadence = by.Cadence
	default:
		return validate.BadRequest("unknown cadence %d", by.Cadence)
	}
	if err := cmp.Or(setZone(t, by), setLocalMidnights(t, by), setCalendars(t, by), setOverdue(t, by), setForecasts(t, by)); err != nil {
		return err
	}
	return setSettings(t, by)
}

// changedKind returns the kind of an indicator after a write that gives one, or none.
func changedKind(kind, by protocol.Measure) protocol.Measure {
	switch by {
	case protocol.MeasureUnknown:
		return kind
	case protocol.MeasureNone:
		return protocol.MeasureUnknown
	}
	return by
}

func sameTable(a, b *protocol.Table) bool {
	return a.Series == b.Series && a.Cadence == b.Cadence && sameSettings(a, b) && sameDefinitions(a, b) &&
		sameCalendars(a, b) && slices.Equal(a.Indicators, b.Indicators)
}
