package screen

import (
	"math/bits"

	"github.com/kamaitachi/kamaitachi/internal/query/expr"
	"github.com/kamaitachi/kamaitachi/server/engine/internal/buffers"
	"github.com/kamaitachi/kamaitachi/server/engine/internal/pit"
)

func union(a, b expr.Bits) expr.Bits {
	for i := range a {
		a[i] |= b[i]
	}
	return a
}

// nextDate returns the first date in a set that follows the date after, or the length of the tile
// if there is none. Dates are indexes into the tile.
func (t *timeline) nextDate(dates *expr.Bits, after int) int {
	for from := after + 1; from < t.end-t.first; from = from&^63 + 64 {
		if word := dates[from/64] >> (from % 64); word != 0 {
			return from + bits.TrailingZeros64(word)
		}
	}
	return t.end - t.first
}

// trackOf returns the track of a subject in a table, and creates it if necessary. A track follows
// the subject's current reports through the dates of a tile.
func (s *sweep) trackOf(slot int, number uint32) *pit.Track {
	rows := s.tracks[slot]
	row := int(s.rowOf(number))
	if row >= len(rows) {
		rows = buffers.Grown(rows, row+1-len(rows))
		putInMap(&s.tracks, slot, rows)
	}
	if rows[row] == nil {
		rows[row] = new(pit.Track)
	}
	rows[row].Follow(slot, number, slot == s.own)
	return rows[row]
}

// locatedTrack is like trackOf, but also finds the track's current report at each date of the tile.
func (s *sweep) locatedTrack(r *pit.Reader, slot int, number uint32) *pit.Track {
	t := s.trackOf(slot, number)
	if bytes := s.tile.Locate(r, t); bytes > 0 {
		s.reserve(r, bytes)
		s.dateBytes += bytes/s.tile.Len() + 1
	}
	return t
}

// splitDates returns the dates at which the splits that adjust a subject's column may change.
func (s *sweep) splitDates(r *pit.Reader, c *sweptColumn, number uint32) (dates expr.Bits) {
	for _, from := range c.splits {
		dates = union(dates, s.tile.SplitDates(r, s.trackOf(from.Slot, number), from.Column))
	}
	return dates
}
