package hiding

import (
	"context"
	"errors"
	"sync/atomic"
	"time"

	"github.com/kamaitachi/kamaitachi/ingest/feeder/fault"
	"github.com/kamaitachi/kamaitachi/internal/query/hidden"
	"github.com/kamaitachi/kamaitachi/protocol"
)

// Waiting says why a feed hides nothing.
const Waiting = "hide-missing has no effect until all nodes are upgraded and running"

// probeInterval is the time between attempts after a rejection. An attempt may wait for a dead
// node.
const probeInterval = 10 * time.Second

// gate is what a Hider knows of the cluster's version gate.
type gate struct {
	open    atomic.Bool               // the cluster has accepted the tag
	refused atomic.Pointer[time.Time] // when it last rejected the tag; nil = it has not
	behind  atomic.Bool               // missing subjects may be visible
}

func (g *gate) closed() bool { return !g.open.Load() && g.refused.Load() != nil }

// catchUp notes that all subjects have been compared with the source.
func (g *gate) catchUp() { g.behind.Store(g.closed()) }

// mayRefuse reports whether the gate can explain the error of a write with the tag. An older master
// takes the kind for an invalid name. A gate that has opened never closes.
func (g *gate) mayRefuse(err error) bool {
	return !g.open.Load() && (errors.Is(err, protocol.ErrUnsupported) || errors.Is(err, protocol.ErrBadRequest) || fault.AwaitsNodes(err))
}

// noteRejection notes that the cluster has rejected the tag.
func (h *Hider) noteRejection(reason error) {
	if h.gate.refused.Swap(new(time.Now())) == nil {
		h.o.Log.Warn(Waiting, "reason", reason)
	}
	h.gate.behind.Store(true)
}

// Supported reports whether the cluster accepts the tag. It asks with a write that changes nothing.
// That write passes the version gate for good, so a node that fails later does not prevent hiding.
// Call it within Directory.Use.
func (h *Hider) Supported(ctx context.Context, write Write) (bool, error) {
	if at := h.gate.refused.Load(); h.gate.open.Load() || at != nil && time.Since(*at) < probeInterval {
		return h.gate.open.Load(), nil
	}
	var list protocol.SubjectList
	if err := h.o.List(ctx, &protocol.ListSubjects{Limit: 1}, &list); err != nil || len(list.Subjects) == 0 {
		return false, err
	}
	probe := hidden.Update(list.Subjects[0].Key)
	probe.Set = 0
	switch err := write(ctx, []protocol.SubjectUpdate{probe}); {
	case h.gate.mayRefuse(err):
		h.noteRejection(err)
		return false, nil
	case err != nil:
		return false, err
	}
	h.gate.open.Store(true)
	return true, nil
}

// Behind reports whether missing subjects may be visible after a rejection. That lasts until an
// Apply of the whole source after the gate has opened. A nil Hider is never behind.
func (h *Hider) Behind() bool { return h != nil && h.gate.behind.Load() }

// Resume begins a session, before which another feeder may have written. behind is the stored
// result of Behind.
func (h *Hider) Resume(behind bool) {
	h.visible = nil
	if behind {
		h.gate.behind.Store(true)
	}
}
