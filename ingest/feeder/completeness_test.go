package feeder

import (
	"fmt"
	"testing"
	"testing/synctest"
	"time"

	"github.com/kamaitachi/kamaitachi/ingest/feeder/pipeline"
	"github.com/kamaitachi/kamaitachi/ingest/feeder/record"
	"github.com/kamaitachi/kamaitachi/protocol"
)

func TestLatestValuesMoveOnWithoutWaiting(t *testing.T) {
	for name, seed := range methods {
		runScript(t, name, seed, nil, func(s *script) {
			s.load(0)
			s.resume(true)
			s.is(protocol.FeedOK)
			for _, day := range []string{"1999-12-21", "1999-12-22", "1999-12-23"} {
				clear(s.rows[s.feed])
				for id := range permanentIDs {
					s.put(s.feed, rowKey{fmt.Sprint(id + 1), day}, "2")
				}
				s.commit()
				s.is(protocol.FeedOK)
				s.equalsSource()
			}
		})
	}
	for name, rows := range map[string]struct {
		firstID int
		days    []string
	}{"other subjects": {4, []string{"1999-12-21", "1999-12-22"}}, "earlier dates": {1, []string{"1999-11-01", "1999-11-20"}}} {
		runScript(t, name, singleFeed, func(o *pipeline.Options) { o.Watermark = "" }, func(s *script) {
			clear(s.rows[s.feed])
			for id := range permanentIDs {
				for _, day := range rows.days {
					s.put(s.feed, rowKey{fmt.Sprint(rows.firstID + id), day}, "2")
				}
			}
			s.commit()
			s.is(protocol.FeedFailing, "of the 8 stored", "wait-for-rows=false")
			s.hasReports(8)
		})
	}
}

func TestAnEmptiedFeedOfSubjectsIsDegraded(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := &script{stillHistory(t, unmarkedBars), listings}
		s.feeds[0].HideMissing = false
		acceptsAnyLoss(&s.feeds[0])
		load := func(rows int) {
			clear(s.rows[listings])
			for id := range rows {
				s.list(fmt.Sprint(id + 1))
			}
			s.commit()
		}
		s.start(0)
		s.is(protocol.FeedOK)
		load(0)
		s.is(protocol.FeedDegraded, "was emptied")
		s.restart()
		s.is(protocol.FeedDegraded, "was emptied")
		load(1)
		s.is(protocol.FeedOK)
		load(0)
		s.is(protocol.FeedDegraded, "was emptied")
		s.resume(true)
		s.is(protocol.FeedOK)
	})
}

func TestResumeRevivesNoDeadFeeder(t *testing.T) {
	for _, dead := range []time.Duration{time.Second, 2 * pollInterval} {
		runScript(t, dead.String(), singleFeed, nil, func(s *script) {
			s.feeders[0].kill()
			<-s.feeders[0].exited
			s.wait(dead)
			before, now := *s.record(), time.Now().Unix()
			must(s.t, record.Resume(s.t.Context(), &clusterLink{cluster: s.cluster}, &before, now, false))
			after := s.record()
			if after.CurrentAt() != before.CurrentAt() || dead > pollInterval && (!after.Failing || after.LastSuccess != before.LastSuccess) {
				s.t.Fatalf("before: %+v\nafter: %+v", before, after)
			}
			s.start(0)
			s.is(protocol.FeedOK)
		})
	}
}

func TestATableThatIsEmptiedInTheClusterIsCopied(t *testing.T) {
	for name, seed := range methods {
		runScript(t, name, seed, rarely, func(s *script) {
			var list protocol.SubjectList
			must(s.t, s.cluster.Subjects(&protocol.ListSubjects{}, &list))
			all := &protocol.Delete{Table: s.feed}
			for _, subject := range list.Subjects {
				all.Subjects = append(all.Subjects, subject.Key)
			}
			must(s.t, s.cluster.commit(&protocol.Write{Delete: all}))
			s.hasReports(0)
			s.is(protocol.FeedOK)
			s.equalsSource()
		})
	}
}
