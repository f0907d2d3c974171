package record

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"

	"github.com/kamaitachi/kamaitachi/protocol"
)

// resumeAttempts bounds the race of Resume with a feeder that keeps moving its cursor.
const resumeAttempts = 1000

// Resume removes the hold of a feed, if it has one, and makes its owner copy the source. With
// acceptLoss, that copy may remove more than half of the table, or leave it empty. now is by the
// cluster's clock.
func Resume(ctx context.Context, c Client, f *protocol.Feed, now int64, acceptLoss bool) (err error) {
	// The write is a heartbeat, but must not pass for a success of the feeder. So the lag gains the
	// age of the last heartbeat, and a feeder that has missed one must prove that it still runs.
	age := max(0, now-f.Heartbeat)
	status := protocol.FeedStatus{LagMillis: f.LagMillis + 1000*age, SlotBytes: f.SlotBytes, Interval: f.Interval}
	if f.Failing || !IsLive(f, now) || age > cmp.Or(f.Interval, protocol.DefaultFeedInterval)+1 { // times are whole seconds
		status.Error = "resumed, and waiting for its feeder"
	}
	cursor := f.Cursor
	for range resumeAttempts {
		var next Cursor
		if json.Unmarshal([]byte(cursor), &next) != nil || next.Owner == "" {
			return fmt.Errorf("the feed %s was dropped, is hidden from this user, or belongs to another program", f.Name)
		}
		// The position stays, so that a TRUNCATE in the unread log still stops the feed.
		next.Hold, next.HeldWith, next.Setup, next.Approved = "", "", "", acceptLoss
		next.Session++
		w := &protocol.FeedWrite{Name: f.Name, Expected: cursor, Cursor: next.String(), Put: protocol.Put{Table: f.Table}, Status: status}
		if _, err = c.Feed(ctx, w); !errors.Is(err, protocol.ErrCursorMismatch) {
			break
		}
		cursor, _ = protocol.StoredCursor(err)
	}
	return err
}
