package feeder

import (
	"fmt"
	"testing"
	"time"

	"github.com/kamaitachi/kamaitachi/protocol"
)

// After the master's clock has stepped back, leases look expired on a slave and never expire on the
// master. A standby that asks both may therefore claim only some of the feeds.
func TestAPartialTakeoverLeavesNoFeedWithoutAFeeder(t *testing.T) {
	for reads := range int32(16) {
		runScript(t, fmt.Sprint(reads, " reads from a slave"), markedBars, nil, func(s *script) {
			s.start(1)
			s.is(protocol.FeedOK)
			s.cluster.frozenAt.Store(time.Now().Unix())
			s.wait(time.Minute)
			s.feeders[1].slaveReads.Store(reads)
			s.wait(time.Minute)

			for _, s.feed = range []string{bars, ratios} {
				s.put(s.feed, rowKey{"1", "1999-12-21"}, "2")
				s.commit()
				s.wait(time.Minute)
				s.equalsSource()
			}
		})
	}
}
