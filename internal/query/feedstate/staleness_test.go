package feedstate

import (
	"strings"
	"testing"

	"github.com/kamaitachi/kamaitachi/protocol"
)

func TestStalenessFollowsTheAgeOfTheEvidence(t *testing.T) {
	const now = 100
	for _, c := range []struct {
		feed           protocol.Feed
		since          int64
		state, message string
	}{
		{protocol.Feed{Table: "px", Heartbeat: 85, LagMillis: 5000}, 0, protocol.FeedOK, ""},
		{protocol.Feed{Table: "px", Heartbeat: 99, Cursor: `{"skipped_rows":1}`}, 0, protocol.FeedDegraded, ""},
		{protocol.Feed{Table: "px", Heartbeat: 99, Cursor: `{"skipped_rows":1,"skips_since":70}`}, 0, protocol.FeedDegraded, ""},
		{protocol.Feed{Table: "px", Heartbeat: 99, Cursor: `{"skipped_rows":1,"empty":70}`}, 70, protocol.FeedDegraded, "lost all its rows"},
		{protocol.Feed{Table: "unread", Heartbeat: 1}, 0, protocol.FeedSilent, ""},
		{protocol.Feed{Table: "px", Heartbeat: 84}, 84, protocol.FeedOK, `"px" has stopped`},
		{protocol.Feed{Table: "px", Heartbeat: 96, LagMillis: 17000}, 79, protocol.FeedLagging, "is behind"},
		{protocol.Feed{Table: "px", Heartbeat: 99, LastSuccess: 50, Failing: true}, 50, protocol.FeedFailing, "has stopped"},
		{protocol.Feed{Name: "secret", Table: "secret", Heartbeat: 1}, 1, protocol.FeedSilent, "another table"},
		{protocol.Feed{Name: "secret", Heartbeat: 1}, 1, protocol.FeedSilent, "of subjects"},
	} {
		c.feed.Interval, c.feed.LastError = 5, "secret"
		s := Staleness([]protocol.Feed{{Table: "px", Heartbeat: now}, c.feed}, []string{"px", "secret"}, now)
		if s.Since != c.since || !strings.Contains(s.Message, c.message) || strings.Contains(s.Message, "secret") || c.feed.State(now) != c.state {
			t.Errorf("%+v is %s: %+v", c.feed, c.feed.State(now), s)
		}
	}
}
