package screen

import (
	"math/bits"

	"github.com/kamaitachi/kamaitachi/internal/query/expr"
	"github.com/kamaitachi/kamaitachi/server/engine/internal/buffers"
	"github.com/kamaitachi/kamaitachi/server/engine/internal/pit"
)

// This file tells a sweep (sweep.go) at which dates of a tile a subject's data changes. A track
// follows one subject's series in one table through the dates of the tile, and all columns of the
// sweep share it. A date is an index into the tile, and a set of dates is an expr.Bits with one bit
// for each date.

// union returns the union of two sets.
func union(a, b expr.Bits) expr.Bits {
	for i := range a {
		a[i] |= b[i]
	}
	return a
}

// nextDate returns the first date in the set that comes after a previous date, or the length of the
// tile if there is none.
func (t *timeline) nextDate(dates *expr.Bits, previous int) int {
	return nextInSet(dates, previous, t.tileLength())
}

// nextInSet is nextDate for a tile of the given length.
func nextInSet(dates *expr.Bits, previous, length int) int {
	// Each iteration searches the rest of one word, and then moves to the start of the next word.
	for date := previous + 1; date < length; date = date&^63 + 64 {
		if word := dates[date/64] >> (date % 64); word != 0 {
			return date + bits.TrailingZeros64(word)
		}
	}
	return length
}

// trackOf returns the track of a subject in the table in a slot, and creates the track if
// necessary.
func (s *sweep) trackOf(slot int, number uint32) *pit.Track {
	tracks := s.tracks[slot]
	row := int(s.rowOf(number))
	if row >= len(tracks) {
		tracks = buffers.Grown(tracks, row+1-len(tracks))
		putInMap(&s.tracks, slot, tracks)
	}
	if tracks[row] == nil {
		tracks[row] = new(pit.Track)
	}
	// Tracks are reused from tile to tile, and a row may have belonged to another subject before.
	inOwnTable := slot == s.ownSlot
	tracks[row].Follow(slot, number, inOwnTable)
	return tracks[row]
}

// locatedTrack is like trackOf, but also finds the track's current report at each date of the tile.
func (s *sweep) locatedTrack(r *pit.Reader, slot int, number uint32) *pit.Track {
	track := s.trackOf(slot, number)
	addedBytes := s.tile.Locate(r, track)
	if addedBytes > 0 {
		// The track has grown, so reserve its memory. Also add its share for one date, rounded up,
		// to the measure from which the next tile's length is chosen.
		s.reserve(r, addedBytes)
		s.dateBytes += addedBytes/s.tile.Len() + 1
	}
	return track
}

// splitDates returns the dates at which a stock split may change the adjustment of a subject's
// values in a column.
func (s *sweep) splitDates(r *pit.Reader, c *sweptColumn, number uint32) (dates expr.Bits) {
	for _, source := range c.splits {
		dates = union(dates, s.tile.SplitDates(r, s.trackOf(source.Slot, number), source.Column))
	}
	return dates
}
