package times

import "github.com/kamaitachi/kamaitachi/protocol"

// A node tells a day from a time of day by its seconds alone (docs/reference/as-of.md). These
// functions choose the seconds of a screen's at and known_at, so that it reads them as they were
// written.

// AsOf returns the time of a screen for a date that has an offset. A local midnight is the end of
// its calendar day, and any other time is a time of day.
func (r Reading) AsOf() int64 {
	if r.IsDay() {
		return r.WholeDay().Upper()
	}
	return timeOfDay(r.Seconds)
}

// AsOf reads at or known_at of a screen.
func AsOf(text string) (int64, error) {
	span, err := parseAsOf(text)
	return span.Upper(), err
}

// parseAsOf is Parse for a time of a screen.
func parseAsOf(text string) (Span, error) {
	span, err := Parse(text)
	switch read := (Reading{Seconds: span.Date(), Offset: Offset(text)}); {
	case err != nil || read.Offset == 0:
		return span, err
	case read.IsDay():
		return read.WholeDay(), nil
	default:
		return Moment(read.AsOf()), nil
	}
}

// timeOfDay returns an instant so that a node takes it for a time of day. The opening in Tokyo is
// at 00:00:00Z, which would be a day and see that day's close, so it moves one second on.
func timeOfDay(seconds int64) int64 {
	if seconds%protocol.SecondsPerDay == 0 {
		return seconds + 1
	}
	return seconds
}
