package notices

import (
	"slices"
	"time"

	"github.com/kamaitachi/kamaitachi/internal/query/delays"
	"github.com/kamaitachi/kamaitachi/protocol"
	"github.com/kamaitachi/kamaitachi/server/engine/internal/model"
)

// These rules depend on the clock, so Engine.AppendClockState must cover all that they report.
// Only the coordinator applies them: it has all records of feeds, and the other shards read at its
// index.

// nodeBehind finds that this node may lack recent writes.
func nodeBehind(a *Audit) protocol.Notice { return delayNotice(a.Node) }

// stoppedFeed finds a table that no longer follows its source.
func stoppedFeed(a *Audit) protocol.Notice {
	return feedNotice(a.reader.Root, a.reader.Own(), &a.Query)
}

func feedNotice(root *model.Root, own int, q *Query) protocol.Notice {
	now := q.Now
	if q.Node.IsStale() { // later heartbeats have not reached this node
		now = q.Node.Since
	}
	return delayNotice(root.FeedStaleness(q.Feeds, own, q.Tables, now))
}

// lateData finds a table that lacks expected data.
func lateData(a *Audit) protocol.Notice { return lateNotice(a.reader.Root, a.reader.Own(), &a.Query) }

func lateNotice(root *model.Root, own int, q *Query) protocol.Notice {
	if len(q.Late) == 0 {
		return protocol.Notice{}
	}
	return delayNotice(delays.Late(q.Late, root.TableNames(own, q.Tables)))
}

// WithDelays applies these rules to a request that reads more than its audits have seen, and
// replaces their notices in all. It uses only Now, Node, Feeds, Late and Tables of q.
func WithDelays(all []protocol.Notice, root *model.Root, own int, q *Query) []protocol.Notice {
	all = slices.DeleteFunc(all, func(n protocol.Notice) bool {
		return n.Code == protocol.NoticeFeedStopped || n.Code == protocol.NoticeDataLate || n.Code == protocol.NoticeNodeBehind
	})
	for _, n := range []protocol.Notice{feedNotice(root, own, q), lateNotice(root, own, q), delayNotice(q.Node)} {
		if n.Count > 0 {
			all = append(all, n)
		}
	}
	return all
}

func delayNotice(s protocol.Staleness) protocol.Notice {
	if !s.IsStale() {
		return protocol.Notice{}
	}
	return notice(s.Code, 1, "changes since %s may be missing: %s", time.Unix(s.Since, 0).UTC().Format(time.RFC3339), s.Message)
}
