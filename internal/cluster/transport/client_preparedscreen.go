package transport

import (
	"context"

	"github.com/kamaitachi/kamaitachi/protocol"
)

var noScreenChange protocol.ScreenChange

// screenRequest returns the request that executes a prepared screen.
func (p *Prepared) screenRequest(change *protocol.ScreenChange, opts CallOptions) request {
	if change == nil {
		change = &noScreenChange
	}
	class := classBulk
	if len(change.Dates) == 0 {
		class = classOf(p.size.rows(change.Limit.Or(p.limit)), p.columns)
	}
	return request{
		op: protocol.OpExecuteScreen, class: class, opts: opts,
		prepared: p, screen: change, replies: change.Replies(),
	}
}

// ExecuteScreen runs the screen with the given change, and fills r. A nil change runs the screen as
// it was prepared. A change with several dates needs ExecuteMany.
func (p *Prepared) ExecuteScreen(ctx context.Context, change *protocol.ScreenChange, r *protocol.ScreenResult, opts CallOptions) error {
	req := p.screenRequest(change, opts)
	if req.replies > 1 {
		err := protocol.Errorf(protocol.CodeBadRequest, "dates: only a screen at many dates accepts several")
		return &Error{Op: req.op, Stage: StageCheck, Unsent: true, Err: err}
	}
	req.out = r
	applied, err := p.client.do(ctx, &req)
	finishResponse(r, &r.Applied, applied, err)
	return err
}

// ExecuteMany runs the screen at each date of the change. For each date, it decodes the response
// into r and calls each. If each returns an error, the request ends with that error.
func (p *Prepared) ExecuteMany(ctx context.Context, change *protocol.ScreenChange, r *protocol.ScreenResult, opts CallOptions,
	each func(applied uint64) error) error {
	req := p.screenRequest(change, opts)
	if len(req.screen.Dates) == 0 {
		err := protocol.Errorf(protocol.CodeBadRequest, "dates: at least one is required")
		return &Error{Op: req.op, Stage: StageCheck, Unsent: true, Err: err}
	}
	return p.client.doMany(ctx, &req, r, each)
}

// ForwardScreen runs the screen with the given change, and returns the responses undecoded, as
// Client.ForwardMany does. It uses the header fields of raw, but not its payload.
func (p *Prepared) ForwardScreen(ctx context.Context, raw *RawRequest, change *protocol.ScreenChange, r *RawReply,
	each func(applied uint64, payload []byte) error) error {
	*r = RawReply{Payload: r.Payload[:0]}
	req := p.screenRequest(change, CallOptions{})
	req.raw, req.reply = raw, r
	req.each = r.passTo(each)
	_, err := p.client.do(ctx, &req)
	return r.errorUnlessRejection(err)
}
