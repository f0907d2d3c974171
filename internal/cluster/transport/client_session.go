package transport

import (
	"context"
	"errors"
	"fmt"

	"github.com/kamaitachi/kamaitachi/protocol"
)

// Session is a series of requests that share state on one node, such as the parts of a backup. The
// first request is routed as usual for its operation. All later requests go to the node that
// responded to the first. A Session is not safe for concurrent use.
type Session struct {
	client *Client
	op     protocol.Op
	opts   CallOptions
	// pinned is set once a node has responded. opts.Via is then the address of that node.
	pinned bool
}

// Session returns a session whose requests all have the given operation. It sends nothing.
func (c *Client) Session(op protocol.Op, opts CallOptions) *Session {
	return &Session{client: c, op: op, opts: opts}
}

// Call sends an idempotent step of the session, which is retried as in Client.Call.
func (s *Session) Call(ctx context.Context, in, response protocol.Message) (applied uint64, err error) {
	return s.call(ctx, &request{in: in, out: response})
}

// Commit sends a step that changes the cluster, and that the node would reject if it arrived twice.
// If the step failed but may have taken effect, it is not retried, and the error wraps
// protocol.ErrUnknownOutcome.
func (s *Session) Commit(ctx context.Context, in, response protocol.Message) (applied uint64, err error) {
	applied, err = s.call(ctx, &request{in: in, out: response, atMostOnce: true})
	fault, ok := errors.AsType[*Error](err)
	if ok && fault.Uncertain() && !errors.Is(err, protocol.ErrUnknownOutcome) {
		fault.Err = fmt.Errorf("%w: %w", protocol.ErrUnknownOutcome, fault.Err)
	}
	return applied, err
}

// call sends one step, and pins the session to the node that responds.
func (s *Session) call(ctx context.Context, req *request) (applied uint64, err error) {
	// A master that is known only from a redirect drops out of the topology with each new list from
	// Discovery. namedMaster adds it again.
	if s.pinned && s.op.NeedsMaster() {
		if _, err := s.client.namedMaster(s.opts.Via); err != nil {
			return 0, &Error{Op: s.op, Stage: StageCheck, Err: err, Unsent: true}
		}
	}
	req.op, req.opts = s.op, s.opts
	req.class, req.key = routeOf(req.op, req.in)
	applied, err = s.client.do(ctx, req)
	if err == nil {
		s.opts.Via = req.respondedBy.addr
		s.pinned = true
	}
	return applied, err
}
