package feeder

import (
	"fmt"
	"maps"
	"strings"
	"testing"
	"time"

	"github.com/kamaitachi/kamaitachi/ingest/feeder/pipeline"
	"github.com/kamaitachi/kamaitachi/internal/query/feedstate"
	"github.com/kamaitachi/kamaitachi/protocol"
)

func skipsAnyRows(o *pipeline.Options) { o.MaxErrors = -1 }

// lacksOnly checks that the table has the source's rows that have a date, and that just some of
// their values are missing. It checks that again after a restart, and by a comparison.
func (s *script) lacksOnly(missing ...rowKey) {
	s.t.Helper()
	want := s.want(s.feed, nil)
	maps.DeleteFunc(want, func(key rowKey, _ string) bool { return key.day == "" })
	for _, key := range missing {
		want[key] = "NaN"
	}
	s.commit()
	for range 2 {
		s.is(protocol.FeedDegraded, "skipping bad rows")
		if stored := s.cluster.stored(s.feed); !maps.Equal(stored, want) {
			s.t.Fatalf("stored: %v\nwant: %v", stored, want)
		}
		s.restart()
	}
	s.is(protocol.FeedDegraded)
}

func TestABadCellMakesOnlyItsValueMissing(t *testing.T) {
	for name, seed := range methods {
		runScript(t, name, seed, skipsAnyRows, func(s *script) {
			key := rowKey{"1", "1999-12-20"}
			s.put(s.feed, key, badValue)
			s.lacksOnly(key)
			s.put(s.feed, key, "2")
			s.commit()
			s.is(protocol.FeedOK)
			s.equalsSource()
		})
	}
}

func TestARowWithoutADateWithholdsTheNewestValuesOfItsSubject(t *testing.T) {
	for name, seed := range methods {
		runScript(t, name, seed, skipsAnyRows, func(s *script) {
			for day := 15; day < 20; day++ {
				s.put(s.feed, rowKey{"1", fmt.Sprint("1999-12-", day)}, "3")
			}
			s.put(s.feed, rowKey{id: "1"}, "4")
			s.lacksOnly(rowKey{"1", "1999-12-20"})
			s.put(s.feed, rowKey{"1", "1999-12-21"}, "5")
			s.lacksOnly(rowKey{"1", "1999-12-21"})
			delete(s.rows[s.feed], rowKey{id: "1"})
			s.commit()
			s.wait(compareInterval)
			s.is(protocol.FeedOK)
			s.equalsSource()
		})
	}
}

func TestARowWithoutADateWithholdsNoEvent(t *testing.T) {
	runScript(t, "two reports in 20 days", unmarkedBars, skipsAnyRows, func(s *script) {
		s.put(s.feed, rowKey{id: "1"}, "4")
		s.lacksOnly()
	})
}

// isDelayedByBadRows checks the notice of the table, and that a restart neither ends nor renews it.
func (s *script) isDelayedByBadRows() {
	s.t.Helper()
	s.wait(40 * time.Second)
	since := feedstate.FindingsOf(s.record()).SkipsSince
	for range 2 {
		if !strings.Contains(s.delay(), "skips invalid rows") || feedstate.FindingsOf(s.record()).SkipsSince != since {
			s.t.Fatalf("the notice is %q, want one of bad rows since %d: %+v", s.delay(), since, s.record())
		}
		s.restart()
		s.wait(40 * time.Second)
	}
}

func TestALostSplitRatioDelaysItsTable(t *testing.T) {
	for name, seed := range methods {
		runScript(t, name, seed, skipsAnyRows, func(s *script) {
			takesSplitsFrom := func(indicator string) {
				tables := []protocol.Table{{Name: "filings", Splits: s.feed + "." + indicator, Indicators: []protocol.Indicator{{ID: "eps"}}}}
				must(s.t, s.cluster.commit(&protocol.Write{Tables: &protocol.PutTables{Tables: tables}}))
			}
			tables := []protocol.Table{{Name: s.feed, Indicators: []protocol.Indicator{{ID: "split"}}}}
			must(s.t, s.cluster.commit(&protocol.Write{Tables: &protocol.PutTables{Tables: tables}}))
			takesSplitsFrom("split")
			key, undated := rowKey{"1", "1999-12-20"}, rowKey{id: "2"}
			s.put(s.feed, key, badValue)
			s.commit()
			s.is(protocol.FeedDegraded) // The value is no ratio yet, so there is no notice.

			takesSplitsFrom("value")
			s.isDelayedByBadRows()
			s.put(s.feed, key, "2")
			s.put(s.feed, undated, "")
			s.commit()
			s.is(protocol.FeedDegraded) // The skipped row has no ratio.

			s.put(s.feed, undated, "2")
			s.commit()
			s.isDelayedByBadRows()
			delete(s.rows[s.feed], undated)
			s.commit()
			s.wait(compareInterval)
			s.is(protocol.FeedOK)
		})
	}
}

func TestNoOlderPricePassesForABadQuote(t *testing.T) {
	runScript(t, "quotes", unmarkedBars, nil, func(s *script) {
		has := func(key rowKey, want string) {
			s.t.Helper()
			if got := s.cluster.stored(bars)[key]; got != want {
				s.t.Fatalf("%v has %q, want %q", key, got, want)
			}
		}
		s.quoteAt("1", "31 10:00", "2")
		s.quoteAt("1", "31 11:00", badValue)
		s.quoteAt("2", "31 11:00", "3")
		s.rows[latest][rowKey{id: "3"}] = []string{"3", "", "4"}
		s.commit()
		s.is(protocol.FeedDegraded, "skipping quotes")
		has(rowKey{"1", "1999-12-31"}, "quote NaN")
		has(rowKey{"2", "1999-12-31"}, "quote 3")
		has(rowKey{"3", "1999-12-31"}, "quote NaN")
		s.quoteAt("1", "31 12:00", "5")
		s.quoteAt("3", "30 12:00", "6")
		s.wait(time.Minute)
		s.hasPrices("1:31=5 2:31=3 3:30=6")
	})
}
