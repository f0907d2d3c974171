package wire

import (
	"bytes"
	"context"
	"errors"
	"sync"
	"time"

	"github.com/kamaitachi/kamaitachi/internal/query/operation"
	"github.com/kamaitachi/kamaitachi/internal/security/auth"
	"github.com/kamaitachi/kamaitachi/protocol"
)

// The listener runs each PANEL on a goroutine, the same way for a node and a gateway: it collects
// the rows of a join, has the service compute the batches, and sends each one when the client has
// room for it (panelsender.go).

const (
	// maxPanels bounds the panels of a listener. It is below the default of max_long_queries, so
	// that clients who stop reading leave room for other queries.
	maxPanels = 32
	// maxPanelRequest bounds the frames of one request together, in bytes.
	maxPanelRequest = 64 << 20
)

// panelService is a Service that computes panels. ServePanel is not called on an event loop. It
// sets call.Each to call send, which waits for the client until its context ends.
type panelService interface {
	ServePanel(ctx context.Context, c *Conn, h *protocol.RequestHeader, call operation.Call, send func(context.Context) error) error
	// Unrestricted returns the reader that finds the subjects which a restricted user may see.
	Unrestricted() auth.Source
}

// panels has the panels that are in progress.
type panels struct {
	running sync.WaitGroup

	mu sync.Mutex
	by map[panelKey]*panel
}

type panelKey struct {
	c  *Conn
	id uint64
}

// panel is one request.
type panel struct {
	l       *Listener
	c       *Conn
	h       protocol.RequestHeader
	payload []byte        // of its first frame
	arrived chan struct{} // of capacity 1: there are further frames

	// panels.mu guards these while the panel is registered.
	token   Token
	further [][]byte // payloads that are not decoded yet
	size    int      // of all payloads
	frames  int      // after the first
}

// Request implements Keeper.
func (p *panel) Request() (protocol.RequestHeader, []byte) { return p.h, p.payload }

// panel begins a panel, or passes it a further frame, on the connection's loop.
func (l *Listener) panel(c *Conn, h *protocol.RequestHeader, payload []byte) error {
	service, ok := l.service.(panelService)
	if !ok {
		return operation.Unsupported(h.Op)
	}
	l.panels.mu.Lock()
	defer l.panels.mu.Unlock()
	p := l.panels.by[panelKey{c, h.ID}]
	switch {
	case h.Flags&protocol.FlagJSON != 0:
		return errJSON
	case p == nil && len(l.panels.by) >= maxPanels:
		err := protocol.Errorf(protocol.CodeOverloaded, "%d panels are in progress on this %s; try again later", maxPanels, l.o.Who)
		err.Detail = time.Second.String()
		return err
	case p != nil:
		if err := p.checkSize(len(payload)); err != nil {
			return err
		}
	}
	token, err := l.Admit(c, len(payload))
	if err != nil {
		return err
	}
	if p != nil {
		p.frames++
		p.token.Join(&token.Token)
		p.further, p.size = append(p.further, bytes.Clone(payload)), p.size+len(payload)
		select {
		case p.arrived <- struct{}{}:
		default:
		}
		return nil
	}
	p = &panel{l: l, c: c, h: *h, payload: bytes.Clone(payload), arrived: make(chan struct{}, 1), token: token, size: len(payload)}
	p.h.Trace, p.h.User, p.token.Of = bytes.Clone(h.Trace), bytes.Clone(h.User), p
	if l.panels.by == nil {
		l.panels.by = map[panelKey]*panel{}
	}
	l.panels.by[panelKey{c, h.ID}] = p
	l.panels.running.Go(func() { p.run(service) })
	return nil
}

// checkSize rejects a further frame with which the join alone would exceed a limit of requests in
// flight. That is no overload: a retry would fail too.
func (p *panel) checkSize(frame int) error {
	limits, who := &p.l.limits, p.l.o.Who
	switch size, frames := p.size+frame, min(limits.MaxInFlight, limits.MaxInFlightTotal); {
	case size > maxPanelRequest:
		return protocol.Errorf(protocol.CodeTooLarge, "the join is too large: its rows exceed %d bytes; split it", maxPanelRequest)
	case size > limits.MaxInFlightBytes:
		return protocol.Errorf(protocol.CodeTooLarge, "the join is too large: its rows exceed the %d bytes that this %s has for requests; "+
			"split it, or raise [memory] limit or [limits] max_in_flight_bytes", limits.MaxInFlightBytes, who)
	case p.frames+1 >= frames:
		return protocol.Errorf(protocol.CodeTooLarge, "the join is too large: its rows take more than the %d frames that this %s accepts at once; "+
			"split it, or raise [limits] max_request", frames, who)
	}
	return nil
}

// run serves the request, and ends it with its last batch or an error.
func (p *panel) run(service panelService) {
	l := p.l
	p.c.BeginStream()
	defer p.c.EndStream()
	defer func() {
		if v := recover(); v != nil {
			l.Rescue(p.c, &p.token, &p.h, v)
		}
	}()
	last, err := p.stream(service)
	if err != nil {
		last = l.AppendError(nil, &l.shared, p.h.ID, err)
	}
	l.Deliver(p.c, &p.token, p.h.ID, last, err != nil && endsConnection(err))
	if l.Draining() {
		go abortIfStuck(p.c)
	}
}

// stream sends all batches but the last one, whose frame it returns.
func (p *panel) stream(service panelService) (last []byte, err error) {
	defer func() {
		p.l.panels.mu.Lock()
		defer p.l.panels.mu.Unlock()
		delete(p.l.panels.by, panelKey{p.c, p.h.ID})
	}()
	ctx, stop := p.supervise()
	defer stop()
	var (
		q     protocol.Panel
		batch protocol.PanelBatch
	)
	if err = p.collect(ctx, &q); err == nil {
		call := operation.Call{Op: protocol.OpPanel, Request: &q, Response: &batch}
		user, _ := p.c.Identity().(*auth.User)
		filter := user.Filter(service.Unrestricted())
		err = service.ServePanel(ctx, p.c, &p.h, call, func(query context.Context) (err error) {
			// The filter's reads are queries of their own, and not a part of the panel.
			if err := filter.HideInBatch(ctx, &batch); err != nil {
				return err
			}
			if last, err = p.encode(query, &batch); err == nil && batch.More {
				p.send(last)
				last = nil
			}
			return err
		})
	}
	switch cause, known := errors.AsType[*protocol.Error](context.Cause(ctx)); {
	case err != nil && known:
		return nil, cause
	case err == nil && last == nil:
		return nil, protocol.Errorf(protocol.CodeInternal, "the panel ended before its last batch")
	}
	return last, err
}

// collect decodes the request, and adds the rows of its further frames.
func (p *panel) collect(ctx context.Context, q *protocol.Panel) error {
	if err := q.Decode(p.payload); err != nil || q.TotalRows == 0 {
		return err
	}
	if q.TotalRows > protocol.MaxPanelRows {
		return protocol.Errorf(protocol.CodeTooLarge, "rows: a join has at most %d, found %d; split it", protocol.MaxPanelRows, q.TotalRows)
	}
	patience := max(p.l.limits.FrameTimeout, defaultFrameTimeout)
	for len(q.RowSubjects) < q.TotalRows {
		select {
		case <-p.arrived:
		case <-ctx.Done():
			return ctx.Err()
		case <-time.After(patience):
			return protocol.Errorf(protocol.CodeBadRequest, "rows: %d of %d arrived, and no more within %s", len(q.RowSubjects), q.TotalRows, patience)
		}
		p.l.panels.mu.Lock()
		further := p.further
		p.further = nil
		p.l.panels.mu.Unlock()
		for _, payload := range further {
			var next protocol.Panel
			if err := next.Decode(payload); err != nil {
				return err
			}
			q.RowSubjects, q.RowTimes = append(q.RowSubjects, next.RowSubjects...), append(q.RowTimes, next.RowTimes...)
			if max(len(q.RowSubjects), len(q.RowTimes)) > q.TotalRows {
				return errTotalRows
			}
		}
	}
	if len(q.RowSubjects) != q.TotalRows {
		return errTotalRows
	}
	q.TotalRows = 0
	return nil
}

var errTotalRows = protocol.Errorf(protocol.CodeBadRequest, "rows: the join has more than total_rows")
