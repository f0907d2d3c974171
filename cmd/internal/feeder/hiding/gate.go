package hiding

import (
	"context"
	"errors"
	"strings"
	"sync/atomic"
	"time"

	"github.com/kamaitachi/kamaitachi/internal/data/hidden"
	"github.com/kamaitachi/kamaitachi/protocol"
)

// Waiting says why a feed hides nothing.
const Waiting = "hide-missing has no effect until all nodes are upgraded and running"

// probeInterval is the time between attempts after a refusal. An attempt may wait for a dead node.
const probeInterval = 10 * time.Second

// gate is what a Hider knows of the cluster's version gate.
type gate struct {
	open    atomic.Bool               // the cluster has accepted the tag
	refused atomic.Pointer[time.Time] // when it last rejected the tag; nil = it has not, or is open
	behind  atomic.Bool               // missing subjects may be visible
}

func (g *gate) closed() bool { return g.refused.Load() != nil }

// catchUp notes that all subjects have been compared with the source.
func (g *gate) catchUp() { g.behind.Store(g.closed()) }

// isRefusal reports whether a write was rejected because a node may not know the tag. An older
// master takes its kind for an invalid name.
func isRefusal(err error) bool {
	return errors.Is(err, protocol.ErrUnsupported) ||
		errors.Is(err, protocol.ErrBadRequest) && strings.Contains(err.Error(), `tag kind "`+hidden.Kind) ||
		errors.Is(err, protocol.ErrUnavailable) && strings.Contains(err.Error(), "needs a newer version on all nodes")
}

// unlessRefusal returns the error of a write with the tag. After a refusal it closes the gate, and
// returns nil.
func (h *Hider) unlessRefusal(err error) error {
	if !isRefusal(err) {
		return err
	}
	h.gate.open.Store(false)
	if h.gate.refused.Swap(new(time.Now())) == nil {
		h.o.Log.Warn(Waiting, "reason", err)
	}
	h.gate.behind.Store(true)
	return nil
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
	if err := write(ctx, []protocol.SubjectUpdate{probe}); err != nil {
		return false, h.unlessRefusal(err)
	}
	h.gate.refused.Store(nil)
	h.gate.open.Store(true)
	return true, nil
}

// Behind reports whether missing subjects may be visible because of a refusal. That lasts until an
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
