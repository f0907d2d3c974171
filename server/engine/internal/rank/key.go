// Package rank puts subjects into the order of an answer. It alone knows how values sort, where a
// missing one comes and what settles ties (docs/internals/spec/semantics.md, rule 13).
//
// A value becomes a sort key, an unsigned integer: ascending sort keys are the order that was asked
// for, and Last ends it in either direction. Subjects with equal sort keys come in the order of
// their subject keys (CompareKeys), ascending in either direction. Candidates that are in that
// order already, as the members of a topic are, have their ties settled by their places
// (Sorter.Sorted); of others the subject keys are compared, but only of those that tie
// (Sorter.Unsorted and Sorter.List).
package rank

import (
	"math"
	"strings"

	"github.com/kamaitachi/kamaitachi/protocol"
)

// Last is the sort key of a subject without a value. No value has it, in either direction.
const Last = math.MaxUint64

// Direction is the order that is asked for: what the sort keys of the ascending order are combined
// with by exclusive or.
type Direction uint64

// The two directions.
const (
	Ascending  Direction = 0
	Descending Direction = math.MaxUint64
)

// DirectionOf returns the direction of a query's order.
func DirectionOf(o protocol.Order) Direction {
	if o == protocol.Ascending {
		return Ascending
	}
	return Descending
}

// CompareKeys compares the subject keys of two subjects that tie: as bytes.
func CompareKeys(a, b string) int { return strings.Compare(a, b) }

// OfValue returns the sort key of a stored value.
//
// A float64 with its sign bit flipped (positive) or all bits flipped (negative) sorts as its bits
// do. -0 equals 0.
func (d Direction) OfValue(v float64) uint64 {
	if v != v {
		return Last
	}
	return d.OfBits(math.Float64bits(v))
}

// OfBits returns the sort key of the stored value with these bits. It has no branch: a few values
// in a hundred are missing, and each of them would be mispredicted.
func (d Direction) OfBits(b uint64) uint64 {
	if b == 1<<63 { // -0
		b = 0
	}
	key := b ^ (uint64(int64(b)>>63) | 1<<63) ^ uint64(d)
	if b == protocol.MissingBits {
		key = Last
	}
	return key
}

// Value returns the value that has a sort key, which is not Last.
func (d Direction) Value(key uint64) float64 {
	key ^= uint64(d)
	return math.Float64frombits(key ^ (^uint64(int64(key)>>63) | 1<<63))
}

// Of returns the sort key in d of what has an ascending one.
func (d Direction) Of(ascending uint64) uint64 {
	if ascending == Last {
		return Last
	}
	return ascending ^ uint64(d)
}

// OfInt returns the sort key of a time in seconds or of another integer. It must not be the
// greatest or the least that there is.
func (d Direction) OfInt(n int64) uint64 { return (uint64(n) ^ 1<<63) ^ uint64(d) }
