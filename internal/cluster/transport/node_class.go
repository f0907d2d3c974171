package transport

import (
	"math"

	"github.com/kamaitachi/kamaitachi/protocol"
)

// connClass is the kind of traffic that a connection carries. A large response or write delays
// everything behind it on its connection, so each class has its own connections.
type connClass int

const (
	// classQuick carries reads with small responses.
	classQuick connClass = iota
	// classBulk carries reads whose response may exceed bulkReply bytes.
	classBulk
	// classWrite carries the requests that go to the master.
	classWrite
	// classes is the number of classes.
	classes
)

// These constants estimate the size of a response. They only choose the class, so they need not be
// accurate.
const (
	// bulkReply is the size, in bytes, above which a response counts as large.
	bulkReply = 64 << 10
	// guessedReports is the assumed number of reports of one subject in a period.
	guessedReports = 16
	// guessedSubjectBytes is the assumed size of a subject with its attributes.
	guessedSubjectBytes = 128
	// guessedRowBytes is the assumed size of a row without its values.
	guessedRowBytes = 32
	// unboundedRows stands for "no limit". That many rows are always a large response.
	unboundedRows = 1 << 24
)

// classOf returns the class of a read whose response has the given number of rows and columns.
func classOf(rows, columns int) connClass {
	if rows*(guessedRowBytes+8*columns) > bulkReply {
		return classBulk
	}
	return classQuick
}

// responseSize estimates the maximum number of rows in the response to a query.
type responseSize struct {
	// subjects is the number of subjects that each have their own rows. It is 1 if the limit covers
	// all rows together.
	subjects int
	// reports is the number of rows for each subject. With 0, the query's limit decides.
	reports int
	// defaultLimit and maxLimit turn the query's limit into a number of rows (protocol.PageLimit).
	defaultLimit, maxLimit int
	// maxRows caps the total.
	maxRows int
}

// rows returns the estimated number of rows for a query with the given limit.
func (r responseSize) rows(limit int) int {
	reports := r.reports
	if reports == 0 {
		reports = protocol.PageLimit(limit, r.defaultLimit, r.maxLimit)
	}
	return min(r.subjects*reports, r.maxRows)
}

// sizeOfPage is the estimate for one page of a ranking or screen.
var sizeOfPage = responseSize{subjects: 1, defaultLimit: protocol.DefaultLimit, maxLimit: protocol.MaxLimit, maxRows: unboundedRows}

// sizeOf returns the estimate for a query's response, and the query's limit.
func sizeOf(q protocol.Query) (s responseSize, limit int) {
	s = sizeOfPage
	switch q := q.(type) {
	case *protocol.Snapshot:
		if q.Topic == "" {
			s.maxRows = q.Listed(q.Subjects)
			s.defaultLimit = s.maxRows
		}
		return s, q.Limit
	case *protocol.SelectSnapshot:
		return s, q.Limit
	case *protocol.Period:
		s.subjects = q.Listed(q.Subjects)
		s.reports = guessedReports
	case *protocol.Recent:
		s.subjects = q.Listed(q.Subjects)
		s.reports = len(q.Periods)
		s.defaultLimit, s.maxLimit = protocol.DefaultRecentLimit, protocol.MaxRecentLimit
		return s, q.Limit
	case *protocol.Get:
		s.reports = guessedReports
	default:
		s.reports = math.MaxInt32
	}
	return s, 0
}

// subjectsClass returns the class of a request that lists subjects.
func subjectsClass(q *protocol.ListSubjects) connClass {
	limit := protocol.PageLimit(q.Limit, protocol.DefaultSearchLimit, protocol.MaxLimit)
	if limit*guessedSubjectBytes > bulkReply {
		return classBulk
	}
	return classQuick
}

// Long reports whether the response to a query may be large.
func Long(q protocol.Query) bool {
	class, _ := routeOf(q.Op(), q)
	return class == classBulk
}

// routeOf returns a request's connection class, and the key that selects its node on the hash ring.
// The key is empty if the request is not routed by the ring.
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
		return classOf(protocol.PageRows(q.Limit, q.Named()), len(q.Columns)), ""
	case *protocol.Backup, *protocol.Page:
		return classBulk, ""
	}
	if route == protocol.RouteMaster {
		return classWrite, ""
	}
	return classQuick, ""
}

// firstSubject takes the results of protocol.Query.Scope, and returns the first subject, which is
// the ring key.
func firstSubject(_ string, subjects []string) string {
	if len(subjects) == 0 {
		return ""
	}
	return subjects[0]
}
