package clusterview

import (
	"context"
	"fmt"
	"time"

	"github.com/kamaitachi/kamaitachi/client"
	"github.com/kamaitachi/kamaitachi/internal/query/feedstate"
	"github.com/kamaitachi/kamaitachi/protocol"
)

// Feed describes a feed, as GET /api/v2/feeds does. Times are UTC seconds; 0 = never.
type Feed struct {
	Name        string `json:"name"`
	Table       string `json:"table"`
	Source      string `json:"source"`
	State       string `json:"state"` // of protocol.Feed.State
	LagMillis   int64  `json:"lag_ms"`
	SlotBytes   int64  `json:"slot_bytes"`
	Heartbeat   int64  `json:"heartbeat"`
	LastSuccess int64  `json:"last_success"`
	LastError   string `json:"last_error"`
	LastErrorAt int64  `json:"last_error_at"`

	Now int64 `json:"-"` // by the node's clock
}

// FeedsOf describes the feeds of a list.
func FeedsOf(l *protocol.FeedList) (feeds []Feed) {
	for i := range l.Feeds {
		f := &l.Feeds[i]
		feeds = append(feeds, Feed{Name: f.Name, Table: f.Table, Source: f.Source, State: f.State(l.Now), LagMillis: feedstate.LagMillis(f, l.Now),
			SlotBytes: f.SlotBytes, Heartbeat: f.Heartbeat, LastSuccess: f.LastSuccess, LastError: f.LastError, LastErrorAt: f.LastErrorAt,
			Now: l.Now})
	}
	return feeds
}

// Lag returns how far the feed may be behind its source.
func (f *Feed) Lag() time.Duration { return time.Duration(f.LagMillis) * time.Millisecond }

// Slot returns the size of the log that the source retains for the feed.
func (f *Feed) Slot() string { return fmt.Sprintf("%.1f MiB", float64(f.SlotBytes)/(1<<20)) }

// Ago says how long ago a time of the feed is.
func (f *Feed) Ago(seconds int64) string {
	if seconds == 0 {
		return "never"
	}
	return (time.Duration(max(f.Now-seconds, 0)) * time.Second).String() + " ago"
}

// askFeeds asks a ready node for its feeds, its delays and its time. The reply stays without
// them if the user may not list feeds.
func (r *reply) askFeeds(ctx context.Context, c *client.Client) {
	if !r.status.Ready {
		return
	}
	var l protocol.FeedList
	began := time.Now()
	if c.Feeds(ctx, &l) != nil {
		return
	}
	r.feeds = l
	if !r.gateway { // which does not say whose time it is
		r.clock = offsetOf(l.Now, began, time.Now())
	}
}
