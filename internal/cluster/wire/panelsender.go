package wire

import (
	"context"
	"time"

	"github.com/kamaitachi/kamaitachi/internal/base/pause"
	"github.com/kamaitachi/kamaitachi/internal/net/bufpool"
	"github.com/kamaitachi/kamaitachi/internal/net/netloop"
	"github.com/kamaitachi/kamaitachi/internal/query/running"
	"github.com/kamaitachi/kamaitachi/internal/security/auth"
	"github.com/kamaitachi/kamaitachi/protocol"
)

// A batch is queued only when the system has accepted all earlier output of the connection. That
// bounds the queue to one batch, and keeps batches in order although Conn.Leave does not.

// panelHeartbeat is the interval of heartbeats (SPEC.md, section 4.14).
const panelHeartbeat = time.Second

// supervise returns the context of the panel, and sends heartbeats until stop returns. Unlike other
// requests, a panel has no deadline unless its client sets one.
func (p *panel) supervise() (_ context.Context, stop func()) {
	ctx, expire := p.c.Context(), func() {}
	if p.h.Deadline != 0 {
		ctx, expire = p.l.Deadline(p.c, &p.h, p.token.began)
	}
	ctx, cancel := context.WithCancelCause(ctx)
	stopped := make(chan struct{})
	go func() {
		defer close(stopped)
		for pause.For(ctx, panelHeartbeat) == nil {
			switch err := p.unwanted(); {
			case err != nil:
				cancel(err)
			case p.l.Draining(): // the panel may take longer than a drain waits
				cancel(ErrDraining)
			default:
				p.heartbeat()
			}
		}
	}()
	return ctx, func() {
		cancel(nil)
		expire()
		<-stopped
	}
}

// unwanted returns why the client must get no more batches, or nil.
func (p *panel) unwanted() error {
	if revoked(p.c) {
		return auth.ErrRevoked
	}
	if p.c.Abandoned(p.h.ID) {
		return protocol.Errorf(protocol.CodeDeadline, "the panel was canceled: its client no longer waits for it")
	}
	return nil
}

func (p *panel) heartbeat() {
	if p.c.Unsent() == 0 {
		out, _ := p.l.AppendReply(nil, &p.l.shared, p.h.ID, 0, &protocol.PanelBatch{More: true})
		leaveInOrder(p.c, new(netloop.Token), out, false)
	}
}

// encode waits until the client has room for a batch, and returns its frame.
func (p *panel) encode(ctx context.Context, batch *protocol.PanelBatch) ([]byte, error) {
	if err := p.awaitRoom(ctx); err != nil {
		return nil, err
	}
	const framing = 4 << 10
	out := bufpool.Get(running.SizeOf(batch).Bytes(false) + framing)
	h := protocol.ReplyHeader{ID: p.h.ID, Applied: batch.Applied}
	if batch.Stale.IsStale() {
		h.Stale = StaleFor(p.c, &batch.Stale)
	}
	if FeaturesOf(p.c)&protocol.FeatureSetOf(protocol.FeatureFormerKeys) == 0 {
		batch.Renamed = nil
	}
	out = protocol.FinishFrame(batch.AppendTo(protocol.BeginReply(out, &h)), 0)
	if size, limit := len(out)-protocol.FramePrefix, p.l.limits.MaxReply; size > limit {
		return nil, protocol.Errorf(protocol.CodeTooLarge, "a batch of the panel has %d bytes, the limit is %d; raise [limits] max_reply", size, limit)
	}
	if err := p.l.Crowded(len(out)); err != nil {
		return nil, overloaded(err)
	}
	return out, p.unwanted()
}

// awaitRoom returns when the connection has no unsent output. It gives up on a client that reads
// nothing for Limits.IdleTimeout.
func (p *panel) awaitRoom(ctx context.Context) error {
	patience := p.l.limits.IdleTimeout
	if patience < 0 {
		patience = defaultIdleTimeout
	}
	for before, since := 0, time.Now(); ; {
		unsent := p.c.Unsent()
		switch {
		case unsent == 0:
			return ctx.Err()
		case unsent < before:
			since = time.Now()
		case time.Since(since) > patience:
			return protocol.Errorf(protocol.CodeDeadline, "the panel was canceled: its client read nothing for %s", patience)
		}
		before = unsent
		p.c.Wake() // updates Unsent
		if err := pause.For(ctx, min(minBackoff+time.Since(since)/8, maxBackoff)); err != nil {
			return err
		}
	}
}

// send queues the frame of a batch, and takes over its memory.
func (p *panel) send(frame []byte) {
	kept, wake := p.c.Leave(new(netloop.Token), frame, false)
	if wake {
		p.c.Wake()
	}
	if !kept {
		bufpool.Put(frame)
	}
}
