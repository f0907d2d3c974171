package gateway

import (
	"bytes"
	"context"
	"errors"

	"github.com/kamaitachi/kamaitachi/internal/cluster/transport"
	"github.com/kamaitachi/kamaitachi/internal/cluster/wire"
	"github.com/kamaitachi/kamaitachi/internal/net/bufpool"
	"github.com/kamaitachi/kamaitachi/internal/query/operation"
	"github.com/kamaitachi/kamaitachi/internal/query/running"
	"github.com/kamaitachi/kamaitachi/internal/security/auth"
	"github.com/kamaitachi/kamaitachi/protocol"
)

// slowCall is a request of a client that has a goroutine of its own.
type slowCall struct {
	conn    *wire.Conn
	token   wire.Token
	h       protocol.RequestHeader
	payload []byte // its own
	began   int64
}

// Request implements wire.Keeper.
func (s *slowCall) Request() (protocol.RequestHeader, []byte) { return s.h, s.payload }

// Gone reports whether the client no longer waits for the response.
func (s *slowCall) Gone() bool { return s.conn.Abandoned(s.h.ID) }

// slowAnswer answers a slow call by itself.
type slowAnswer func(*front, context.Context, *slowCall) (protocol.Message, error)

// slowPath answers an admitted request in a goroutine of its own; answer nil = a node answers it.
func (f *front) slowPath(conn *wire.Conn, token wire.Token, h *protocol.RequestHeader, payload []byte, answer slowAnswer) {
	c := &slowCall{conn: conn, token: token, h: *h, payload: bytes.Clone(payload), began: conn.Loop().Began}
	c.h.Trace, c.token.Of = bytes.Clone(h.Trace), c
	f.slow.Go(func() {
		defer c.token.Release()
		defer func() {
			if p := recover(); p != nil {
				f.Rescue(conn, &c.token, &c.h, p)
			}
		}()
		ctx, cancel := f.Deadline(conn, &c.h, c.began)
		defer cancel()
		if operation.Reads(c.h.Op) {
			q := running.Begin(ctx, running.Origin{Peer: c})
			defer q.End()
			ctx = q
		}
		if answer == nil {
			f.forward(ctx, c)
			return
		}
		m, err := answer(f, ctx, c)
		if err == nil {
			m, err = c.h.Op.Downgrade(m, wire.FeaturesOf(conn))
		}
		if err != nil {
			f.refuse(c, err)
			return
		}
		out, _ := f.AppendReply(nil, f.Shared(), c.h.ID, f.Applied(), m)
		f.Deliver(conn, &c.token, c.h.ID, out, false)
	})
}

// refuse delivers an error.
func (f *front) refuse(c *slowCall, err error) {
	e := native(err)
	f.Deliver(c.conn, &c.token, c.h.ID, f.AppendError(nil, f.Shared(), c.h.ID, e), e.Code == protocol.CodeProtocol)
}

// forward passes a request to a node and its reply back.
func (f *front) forward(ctx context.Context, c *slowCall) {
	nodes, err := f.g.link.get()
	var r transport.RawReply
	sent := 0
	pass := func(applied uint64, payload []byte) error { // a reply that others follow
		payload, err := downgrade(c.conn, c.h.Op, protocol.CodeOK, payload)
		if err != nil {
			return err
		}
		h := protocol.ReplyHeader{ID: c.h.ID, Applied: applied, Stale: wire.StaleFor(c.conn, r.Stale)}
		return f.Part(c.conn, &h, &sent, func(dst []byte) []byte { return append(dst, payload...) })
	}
	if err == nil {
		raw := &transport.RawRequest{Op: c.h.Op, Flags: c.h.Flags, MinIndex: c.h.MinIndex, Trace: c.h.Trace, User: userOf(c.conn), Payload: c.payload}
		if c.h.Op == protocol.OpExecuteScreen {
			err = executeScreen(ctx, c, raw, &r, pass)
		} else {
			err = nodes.ForwardMany(ctx, raw, &r, pass)
		}
	}
	if err == nil && r.Code == protocol.CodeNotMaster {
		err = errNoMaster
	}
	if err != nil {
		f.refuse(c, err)
		return
	}
	defer bufpool.Put(r.Payload)
	payload := r.Payload
	if auth.Hides(c.h.Op) && r.Code == protocol.CodeOK {
		payload, err = f.hide(ctx, c, payload)
	}
	if err == nil {
		payload, err = downgrade(c.conn, c.h.Op, r.Code, payload)
	}
	if err != nil {
		f.refuse(c, err)
		return
	}
	h := protocol.ReplyHeader{ID: c.h.ID, Code: r.Code, Applied: r.Applied, Stale: wire.StaleFor(c.conn, r.Stale)}
	if f.Pass(c.conn, wire.Passed{Token: &c.token, Header: h, Payload: payload}) {
		c.conn.Wake()
	}
}

// executeScreen passes on an execution of a screen that the connection has prepared.
func executeScreen(ctx context.Context, c *slowCall, raw *transport.RawRequest, r *transport.RawReply, pass func(uint64, []byte) error) error {
	var e protocol.ExecuteScreen
	if err := e.Decode(c.payload); err != nil {
		return err
	}
	p, known := preparedOf(c.conn).Find(e.Handle)
	if !known {
		return wire.UnknownHandle(e.Handle)
	}
	return p.ForwardScreen(ctx, raw, &e.ScreenChange, r, pass)
}

// slowAnswers are for the operations that the gateway answers itself.
var slowAnswers = [protocol.MaxOp + 1]slowAnswer{
	protocol.OpPrepare:       (*front).prepare,
	protocol.OpStats:         (*front).stats,
	protocol.OpRequests:      (*front).requests,
	protocol.OpQueries:       (*front).longQueries,
	protocol.OpCancel:        (*front).longQueries,
	protocol.OpResetCounters: (*front).resetCounters,
}

// prepare prepares a query at the node to which it belongs, and keeps it behind a handle of the
// connection. Other nodes prepare it when it is first executed there.
func (f *front) prepare(ctx context.Context, c *slowCall) (protocol.Message, error) {
	var m protocol.Prepare
	if err := m.Decode(c.payload); err != nil {
		return nil, err
	}
	query, err := m.Open()
	if err != nil {
		return nil, err
	}
	mine, size := preparedOf(c.conn), len(c.payload)+preparedBytes
	if err := mine.Room(size); err != nil {
		return nil, err
	}
	nodes, err := f.g.link.get()
	if err != nil {
		return nil, err
	}
	p, err := nodes.Prepare(ctx, query, optionsOf(c.conn, &c.h))
	if err != nil {
		return nil, err
	}
	handle, held, err := mine.Hold(p, size)
	if !held {
		return &protocol.Handle{Number: handle}, errors.Join(err, p.Close())
	}
	return &protocol.Handle{Number: handle}, nil
}

// stats are the cluster's figures.
func (f *front) stats(ctx context.Context, c *slowCall) (protocol.Message, error) {
	var none protocol.Empty
	if err := none.Decode(c.payload); err != nil {
		return nil, err
	}
	s, err := f.g.Stats(ctx)
	figures := protocol.StatList(s.Figures)
	return &figures, err
}

// requests are those that the gateway and its nodes have noted.
func (f *front) requests(ctx context.Context, c *slowCall) (protocol.Message, error) {
	var none protocol.Empty
	if err := none.Decode(c.payload); err != nil {
		return nil, err
	}
	var l protocol.RequestList
	return &l, f.g.Requests(ctx, &l)
}

func (f *front) resetCounters(ctx context.Context, c *slowCall) (protocol.Message, error) {
	var none protocol.Empty
	if err := none.Decode(c.payload); err != nil {
		return nil, err
	}
	return none, f.g.ResetCache(ctx)
}
