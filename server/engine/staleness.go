package engine

import (
	"encoding/binary"
	"time"

	"github.com/kamaitachi/kamaitachi/internal/query/feedstate"
	"github.com/kamaitachi/kamaitachi/protocol"
)

// SetStaleness tells the engine how to learn that its node is behind, for notices and watches. It
// is for the node, and must precede all queries.
func (e *Engine) SetStaleness(of func(now time.Time) protocol.Staleness) { e.staleness = of }

func (e *Engine) nodeStaleness() protocol.Staleness {
	if e.staleness == nil {
		return protocol.Staleness{}
	}
	return e.staleness(time.Now())
}

// stalenessOf judges a watch of the named tables. A node that is behind cannot judge their feeds.
func (e *Engine) stalenessOf(tables []string) protocol.Staleness {
	feeds := e.root.Load().Feeds()
	node := e.nodeStaleness()
	if !node.IsStale() {
		return feedstate.Staleness(feeds, tables, e.now())
	}
	if earlier := feedstate.Staleness(feeds, tables, node.Since); earlier.IsStale() {
		node.Since = min(node.Since, earlier.Since)
	}
	return node
}

// AppendClockState appends all that the clock decides about the result of a screen at the returned
// index. ok is false while the node is behind. It is for the node's reply cache.
func (e *Engine) AppendClockState(dst []byte) (_ []byte, applied uint64, ok bool) {
	rt, now := e.root.Load(), e.now()
	dst = binary.AppendUvarint(dst, rt.Epoch()) // a repair or new settings can change results at one index
	dst = binary.AppendVarint(dst, protocol.DayStart(now))
	for _, day := range rt.Catalog().ZoneDays(now) {
		dst = binary.AppendVarint(dst, day)
	}
	return feedstate.AppendProblems(dst, rt.Feeds(), now), rt.Applied(), !e.nodeStaleness().IsStale()
}

// outset is the moment at which a query began, by which its notices judge its root. Neither the
// heartbeats that arrive during a long query nor a recovery of the node change that root.
type outset struct {
	now  int64 // 0 = not noted
	node protocol.Staleness
}

// note records the present moment, unless an earlier part of the query has recorded its own.
func (o *outset) note(e *Engine) {
	if o.now == 0 {
		*o = outset{now: e.now(), node: e.nodeStaleness()}
	}
}
