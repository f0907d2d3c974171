package server

import (
	"context"
	"time"

	"github.com/kamaitachi/kamaitachi/internal/query/logstep"
	"github.com/kamaitachi/kamaitachi/protocol"
	"github.com/kamaitachi/kamaitachi/server/replica"
	"github.com/kamaitachi/kamaitachi/server/stream"
)

const (
	divideTimeout = 15 * time.Minute // of a delete with all the steps before it
	purgeTimeout  = time.Minute      // of one step
	purgeEvery    = time.Second      // at which a node looks for values of deleted indicators
	purgePause    = 10 * time.Second // after it has failed to remove some
)

// submitInSteps is submit for a write that the engine may divide.
func (n *Node) submitInSteps(request context.Context, w *protocol.Write) (uint64, error) {
	ctx := request
	if err := n.held.allowWrite(w); err != nil {
		return w.Answer(0, err)
	}
	if !n.engine.Divides(w) {
		return n.submit(ctx, w)
	}
	if w.Tables != nil {
		// Two definitions may need a level together that neither needs alone, so the gate must see
		// the first before it passes the second.
		select {
		case n.defining <- struct{}{}:
			defer func() { <-n.defining }()
		case <-ctx.Done():
			return 0, protocol.Errorf(protocol.CodeDeadline, "nothing was written: an earlier change of the catalog is still in progress")
		}
	}
	if w.Remove != nil {
		// It outlasts its request, as a single long entry does. Otherwise a client's timeout would
		// limit the size of what can be deleted.
		detached, cancel := context.WithTimeout(context.WithoutCancel(request), divideTimeout)
		defer cancel()
		ctx = detached
	}
	step, err := n.engine.Divide(ctx, w, n.stepLog(ctx))
	switch {
	case err != nil:
		return w.Answer(0, err)
	case step == nil:
		return n.submit(ctx, w)
	}
	index, err := n.log.Append(ctx, step)
	if err != nil || step.Removed.Repeated {
		w.Removed = step.Removed
	}
	return index, err
}

// versionGate is a log that nodes of other releases may apply too.
type versionGate interface {
	AllowLevel(ctx context.Context, level uint64) error
	EnabledLevel() uint64
}

var _, _ versionGate = (*replica.Raft)(nil), (*stream.Log)(nil)

// allowLevel returns nil if a write level may be used. In a cluster it enables the level.
func (n *Node) allowLevel(ctx context.Context, level uint64) error {
	gate, replicated := n.log.(versionGate)
	if err := n.held.allowLevel(level); err != nil || !replicated {
		return err
	}
	return gate.AllowLevel(ctx, level)
}

func (n *Node) stepLog(ctx context.Context) logstep.Log {
	_, replicated := n.log.(versionGate)
	allowNewKind := func() error { return n.allowLevel(ctx, n.o.Log.Release.MaxLevel()) }
	return logstep.Log{AllowNewKind: allowNewKind, Replicated: replicated, Append: func(step *protocol.Write) error {
		_, err := n.log.Append(ctx, step)
		return err
	}}
}

// startPurging removes the values of deleted indicators in the background, whenever the node can
// append to the log.
func (n *Node) startPurging() {
	ctx, cancel := context.WithCancel(context.Background())
	done := make(chan struct{})
	n.closers = append(n.closers, func() error { cancel(); <-done; return nil })
	go func() {
		defer close(done)
		for pause := purgeEvery; ; pause = n.purge(ctx) {
			select {
			case <-time.After(pause):
			case <-ctx.Done():
				return
			}
		}
	}()
}

// purge appends at most one step, and returns the pause before the next: as long as the step took,
// which leaves other writes half of the time.
func (n *Node) purge(ctx context.Context) time.Duration {
	if n.engine.Unpurged() == 0 || n.unready.Load() || n.Clustered() && n.Role() != replica.RoleMaster {
		return purgeEvery
	}
	step := n.engine.NextPurge()
	if step == nil {
		return purgeEvery
	}
	began := time.Now()
	appending, cancel := context.WithTimeout(ctx, purgeTimeout)
	defer cancel()
	if _, err := n.log.Append(appending, step); err != nil {
		if ctx.Err() == nil {
			n.o.Logger.Warn("cannot remove the values of a deleted indicator yet", "table", step.Remove.Table, "error", err)
		}
		return purgePause
	}
	return min(time.Since(began), purgeEvery)
}
