package gateway

import (
	"context"
	"errors"
	"sync"

	"github.com/kamaitachi/kamaitachi/internal/cluster/transport"
	"github.com/kamaitachi/kamaitachi/internal/query/watch"
	"github.com/kamaitachi/kamaitachi/protocol"
)

// Watches returns the watches of the gateway's clients. Equal queries share one watch on a node.
func (g *Gateway) Watches() *watch.Hub { return g.watches }

// upstream is the watch.Source of a gateway. The transport resumes a watch on another node, never
// at a lower index, and the hub turns that node's page into a difference.
type upstream struct {
	link *link

	mu         sync.Mutex
	due        []*relay // that have news
	publishing bool
}

// Await implements watch.Source. A node confirms the index first, so that a client which names one
// that does not exist cannot stall a shared watch.
func (u *upstream) Await(ctx context.Context, flags protocol.Flags, minIndex uint64) (uint64, error) {
	nodes, err := u.link.get()
	if err != nil {
		return 0, err
	}
	flags &= protocol.FlagAtLeast | protocol.FlagLinearizable
	if flags == protocol.FlagAtLeast && minIndex == 0 { // The client allows data of any age.
		return 0, nil
	}
	own := nodes.OwnIndex(ctx)
	if flags&protocol.FlagLinearizable == 0 && minIndex <= own {
		return own, nil
	}
	applied, err := nodes.Call(ctx, protocol.OpPing, protocol.Empty{}, new(protocol.Pong), transport.CallOptions{Flags: flags, MinIndex: minIndex})
	if errors.Is(err, protocol.ErrNotMaster) {
		return 0, errNoMaster
	}
	if flags&protocol.FlagLinearizable == 0 {
		applied = minIndex // the shared watch is more likely to have this one
	}
	return applied, answered(err)
}

// relay follows one feed on the nodes. It has a goroutine only while it waits for a first page.
type relay struct {
	*upstream
	feed      *watch.Feed
	published *protocol.ScreenResult // only the publishing goroutine uses it

	// Guarded by upstream.mu.
	stream          *transport.Stream // nil = it is being opened
	close           func()            // ends the stream, or the wait for it
	endUser         string            // for whom the node evaluates the stream
	queued, stopped bool
}

// Follow implements watch.Source.
func (u *upstream) Follow(f *watch.Feed) {
	r := &relay{upstream: u, feed: f}
	f.Followed(r)
	u.mu.Lock()
	defer u.mu.Unlock()
	r.reopen()
}

// reopen starts a watch on the nodes at the index that the feed needs; r.mu is held.
func (r *relay) reopen() {
	ctx, cancel := context.WithCancel(context.Background())
	endUser := r.feed.EndUser()
	r.stream, r.close, r.endUser = nil, cancel, endUser
	r.feed.Go(func() error {
		defer cancel()
		nodes, err := r.link.get()
		if err != nil {
			return watchError(err)
		}
		how := transport.CallOptions{MinIndex: r.feed.MinIndex(), AnyAge: true, User: endUser}
		if how.MinIndex > 0 {
			how.Flags = protocol.FlagAtLeast
		}
		s, err := nodes.Watch(ctx, protocol.NewWatch(r.feed.Query()), how)
		switch {
		case err == nil:
			r.attach(ctx, s)
		case ctx.Err() == nil: // otherwise the relay has stopped, or opens another stream
			return watchError(err)
		}
		return nil
	})
}

// attach follows a new stream, unless the wait for it was canceled.
func (r *relay) attach(wait context.Context, s *transport.Stream) {
	r.mu.Lock()
	if wait.Err() != nil {
		r.mu.Unlock()
		s.Close()
		return
	}
	r.stream, r.close = s, s.Close
	r.mu.Unlock()
	s.Notify(r.enqueue)
	r.enqueue()
}

// Share implements watch.Follower. The watch restarts without its end user, so that the other
// watchers do not wait in that user's queue on the node. Only publish may close an open stream.
func (r *relay) Share() {
	r.mu.Lock()
	if r.stream == nil {
		r.close()
		r.reopen()
	}
	r.mu.Unlock()
	r.enqueue()
}

func watchError(err error) error {
	e := native(err)
	if e.Code == protocol.CodeDeadline { // the client has set no deadline
		return protocol.Errorf(protocol.CodeUnavailable, "no node serves the watch: %v", e)
	}
	return e
}

// CatchUp implements watch.Follower.
func (r *relay) CatchUp(*watch.Round) {
	if r.feed.Behind() {
		r.enqueue()
	}
}

// Stop implements watch.Follower.
func (r *relay) Stop() {
	r.mu.Lock()
	defer r.mu.Unlock()
	r.stopped = true
	r.close()
}

// enqueue has the news of the stream published, without holding up the connection to its node.
func (r *relay) enqueue() {
	r.mu.Lock()
	defer r.mu.Unlock()
	if r.queued || r.stopped {
		return
	}
	if r.queued, r.due = true, append(r.due, r); !r.publishing {
		r.publishing = true
		r.feed.Go(r.publishDue)
	}
}

// publishDue publishes in the order of arrival until nothing is due. Under overload a relay skips
// the pages that arrive while it waits.
func (u *upstream) publishDue() error {
	var round watch.Round
	for {
		u.mu.Lock()
		due := u.due
		u.due, u.publishing = nil, len(due) > 0
		if u.mu.Unlock(); len(due) == 0 {
			return nil
		}
		for _, r := range due {
			r.feed.Do(func() error { return r.publish(&round) })
		}
		round.Flush()
	}
}

// publish passes on the state of the stream. Writes that change nothing visible raise the index
// only with the next heartbeat, so a client that needs a higher one restarts the watch on the node.
func (r *relay) publish(round *watch.Round) error {
	r.mu.Lock()
	s := r.stream
	r.queued = false
	if r.mu.Unlock(); s == nil {
		return nil
	}
	ended := s.Err() // first, because an error follows the last page
	page, stale, index := s.Current()
	if stale.IsStale() { // a watcher must never take a stale page for current
		r.feed.SetStaleness(round, stale)
	}
	if page == r.published {
		r.feed.Confirm(round, index)
	} else if err := r.feed.Publish(round, page, index); err != nil {
		return err
	}
	r.feed.SetStaleness(round, stale)
	if r.published = page; ended != nil {
		return watchError(ended)
	}
	r.mu.Lock()
	defer r.mu.Unlock()
	if !r.stopped && (r.feed.Behind() || r.endUser != r.feed.EndUser()) {
		s.Close()
		r.reopen()
	}
	return nil
}
