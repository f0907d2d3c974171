package bench

import (
	"fmt"
	"net"

	"github.com/kamaitachi/kamaitachi/bench/internal/native"
	"github.com/kamaitachi/kamaitachi/protocol"
)

// preparedLists is the number of lists of 50 subjects that each connection prepares. No two
// connections have the same lists.
const preparedLists = 16

// Prepared returns a function that makes dialects of prepared queries: each connection prepares
// rankings of random lists when it connects, and then sends handles with changes. The scenario of
// the load must be PreparedRanking.
func Prepared(m *Market, d *Deck) func() Dialect {
	return func() Dialect { return &preparedDialect{lists: newMaker(RankingOfMany, m, 0, d)} }
}

// preparedDialect is the dialect of the native protocol with prepared queries.
type preparedDialect struct {
	kamaDialect
	lists   *maker
	handles []uint64
}

func (p *preparedDialect) Greet(c net.Conn) error {
	if err := p.kamaDialect.Greet(c); err != nil {
		return err
	}
	for range preparedLists {
		q := p.lists.next()
		frame := protocol.BeginRequest(nil, &protocol.RequestHeader{ID: 1, Op: protocol.OpPrepare})
		prepare := protocol.Prepare{Op: q.Op, Query: q.message().AppendTo(nil)}
		payload, err := native.Exchange(c, protocol.FinishFrame(prepare.AppendTo(frame), 0))
		if err != nil {
			return fmt.Errorf("prepare: %w", err)
		}
		var h protocol.Handle
		if err := h.Decode(payload); err != nil {
			return fmt.Errorf("prepare: %w", err)
		}
		p.handles = append(p.handles, h.Number)
	}
	return nil
}

func (p *preparedDialect) AppendRequest(dst []byte, id uint64, q *Query) []byte {
	start := len(dst)
	dst = protocol.BeginRequest(dst, &protocol.RequestHeader{ID: native.FirstID + id, Op: protocol.OpExecute})
	e := protocol.Execute{Handle: p.handles[q.List%len(p.handles)], Change: q.Change}
	return protocol.FinishFrame(e.AppendTo(dst), start)
}

// Bounds of the changes of an execution.
const (
	preparedOffsets = 20
	preparedLimits  = 20
	leastPrepared   = 11 // rows asked for; 20 and a half on average
)

// prepared makes an execution from a number that was not dealt before. It differs from all others
// in list, page, field or order, as far as there are enough combinations. Nodes do not cache
// replies to executions, so that repetitions would not be faster.
func (m *maker) prepared(q *Query) {
	fields := uint64(len(m.ids))
	number := digits(m.deck.deal(preparedLists * preparedOffsets * preparedLimits * 2 * fields))
	q.List = number.below(preparedLists)
	q.Change = protocol.Change{
		Offset: protocol.Some(number.below(preparedOffsets)),
		Limit:  protocol.Some(leastPrepared + number.below(preparedLimits)),
		Order:  protocol.Some(protocol.Order(number.below(2))),
		Field:  protocol.Some(m.market.IDs[number.below(len(m.ids))]),
	}
}
