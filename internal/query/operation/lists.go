package operation

import (
	"context"

	"github.com/kamaitachi/kamaitachi/protocol"
)

// A list of subjects or values has no total, and a node reads its limit All as the longest page.
// The methods of this file find out whether more items follow, and reject a request for all items
// that has got only some.

// ListSubjects reads a list of subjects, and reports whether more subjects follow. A request for
// their numbers must have the limit All.
func (h Handler) ListSubjects(ctx context.Context, q protocol.ListSubjects, l *protocol.SubjectList) (more bool, err error) {
	limit := askOneMore(&q.Limit)
	if err := h.Subjects(ctx, &q, l); err != nil {
		return false, err
	}
	if len(l.Subjects) > limit {
		l.Subjects = l.Subjects[:limit]
		return true, nil
	}
	if limit < protocol.MaxLimit || len(l.Subjects) < limit {
		return false, nil
	}
	if q.Query != "" { // Matches have no further pages, so a full list counts as cut.
		return true, refuseAll(q.Limit, "use a longer search text")
	}
	next, all := new(protocol.SubjectList), q.Limit
	q.After, q.Limit = l.Subjects[limit-1].Key, 1
	if err := h.Subjects(ctx, &q, next); err != nil || len(next.Subjects) == 0 {
		return false, err
	}
	return true, refuseAll(all, pagesByAfter)
}

// ListValues reads a list of topics or tags, and reports whether more values follow.
func (h Handler) ListValues(ctx context.Context, q protocol.ListValues, l *protocol.ValueList) (more bool, err error) {
	limit := askOneMore(&q.Limit)
	if err := h.Values(ctx, &q, l); err != nil {
		return false, err
	}
	if len(l.Values) > limit {
		l.Values = l.Values[:limit]
		return true, nil
	}
	if limit < protocol.MaxLimit || len(l.Values) < limit {
		return false, nil
	}
	next, all := new(protocol.ValueList), q.Limit
	q.After, q.Limit = l.Values[limit-1].Value, 1
	if err := h.Values(ctx, &q, next); err != nil || len(next.Values) == 0 {
		return false, err
	}
	return true, refuseAll(all, pagesByAfter)
}

// askOneMore returns the length of a list's page, and raises a valid limit by one if the maximum
// leaves room for that.
func askOneMore(limit *int) int {
	length := protocol.PageLimit(*limit, protocol.DefaultSearchLimit, protocol.MaxLimit)
	if length > 0 && length < protocol.MaxLimit {
		*limit = length + 1
	}
	return length
}

const pagesByAfter = "request it in pages, with after and limit"

// refuseAll returns the error for a list that goes on, if its limit asks for all items.
func refuseAll(limit int, remedy string) error {
	if limit != protocol.All {
		return nil
	}
	return protocol.Errorf(protocol.CodeBadRequest, "limit: the list has more than the maximum of %d rows; %s", protocol.MaxLimit, remedy)
}
