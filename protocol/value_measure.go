package protocol

import (
	"errors"
	"fmt"
	"slices"
	"strconv"
	"strings"
)

// Measure is the kind of an indicator: what its values measure. It decides how single quarters and
// sums of twelve months come from reports (docs/reference/expressions.md, Fiscal years).
type Measure uint8

// The kinds of indicators.
const (
	MeasureUnknown Measure = iota // nobody said; in a PutTables: it stays as it is
	MeasureStock                  // a state at the report date
	MeasureYTD                    // a flow since the fiscal year began
	MeasureFlow                   // a flow of the report's own span
	MeasureRatio
	MeasureNone // in a PutTables only: it becomes MeasureUnknown
)

var measureNames = []string{"", "stock", "ytd", "flow", "ratio", "none"}

// String returns the name of a kind; "" = unknown.
func (m Measure) String() string { return nameOf(measureNames, m) }

// ParseMeasure returns the kind of a name.
func ParseMeasure(name string) (Measure, error) {
	return named[Measure](measureNames, name, "stock, ytd, flow, ratio or none")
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

// The cadences. The tables of an answer have CadenceUnknown for quarters.
const (
	CadenceUnknown Cadence = iota // nobody said, which means quarters; in a PutTables: it stays as it is
	CadenceQuarter                // periods are the quarters of the subject's fiscal year
	CadenceMonth                  // periods are calendar months
	CadenceDay                    // likewise
)

var cadenceNames = []string{"", "quarter", "month", "day"}

// String returns the name of a cadence; "" = unknown.
func (c Cadence) String() string { return nameOf(cadenceNames, c) }

// ParseCadence returns the cadence of a name.
func ParseCadence(name string) (Cadence, error) {
	return named[Cadence](cadenceNames, name, "quarter, month or day")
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

func nameOf[T ~uint8](names []string, value T) string {
	if int(value) >= len(names) {
		return strconv.Itoa(int(value))
	}
	return names[value]
}

func named[T ~uint8](names []string, name, expected string) (T, error) {
	if at := slices.Index(names, name); at > 0 {
		return T(at), nil
	}
	return 0, fmt.Errorf("expected %s", expected)
}

// Span is the flows of one report type.
type Span struct {
	Type   string
	Months int // 1 to 12
}

// Series is the report types of a table that together are one series of a subject, with the span of
// each. A type that is not among them is a series of its own, of DefaultSpan.
type Series []Span

const (
	// DefaultSpan is how many months the flows of a report type span of which nothing is said.
	DefaultSpan = 3
	// NoSeries as the series of a PutTables removes the one that there is.
	NoSeries = "none"
	// MaxSpans bounds the types of a series.
	MaxSpans = 16
)

// ErrSeries is why a text is no series.
var ErrSeries = errors.New(`expected report types with the months that their flows span, such as "quarter:3m, annual:12m", or none`)

// ParseSeries reads "quarter:3m, annual:12m". "" and NoSeries have no types.
func ParseSeries(text string) (Series, error) {
	if text == "" || text == NoSeries {
		return nil, nil
	}
	var s Series
	for part := range strings.SplitSeq(text, ",") {
		at := strings.LastIndexByte(part, ':') // a type may have one itself
		if at < 0 {
			return nil, ErrSeries
		}
		typ := strings.TrimSpace(part[:at])
		months, ok := strings.CutSuffix(strings.TrimSpace(part[at+1:]), "m")
		n, err := strconv.Atoi(months)
		if !ok || err != nil || n < 1 || n > 12 || strconv.Itoa(n) != months {
			return nil, ErrSeries
		}
		if err := CheckName(typ); err != nil {
			return nil, fmt.Errorf("%w: the report type %.80q: %w", ErrSeries, typ, err)
		}
		if s.at(typ) >= 0 || len(s) == MaxSpans {
			return nil, fmt.Errorf("%w: each type once, at most %d types", ErrSeries, MaxSpans)
		}
		s = append(s, Span{Type: typ, Months: n})
	}
	return s, nil
}

func (s Series) at(typ string) int {
	return slices.IndexFunc(s, func(one Span) bool { return one.Type == typ })
}

// Has reports whether reports of a type belong to the series.
func (s Series) Has(typ string) bool { return s.at(typ) >= 0 }

// Months returns how many months the flows of a report type span.
func (s Series) Months(typ string) int {
	if at := s.at(typ); at >= 0 {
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
