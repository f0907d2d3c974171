package watch

import (
	"context"
	"fmt"

	"github.com/kamaitachi/kamaitachi/protocol"
)

// Watcher is one client's position in a feed. One goroutine at a time may call Next; any may call
// Close.
type Watcher struct {
	feed     *Feed
	minIndex uint64 // of its first page
	notify   func()
	ready    chan struct{}

	// Guarded by feed.mu.
	page    *page  // that the client has; nil = it needs a whole one
	beats   uint64 // of the feed, at the last event
	started bool   // it has had its first page
	closed  bool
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

// first waits for the first event.
func (w *Watcher) first(ctx context.Context) (Update, error) {
	for {
		if u, err := w.Next(); err != nil || u.Event != nil {
			return u, err
		}
		select {
		case <-w.ready:
		case <-ctx.Done():
			return Update{}, fmt.Errorf("wait for the first page of the watch: %w", ctx.Err())
		}
	}
}

// Next returns the one event that brings the client up to date, without waiting. Its Event is nil
// if none is due. The caller must deliver the event, or close the watcher. An error ends the watch.
func (w *Watcher) Next() (Update, error) {
	u, old, err := w.advance()
	hub := w.feed.hub
	if old != nil { // outside the lock: a slow client must not delay the others
		hub.coalesced.Add(1)
		if diff := protocol.DiffPages(old.result, u.page.result); diff.Kind != protocol.WatchPage {
			u.Event = &Event{message: diff}
		}
	}
	if u.Event != nil && u.Kind() != protocol.WatchHeartbeat {
		hub.events.Add(1)
	}
	return u, err
}

// advance moves the watcher to the current page. If it skips pages, old is the one that it had.
func (w *Watcher) advance() (u Update, old *page, err error) {
	f := w.feed
	f.mu.Lock()
	defer f.mu.Unlock()
	u = Update{Index: f.index, page: f.page}
	switch {
	case w.closed:
		return Update{}, nil, context.Canceled
	case f.page == nil || f.index < w.minIndex:
		return Update{}, nil, f.err
	case w.page == f.page && (w.beats == f.beats || f.err != nil):
		return Update{}, nil, f.err
	case w.page == f.page:
		u.Event = Heartbeat
	case w.page != nil && w.page.number+1 == f.page.number:
		u.Event = f.change
	default:
		u.Event, old = f.whole, w.page
	}
	if w.page != nil {
		u.Old = w.page.result
	}
	f.retain(f.page)
	f.release(w.page)
	w.page, w.beats, w.started = f.page, f.beats, true
	if f.err != nil {
		w.signal() // the error follows
	}
	return u, old, nil
}

// Close ends the watch. Further calls do nothing.
func (w *Watcher) Close() {
	if hub := w.feed.hub; hub.leave(w) {
		hub.watchers.Add(-1)
	}
}
