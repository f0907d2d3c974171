package feeder

import (
	"context"
	"fmt"
	"maps"
	"slices"
	"sync/atomic"
	"testing"
	"time"

	"github.com/kamaitachi/kamaitachi/ingest/feeder/pipeline"
	"github.com/kamaitachi/kamaitachi/ingest/feeder/source"
	"github.com/kamaitachi/kamaitachi/protocol"
)

// isDelayed returns the node's verdict on the table.
func (s *script) isDelayed() bool {
	return slices.ContainsFunc(s.cluster.Feeds().Delays, func(d protocol.TableDelay) bool { return d.Table == s.feed && d.Stale.IsStale() })
}

// setQuoteAlone changes the quote of the listing 1, and no other table of the source.
func (s *script) setQuoteAlone(value string) {
	s.db.Set(latest, marketColumns[latest], [][]string{{"1", "1999-12-31 18:00:00+00", value}})
}

// quotesFlow checks for 30 seconds that each quote arrives, and that the table is never delayed. It
// then checks the state of the feed.
func (s *script) quotesFlow(state string) {
	s.t.Helper()
	for range 10 {
		value := fmt.Sprint(100 + s.serial)
		s.serial++
		s.setQuoteAlone(value)
		for range 12 {
			if s.wait(250 * time.Millisecond); s.isDelayed() {
				s.t.Fatalf("the table is delayed: %+v", s.record())
			}
		}
		if got := s.cluster.stored(bars)[rowKey{"1", "1999-12-31"}]; got != "quote "+value {
			s.t.Fatalf("the table has %q, want the quote %s: %+v", got, value, s.record())
		}
	}
	if got := s.record().State(time.Now().Unix()); got != state {
		s.t.Fatalf("the feed is %s, want %s: %+v", got, state, s.record())
	}
}

func (s *script) becomesDelayed() {
	s.t.Helper()
	if s.wait(15 * time.Second); !s.isDelayed() {
		s.t.Fatalf("the table is not delayed: %+v", s.record())
	}
}

// renameBarColumn gives a column of the source's bars another name, until the next commit.
func (s *script) renameBarColumn(at int) {
	columns := slices.Clone(reportColumns)
	columns[at].Name = "renamed"
	s.db.Set(bars, columns, slices.SortedFunc(maps.Values(s.rows[bars]), slices.Compare))
}

// stoppable is a source that can become a replica which has stopped.
type stoppable struct {
	source.Source
	stopped *atomic.Bool
}

func (s stoppable) Replica(context.Context, ...source.Relation) (*source.Replica, error) {
	return &source.Replica{Stopped: s.stopped.Load()}, nil
}

// Each cause keeps the bars behind for more than a minute. The table is current just as long as
// its quotes are.
func TestATableIsCurrentWhileItsQuotesAre(t *testing.T) {
	causes := map[string]struct {
		state string
		begin func(*script)
	}{
		"a copy":                {protocol.FeedLagging, func(s *script) { s.resume(false) }},
		"a vanished column":     {protocol.FeedFailing, func(s *script) { s.renameBarColumn(3) }},
		"a renamed date column": {protocol.FeedFailing, func(s *script) { s.renameBarColumn(1) }},
		"a restart while stopped": {protocol.FeedFailing, func(s *script) {
			s.renameBarColumn(3)
			s.wait(time.Minute)
			s.restart()
			s.wait(time.Second)
		}},
	}
	ends := map[string]func(*script, *atomic.Bool){
		"broken quotes":     func(s *script, _ *atomic.Bool) { s.db.Set(latest, marketColumns[latest][:2], nil) },
		"a stopped replica": func(_ *script, stopped *atomic.Bool) { stopped.Store(true) },
		"a dead feeder":     func(s *script, _ *atomic.Bool) { s.feeders[0].kill() },
	}
	for cause, c := range causes {
		for name, end := range ends {
			runScript(t, cause+", "+name, unmarkedBars, nil, func(s *script) {
				stopped := new(atomic.Bool)
				s.wrapSource = func(origin source.Source) source.Source {
					if c.state == protocol.FeedLagging {
						origin = slowBars{origin}
					}
					return stoppable{origin, stopped}
				}
				s.restart()
				s.wait(time.Second)
				c.begin(s)
				s.quotesFlow(c.state)
				end(s, stopped)
				s.becomesDelayed()
			})
		}
	}
}

func TestBarsResumeAfterTheQuotesHaveGoneOnAlone(t *testing.T) {
	for name, seed := range map[string]int{"watermark": markedBars, "checksums": unmarkedBars} {
		runScript(t, name, seed, nil, func(s *script) {
			s.renameBarColumn(1)
			s.quotesFlow(protocol.FeedFailing)
			s.put(bars, rowKey{"1", "1999-12-30"}, "7")
			s.quoteAt("1", "31 14:00", "8")
			s.is(protocol.FeedOK)
			s.equalsSource()
		})
	}
}

func TestARowFarAheadDropsNoOtherReport(t *testing.T) {
	for name, seed := range methods {
		runScript(t, name, seed, func(o *pipeline.Options) { o.MaxErrors = -1 }, func(s *script) {
			s.changeTable(func(t *protocol.Table) { t.Keep = "35d" })
			want := s.want(s.feed, nil)
			s.put(s.feed, rowKey{"1", "2203-01-01"}, "2")
			s.put(s.feed, rowKey{"2", "2000-01-25"}, "2") // The cluster would accept this date.
			s.put(s.feed, rowKey{"3", "1999-12-21"}, "3")
			want[rowKey{"3", "1999-12-21"}] = "3"
			s.commit()
			for range 2 {
				s.is(protocol.FeedDegraded, "2203-01-01", "2000-01-25", "keep = 35d")
				if stored := s.cluster.stored(s.feed); !maps.Equal(stored, want) {
					s.t.Fatalf("stored: %v\nwant: %v", stored, want)
				}
				s.resume(false)
			}
			delete(s.rows[s.feed], rowKey{"1", "2203-01-01"})
			delete(s.rows[s.feed], rowKey{"2", "2000-01-25"})
			s.commit()
			s.is(protocol.FeedOK)
			s.equalsSource()
		})
	}
}
