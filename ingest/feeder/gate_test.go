package feeder

import (
	"slices"
	"testing"
	"time"

	"github.com/kamaitachi/kamaitachi/internal/query/hidden"
	"github.com/kamaitachi/kamaitachi/protocol"
)

func hasReports(w *protocol.Write) bool { return w.Feed != nil && len(w.Feed.Put.Reports) > 0 }

func hidesSubjects(w *protocol.Write) bool {
	return w.Feed != nil && slices.ContainsFunc(w.Feed.Subjects, func(u protocol.SubjectUpdate) bool {
		return len(hidden.Owners(&u.Subject)) > 0
	})
}

func TestAFeedRetriesAWriteThatNotAllNodesSupport(t *testing.T) {
	check := func(gated func(*protocol.Write) bool) func(*script) {
		return func(s *script) {
			s.cluster.gated.Store(&gated)
			s.put(s.feed, rowKey{"99", "1999-12-21"}, "1") // No listing has this ID.
			s.commit()
			s.wait(time.Minute)
			s.is(protocol.FeedFailing, "did not report its version")
			s.hasReports(2 * permanentIDs)

			s.cluster.gated.Store(nil)
			s.wait(time.Minute)
			s.is(protocol.FeedOK)
			s.hasReports(2*permanentIDs + 1)
		}
	}
	runScript(t, "the only feed", singleFeed, nil, check(hasReports))
	runScript(t, "a hidden placeholder", unmarkedBars, nil, check(hidesSubjects))
}
