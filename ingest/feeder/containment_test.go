package feeder

import (
	"fmt"
	"maps"
	"slices"
	"testing"
	"time"

	"github.com/kamaitachi/kamaitachi/ingest/feeder/pipeline"
	"github.com/kamaitachi/kamaitachi/ingest/feeder/record"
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

// markers returns the reports of the table that have a marker of an unadjusted action.
func (s *script) markers() (days []string) {
	var list protocol.SubjectList
	must(s.t, s.cluster.Subjects(&protocol.ListSubjects{Limit: 1000}, &list))
	q := protocol.Period{View: protocol.View{Table: s.feed, IDs: []string{record.UnadjustedAction}, With: protocol.WithReports},
		Range: protocol.Range{From: protocol.At(protocol.MinTime), To: protocol.At(protocol.MaxTime)}}
	for _, subject := range list.Subjects {
		q.Subjects = append(q.Subjects, subject.Key)
	}
	var r protocol.Result
	must(s.t, s.cluster.Query(&q, &r))
	for i, head := range r.Heads {
		if r.Value(i, 0) == 1 {
			days = append(days, time.Unix(head.ReportDate, 0).UTC().Format(time.DateOnly))
		}
	}
	return days
}

// hasRatios makes the values of the table the split ratios of another table.
func (s *script) hasRatios() {
	tables := []protocol.Table{{Name: "filings", Splits: s.feed + ".value", Indicators: []protocol.Indicator{{ID: "eps"}}}}
	must(s.t, s.cluster.commit(&protocol.Write{Tables: &protocol.PutTables{Tables: tables}}))
	s.wait(compareInterval)
}

func TestALostSplitRatioIsMarkedAndDelaysNothing(t *testing.T) {
	for name, seed := range methods {
		runScript(t, name, seed, skipsAnyRows, func(s *script) {
			isMarked := func(days ...string) {
				s.t.Helper()
				if got := s.markers(); !slices.Equal(got, days) {
					s.t.Fatalf("the markers are on %q, want %q", got, days)
				}
			}
			s.hasRatios()
			key := rowKey{"1", "1999-12-20"}
			s.put(s.feed, key, badValue)
			s.lacksOnly(key)
			isMarked(key.day)
			for _, c := range []struct {
				ratio string
				days  []string
			}{{"2", nil}, {"-2", []string{key.day}}, {"0", nil}} {
				s.put(s.feed, key, c.ratio)
				s.commit()
				s.is(protocol.FeedOK)
				isMarked(c.days...)
			}
		})
	}
}

func TestAFeedThatMayNotAddTheMarkerKeepsRunning(t *testing.T) {
	for name, seed := range methods {
		runScript(t, name, seed, skipsAnyRows, func(s *script) {
			s.cluster.lacksAdmin.Store(true)
			s.hasRatios()
			s.is(protocol.FeedOK)
			key := rowKey{"1", "1999-12-20"}
			s.put(s.feed, key, badValue)
			s.lacksOnly(key)
			s.is(protocol.FeedDegraded, "let an administrator add it")
		})
	}
}

func TestARowWithoutADateWithholdsNoSplitRatio(t *testing.T) {
	for name, seed := range methods {
		runScript(t, name, seed, skipsAnyRows, func(s *script) {
			s.hasRatios()
			for day := 15; day < 20; day++ {
				s.put(s.feed, rowKey{"1", fmt.Sprint("1999-12-", day)}, "3")
			}
			s.put(s.feed, rowKey{id: "1"}, "4")
			s.lacksOnly()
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
