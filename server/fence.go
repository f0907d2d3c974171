package server

import (
	"context"
	"log/slog"
	"sync/atomic"
	"time"

	"github.com/kamaitachi/kamaitachi/protocol"
	"github.com/kamaitachi/kamaitachi/server/replica"
)

// fenceRetry is how long a rejection of the version gate is remembered. Otherwise each rename of a
// series would wait for a node that does not respond.
const fenceRetry = 10 * time.Second

// fenceGate decides whether the fence of a write may enter the log.
type fenceGate struct{ rejectedAt atomic.Pointer[time.Time] }

// allows reports whether all nodes can apply a write with its fence.
func (f *fenceGate) allows(ctx context.Context, allowLevel func(context.Context, uint64) error, w *protocol.Write, log *slog.Logger) bool {
	if at := f.rejectedAt.Load(); at != nil && time.Since(*at) < fenceRetry {
		return false
	}
	asking, cancel := gateContext(ctx)
	defer cancel()
	err := allowLevel(asking, replica.WriteLevel(w))
	if err != nil && ctx.Err() == nil {
		f.rejectedAt.Store(new(time.Now()))
		log.Warn("not all nodes are known to be upgraded, so a feeder's renames and catalog changes are fenced only before they enter the log",
			"error", err)
	}
	return err == nil
}

// gateFence removes the fence of a checked write if some node could not apply it. A feed thus
// continues during an upgrade, and while a node is down.
func (n *Node) gateFence(ctx context.Context, w *protocol.Write) error {
	if !w.Fence().Given() || n.fences.allows(ctx, n.allowLevel, w, n.o.Logger) {
		return nil
	}
	if err := n.check(ctx, w); err != nil { // the gate may have taken seconds
		return err
	}
	removeFence(w)
	return nil
}

// removeFence replaces the message of a write by a copy without a fence.
func removeFence(w *protocol.Write) {
	switch {
	case w.Rename != nil:
		w.Rename = new(*w.Rename)
		w.Rename.Fence = protocol.Fence{}
	case w.Tables != nil:
		w.Tables = new(*w.Tables)
		w.Tables.Fence = protocol.Fence{}
	}
}
