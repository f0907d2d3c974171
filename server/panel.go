package server

import (
	"cmp"
	"context"

	"github.com/kamaitachi/kamaitachi/internal/cluster/wire"
	"github.com/kamaitachi/kamaitachi/internal/query/operation"
	"github.com/kamaitachi/kamaitachi/internal/query/running"
	"github.com/kamaitachi/kamaitachi/internal/security/auth"
	"github.com/kamaitachi/kamaitachi/protocol"
)

// ServePanel computes a panel for the listener, on a worker that may read the store. While it waits
// for its client, it holds neither that worker's place nor a turn.
func (f *front) ServePanel(ctx context.Context, c *wire.Conn, h *protocol.RequestHeader, call operation.Call, send func(context.Context) error) error {
	if err := f.Ready(); err != nil {
		return err
	}
	waiting, cancel := f.Deadline(c, h, f.Now())
	defer cancel()
	defer context.AfterFunc(ctx, cancel)()
	if err := f.await(waiting, h); err != nil {
		return err
	}
	if string(h.User) == operation.ForwardedUser {
		ctx = operation.AsForwarded(ctx)
	}
	j := &job{c: c, h: *h, worker: f.node.workers.Cold}
	err := j.worker.Enter(0)
	if err != nil {
		return err
	}
	closed := j.worker.Run(func() {
		q := running.Begin(ctx, j.origin())
		defer q.End()
		var stale *protocol.Staleness
		if d := f.node.delayState(); d.concerns(c, h) {
			stale = d.judge(call.Request)
		}
		call.Each = func() (err error) {
			operation.SetStale(call.Response, stale)
			q.Idle(func() { err = send(q) })
			return err
		}
		_, err = f.node.engine.Call(q, call)
	})
	return cmp.Or(closed, err)
}

// Unrestricted returns the node, from which the listener learns what a user may see of a panel.
func (f *front) Unrestricted() auth.Source { return f.node }
