package feeder

import (
	"fmt"
	"maps"
	"slices"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/kamaitachi/kamaitachi/ingest/feeder/pipeline"
	"github.com/kamaitachi/kamaitachi/ingest/feeder/record"
	"github.com/kamaitachi/kamaitachi/ingest/feeder/source"
	"github.com/kamaitachi/kamaitachi/internal/query/feedstate"
	"github.com/kamaitachi/kamaitachi/protocol"
)

// Seeds of feedsOf.
const (
	markedBars   = 0
	unmarkedBars = 1
	singleFeed   = 2
)

// script is a history of one feeder, whose changes a test chooses. The listings 1 to 4 start with
// the value 1 on the 1st and the 20th of December, and without quotes.
type script struct {
	*history
	feed string // that is checked
}

// runScript runs a test in simulated time. configure may change the options of the checked feed.
func runScript(t *testing.T, name string, seed int, configure func(*pipeline.Options), test func(*script)) {
	t.Run(name, func(t *testing.T) {
		synctest.Test(t, func(t *testing.T) {
			s := &script{stillHistory(t, seed), bars}
			if seed == singleFeed {
				s.feed = ratios
			}
			if configure != nil {
				configure(&s.feeds[slices.IndexFunc(s.feeds, func(o pipeline.Options) bool { return o.Name == s.feed })])
			}
			clear(s.rows[latest])
			s.load(permanentIDs)
			s.start(0)
			s.is(protocol.FeedOK)
			s.equalsSource()
			test(s)
		})
	})
}

// load replaces the rows by those of some listings.
func (s *script) load(listings int) {
	clear(s.rows[s.feed])
	for id := range listings {
		s.put(s.feed, rowKey{fmt.Sprint(id + 1), "1999-12-01"}, "1")
		s.put(s.feed, rowKey{fmt.Sprint(id + 1), "1999-12-20"}, "1")
	}
	s.commit()
}

func (s *script) record() *protocol.Feed {
	feeds := s.cluster.Feeds().Feeds
	return &feeds[slices.IndexFunc(feeds, func(f protocol.Feed) bool { return f.Name == s.feed })]
}

// delay returns the notice of a query of the table.
func (s *script) delay() string {
	return feedstate.Staleness([]protocol.Feed{*s.record()}, []string{s.feed}, time.Now().Unix()).Message
}

func (s *script) wait(d time.Duration) {
	time.Sleep(d)
	synctest.Wait()
}

// is lets the feed settle, and checks its state and some texts of its last error. Queries must have
// a notice unless it is ok, or only skips a part of its source.
func (s *script) is(state string, texts ...string) {
	s.t.Helper()
	s.wait(40 * time.Second)
	f := s.record()
	lacks := slices.ContainsFunc(texts, func(text string) bool { return !strings.Contains(f.LastError, text) })
	isCurrent := state == protocol.FeedOK || state == protocol.FeedDegraded && feedstate.EmptiedAt(f) == 0
	if got := f.State(time.Now().Unix()); got != state || lacks || (s.delay() == "") != isCurrent {
		s.t.Fatalf("the feed is %s with the notice %q, want %s with %q: %+v", got, s.delay(), state, texts, f)
	}
}

// staysCurrent checks that queries get no notice for some time.
func (s *script) staysCurrent(d time.Duration) {
	s.t.Helper()
	for range d / time.Second {
		if s.wait(time.Second); s.delay() != "" {
			s.t.Fatalf("%s: %+v", s.delay(), s.record())
		}
	}
}

func (s *script) equalsSource() {
	s.t.Helper()
	if stored, want := s.cluster.stored(s.feed), s.want(s.feed, nil); !maps.Equal(stored, want) {
		s.t.Fatalf("stored: %v\nsource: %v", stored, want)
	}
}

func (s *script) hasReports(n int) {
	s.t.Helper()
	if stored := s.cluster.stored(s.feed); len(stored) != n {
		s.t.Fatalf("want %d reports, stored: %v", n, stored)
	}
}

func (s *script) resume(yes bool) {
	s.t.Helper()
	must(s.t, record.Resume(s.t.Context(), s.feeders[0], s.record(), time.Now().Unix(), yes))
}

func (s *script) restart() {
	s.feeders[0].stop()
	<-s.feeders[0].exited
	s.start(0)
}

func (s *script) changeTable(change func(*protocol.Table)) {
	s.t.Helper()
	table, err := s.feeders[0].table(s.t.Context(), s.feed)
	must(s.t, err)
	change(&table)
	must(s.t, s.cluster.commit(&protocol.Write{Tables: &protocol.PutTables{Tables: []protocol.Table{table}}}))
}

// setQuote gives the listing 1 a quote of a day in December, and lets the feed read it.
func (s *script) setQuote(day int, value string) {
	s.rows[latest][rowKey{id: "1"}] = []string{"1", fmt.Sprintf("1999-12-%02d 18:00:00+00", day), value}
	s.commit()
	s.wait(5 * time.Second)
}

// hasQuotes checks the days of the stored quotes.
func (s *script) hasQuotes(days string) {
	s.t.Helper()
	var got []string
	for key, value := range s.cluster.stored(bars) {
		if strings.HasPrefix(value, "quote") {
			got = append(got, strings.TrimPrefix(key.day, "1999-12-"))
		}
	}
	if slices.Sort(got); strings.Join(got, " ") != days {
		s.t.Fatalf("the days with quotes are %q, want %q", got, days)
	}
}

var methods = map[string]int{"watermark": markedBars, "checksums": unmarkedBars, "single feed": singleFeed}

func TestAFeedWaitsForRows(t *testing.T) {
	for name, seed := range methods {
		runScript(t, name, seed, nil, func(s *script) {
			s.load(0)
			s.is(protocol.FeedFailing, "lacks 8 of the 8", "feed resume "+s.feed+" -yes")
			s.load(1)
			s.resume(false)
			s.restart()
			s.is(protocol.FeedFailing, "lacks 6 of the 8")
			s.hasReports(8)
			s.load(2)
			s.is(protocol.FeedOK)
			s.equalsSource()

			s.load(0)
			s.is(protocol.FeedFailing, "lacks 4 of the 4")
			s.resume(true)
			s.is(protocol.FeedOK)
			s.hasReports(0)
			s.load(4)
			s.is(protocol.FeedOK)
			s.load(1) // the acceptance is spent
			s.is(protocol.FeedFailing, "lacks 6 of the 8")
		})
	}
}

func TestAnEmptiedTableIsDegraded(t *testing.T) {
	for name, seed := range methods {
		runScript(t, name, seed, acceptsAnyLoss, func(s *script) {
			s.setQuote(21, "5") // it remains, and is no row
			s.load(0)
			s.is(protocol.FeedDegraded, "was emptied")
			s.resume(false)
			s.restart()
			s.is(protocol.FeedDegraded, "was emptied")
			s.load(1)
			s.is(protocol.FeedOK)
			s.load(0)
			s.is(protocol.FeedDegraded, "was emptied")
			s.resume(true)
			s.is(protocol.FeedOK)
			s.restart()
			s.is(protocol.FeedOK)
		})
	}
}

// rarely leaves all repairs to what a test checks.
func rarely(o *pipeline.Options) { o.Poll, o.Compare = time.Hour, 24*time.Hour }

func TestALongerRetentionStartsAComparison(t *testing.T) {
	for name, seed := range methods {
		runScript(t, name, seed, rarely, func(s *script) {
			keep := func(text string) {
				s.changeTable(func(t *protocol.Table) { t.Keep = text })
				s.is(protocol.FeedOK)
			}
			for _, longer := range []string{"1y", protocol.NoSetting} {
				keep("12d")
				s.hasReports(4)
				keep(longer)
				s.equalsSource()
			}
		})
	}
}

func TestResumeStartsAComparison(t *testing.T) {
	for name, seed := range methods {
		runScript(t, name, seed, rarely, func(s *script) {
			s.load(3)
			s.is(protocol.FeedOK)
			s.hasReports(8)
			s.resume(false)
			s.staysCurrent(10 * time.Second)
			s.equalsSource()
		})
	}
}

func TestARepairedQuoteRemovesLaterQuotes(t *testing.T) {
	runScript(t, "primary", unmarkedBars, nil, func(s *script) {
		s.setQuote(21, "5")
		s.setQuote(23, "500")
		s.setQuote(19, "5") // before the newest bar
		s.setQuote(21, badValue)
		s.setQuote(20, "")
		clear(s.rows[latest])
		s.commit()
		s.is(protocol.FeedOK)
		s.hasQuotes("21 23")
		s.setQuote(22, "6")
		s.hasQuotes("21 22")
		s.feeders[0].stop()
		s.setQuote(20, "1")
		s.restart()
		s.is(protocol.FeedOK)
		s.hasQuotes("")
	})
	for name, behind := range map[string]source.Replica{
		"stopped": {Stopped: true}, "replaying": {Known: 2, Applied: 1}, "late": {Lag: time.Second}, "unknown": {Unknown: true},
	} {
		runScript(t, name+" replica", unmarkedBars, nil, func(s *script) {
			s.setQuote(22, "5")
			s.db.Replica.Store(&behind)
			s.setQuote(21, "4")
			s.hasQuotes("21 22")
			// The quote that the replica has had while it was behind removes nothing afterwards.
			s.db.Replica.Store(&source.Replica{})
			s.setQuote(23, "6")
			s.hasQuotes("21 22 23")
			s.db.Replica.Store(&behind)
			s.setQuote(21, "4")
			s.db.Replica.Store(&source.Replica{})
			s.wait(5 * time.Second)
			s.hasQuotes("21")
		})
	}
}

func TestTheLagOfAReplicaCounts(t *testing.T) {
	for name, stalled := range map[string]source.Replica{
		"not receiving": {Stopped: true, Age: time.Hour},
		"not replaying": {Known: 9000, Applied: 1, Age: time.Hour},
		"own account":   {Lag: time.Minute},
	} {
		for _, poll := range []time.Duration{0, 30 * time.Second} {
			runScript(t, fmt.Sprint(name, ", poll ", poll), singleFeed, func(o *pipeline.Options) { o.Poll = poll }, func(s *script) {
				// The primary is idle, and then runs a long transaction that the replica follows.
				s.db.Replica.Store(&source.Replica{Age: time.Hour})
				s.staysCurrent(time.Minute)
				for position := range uint64(60) {
					s.db.Replica.Store(&source.Replica{Known: position + 1, Applied: position, Age: time.Hour})
					s.staysCurrent(time.Second)
				}
				s.db.Replica.Store(&stalled)
				s.is(protocol.FeedLagging, "is a replica")
				s.restart()
				if s.wait(3 * time.Second); s.delay() == "" {
					s.t.Fatal("a new feeder has ended the lag")
				}
				s.load(3)
				s.db.Replica.Store(&source.Replica{Known: 9000, Applied: 9000})
				s.wait(3 * pollInterval)
				s.equalsSource()
				s.staysCurrent(time.Minute)
			})
		}
	}
}

func TestPollLoadSetsTheIntervalOfSlowTables(t *testing.T) {
	for _, c := range []struct {
		cadence     protocol.Cadence
		defaultPoll bool
		state       string
	}{
		{protocol.CadenceQuarter, true, protocol.FeedOK},
		{protocol.CadenceQuarter, false, protocol.FeedLagging},
		{protocol.CadenceDay, true, protocol.FeedLagging},
	} {
		configure := func(o *pipeline.Options) { o.PollLoad, o.DefaultPoll = 10, c.defaultPoll }
		runScript(t, fmt.Sprint(c), singleFeed, configure, func(s *script) {
			s.changeTable(func(t *protocol.Table) { t.Cadence, t.MarketZone = c.cadence, protocol.NoSetting })
			s.is(protocol.FeedOK)
			budget := s.feeders[0].feeds[0].Budget
			budget.Account(s.feed).Charge(5 * time.Second)
			s.is(c.state)
			budget.Account("another feed").Charge(time.Minute) // it prolongs the pause to 60 s
			s.is(protocol.FeedOK)
			s.feeders[0].route.Store(routeRefused)
			s.is(protocol.FeedFailing)
		})
	}
}

// The 25th of December 1999 is a Saturday.
func TestQuotesOfClosedDaysAreIgnored(t *testing.T) {
	whole := protocol.Calendar{Name: "all", Zone: "America/New_York", Closed: []string{"1999-12-22"}}
	own, other := whole, whole
	own.Tag, other.Tag = protocol.Tag{Kind: listings + "_id", Text: "1"}, protocol.Tag{Kind: listings + "_id", Text: "2"}
	for name, c := range map[string]struct {
		calendar protocol.Calendar
		covers   bool
	}{"table": {whole, true}, "own tag": {own, true}, "another tag": {other, false}} {
		runScript(t, name, unmarkedBars, nil, func(s *script) {
			s.setQuote(24, "4")
			s.setQuote(25, "5")
			s.hasQuotes("24 25")
			s.changeTable(func(t *protocol.Table) { t.Calendars = []protocol.Calendar{c.calendar} })
			s.is(protocol.FeedOK)
			if !c.covers {
				s.hasQuotes("24 25")
				return
			}
			s.hasQuotes("24")
			s.setQuote(26, "5")
			s.restart()
			s.is(protocol.FeedOK)
			s.hasQuotes("24")
			s.setQuote(27, "6")
			s.setQuote(22, "7") // it removes no later quote
			s.hasQuotes("24 27")
			sum, err := s.feeders[0].feeds[1].Verify(s.t.Context())
			if err != nil || sum.Differences() > 0 {
				s.t.Fatalf("verify finds %+v: %v", sum, err)
			}
		})
	}
}

// The quotes are from the early afternoon in New York, which is the next morning in Auckland.
func TestACalendarJudgesQuotesInItsOwnZone(t *testing.T) {
	runScript(t, "Auckland", unmarkedBars, nil, func(s *script) {
		s.changeTable(func(t *protocol.Table) { t.Calendars = []protocol.Calendar{{Name: "all", Zone: "Pacific/Auckland"}} })
		s.is(protocol.FeedOK)
		s.setQuote(24, "5") // Saturday there
		s.hasQuotes("")
		s.setQuote(26, "6") // Monday there
		s.restart()
		s.is(protocol.FeedOK)
		s.hasQuotes("26")
	})
}
