package transport

import (
	"bytes"
	"context"
	"fmt"
	"sync"

	"github.com/kamaitachi/kamaitachi/internal/query/operation"
	"github.com/kamaitachi/kamaitachi/protocol"
)

// partialResponses serves a request that has several responses. It queues all responses but the
// last, which completes the call in the usual way. The connection's reader adds responses without
// ever blocking, and the caller's goroutine consumes them. The queue needs no limit, because the
// node limits the total size of the responses.
type partialResponses struct {
	// replies is the number of responses that the request has, including the last.
	replies int
	each    func(h protocol.ReplyHeader, payload []byte) error
	// delivered is set once the caller has received a response. The request cannot be retried after
	// that.
	delivered bool
	// arrived signals that the queue has new responses. Its capacity is 1.
	arrived chan struct{}

	mu    sync.Mutex
	queue []partialResponse
}

// partialResponse is a response other than the last response of its request.
type partialResponse struct {
	header  protocol.ReplyHeader
	payload []byte
}

func newParts(req *request) *partialResponses {
	return &partialResponses{replies: req.replies, each: req.each, arrived: make(chan struct{}, 1)}
}

// add queues a copy of a response.
func (p *partialResponses) add(h protocol.ReplyHeader, payload []byte) {
	p.mu.Lock()
	p.queue = append(p.queue, partialResponse{h, bytes.Clone(payload)})
	p.mu.Unlock()
	select {
	case p.arrived <- struct{}{}:
	default:
	}
}

// deliver passes the queued responses to the caller's callback.
func (p *partialResponses) deliver() error {
	p.mu.Lock()
	queue := p.queue
	p.queue = nil
	p.mu.Unlock()
	for i := range queue {
		p.delivered = true
		if err := p.each(queue[i].header, queue[i].payload); err != nil {
			return err
		}
	}
	return nil
}

// wait replaces conn.wait for a call with several responses, and delivers them as they arrive. If
// the callback returns an error, the call ends and later responses are dropped.
func (p *partialResponses) wait(ctx context.Context, c *conn, call *call) {
	for {
		select {
		case <-p.arrived:
			if err := p.deliver(); err != nil {
				p.stop(c, call, err)
				return
			}
		case <-ctx.Done():
			if !c.abandon(call, ctx.Err()) {
				<-call.done // The reader is already delivering the last response.
			}
			return
		case <-call.done:
			if err := p.deliver(); err != nil {
				call.err, call.stage = stoppedError(err), StageRead
			}
			return
		}
	}
}

// stop ends the call with the callback's error, even if the last response has just arrived.
func (p *partialResponses) stop(c *conn, call *call, err error) {
	if !c.abandon(call, stoppedError(err)) {
		<-call.done
		call.err, call.stage = stoppedError(err), StageRead
	}
}

// stoppedError returns the error of a call whose caller wants no more responses. It wraps
// context.Canceled, so that it does not count against the node.
func stoppedError(err error) error { return fmt.Errorf("%w: %w", context.Canceled, err) }

// CallMany is like Call for an operation with several responses. It decodes them into response one
// at a time, and calls each after every response. If each returns an error, the request ends with
// that error.
func (c *Client) CallMany(ctx context.Context, op protocol.Op, in, response protocol.Message, opts CallOptions,
	each func(applied uint64) error) error {
	req := request{op: op, in: in, opts: opts}
	req.class, req.key = routeOf(op, in)
	if many, ok := in.(interface{ Replies() int }); ok {
		req.replies = many.Replies()
	}
	return c.doMany(ctx, &req, response, each)
}

// doMany sends a request that may have several responses, and delivers them as CallMany describes.
func (c *Client) doMany(ctx context.Context, req *request, response protocol.Message, each func(applied uint64) error) error {
	req.out = response
	req.each = func(h protocol.ReplyHeader, payload []byte) error {
		if err := response.Decode(payload); err != nil {
			return malformed(err)
		}
		operation.SetStale(response, h.Stale)
		return each(h.Applied)
	}
	applied, err := c.do(ctx, req)
	if err != nil {
		return err
	}
	return each(applied)
}
