package httpcompat

import (
	"github.com/kamaitachi/kamaitachi/protocol"
)

// A response is whole, or says in its body that it is not
// (docs/reference/http-api.md#long-results). A node rejects a request for all rows that exceeds the
// maximum.

// widen sets the limit of a request that has none to all rows, if the response is a table. CSV,
// NDJSON and Arrow have no place for a total. The pages of a cursor keep their length.
func (r *request) widen(limit *int) {
	if *limit == 0 && r.form != formJSON && !r.hasCursor() {
		*limit = protocol.All
	}
}

// rankingOf returns the order and the page of a query, or nil if it is no ranking.
func rankingOf(q protocol.Query) *protocol.Ranking {
	switch q := q.(type) {
	case *protocol.Snapshot:
		return &q.Ranking
	case *protocol.SelectSnapshot:
		return &q.Ranking
	case *protocol.SelectPeriod:
		return &q.Ranking
	}
	return nil
}
