package protocol

import (
	"errors"
	"fmt"
	"slices"
	"strconv"
	"strings"
)

// Measure is the kind of an indicator, which says what its values measure. It determines how the
// values of single quarters and of trailing twelve months are derived from reports
// (docs/reference/expressions.md, Fiscal years).
type Measure uint8

// These are the kinds of indicators.
const (
	// MeasureUnknown means that no kind is set. In a PutTables, it leaves the kind unchanged.
	MeasureUnknown Measure = iota
	// MeasureStock is a level at the report date, such as total assets.
	MeasureStock
	// MeasureYTD is a flow that accumulates from the start of the fiscal year.
	MeasureYTD
	// MeasureFlow is a flow over the report's own period.
	MeasureFlow
	// MeasureRatio is a ratio, such as a margin.
	MeasureRatio
	// MeasureNone appears only in a PutTables, where it resets the kind to MeasureUnknown.
	MeasureNone
)

var measureNames = []string{"", "stock", "ytd", "flow", "ratio", "none"}

// String returns the name of the kind, or "" for MeasureUnknown.
func (m Measure) String() string { return nameOf(measureNames, m) }

// ParseMeasure parses the name of a kind.
func ParseMeasure(name string) (Measure, error) {
	return parseName[Measure](measureNames, name, "stock, ytd, flow, ratio or none")
}

// MarshalText returns the name of a kind.
func (m Measure) MarshalText() ([]byte, error) { return []byte(m.String()), nil }

// UnmarshalText reads the name of a kind.
func (m *Measure) UnmarshalText(name []byte) (err error) {
	*m, err = ParseMeasure(string(name))
	return err
}

// Cadence says how often a table has reports, and so what their periods are.
type Cadence uint8

// These are the cadences. In a response, a quarterly table has CadenceUnknown.
const (
	// CadenceUnknown is the default, which is quarterly. In a PutTables, it leaves the cadence
	// unchanged.
	CadenceUnknown Cadence = iota
	// CadenceQuarter means that periods are the quarters of the subject's fiscal year.
	CadenceQuarter
	// CadenceMonth means monthly reports. Periods are calendar months.
	CadenceMonth
	// CadenceDay means daily reports. Periods are calendar months too.
	CadenceDay
)

var cadenceNames = []string{"", "quarter", "month", "day"}

// String returns the name of the cadence, or "" for CadenceUnknown.
func (c Cadence) String() string { return nameOf(cadenceNames, c) }

// ParseCadence parses the name of a cadence.
func ParseCadence(name string) (Cadence, error) {
	return parseName[Cadence](cadenceNames, name, "quarter, month or day")
}

// MarshalText returns the name of a cadence.
func (c Cadence) MarshalText() ([]byte, error) { return []byte(c.String()), nil }

// UnmarshalText reads the name of a cadence.
func (c *Cadence) UnmarshalText(name []byte) (err error) {
	*c, err = ParseCadence(string(name))
	return err
}

// Monthly reports whether periods are calendar months.
func (c Cadence) Monthly() bool { return c == CadenceMonth || c == CadenceDay }

// nameOf returns the name of an enumerated value, or its number if it has no name.
func nameOf[T ~uint8](names []string, value T) string {
	if int(value) >= len(names) {
		return strconv.Itoa(int(value))
	}
	return names[value]
}

// parseName returns the enumerated value with the given name. It never returns the value 0, which
// stands for "not set". expected lists the valid names for the error message.
func parseName[T ~uint8](names []string, name, expected string) (T, error) {
	if at := slices.Index(names, name); at > 0 {
		return T(at), nil
	}
	return 0, fmt.Errorf("expected %s", expected)
}

// Span is a report type with the length of the period that its flows cover.
type Span struct {
	Type string
	// Months is between 1 and 12.
	Months int
}

// Series lists the report types of a table that together form one sequence of reports, such as
// quarterly and annual reports, with the span of each type. A type that is not listed forms a
// sequence of its own, and has DefaultSpan.
type Series []Span

const (
	// DefaultSpan is the number of months that a report type spans if the table's Series does not
	// list it.
	DefaultSpan = 3
	// NoSeries removes the series of a table if a PutTables gives it as that series.
	NoSeries = "none"
	// MaxSpans is the maximum number of types in a Series.
	MaxSpans = 16
)

// ErrSeries is the error of ParseSeries for an invalid text.
var ErrSeries = errors.New(
	`expected report types with the months that their flows span, such as "quarter:3m, annual:12m", or none`)

// ParseSeries parses a text such as "quarter:3m, annual:12m". The empty text and NoSeries give an
// empty Series.
func ParseSeries(text string) (Series, error) {
	if text == "" || text == NoSeries {
		return nil, nil
	}
	var s Series
	for part := range strings.SplitSeq(text, ",") {
		// The name of a type may contain a colon itself.
		at := strings.LastIndexByte(part, ':')
		if at < 0 {
			return nil, ErrSeries
		}
		typ := strings.TrimSpace(part[:at])
		months, ok := strings.CutSuffix(strings.TrimSpace(part[at+1:]), "m")
		n, err := strconv.Atoi(months)
		// The last comparison rejects forms such as "+3" and "03".
		if !ok || err != nil || n < 1 || n > 12 || strconv.Itoa(n) != months {
			return nil, ErrSeries
		}
		if err := CheckName(typ); err != nil {
			return nil, fmt.Errorf("%w: the report type %.80q: %w", ErrSeries, typ, err)
		}
		if s.indexOf(typ) >= 0 || len(s) == MaxSpans {
			return nil, fmt.Errorf("%w: each type once, at most %d types", ErrSeries, MaxSpans)
		}
		s = append(s, Span{Type: typ, Months: n})
	}
	return s, nil
}

// indexOf returns the index of a report type, or -1.
func (s Series) indexOf(typ string) int {
	return slices.IndexFunc(s, func(one Span) bool { return one.Type == typ })
}

// Has reports whether reports of a type belong to the series.
func (s Series) Has(typ string) bool { return s.indexOf(typ) >= 0 }

// Months returns how many months the flows of a report type span.
func (s Series) Months(typ string) int {
	if at := s.indexOf(typ); at >= 0 {
		return s[at].Months
	}
	return DefaultSpan
}

// String returns the form that ParseSeries reads.
func (s Series) String() string {
	parts := make([]string, len(s))
	for i, one := range s {
		parts[i] = one.Type + ":" + strconv.Itoa(one.Months) + "m"
	}
	return strings.Join(parts, ", ")
}
