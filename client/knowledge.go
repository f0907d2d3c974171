package client

import "github.com/kamaitachi/kamaitachi/protocol"

// spellKnowledge returns the request, or a copy that spells out the default of Known at many dates,
// which nodes of earlier releases reject. A request for a saved screen keeps KnownUnsaid, which
// selects the saved value.
func spellKnowledge(q *protocol.Backtest) *protocol.Backtest {
	if q.Known != protocol.KnownUnsaid || q.Saved != "" || len(q.Dates) == 0 {
		return q
	}
	spelled := *q
	spelled.Known = q.Known.For(&q.Screen)
	return &spelled
}
