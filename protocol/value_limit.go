package protocol

// A result is whole, or says that it is not. A request with the limit All, or with named subjects
// and no limit, asks for the whole result. If that exceeds MaxLimit rows, the request is rejected.

// AsksForAll reports whether a request asks for all of its rows. named is the number of subjects
// that the request names.
func AsksForAll(limit, named int) bool { return limit == All || limit == 0 && named > 0 }

// PageRows returns the maximum number of rows in the response to a ranking or a screen. named is
// the number of subjects that the request names. An invalid limit is returned unchanged.
func PageRows(limit, named int) int {
	if named > 0 && AsksForAll(limit, named) {
		return min(named, MaxLimit)
	}
	return PageLimit(limit, DefaultLimit, MaxLimit)
}

// Named returns the number of subjects to whose rows the screen is limited, or 0 if it names none.
func (s *Screen) Named() int {
	if len(s.Only) > 0 {
		return len(s.Only)
	}
	return len(s.Subjects)
}

// TooManyRows returns the error for a request for all rows that has more than MaxLimit.
func TooManyRows() error {
	return Errorf(CodeBadRequest, "limit: the result has more than the maximum of %d rows; request it in pages, "+
		"with a cursor or with offset and limit", MaxLimit)
}

// CheckWhole returns TooManyRows if a request for all of total rows, from an offset on, does not
// fit into one response.
func CheckWhole(offset, total int) error {
	if total-max(offset, 0) > MaxLimit {
		return TooManyRows()
	}
	return nil
}
