package dates

import (
	"slices"

	"github.com/kamaitachi/kamaitachi/internal/data/times"
	"github.com/kamaitachi/kamaitachi/protocol"
)

// Bound is a time of a request whose meaning depends on its table. It is empty for a plain day.
type Bound = protocol.Optional[times.Reading]

// Bounds are the times that a request compares with stored dates, as they were written. The decoded
// request has their instants.
type Bounds struct {
	From, To                 Bound
	DeclaredFrom, DeclaredTo Bound
	At                       Bound   // empty unless it is a local midnight
	Periods                  []Bound // nil, or one for each period
	KnownFollows             bool    // known_at is relative to at
	Unix                     UnixTimes
	// Midnights has some days of a join that were written as midnights east of Greenwich.
	Midnights []times.Reading
}

// Given reports whether the request has a text to convert. It ignores Unix.
func (b *Bounds) Given() bool {
	return b.From.Given || b.To.Given || b.At.Given || b.DeclaredFrom.Given || b.DeclaredTo.Given || b.Periods != nil || b.Midnights != nil
}

// HasMidnight reports whether a bound of report dates is a local midnight.
func (b *Bounds) HasMidnight() bool {
	midnight := func(b Bound) bool { return b.Value.IsLocalMidnight() }
	return midnight(b.From) || midnight(b.To) || midnight(b.At) || slices.ContainsFunc(b.Periods, midnight)
}
