package httpcompat

import (
	"github.com/kamaitachi/kamaitachi/protocol"
)

// A response is whole, or says in its body that it is not
// (docs/reference/http-api.md#long-results). Nodes reject a request for all rows that exceeds the
// maximum, but those of release 0.6.0 cut it. So this package spells out every limit before a read,
// and checks the result afterwards.

// widen sets the limit of a request that has none to all rows, if the response is a table. CSV,
// NDJSON and Arrow have no place for a total. The pages of a cursor keep their length.
func (r *request) widen(limit *int) {
	if *limit == 0 && r.form != formJSON && !r.hasCursor() {
		*limit = protocol.All
	}
}

// spellLimit spells out the limit of a screen whose saved definition has been filled in.
func (r *request) spellLimit(q *protocol.Screen) {
	r.widen(&q.Limit)
	q.Limit = protocol.SpellLimit(q).Limit
}

// checkWhole rejects a request for all of total rows that has got only some, unless a cursor leads
// to the others.
func (r *request) checkWhole(q *protocol.Screen, total int) error {
	if q.Limit != protocol.All || r.hasCursor() {
		return nil
	}
	return protocol.CheckWhole(q.Offset, total)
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

// checkWhole rejects a ranking of all rows that has got only some.
func (q *queryResult) checkWhole() error {
	if q.With&protocol.WithMore != 0 && rankingOf(q.query).Limit == protocol.All {
		return protocol.TooManyRows()
	}
	return nil
}
