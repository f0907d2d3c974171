package notices

import (
	"time"

	"github.com/kamaitachi/kamaitachi/protocol"
)

// These rules depend on the clock, which is safe because responses with notices are not cached.
// Only the coordinator applies them: it has all records of feeds, and the other shards read at its
// index.

// nodeBehind finds that this node may lack recent writes.
func nodeBehind(a *Audit) protocol.Notice { return delayNotice(a.Node) }

// stoppedFeed finds a table that no longer follows its source.
func stoppedFeed(a *Audit) protocol.Notice {
	now := a.Now
	if a.Node.IsStale() { // later heartbeats have not reached this node
		now = a.Node.Since
	}
	return delayNotice(a.reader.Root.FeedStaleness(a.reader.Own, a.Tables, now))
}

func delayNotice(s protocol.Staleness) protocol.Notice {
	if !s.IsStale() {
		return protocol.Notice{}
	}
	return notice(s.Code, 1, "changes since %s may be missing: %s", time.Unix(s.Since, 0).UTC().Format(time.RFC3339), s.Message)
}
