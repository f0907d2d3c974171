package server

import (
	"context"

	"github.com/kamaitachi/kamaitachi/internal/cluster/wire"
	"github.com/kamaitachi/kamaitachi/internal/query/operation"
	"github.com/kamaitachi/kamaitachi/protocol"
	"github.com/kamaitachi/kamaitachi/server/engine"
)

// held is what a connection has prepared under a handle: a query or a screen.
type held struct {
	query  *engine.Prepared
	screen *engine.PreparedScreen
}

// Prepared returns it as it was prepared, for the lines of requests in the log.
func (h held) Prepared() protocol.Message {
	switch {
	case h.query != nil:
		return h.query.Query()
	case h.screen != nil:
		return h.screen.Screen()
	}
	return nil
}

// prepared is the prepared queries of one connection.
type prepared = wire.Prepared[held]

// preparedOf returns the prepared queries of a connection.
func preparedOf(c *wire.Conn) *prepared { return c.State().(*prepared) }

func (s *scratch) openPrepare(m protocol.Message) (err error) {
	s.preparing, err = m.(*protocol.Prepare).Open()
	return err
}

func (s *scratch) openExecute(m protocol.Message) error {
	s.executed, _ = preparedOf(s.conn).Find(m.(*protocol.Execute).Handle)
	return nil
}

func (s *scratch) openExecuteScreen(m protocol.Message) error {
	s.executed, _ = preparedOf(s.conn).Find(m.(*protocol.ExecuteScreen).Handle)
	return nil
}

func costPrepare(e nodeEngine, sc *scratch, _ protocol.Message) int {
	if q, ok := sc.preparing.(protocol.Query); ok {
		return baseCost + costOf(e, q, &noChange)
	}
	return forWorkers // its columns are not cached yet
}

func costExecute(e nodeEngine, sc *scratch, m protocol.Message) int {
	if sc.executed.query == nil {
		return baseCost
	}
	return costOf(e, sc.executed.query.Query(), &m.(*protocol.Execute).Change)
}

func costExecuteScreen(e nodeEngine, sc *scratch, m protocol.Message) int {
	c := &m.(*protocol.ExecuteScreen).ScreenChange
	switch {
	case sc.executed.screen == nil:
		return baseCost
	case len(c.Dates) > 0:
		return forWorkers
	}
	q := sc.executed.screen.Screen()
	return costOfScreen(e, q, c.Limit.Or(q.Limit))
}

func answerPrepare(ctx context.Context, _ *Node, sc *scratch, m protocol.Message) (protocol.Message, uint64, error) {
	if err := preparedOf(sc.conn).Room(0); err != nil { // before it is computed
		return nil, 0, err
	}
	var h held
	var err error
	size, applied := len(m.(*protocol.Prepare).Query), &sc.result.Applied
	if q, ok := sc.preparing.(*protocol.Screen); ok {
		if h.screen, err = sc.reader.PrepareScreen(ctx, q, &sc.screened); err == nil {
			size, applied = size+h.screen.Size(), &sc.screened.Applied
		}
	} else {
		h.query = new(engine.Prepared)
		if _, err = sc.reader.Call(ctx, operation.Call{Op: protocol.OpPrepare, Request: sc.preparing, Response: &sc.result, Prepared: h.query}); err == nil {
			size += h.query.Size()
		}
	}
	if err != nil {
		return nil, 0, err
	}
	sc.handle.Number, _, err = preparedOf(sc.conn).Hold(h, size)
	return &sc.handle, *applied, err
}

func answerExecute(ctx context.Context, _ *Node, sc *scratch, m protocol.Message) (protocol.Message, uint64, error) {
	e := m.(*protocol.Execute)
	switch {
	case sc.executed.screen != nil:
		return nil, 0, protocol.Errorf(protocol.CodeBadRequest, "handle %d belongs to a screen: run it with EXECUTE_SCREEN", e.Handle)
	case sc.executed.query == nil:
		return nil, 0, wire.UnknownHandle(e.Handle)
	}
	applied, err := sc.reader.Call(ctx, operation.Call{Op: protocol.OpExecute, Request: e, Response: sc.encodeOnly(), Prepared: sc.executed.query})
	return &sc.result, applied, err
}

// answerExecuteScreen leaves the replies of several dates as answerBacktest does.
func answerExecuteScreen(ctx context.Context, _ *Node, sc *scratch, m protocol.Message) (protocol.Message, uint64, error) {
	e := m.(*protocol.ExecuteScreen)
	switch {
	case sc.executed.query != nil:
		return nil, 0, protocol.Errorf(protocol.CodeBadRequest, "handle %d belongs to a %s: run it "+
			"with EXECUTE", e.Handle, sc.executed.query.Query().Op())
	case sc.executed.screen == nil:
		return nil, 0, wire.UnknownHandle(e.Handle)
	}
	c := e.ScreenChange
	each := sc.eachDate(&c.Dates)
	err := sc.reader.ExecuteScreen(ctx, sc.executed.screen, &c, &sc.screened, each)
	return &sc.screened, sc.screened.Applied, err
}

func answerForget(_ context.Context, n *Node, sc *scratch, m protocol.Message) (protocol.Message, uint64, error) {
	preparedOf(sc.conn).Forget(m.(*protocol.Handle).Number)
	return &sc.empty, n.engine.Applied(), nil
}
