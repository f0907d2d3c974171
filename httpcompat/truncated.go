package httpcompat

import (
	"context"
	"errors"
	"strconv"

	"github.com/kamaitachi/kamaitachi/protocol"
)

// headerTruncated is set when a request with the limit -1 gets only the first rows. Its value is
// the limit that applied (docs/semantics.md, rule 11). The reply cache stores no headers, so a
// truncated response is never cached.
var headerTruncated = []byte("Kamaitachi-Truncated")

// truncatedAt returns the limit that cut the result of a query for all rows, or 0.
func (e *exchange) truncatedAt(q protocol.Query) int {
	r := &e.result
	switch q := q.(type) {
	case *protocol.Search:
		if exceedsPage(q.Offset, q.Limit, r.Total) {
			return protocol.MaxLimit
		}
	case *protocol.Recent:
		if q.Limit == protocol.All && len(q.Periods) == 0 && hasFullSeries(r) {
			return protocol.MaxRecentLimit
		}
	default:
		if r.With&protocol.WithMore != 0 { // the decoder requests it only for the limit -1
			return protocol.MaxLimit
		}
	}
	return 0
}

// exceedsPage reports whether a request for all of total rows gets only some of them.
func exceedsPage(offset, limit, total int) bool {
	return limit == protocol.All && total-max(offset, 0) > protocol.MaxLimit
}

// hasFullSeries reports whether a subject has the maximum number of reports of a recent query. The
// result does not say whether older ones exist, so such a series counts as cut.
func hasFullSeries(r *protocol.Result) bool {
	for g := range r.Groups {
		if from, to := r.Group(g); to-from == protocol.MaxRecentLimit {
			return true
		}
	}
	return false
}

// showTruncated sets the header if the result of a query is cut, and reports whether it is.
func (e *exchange) showTruncated(q protocol.Query) bool {
	limit := e.truncatedAt(q)
	if limit != 0 {
		e.setTruncated(limit)
	}
	return limit != 0
}

func (e *exchange) setTruncated(limit int) {
	e.header().SetCanonical(headerTruncated, []byte(strconv.Itoa(limit)))
}

// showTruncatedPage sets the header if a request for all of total rows gets only some of them.
func (e *exchange) showTruncatedPage(q *protocol.Screen, total int) {
	if exceedsPage(q.Offset, q.Limit, total) && !e.decoder.Cursor().Given {
		e.setTruncated(protocol.MaxLimit)
	}
}

// showTruncatedSubjects sets the header if subjects follow a full list. A list has no total, so
// this takes a second query.
func (e *exchange) showTruncatedSubjects(ctx context.Context, q protocol.ListSubjects, l *protocol.SubjectList) error {
	if q.Limit != protocol.All || len(l.Subjects) < protocol.MaxLimit {
		return nil
	}
	if q.Query != "" { // matches cannot be paged, so a full list counts as cut
		e.setTruncated(protocol.MaxLimit)
		return nil
	}
	q.After, q.Limit = l.Subjects[len(l.Subjects)-1].Key, 1
	var next protocol.SubjectList
	err := e.backend().Subjects(ctx, &q, &next)
	if err == nil && len(next.Subjects) > 0 {
		e.setTruncated(protocol.MaxLimit)
	}
	return err
}

// showTruncatedValues is showTruncatedSubjects for topics and tags.
func (e *exchange) showTruncatedValues(ctx context.Context, q protocol.ListValues, l *protocol.ValueList) error {
	if q.Limit != protocol.All || len(l.Values) < protocol.MaxLimit {
		return nil
	}
	q.After, q.Limit = l.Values[len(l.Values)-1].Value, 1
	var next protocol.ValueList
	err := e.backend().Values(ctx, &q, &next)
	if err == nil && len(next.Values) > 0 {
		e.setTruncated(protocol.MaxLimit)
	}
	return err
}

// errTruncated stops a back-test at the first date that is cut.
var errTruncated = errors.New("a date is truncated")

// lookAhead sets m.truncated if one of the remaining dates will be cut. A streamed response sends
// its header before those dates are computed, so they are counted in advance, unless the table is
// too small for any of them to be cut.
func (m *moreDates) lookAhead(ctx context.Context) error {
	q := m.q
	if m.truncated || q.Limit != protocol.All {
		return nil
	}
	var table protocol.Result
	if err := m.backend.Query(ctx, &protocol.Search{Table: q.Table, Subjects: q.Subjects, Limit: 1}, &table); err != nil {
		return err
	}
	if !exceedsPage(q.Offset, protocol.All, table.Total) {
		return nil
	}
	q.Limit, q.Notices = 1, false
	err := m.backend.Backtest(ctx, &q, &m.r, func() error {
		if m.truncated = exceedsPage(q.Offset, protocol.All, m.r.Kept); m.truncated {
			return errTruncated
		}
		return nil
	})
	if errors.Is(err, errTruncated) {
		return nil
	}
	return err
}
