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

// SpellLimit returns the request, or a copy with the limit All if it has no limit and names more
// subjects than a default page holds. Nodes of release 0.6.0 then return all of these subjects too.
func SpellLimit[M Message](request M) M {
	var spelled Message
	switch q := any(request).(type) {
	case *Snapshot:
		if q.Limit == 0 && q.Listed(q.Subjects) > DefaultLimit {
			own := *q
			own.Limit, spelled = All, &own
		}
	case *Search:
		if q.Limit == 0 && len(q.Subjects) > DefaultSearchLimit {
			own := *q
			own.Limit, spelled = All, &own
		}
	case *Screen:
		if q.exceedsDefaultPage() {
			own := *q
			own.Limit, spelled = All, &own
		}
	case *Backtest:
		if q.exceedsDefaultPage() {
			own := *q
			own.Limit, spelled = All, &own
		}
	}
	if spelled == nil {
		return request
	}
	return spelled.(M)
}

// exceedsDefaultPage reports whether the screen has no limit, and names more subjects than a
// default page holds. The limit of a saved screen is not known until it is resolved.
func (s *Screen) exceedsDefaultPage() bool {
	return s.Limit == 0 && s.Saved == "" && s.Named() > DefaultLimit
}

// Uncapped returns the query, or if it asks for all reports, the period query that has the same
// rows in the same order. Nodes of release 0.6.0 return at most MaxRecentLimit reports of a recent
// query.
func (r *Recent) Uncapped() Query {
	if r.Limit == All && len(r.Periods) == 0 {
		return &Period{View: r.View, Subjects: r.Subjects, Adjusted: r.Adjusted}
	}
	return r
}
