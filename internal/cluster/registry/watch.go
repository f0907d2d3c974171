package registry

import (
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"slices"
	"time"

	clientv3 "go.etcd.io/etcd/client/v3"
)

// Watch calls deliver with all records, ordered by id, at once and whenever they change. It returns
// ctx.Err() when ctx ends.
//
// While etcd is unreachable Watch delivers nothing, so that the latest list stays valid. If etcd is
// unreachable from the start, Watch delivers the list of Options.LastKnown, if there is one. An
// empty list is delivered only after etcd has listed no node for Options.EmptyWait, because an etcd
// that was set up anew is empty while all nodes are up.
//
// The receiver owns the delivered slice. Watch calls deliver in its own goroutine.
func (r *Registry) Watch(ctx context.Context, deliver func([]Record)) error {
	w := watcher{r: r, deliver: deliver}
	pause := pauses{}
	for {
		err := w.session(ctx)
		switch {
		case ctx.Err() != nil:
			return ctx.Err()
		case err == nil: // the session ended because of its age
			pause = pauses{}
			continue
		case w.away || !errors.Is(err, errRelist):
			r.lines.Warn("away", "cannot read the node list from etcd; keeping the last known nodes", "nodes", len(w.last), "error", err)
			w.away = true
		}
		w.empty = time.Time{} // nothing watched etcd meanwhile, so the time starts again
		w.useLastKnown()
		if !pause.wait(ctx) {
			return ctx.Err()
		}
	}
}

// errRelist ends a session whose watch has ended although etcd may be reachable: the revision was
// compacted, or the watch was cancelled.
var errRelist = errors.New("the watch was closed")

// watcher is the state of one Watch.
type watcher struct {
	r       *Registry
	deliver func([]Record)

	last      []Record  // the latest delivered list
	delivered bool      // a list was delivered
	empty     time.Time // since when etcd has listed no node; zero: it lists some
	away      bool      // etcd did not answer the latest request
}

// session reads the list and follows its changes. It returns nil when it is old enough to read the
// list again, else an error.
func (w *watcher) session(ctx context.Context) error {
	nodes, revision, err := w.r.list(ctx)
	if err != nil {
		return err
	}
	if w.away {
		w.r.lines.Ended("away", "etcd is available again", "nodes", len(nodes))
		w.away = false
	}
	w.announce(nodes)
	doubtful := w.doubtful()
	ctx, cancel := context.WithTimeout(clientv3.WithRequireLeader(ctx), w.age())
	defer cancel()
	changes := w.r.client.Watch(ctx, w.r.o.nodesKey(), clientv3.WithPrefix(), clientv3.WithRev(revision+1), clientv3.WithProgressNotify())
	for reply := range changes {
		if err := reply.Err(); err != nil { // also for a compacted revision
			return fmt.Errorf("registry: %w: %w", errRelist, err)
		}
		for _, e := range reply.Events {
			if e.Type == clientv3.EventTypeDelete {
				delete(nodes, string(e.Kv.Key))
			} else {
				w.r.note(nodes, e.Kv)
			}
		}
		if len(nodes) > MaxNodes {
			return fmt.Errorf("registry: %w: more than %d", ErrTooMany, MaxNodes)
		}
		w.announce(nodes)
		if w.doubtful() && !doubtful {
			return nil // the next session ends when the empty list may be delivered
		}
	}
	if ctx.Err() == nil {
		return fmt.Errorf("registry: %w", errRelist)
	}
	return nil
}

// age returns how long a session may last. While etcd lists no node, it ends when an empty list may
// be delivered, since only a list that was just read proves that it is empty.
func (w *watcher) age() time.Duration {
	age := w.r.o.RelistEvery
	age -= rand.N(age/4 + 1) // so that not all watchers read the list at once
	if w.doubtful() {
		age = min(age, time.Until(w.empty.Add(w.r.o.EmptyWait)))
	}
	return max(age, firstPause)
}

// doubtful reports whether etcd lists no node and that was not delivered yet.
func (w *watcher) doubtful() bool { return !w.empty.IsZero() && len(w.last) > 0 }

// announce delivers the list if it differs from the latest one and may be delivered.
func (w *watcher) announce(nodes map[string]entry) {
	if len(nodes) > 0 {
		w.empty = time.Time{}
	} else if w.empty.IsZero() {
		w.empty = time.Now()
	}
	if w.doubtful() && time.Since(w.empty) < w.r.o.EmptyWait {
		return
	}
	if list := sorted(nodes); !w.delivered || !slices.Equal(list, w.last) {
		w.hand(list)
		w.r.SaveNodes(w.r.o.LastKnown, list)
	}
}

// hand delivers a list.
func (w *watcher) hand(list []Record) {
	w.last, w.delivered = list, true
	w.deliver(slices.Clone(list))
}

// useLastKnown delivers the list of an earlier process if none was delivered yet.
func (w *watcher) useLastKnown() {
	if w.delivered {
		return
	}
	if list := w.r.LastKnown(); len(list) > 0 {
		w.r.o.Logger.Info("using the last known nodes", "nodes", len(list), "file", w.r.o.LastKnown)
		w.hand(list)
	}
}
