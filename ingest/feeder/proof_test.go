package feeder

import (
	"context"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/kamaitachi/kamaitachi/ingest/feeder/pipeline"
	"github.com/kamaitachi/kamaitachi/ingest/feeder/source"
	"github.com/kamaitachi/kamaitachi/ingest/formats/sqldb"
	"github.com/kamaitachi/kamaitachi/internal/base/pause"
	"github.com/kamaitachi/kamaitachi/internal/query/feedstate"
	"github.com/kamaitachi/kamaitachi/protocol"
)

// slowRows is a source that needs some seconds for each query of rows.
type slowRows struct{ source.Source }

func (s slowRows) Read(ctx context.Context, r source.Relation, q source.Query) (*sqldb.Rows, error) {
	if !q.NoRows {
		if err := pause.For(ctx, 3*time.Second); err != nil {
			return nil, err
		}
	}
	return s.Source.Read(ctx, r, q)
}

func TestATableIsDelayedUntilItsFirstCopyEnds(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := &script{stillHistory(t, singleFeed), ratios}
		s.wrapSource = func(origin source.Source) source.Source { return slowRows{origin} }
		s.load(permanentIDs)
		s.start(0)
		s.wait(time.Second)
		f, now := s.record(), time.Now().Unix()
		if !strings.Contains(s.delay(), "first copy") || f.State(now) != protocol.FeedLagging {
			t.Errorf("the feed is %s, with the notice %q", f.State(now), s.delay())
		}
		if sizes := feedstate.Outages([]protocol.Feed{*f}, now); sizes[0] != 0 {
			t.Error("a short first copy counts as an outage")
		}
		s.is(protocol.FeedOK)
		s.equalsSource()
	})
}

func TestAReplicaThatCannotBeMeasuredIsDelayed(t *testing.T) {
	unmeasured := &source.Replica{Unknown: true, Unseen: "this user cannot see the lag", Grant: "GRANT all"}
	runScript(t, "by default", singleFeed, nil, func(s *script) {
		s.db.Replica.Store(unmeasured)
		if s.wait(2 * pollInterval); s.delay() == "" {
			s.t.Error("the table is still current")
		}
		s.put(s.feed, rowKey{"1", "1999-12-21"}, "2")
		s.commit()
		s.is(protocol.FeedLagging, "-trust-replica", "GRANT all")
		s.equalsSource()
		s.db.Replica.Store(&source.Replica{})
		s.is(protocol.FeedOK)
	})
	runScript(t, "trusted", singleFeed, func(o *pipeline.Options) { o.TrustReplica = true }, func(s *script) {
		s.db.Replica.Store(unmeasured)
		s.staysCurrent(time.Minute)
		s.db.Replica.Store(&source.Replica{Stopped: true, Unseen: "this user cannot see its heartbeats"})
		s.is(protocol.FeedLagging, "does not follow its primary")
	})
}

func TestAWatermarkPollFindsADeletedRow(t *testing.T) {
	rarelyCompared := func(o *pipeline.Options) { o.Watermark, o.Overlap, o.Compare = "version", "0", time.Hour }
	remove := func(s *script) { delete(s.rows[s.feed], rowKey{"1", "1999-12-01"}) }
	for name, change := range map[string]func(*script){
		"alone": remove,
		"beside an insert": func(s *script) {
			remove(s)
			s.put(s.feed, rowKey{"2", "1999-12-21"}, "2")
		},
		"without a feeder": func(s *script) {
			s.feeders[0].stop()
			<-s.feeders[0].exited
			remove(s)
			s.commit()
			s.start(0)
		},
	} {
		for _, seed := range []int{singleFeed, markedBars} {
			runScript(t, name, seed, rarelyCompared, func(s *script) {
				compared := func() string {
					_, rest, _ := strings.Cut(s.record().Cursor, `"compared":`)
					return rest[:strings.Index(rest, ",")]
				}
				first := compared()
				for _, day := range []string{"1999-12-01", "1999-12-22", "1999-12-22"} {
					s.put(s.feed, rowKey{"3", day}, s.next())
					s.commit()
					s.wait(10 * time.Second)
				}
				if compared() != first {
					s.t.Error("an insert or an update has caused a comparison")
				}
				change(s)
				s.commit()
				s.wait(10 * time.Second)
				s.equalsSource()
			})
		}
	}
}
