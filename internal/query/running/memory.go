package running

import (
	"fmt"
	"slices"
	"time"

	"github.com/kamaitachi/kamaitachi/protocol"
)

// Use is a purpose of working memory. A query reuses the memory of each, so it holds the most that
// it has needed for it.
type Use int

// The uses.
const (
	Rows Use = iota
	Response
	Candidates
	Expressions
	Windows
	Formulas
	Positions
	Shards
	Pages
	Days
	useCount
)

// useTexts name each use and its remedy.
var useTexts = [useCount]string{
	Rows:        "the rows of its result; request fewer subjects, columns or dates",
	Response:    "its response; request fewer rows or columns",
	Candidates:  "the candidates that it ranks; use fewer subjects, dates or sort keys",
	Expressions: "its expressions; use fewer subjects, columns or functions of the universe",
	Windows:     "the steps of its functions over time; use shorter or fewer nested windows",
	Formulas:    "the values of its formulas; request fewer formulas, subjects or dates",
	Positions:   "its holdings and matches; use fewer dates, a lower limit or a narrower condition",
	Pages:       "the pages of its cursor; request fewer subjects or columns",
	Days:        "the values that it keeps for many days; use fresh, fewer subjects, or shorter windows around functions of the universe",
	Shards:      "the parts of other shards; request fewer subjects, columns or dates",
}

const (
	// unit is the granularity of reservations. A query that needs less reserves nothing, and so is
	// never rejected: the number of workers and long queries bounds that memory.
	unit = 1 << 20
	// The last 1/keptShare of the room is for queries that need at most 1/modestShare of it, so
	// that a large one does not make them fail on its way to being rejected.
	keptShare, modestShare = 4, 16
	// A query spends at most 1/optionalShare of the room on being faster.
	optionalShare = 8
)

// LongQueriesWithin returns how many long queries a budget of so many bytes allows. Each may use a
// unit without reserving it, so together they take at most that budget again.
func LongQueriesWithin(budget int64) int {
	const least = 8
	return int(max(budget/unit, least))
}

// Limited reports whether Hold can fail.
func (q *Query) Limited() bool { return q.bound() && q.scheduler.o.Room != nil }

// Modest returns how many of some bytes a query may spend on memory that it can do without.
func (q *Query) Modest(bytes int) int {
	if !q.Limited() {
		return bytes
	}
	return min(bytes, int(q.scheduler.o.Room()/optionalShare))
}

// Hold reserves so many bytes in total for a use, before they are allocated. The error is
// CodeTooLarge if the query cannot fit, and CodeOverloaded if other queries are in its way.
func (q *Query) Hold(use Use, bytes int) error {
	if !q.Limited() || int64(bytes) <= q.uses[use] {
		return nil
	}
	return q.grow(use, int64(bytes))
}

func (q *Query) grow(use Use, bytes int64) error {
	s, uses, need := q.scheduler, q.uses, int64(0)
	uses[use] = bytes
	for _, n := range uses {
		need += n
	}
	if more := need/unit*unit - q.reserved.Load(); more > 0 {
		room := s.o.Room()
		if need > room/modestShare {
			room -= room / keptShare
		}
		if need > room {
			s.rejected.Add(1)
			return protocol.Errorf(protocol.CodeTooLarge, "[memory] limit leaves a query %d MiB, and this one needs at least %d MiB, mostly for %s",
				room/unit, need/unit+1, useTexts[slices.Index(uses[:], slices.Max(uses[:]))])
		}
		if s.reserved.Add(more) > room {
			s.reserved.Add(-more)
			s.rejected.Add(1)
			return &protocol.Error{Code: protocol.CodeOverloaded, Detail: time.Second.String(), Message: fmt.Sprintf(
				"the query needs %d MiB, but other queries use the %d MiB that [memory] limit leaves them; try again later", need/unit+1, room/unit)}
		}
		q.reserved.Add(more)
	}
	q.uses = uses
	return nil
}
