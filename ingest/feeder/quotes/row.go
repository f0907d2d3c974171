package quotes

import (
	"cmp"
	"errors"
	"fmt"
	"math"
	"slices"
	"time"

	"github.com/kamaitachi/kamaitachi/ingest/dataset/cells"
	"github.com/kamaitachi/kamaitachi/internal/base/marketzone"
	"github.com/kamaitachi/kamaitachi/protocol"
)

// Row is a row of the source's quotes. The zero value has no quote.
type Row struct {
	// Values has the time in seconds, and then the other columns. A time without a zone counts from
	// 1970 on its own clock. The value of a bad cell is missing, and all are if the time is bad.
	Values []float64
	Bad    string // This is the first fault of the row, or "".
}

// Undated returns the row of a quote whose time is unknown.
func Undated(columns []Column, reason string) Row {
	return Row{Values: slices.Repeat([]float64{protocol.Missing}, len(columns)), Bad: reason}
}

// IsUndated reports whether a row that has values is a result of Undated.
func (r Row) IsUndated() bool { return protocol.IsMissing(r.Values[0]) }

// Equal reports whether two rows have the same content.
func (r Row) Equal(other Row) bool { return r.Bad == other.Bad && sameValues(r.Values, other.Values) }

// Precedes reports whether two rows both have a time, and this row has the earlier time.
func (r Row) Precedes(other Row) bool {
	return r.Values != nil && other.Values != nil && !r.IsUndated() && !other.IsUndated() && r.Values[0] < other.Values[0]
}

// IsAtMidnight reports whether the time of a row is a midnight, on its own clock or in UTC.
func (r Row) IsAtMidnight() bool { return int64(r.Values[0])%protocol.SecondsPerDay == 0 }

func sameValues(a, b []float64) bool {
	return slices.EqualFunc(a, b, func(x, y float64) bool { return x == y || protocol.IsMissing(x) && protocol.IsMissing(y) })
}

// ReadRow reads the cells of some columns. A row without a time and without values has no quote, as
// before a first trade.
func ReadRow(columns []Column, fields [][]byte, types []cells.Type) Row {
	if !slices.ContainsFunc(fields, func(field []byte) bool { return len(field) > 0 }) {
		return Row{}
	}
	values, bad := make([]float64, len(columns)), ""
	for i, c := range columns {
		var err error
		text := string(fields[i])
		switch {
		case i == 0:
			values[i], err = readTime(text, types[i])
		case text == "":
			values[i] = protocol.Missing
		default:
			values[i], err = cells.Plain(text)
		}
		if err == nil {
			continue
		}
		bad = cmp.Or(bad, fmt.Sprintf("%s is %.60q: %v", c.Name, text, err))
		if i == 0 {
			return Undated(columns, bad)
		}
		values[i] = protocol.Missing
	}
	return Row{Values: values, Bad: bad}
}

var errTime = errors.New("expected a time, or Unix seconds")

func readTime(text string, t cells.Type) (float64, error) {
	if !t.IsTime() {
		seconds, err := cells.Plain(text)
		if text == "" || err != nil || seconds < 0 || seconds > float64(protocol.MaxTime) {
			return 0, errTime
		}
		return math.Floor(seconds), nil
	}
	for _, layout := range []string{time.RFC3339, "2006-01-02T15:04:05", time.DateOnly} {
		if at, err := time.Parse(layout, text); err == nil {
			return float64(at.Unix()), nil
		}
	}
	return 0, errTime
}

// clockSkew is the lead of a time in the future that two clocks may explain, in seconds.
const clockSkew = 5 * 60

// Clock gives the quotes of one subject their times and days.
type Clock struct {
	Zone  marketzone.Zone // of the trading days
	Wall  marketzone.Zone // of the source's times; not given = they are instants, or Local
	Local bool            // the source's times are on the clock of Zone
	Now   int64

	// DayTime returns the instant whose day in Zone is the trading day of a time. If it is nil,
	// that instant is the time itself.
	DayTime func(int64) int64
}

func (c *Clock) dayOf(at int64) int64 {
	if c.DayTime != nil {
		at = c.DayTime(at)
	}
	return c.Zone.Day(at)
}

// Date returns the report of a row that has values. It fails until the day of that report begins.
func (c *Clock) Date(r Row) (Quote, error) {
	q, wall := Quote{Values: r.Values}, c.Wall
	if c.Local {
		wall = c.Zone
	}
	if wall.Given() {
		t := time.Unix(q.Time(), 0).UTC()
		q.Values = slices.Clone(r.Values)
		q.Values[0] = float64(time.Date(t.Year(), t.Month(), t.Day(), t.Hour(), t.Minute(), t.Second(), 0, wall.Location()).Unix())
	}
	q.Day = c.dayOf(q.Time())
	if c.IsOfLaterDay(q) {
		return Quote{}, fmt.Errorf("its time, %s UTC, is in the future, on a day that has not begun; check the clocks and quote-time-zone",
			protocol.AppendTime(nil, q.Time()))
	}
	return q, nil
}

// StandIn returns the report of an undated row, which has the present time and no other value.
func (c *Clock) StandIn(r Row) Quote {
	q := Quote{Day: c.dayOf(c.Now), Values: slices.Clone(r.Values)}
	q.Values[0] = float64(c.Now)
	return q
}

// IsAhead reports whether the time of a quote has not come yet.
func (c *Clock) IsAhead(q Quote) bool { return q.Time() > c.Now+clockSkew }

// Today returns the latest day that has begun.
func (c *Clock) Today() int64 { return c.Zone.Day(c.Now + clockSkew) }

// IsOfLaterDay reports whether the day of a quote has not begun.
func (c *Clock) IsOfLaterDay(q Quote) bool { return q.Day > c.Today() }

// Waiting has the rows of a subject whose zone is not known yet. It keeps the last row of each
// quarter of an hour, since the day of any zone ends with such a quarter.
type Waiting []Row

// With adds a row that has values, and forgets the oldest rows beyond four days of quarters.
func (w Waiting) With(r Row) Waiting {
	const quarter, limit = 15 * 60, 4 * 24 * 4
	if n := len(w); n > 0 && int64(w[n-1].Values[0])/quarter == int64(r.Values[0])/quarter {
		w = w[:n-1]
	}
	return append(w[max(0, len(w)+1-limit):], r)
}
