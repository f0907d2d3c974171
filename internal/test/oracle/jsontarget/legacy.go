package jsontarget

import "github.com/kamaitachi/kamaitachi/protocol"

// reinterpreted reports whether a query is one that the routes of the legacy server cannot express.
// They have no field fresh, and read the body of some bad requests as a valid query (rule 46).
func reinterpreted(query protocol.Query) bool {
	switch q := query.(type) {
	case *protocol.Snapshot:
		return q.Fresh != "" || q.Topic != "" && len(q.Subjects) > 0 || oddPage(q.Offset, q.Limit) || reversed(q.Range) || tooLate(q.Timestamp) ||
			q.Limit == 0 && len(q.Subjects) > protocol.DefaultLimit
	case *protocol.SelectSnapshot:
		return q.Fresh != "" || oddPage(q.Offset, q.Limit) || tooLate(q.Timestamp)
	case *protocol.Period:
		return reversed(q.Range) || outsideCalendar(q.Range)
	case *protocol.SelectPeriod:
		return oddPage(q.Offset, q.Limit) || outsideCalendar(q.Range)
	case *protocol.Search:
		return oddPage(q.Offset, q.Limit) || reversed(q.Range) || outsideCalendar(q.Range)
	}
	return false
}

func oddPage(offset, limit int) bool { return offset < -1 || limit < -1 || limit > protocol.MaxLimit }

func reversed(r protocol.Range) bool {
	return r.From.Given && r.To.Given && r.From.Seconds > r.To.Seconds
}

func tooLate(at protocol.Instant) bool { return at.Seconds > protocol.MaxTime }

func outsideCalendar(r protocol.Range) bool {
	return tooLate(r.From) || tooLate(r.To) || min(r.From.Seconds, r.To.Seconds) < protocol.MinTime
}
