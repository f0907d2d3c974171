package httpcompat

import (
	"context"

	"github.com/kamaitachi/kamaitachi/httpcompat/internal/decode"
	"github.com/kamaitachi/kamaitachi/internal/query/operation"
	"github.com/kamaitachi/kamaitachi/protocol"
)

// headerTruncated is set when a request with the limit -1 gets only the first rows. Its value is
// the limit that applied (docs/internals/spec/semantics.md, rule 11). The reply cache stores no
// headers, so a truncated response is never cached.
var headerTruncated = []byte("Kamaitachi-Truncated")

// truncatedResult returns the limit that cut the result of a query for all rows, or 0.
func truncatedResult(q protocol.Query, r *protocol.Result) int {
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

// checkLargeLimit rejects a query whose limit is above the maximum, if its result would exceed the
// maximum too. A client of the legacy server would not notice the header of a truncated result.
func (r *request) checkLargeLimit() error {
	if !r.decoder.LimitBeyondMaximum() || truncatedResult(r.result.query, &r.result.Result) == 0 {
		return nil
	}
	return decode.FieldError("limit", "the result would have more than the maximum of %d rows; request it in pages, with offset", protocol.MaxLimit)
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

// truncatedPage returns the limit that cut a request for all of total rows, or 0.
func truncatedPage(q *protocol.Screen, total int) int {
	if exceedsPage(q.Offset, q.Limit, total) {
		return protocol.MaxLimit
	}
	return 0
}

// truncatedSubjects returns the limit that cut a list of all subjects, or 0. A list has no total,
// so a full list takes a second query.
func truncatedSubjects(ctx context.Context, b operation.Handler, q protocol.ListSubjects, l *protocol.SubjectList) (int, error) {
	if q.Limit != protocol.All || len(l.Subjects) < protocol.MaxLimit {
		return 0, nil
	}
	if q.Query != "" { // matches cannot be paged, so a full list counts as cut
		return protocol.MaxLimit, nil
	}
	q.After, q.Limit = l.Subjects[len(l.Subjects)-1].Key, 1
	var next protocol.SubjectList
	if err := b.Subjects(ctx, &q, &next); err != nil || len(next.Subjects) == 0 {
		return 0, err
	}
	return protocol.MaxLimit, nil
}

// truncatedValues is truncatedSubjects for topics and tags.
func truncatedValues(ctx context.Context, b operation.Handler, q protocol.ListValues, l *protocol.ValueList) (int, error) {
	if q.Limit != protocol.All || len(l.Values) < protocol.MaxLimit {
		return 0, nil
	}
	q.After, q.Limit = l.Values[len(l.Values)-1].Value, 1
	var next protocol.ValueList
	if err := b.Values(ctx, &q, &next); err != nil || len(next.Values) == 0 {
		return 0, err
	}
	return protocol.MaxLimit, nil
}
