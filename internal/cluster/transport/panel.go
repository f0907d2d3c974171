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

// panelStream runs a PANEL request, whose response is a stream of batches. It has its own
// connection, which the caller's goroutine reads. TCP flow control therefore slows the node to the
// caller's pace, and closing the connection cancels the request.
type panelStream struct {
	client *Client
	query  *protocol.Panel
	batch  *protocol.PanelBatch

	// conn is nil while no connection is open. Only its socket and limits are used, not its reader
	// or writer.
	conn *conn
	// body holds the body of the last frame that was read.
	body []byte
}

// minPanelSilence is three heartbeat intervals. A node may be silent for Timeouts.Request, but at
// least this long.
const minPanelSilence = 3 * time.Second

// panel implements Do for a PANEL. The request is routed and retried like any read until its first
// batch arrives, and is never retried afterwards. An error from o.Each is returned unwrapped.
func (c *Client) panel(ctx context.Context, o operation.Call, opts CallOptions) error {
	if o.Each == nil {
		err := protocol.Errorf(protocol.CodeUnsupported, "a panel cannot be passed on as a single response")
		return &Error{Op: o.Op, Stage: StageCheck, Err: err, Unsent: true}
	}
	p := &panelStream{client: c, query: o.Request.(*protocol.Panel), batch: o.Response.(*protocol.PanelBatch)}
	defer p.close()
	if _, err := c.do(ctx, &request{op: protocol.OpPanel, in: p.query, opts: opts, panel: p}); err != nil {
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

// open implements Client.exchange for a PANEL. It connects to the attempt's node, sends the
// request, and reads the first batch.
func (p *panelStream) open(ctx context.Context, call *call, history *attemptHistory) *Error {
	p.close()
	conn, err := history.node.dial(ctx)
	if err != nil {
		return history.fault(call, StageDial, fmt.Errorf("%w: %w", ErrUnreachable, err), certainlyUnsent)
	}
	p.conn = conn
	// Closing the connection is what interrupts a blocked read or write.
	started := p.client.spawn(func() {
		select {
		case <-ctx.Done():
			conn.fail(ctx.Err())
		case <-p.client.closing:
			conn.fail(ErrClosed)
		case <-conn.lost:
		}
	})
	if !started {
		return history.fault(call, StageCheck, ErrClosed, certainlyUnsent)
	}
	h := protocol.RequestHeader{ID: helloID + 1, Op: protocol.OpPanel, Flags: call.flags, Trace: call.trace, MinIndex: call.minIndex}
	if _, limited := ctx.Deadline(); limited {
		h.Deadline, _ = call.remaining(time.Now())
	}
	if call.user != "" && (conn.audits || call.user == operation.ForwardedUser) && len(call.user) <= protocol.MaxUser {
		h.Flags |= protocol.FlagUser
		h.User = []byte(call.user)
	}
	fault := p.send(ctx, &h)
	if fault == nil {
		fault = p.next(ctx)
	}
	call.header = protocol.ReplyHeader{Applied: p.batch.Applied}
	if p.batch.Stale.IsStale() {
		call.header.Stale = new(p.batch.Stale)
	}
	return fault
}

// send writes the request. A join lists its rows as pairs of a subject and a time, and these rows
// are split over as many frames as the node's size limit requires.
func (p *panelStream) send(ctx context.Context, h *protocol.RequestHeader) *Error {
	// These are upper bounds, in bytes, of what msgpack adds to a subject's key for each row, and
	// to each frame for the headers of the two lists.
	const perRow, perFrame = 14, 16
	q := *p.query
	subjects, times := q.RowSubjects, q.RowTimes
	if len(subjects) != len(times) {
		err := protocol.Errorf(protocol.CodeBadRequest, "rows: %d subjects, but %d times", len(subjects), len(times))
		return p.fault(StageCheck, err)
	}
	// Encode the request without rows to learn how much room a frame has for them.
	q.RowSubjects, q.RowTimes = nil, nil
	q.TotalRows = len(subjects)
	frame := q.AppendTo(protocol.BeginRequest(nil, h))
	room := p.conn.maxRequest - len(frame) - perFrame
	for {
		rows := 0
		for size := 0; rows < len(subjects); rows++ {
			size += len(subjects[rows]) + perRow
			if size > room && rows > 0 {
				break
			}
		}
		q.RowSubjects, q.RowTimes = subjects[:rows], times[:rows]
		subjects, times = subjects[rows:], times[rows:]
		frame = protocol.FinishFrame(q.AppendTo(protocol.BeginRequest(frame[:0], h)), 0)
		if size := len(frame) - protocol.FramePrefix; size > p.conn.maxRequest {
			return p.fault(StageCheck, tooLarge(size, p.conn.maxRequest))
		}
		p.extendDeadline()
		if _, err := p.conn.nc.Write(frame); err != nil {
			return p.socketError(ctx, StageWrite, err)
		}
		if len(subjects) == 0 {
			return nil
		}
	}
}

// extendDeadline restarts the time for which the node may be silent.
func (p *panelStream) extendDeadline() {
	if limit := p.client.opts.Timeouts.Request; limit > 0 {
		// If this fails, the next read or write fails too and reports the error.
		_ = p.conn.nc.SetDeadline(time.Now().Add(max(limit, minPanelSilence)))
	}
}

// Read implements io.Reader on the socket. It fails if the node is silent for too long.
func (p *panelStream) Read(b []byte) (int, error) {
	p.extendDeadline()
	return p.conn.nc.Read(b)
}

// next reads the next batch that is not a heartbeat.
func (p *panelStream) next(ctx context.Context) *Error {
	for ctx.Err() == nil {
		var prefix [protocol.FramePrefix]byte
		if _, err := io.ReadFull(p, prefix[:]); err != nil {
			return p.socketError(ctx, StageRead, err)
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
			return p.socketError(ctx, StageRead, err)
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
		p.batch.Applied = h.Applied
		operation.SetStale(p.batch, h.Stale)
		isHeartbeat := p.batch.More && p.batch.Total <= 0 && len(p.batch.Subjects) == 0
		if !isHeartbeat {
			return nil
		}
	}
	return p.fault(StageRead, ctx.Err())
}

func (p *panelStream) fault(stage Stage, err error) *Error {
	return &Error{Op: protocol.OpPanel, Addr: p.conn.addr, Stage: stage, Err: err, Unsent: stage == StageCheck}
}

// socketError translates an error of the socket into its cause, such as a canceled context or a
// missed heartbeat.
func (p *panelStream) socketError(ctx context.Context, stage Stage, err error) *Error {
	switch {
	case ctx.Err() != nil:
		err = ctx.Err()
	case isClosed(p.client.closing):
		err = ErrClosed
	case errors.Is(err, os.ErrDeadlineExceeded):
		err = lostError(errNoHeartbeat)
	case errors.Is(err, io.EOF): // A caller must not mistake this error for the end of the rows.
		err = lostError(errors.New("the node closed the connection before the last batch"))
	default:
		err = lostError(err)
	}
	return p.fault(stage, err)
}
