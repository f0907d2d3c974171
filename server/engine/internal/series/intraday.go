package series

import "github.com/kamaitachi/kamaitachi/protocol"

// Intraday reports whether the series has several report dates in one UTC day. It reads only the
// head and the directory.
func (c Cursor) Intraday() bool {
	s, head := c.s, c.s.headLen()
	if d := s.sealed; d != nil && (d.intraday || TimesOfOneDay(s.date(head-1), d.blocks[0].first.Date)) {
		return true
	}
	return s.intraday(0, head)
}

// intraday is Cursor.Intraday for the positions [from, end) of the head.
func (s *Series) intraday(from, end int) bool {
	for i := from + 1; i < end; i++ {
		if TimesOfOneDay(s.date(i-1), s.date(i)) {
			return true
		}
	}
	return false
}

// TimesOfOneDay reports whether two dates are different times of one UTC day.
func TimesOfOneDay(newer, older int64) bool {
	return newer-older < protocol.SecondsPerDay && newer != older && protocol.DayStart(newer) <= older
}
