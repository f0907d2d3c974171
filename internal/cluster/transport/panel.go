package transport

import (
	"context"
	"errors"
	"fmt"
	"io"
	"math"
	"os"
	"slices"
	"time"

	"github.com/kamaitachi/kamaitachi/internal/query/operation"
	"github.com/kamaitachi/kamaitachi/protocol"
)

// panelStream is a PANEL on a connection of its own, which the caller's goroutine reads. So TCP
// slows the node down to the caller's pace, and closing the connection cancels the panel.
type panelStream struct {
	c     *Client
	query *protocol.Panel
	batch *protocol.PanelBatch

	conn *conn  // only its socket and limits are used; nil = none
	body []byte // of the last frame
}

// minPanelSilence is three heartbeats. Timeouts.Request bounds a node's silence, down to this.
const minPanelSilence = 3 * time.Second

// panel is Do for a PANEL. It is routed and retried like any read until its first batch, and never
// afterwards. An error of o.Each is returned as it is.
func (c *Client) panel(ctx context.Context, o operation.Call, how CallOptions) error {
	if o.Each == nil {
		err := protocol.Errorf(protocol.CodeUnsupported, "a panel cannot be passed on as a single response")
		return &Error{Op: o.Op, Stage: StageCheck, Err: err, Unsent: true}
	}
	p := &panelStream{c: c, query: o.Request.(*protocol.Panel), batch: o.Response.(*protocol.PanelBatch)}
	defer p.close()
	if _, err := c.do(ctx, &request{op: protocol.OpPanel, in: p.query, how: how, panel: p}); err != nil {
		return err
	}
	for {
		more := p.batch.More
		if err := o.Each(); err != nil || !more {
			return err
		}
		if fault := p.next(ctx); fault != nil {
			return fault
		}
	}
}

func (p *panelStream) close() {
	if p.conn != nil {
		p.conn.fail(context.Canceled)
		p.conn = nil
	}
}

// open is Client.exchange for a PANEL: it sends one to the node of an attempt, and reads the first
// batch.
func (p *panelStream) open(ctx context.Context, call *call, past *history) *Error {
	p.close()
	conn, err := past.node.dial(ctx)
	if err != nil {
		return past.fault(call, StageDial, fmt.Errorf("%w: %w", ErrUnreachable, err), true)
	}
	p.conn = conn
	if !p.c.spawn(func() {
		select {
		case <-ctx.Done():
			conn.fail(ctx.Err())
		case <-p.c.closing:
			conn.fail(ErrClosed)
		case <-conn.lost:
		}
	}) {
		return past.fault(call, StageCheck, ErrClosed, true)
	}
	h := protocol.RequestHeader{ID: helloID + 1, Op: protocol.OpPanel, Flags: call.flags, Trace: call.trace, MinIndex: call.index}
	if _, limited := ctx.Deadline(); limited {
		h.Deadline, _ = call.remaining(time.Now())
	}
	if call.user != "" && (conn.audits || call.user == operation.ForwardedUser) && len(call.user) <= protocol.MaxUser {
		h.Flags, h.User = h.Flags|protocol.FlagUser, []byte(call.user)
	}
	fault := p.send(ctx, &h)
	if fault == nil {
		fault = p.next(ctx)
	}
	call.header.Applied = p.batch.Applied
	return fault
}

// send writes the request, with the rows of a join in as many frames as the node's limit requires.
func (p *panelStream) send(ctx context.Context, h *protocol.RequestHeader) *Error {
	const perRow, perFrame = 14, 16 // the most that msgpack adds to a key for its row, and to the lists
	q, subjects, times := *p.query, p.query.RowSubjects, p.query.RowTimes
	if len(subjects) != len(times) {
		return p.fault(StageCheck, protocol.Errorf(protocol.CodeBadRequest, "rows: %d subjects, but %d times", len(subjects), len(times)))
	}
	q.RowSubjects, q.RowTimes, q.TotalRows = nil, nil, len(subjects)
	frame := q.AppendTo(protocol.BeginRequest(nil, h))
	for room := p.conn.maxRequest - len(frame) - perFrame; ; {
		rows := 0
		for size := 0; rows < len(subjects); rows++ {
			if size += len(subjects[rows]) + perRow; size > room && rows > 0 {
				break
			}
		}
		q.RowSubjects, q.RowTimes, subjects, times = subjects[:rows], times[:rows], subjects[rows:], times[rows:]
		frame = protocol.FinishFrame(q.AppendTo(protocol.BeginRequest(frame[:0], h)), 0)
		if size := len(frame) - protocol.FramePrefix; size > p.conn.maxRequest {
			return p.fault(StageCheck, tooLarge(size, p.conn.maxRequest))
		}
		p.extend()
		if _, err := p.conn.nc.Write(frame); err != nil {
			return p.broken(ctx, StageWrite, err)
		}
		if len(subjects) == 0 {
			return nil
		}
	}
}

// extend gives the node time for its next sign of life.
func (p *panelStream) extend() {
	if limit := p.c.o.Timeouts.Request; limit > 0 {
		_ = p.conn.nc.SetDeadline(time.Now().Add(max(limit, minPanelSilence))) // fails like the read or write
	}
}

// Read reads from the node, unless it is silent for too long.
func (p *panelStream) Read(b []byte) (int, error) {
	p.extend()
	return p.conn.nc.Read(b)
}

// next reads the next batch that is not a heartbeat.
func (p *panelStream) next(ctx context.Context) *Error {
	for ctx.Err() == nil {
		var prefix [protocol.FramePrefix]byte
		if _, err := io.ReadFull(p, prefix[:]); err != nil {
			return p.broken(ctx, StageRead, err)
		}
		size, err := protocol.FrameSize(prefix[:], math.MaxInt32)
		if err != nil {
			return p.fault(StageRead, malformed(err))
		}
		if size > p.conn.maxReply {
			return p.fault(StageRead, p.conn.errMaxReply(size))
		}
		p.body = slices.Grow(p.body[:0], size)[:size]
		if _, err := io.ReadFull(p, p.body); err != nil {
			return p.broken(ctx, StageRead, err)
		}
		h, payload, err := protocol.DecodeReply(p.body)
		if err == nil && h.Code != protocol.CodeOK {
			return p.fault(StageNode, serverError(h.Code, payload))
		}
		if err == nil {
			err = p.batch.Decode(payload)
		}
		if err != nil {
			return p.fault(StageRead, malformed(err))
		}
		if p.batch.Applied = h.Applied; !p.batch.More || p.batch.Total > 0 || len(p.batch.Subjects) > 0 {
			return nil
		}
	}
	return p.fault(StageRead, ctx.Err())
}

func (p *panelStream) fault(stage Stage, err error) *Error {
	return &Error{Op: protocol.OpPanel, Addr: p.conn.addr, Stage: stage, Err: err, Unsent: stage == StageCheck}
}

// broken explains an error of the socket.
func (p *panelStream) broken(ctx context.Context, stage Stage, err error) *Error {
	switch {
	case ctx.Err() != nil:
		err = ctx.Err()
	case closed(p.c.closing):
		err = ErrClosed
	case errors.Is(err, os.ErrDeadlineExceeded):
		err = lostError(errNoHeartbeat)
	case errors.Is(err, io.EOF): // a caller must not take it for the end of the rows
		err = lostError(errors.New("the node closed the connection before the last batch"))
	default:
		err = lostError(err)
	}
	return p.fault(stage, err)
}
