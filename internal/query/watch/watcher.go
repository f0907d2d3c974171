package watch

import (
	"context"
	"fmt"
)

// Watcher is one client's position in a feed. One goroutine at a time may call Next; any may call
// Close.
type Watcher struct {
	feed     *Feed
	minIndex uint64 // of its first page
	notify   func()
	mark     func()
	ready    chan struct{}

	// Guarded by feed.mu.
	page    *page  // that the client has; nil = it needs a whole one
	beats   uint64 // of the feed, at the last event
	started bool   // it has had its first page
	closed  bool
	place   int // in feed.watchers
}

// Ready is signalled when Next may have something to return.
func (w *Watcher) Ready() <-chan struct{} { return w.ready }

func (w *Watcher) signal() {
	select {
	case w.ready <- struct{}{}:
	default:
	}
	if w.notify != nil {
		w.notify()
	}
}

// first waits for the first event, or until enough is closed.
func (w *Watcher) first(ctx context.Context, enough <-chan struct{}) (Update, error) {
	for {
		if u, err := w.Next(); err != nil || u.Event != nil {
			return u, err
		}
		select {
		case <-w.ready:
		case <-enough:
			return w.Next()
		case <-ctx.Done():
			return Update{}, fmt.Errorf("wait for the first page of the watch: %w", ctx.Err())
		}
	}
}

// Next returns the one event that brings the client up to date, without waiting. Its Event is nil
// if none is due. The caller must deliver the event, or close the watcher. An error ends the watch.
func (w *Watcher) Next() (Update, error) {
	f := w.feed
	f.mu.Lock()
	defer f.mu.Unlock()
	u := Update{Event: Heartbeat, Index: f.index, result: f.page}
	switch {
	case w.closed:
		return Update{}, context.Canceled
	case f.page == nil || f.index < w.minIndex, w.page == f.page && (w.beats == f.beats || f.err != nil):
		return Update{}, f.err
	}
	skips := w.page != nil && w.page.number+1 < f.page.number
	if skips {
		f.hub.coalesced.Add(1)
	}
	if w.page != f.page && (!skips || !w.page.equal(f.page)) {
		u.Event = f.eventFrom(w.page)
		f.hub.events.Add(1)
	}
	f.retain(f.page)
	f.release(w.page)
	w.page, w.beats, w.started = f.page, f.beats, true
	if f.err != nil { // the error follows
		var r Round
		r.add(w)
		r.Flush()
	}
	return u, nil
}

// Close ends the watch. Further calls do nothing.
func (w *Watcher) Close() {
	if hub := w.feed.hub; hub.leave(w) {
		hub.watchers.Add(-1)
	}
}
