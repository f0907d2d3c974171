package feeder

import (
	"fmt"
	"maps"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/kamaitachi/kamaitachi/protocol"
)

// runUnstarted is runScript for a test that starts the feeder itself.
func runUnstarted(t *testing.T, test func(*script)) {
	for name, seed := range methods {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				s := &script{stillHistory(t, seed), bars}
				if seed == singleFeed {
					s.feed = ratios
				}
				s.load(permanentIDs)
				test(s)
			})
		})
	}
}

func TestAStoppedFirstCopyWritesNeitherBarsNorQuotes(t *testing.T) {
	runUnstarted(t, func(s *script) {
		table := protocol.Table{Name: s.feed, Cadence: protocol.CadenceDay, MarketZone: "America/New_York",
			Indicators: []protocol.Indicator{{ID: "value"}, {ID: "quoted_at"}}}
		must(s.t, s.cluster.commit(&protocol.Write{Tables: &protocol.PutTables{Tables: []protocol.Table{table}}}))
		imported := protocol.Report{Subject: "fund", ReportDate: protocol.DayStart(time.Now().Unix()) - 40*protocol.SecondsPerDay, Values: []float64{7}}
		must(s.t, s.cluster.commit(&protocol.Write{Put: &protocol.Put{Table: s.feed, IDs: []string{"value"}, Reports: []protocol.Report{imported}}}))
		before := s.cluster.stored(s.feed)

		s.start(0) // It has -yes, which hands nothing over.
		s.is(protocol.FeedFailing, "remove 1 of the 1 stored reports", "overwrite")
		s.resume(true)
		s.restart()
		s.is(protocol.FeedFailing, "overwrite")
		if stored := s.cluster.stored(s.feed); len(before) != 1 || !maps.Equal(stored, before) {
			s.t.Fatalf("the table has changed from %v to %v", before, stored)
		}

		clear(s.rows[latest])
		s.commit()
		for i := range s.feeds {
			s.feeds[i].Overwrite = true
		}
		s.restart()
		s.is(protocol.FeedOK)
		s.equalsSource()
	})
}

func TestAnInterruptedFirstCopyRemovesItsOwnRows(t *testing.T) {
	runUnstarted(t, func(s *script) {
		clear(s.rows[latest])
		for day := range 28 {
			for id := range permanentIDs {
				s.put(s.feed, rowKey{fmt.Sprint(id + 1), fmt.Sprintf("1999-11-%02d", day+1)}, "1")
			}
		}
		s.commit()
		var written bool
		rejectsLaterParts := func(w *protocol.Write) bool {
			if w.Feed == nil || w.Feed.Name != s.feed || len(w.Feed.Put.Reports) == 0 {
				return false
			}
			isLater := written
			written = true
			return isLater
		}
		s.cluster.gated.Store(&rejectsLaterParts)
		s.start(0)
		s.is(protocol.FeedFailing)
		s.feeders[0].kill()
		<-s.feeders[0].exited
		if cursor := s.record().Cursor; len(s.cluster.stored(s.feed)) == 0 || strings.Contains(cursor, `"compared"`) {
			s.t.Fatalf("the copy was not interrupted after some rows: %s", cursor)
		}

		s.cluster.gated.Store(nil)
		clear(s.rows[s.feed])
		s.put(s.feed, rowKey{"1", "1999-12-21"}, "2")
		s.commit()
		s.start(0)
		s.is(protocol.FeedOK)
		s.equalsSource()
	})
}
