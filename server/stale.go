package server

import (
	"time"

	"github.com/kamaitachi/kamaitachi/internal/cluster/wire"
	"github.com/kamaitachi/kamaitachi/internal/query/delays"
	"github.com/kamaitachi/kamaitachi/internal/query/override"
	"github.com/kamaitachi/kamaitachi/protocol"
)

// This file finds the verdict that the response to a native read carries if its data is delayed. A
// read is judged before it is executed, so that a recovery in between cannot make old data pass for
// current.

// delayState is what a node knows of its delays at one moment. It is zero if there are none.
type delayState struct {
	node  protocol.Staleness
	board *delays.Board
}

func (n *Node) delayState() delayState {
	if n.unready.Load() { // The node rejects reads.
		return delayState{}
	}
	return delayState{node: n.Staleness(time.Now()), board: n.engine.Delays()}
}

// concerns reports whether a request must be judged. A gateway judges queries in JSON itself.
func (d *delayState) concerns(c *wire.Conn, h *protocol.RequestHeader) bool {
	anyDelay := d.board != nil || d.node.IsStale()
	return anyDelay && h.Op.ShowsRows() && h.Flags&protocol.FlagJSON == 0 && wire.TakesStale(c)
}

// judge returns the verdict on a decoded read, or nil if its data is current.
func (d *delayState) judge(request protocol.Message) *protocol.Staleness {
	s := d.node
	if !s.IsStale() {
		s = d.board.ForUser(request)
	}
	if !s.IsStale() {
		return nil
	}
	return new(s)
}

// answerDelayed is Answer while something is delayed. A request that leaves the loop is judged on
// its worker.
func (f *front) answerDelayed(c *wire.Conn, out []byte, h *protocol.RequestHeader, payload, body []byte) (_ []byte, hangup bool) {
	lo := wire.LoopOf(c)
	sc := lo.State().(*scratch)
	var stale *protocol.Staleness
	if h.Op.Operation().Cost == protocol.CostEstimated && len(body) <= maxLoopFrame {
		sc.conn = c
		if m, err := sc.decode(h.Op, payload); err == nil { // otherwise the response is the error
			stale = sc.delays.judge(sc.queryOf(m))
		}
	}
	// A gateway passes the responses of a bundle on as they are, also to clients without the
	// feature.
	if stale != nil && lo.Skip() {
		return out, false
	}
	start := len(out)
	out, hangup = f.respond(c, out, h, payload, body)
	return protocol.MarkReply(out, start, stale), hangup
}

// queryOf returns the query that a decoded request runs. That of an execution is the prepared
// query, with the changes that decide which data it reads.
func (s *scratch) queryOf(m protocol.Message) protocol.Message {
	switch m := m.(type) {
	case *protocol.Execute:
		switch q := s.executed.Prepared().(type) {
		case *protocol.Snapshot:
			changed := *q
			changed.Ranking, changed.Timestamp = m.Ranking(q.Ranking), m.When(q.Timestamp)
			return &changed
		case *protocol.SelectSnapshot:
			changed := *q
			changed.Ranking, changed.Timestamp = m.Ranking(q.Ranking), m.When(q.Timestamp)
			return &changed
		default:
			return q
		}
	case *protocol.ExecuteScreen:
		if s.executed.screen != nil {
			return &protocol.Backtest{Screen: override.Screen(*s.executed.screen.Screen(), &m.ScreenChange), Dates: m.Dates}
		}
	}
	return m
}
