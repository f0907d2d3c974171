package transport

import (
	"math"

	"github.com/kamaitachi/kamaitachi/protocol"
)

// connClass is what a connection carries. A large answer or write holds up what comes behind it on
// its connection, so each class has connections of its own.
type connClass int

// The classes.
const (
	classQuick connClass = iota // small reads
	classBulk                   // reads that may answer more than bulkReply bytes
	classWrite                  // writes
	classes
)

// What decides whether a read may have a large answer. The sizes are guesses; they only choose the
// class.
const (
	bulkReply      = 64 << 10 // bytes
	guessedReports = 16       // of a subject in a period
	guessedSubject = 128      // bytes of a subject with its attributes
	guessedRow     = 32       // bytes of a row besides its values
	unbounded      = 1 << 24  // rows that certainly do not fit a small answer
)

// classOf returns the class of a read with an answer of so many rows and columns.
func classOf(rows, columns int) connClass {
	if rows*(guessedRow+8*columns) > bulkReply {
		return classBulk
	}
	return classQuick
}

// answerSize is a guess at how many rows the answer to a query has at most.
type answerSize struct {
	subjects    int // each of which has rows of its own; 1 = rows are counted together
	reports     int // of each; 0 = as many as the limit lets through
	usual, most int // of the limit, for protocol.PageLimit
	cap         int // of all rows
}

// rows returns the rows of an answer with a limit.
func (a answerSize) rows(limit int) int {
	reports := a.reports
	if reports == 0 {
		reports = protocol.PageLimit(limit, a.usual, a.most)
	}
	return min(a.subjects*reports, a.cap)
}

// sizeOfPage is that of a ranking's page.
var sizeOfPage = answerSize{subjects: 1, usual: protocol.DefaultLimit, most: protocol.MaxLimit, cap: unbounded}

// sizeOf returns the size of a query's answer, and the query's limit.
func sizeOf(q protocol.Query) (s answerSize, limit int) {
	s = sizeOfPage
	switch q := q.(type) {
	case *protocol.Snapshot:
		if q.Topic == "" {
			s.cap = q.Listed(q.Subjects)
		}
		return s, q.Limit
	case *protocol.SelectSnapshot:
		return s, q.Limit
	case *protocol.Period:
		s.subjects, s.reports = q.Listed(q.Subjects), guessedReports
	case *protocol.Recent:
		s.subjects, s.reports, s.usual, s.most = q.Listed(q.Subjects), len(q.Periods), protocol.DefaultRecentLimit, protocol.MaxRecentLimit
		return s, q.Limit
	case *protocol.Get:
		s.reports = guessedReports
	default:
		s.reports = math.MaxInt32
	}
	return s, 0
}

func subjectsClass(q *protocol.ListSubjects) connClass {
	limit := protocol.PageLimit(q.Limit, protocol.DefaultSearchLimit, protocol.MaxLimit)
	if limit*guessedSubject > bulkReply {
		return classBulk
	}
	return classQuick
}

// Long reports whether the answer to a query may be long.
func Long(q protocol.Query) bool {
	class, _ := routeOf(q.Op(), q)
	return class == classBulk
}

// routeOf returns the class of a request, and the key by which the ring finds its node; "" = any
// node does.
func routeOf(op protocol.Op, m protocol.Message) (class connClass, key string) {
	route := op.Operation().Route
	switch m := m.(type) {
	case protocol.Query:
		if route == protocol.RouteRing {
			key = firstSubject(m.Scope())
			if v := m.Asked(); key == "" && v != nil {
				key = v.Numbers.Key()
			}
		}
		s, limit := sizeOf(m)
		return classOf(s.rows(limit), len(columnsOf(m))), key
	case *protocol.ListSubjects:
		return subjectsClass(m), ""
	case protocol.Screening:
		q := m.Question()
		return classOf(protocol.PageLimit(q.Limit, protocol.DefaultLimit, protocol.MaxLimit), len(q.Columns)), ""
	case *protocol.Backup, *protocol.Page:
		return classBulk, ""
	}
	if route == protocol.RouteMaster {
		return classWrite, ""
	}
	return classQuick, ""
}

// firstSubject returns the subject of a query's scope by which the ring finds its node.
func firstSubject(_ string, subjects []string) string {
	if len(subjects) == 0 {
		return ""
	}
	return subjects[0]
}
