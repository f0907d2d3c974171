package series

import "github.com/kamaitachi/kamaitachi/protocol"

// This file measures how often a subject reports, on which its limit of age depends
// (docs/reference/as-of.md).

// rhythmIntervals is the number of intervals between reports that show a subject's rhythm. With
// three, a single pause does not change it.
const rhythmIntervals = 3

// UsualInterval returns the usual number of days between the reports up to a position that pass a
// filter and are dated from a time on. That is the median of the last three intervals, or the
// shortest if there are fewer. It is 0 if these reports lie on one day.
func (c Cursor) UsualInterval(position int, f *Filter, from int64) (days int64) {
	var intervals [rhythmIntervals]int64
	later := protocol.DayStart(c.Date(position))
	n := 0
	for ; n < len(intervals); n++ {
		position = c.NewestFrom(c.SearchNear(later-1, position+1), f, from)
		if position < 0 {
			break
		}
		day := protocol.DayStart(c.Date(position))
		intervals[n] = (later - day) / protocol.SecondsPerDay
		later = day
	}
	first, second, third := intervals[0], intervals[1], intervals[2]
	switch n {
	case 0, 1:
		return first
	case 2:
		return min(first, second)
	}
	return max(min(first, second), min(max(first, second), third))
}

// EndsWithin reports whether the reports that give the UsualInterval of the newest report are
// regular, and at most some days apart. It is false if that would load an evicted block.
func (c Cursor) EndsWithin(days int64) bool {
	end := min(c.Len(), rhythmIntervals+1)
	if !c.inHead(end - 1) {
		d := c.s.sealed
		for i := 0; i < len(d.blocks) && c.s.headLen()+int(d.blocks[i].start) < end; i++ {
			if d.blocks[i].data == nil {
				return false
			}
		}
	}
	for i := 1; i < end; i++ {
		if protocol.DayStart(c.Date(i-1))-protocol.DayStart(c.Date(i)) > days*protocol.SecondsPerDay {
			return false
		}
	}
	return c.Regular(0, end)
}
