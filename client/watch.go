package client

import (
	"context"
	"iter"

	"github.com/kamaitachi/kamaitachi/protocol"
)

// WatchEvent is one change of a watched page. It may be kept, but must not be modified: it shares
// memory with other events.
type WatchEvent struct {
	// Index is the applied index at which the query returns Page. It never decreases, and repeats
	// if a new day changes the page without a write.
	Index uint64
	// Page is the current page. That of a ranking has the form of protocol.RankingPage.
	Page *protocol.ScreenResult
	// Previous is the page of the previous event; nil in the first one.
	Previous *protocol.ScreenResult
	// Reset reports that Page replaces what came before, without Changes: in the first event, and
	// when the columns or Page.Renamed have changed.
	Reset bool
	// Changes lists the rows that left, then those that entered, moved or changed. From is a row of
	// Previous, and To one of Page. It is empty if only the counts or Stale have changed.
	Changes []protocol.RowChange
	// Stale says why and since when Page may be out of date
	// (docs/reference/watches.md#delayed-data). It is zero while Page is current. Each change of it
	// brings an event.
	Stale protocol.Staleness
}

// Watch follows a *protocol.Screen, *protocol.Snapshot or *protocol.SelectSnapshot at the newest
// moment (docs/reference/watches.md). The first event has the whole page, and each later one what
// has changed since the event before. A loop that is slow gets one event for all changes in the
// meantime, and delays no other call.
//
// If the node fails or falls behind, the watch resumes on another one, never at a lower index. It
// ends when the loop does, or with an error: when ctx ends, the client is closed, the query or the
// credentials become invalid, or no node serves it within Timeouts.Request. AtLeast and
// Linearizable apply to the first event.
func (c *Client) Watch(ctx context.Context, query protocol.Watchable, opts ...CallOption) iter.Seq2[*WatchEvent, error] {
	w, how := protocol.NewWatch(spell(query)), merge(opts)
	return func(yield func(*WatchEvent, error) bool) {
		s, err := c.t.Watch(ctx, w, how)
		if err != nil {
			yield(nil, failed(err))
			return
		}
		defer s.Close()
		var previous *protocol.ScreenResult
		var reported protocol.Staleness
		for {
			page, stale, err := s.Next(ctx)
			if err != nil {
				yield(nil, failed(err))
				return
			}
			diff := s.Diff(previous, page)
			if diff.Kind == protocol.WatchHeartbeat && stale == reported {
				continue // the changes that the loop has missed cancel out
			}
			e := &WatchEvent{Index: page.Applied, Page: page, Previous: previous, Reset: diff.Kind == protocol.WatchPage, Changes: diff.Changes, Stale: stale}
			previous, reported = page, stale
			if !yield(e, nil) {
				return
			}
		}
	}
}
