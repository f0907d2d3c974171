package feeder

import (
	"fmt"
	"log/slog"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/kamaitachi/kamaitachi/ingest/feeder/pipeline"
	"github.com/kamaitachi/kamaitachi/ingest/feeder/quotes"
	"github.com/kamaitachi/kamaitachi/protocol"
)

// The table's days are those of New York, which is five hours behind UTC. The 21st of December 1999
// is a Tuesday. Simulated time begins on Friday the 31st at 19:00 there.
const newYork = "America/New_York"

var regularHours = protocol.Calendar{Name: "regular", Zone: newYork, Hours: "09:30-16:00"}

func withHours(afterClose string) func(*pipeline.Options) {
	return func(o *pipeline.Options) {
		o.QuoteHours = quotes.Hours{AfterClose: afterClose}
	}
}

func (s *script) setCalendars(calendars ...protocol.Calendar) {
	s.t.Helper()
	if len(calendars) == 0 {
		calendars = []protocol.Calendar{{Name: protocol.NoSetting}}
	}
	s.changeTable(func(t *protocol.Table) { t.Calendars = calendars })
	s.is(protocol.FeedOK)
}

// quoteAt gives a listing a quote, and lets the feed read it. at is a day and a time in New York.
// The days 1 to 9 are in January.
func (s *script) quoteAt(id, at, value string) {
	month := "1999-12-"
	if at[0] == '0' {
		month = "2000-01-"
	}
	s.rows[latest][rowKey{id: id}] = []string{id, month + (at + ":00")[:len("21 09:30:00")] + "-05", value}
	s.commit()
	s.wait(5 * time.Second)
}

// hasPrices checks the stored quotes, each as ID:DAY=VALUE, and that feed verify accepts them.
func (s *script) hasPrices(want string) {
	s.t.Helper()
	var got []string
	for key, value := range s.cluster.stored(bars) {
		if price, isQuote := strings.CutPrefix(value, "quote "); isQuote {
			got = append(got, fmt.Sprintf("%s:%s=%s", key.id, key.day[len("1999-12-"):], price))
		}
	}
	if slices.Sort(got); strings.Join(got, " ") != want {
		s.t.Fatalf("the quotes are %q, want %q; the source has %v", got, want, s.rows[latest])
	}
	if sum, err := s.feeders[0].feeds[1].Verify(s.t.Context()); err != nil || sum.Differences() > 0 || sum.Rejected > 0 {
		s.t.Fatalf("verify finds %+v: %v", sum, err)
	}
}

func TestQuotesOutsideTheHoursStartNoDay(t *testing.T) {
	// Each step gives the listing 1 a quote whose value is the step's number, from 1.
	type step struct{ at, want string }
	lunch, short, night, abroad := regularHours, regularHours, regularHours, regularHours
	lunch.Hours, night.Hours = "09:30-11:30, 13:00-15:00", "21:00-02:30"
	short.Short = []protocol.ShortDay{{Day: "1999-12-21", Hours: "10:00-13:00"}, {Day: "1999-12-25", Hours: "10:00-11:00"}}
	abroad.Zone, abroad.Hours = "Asia/Shanghai", "22:30-05:00"
	for name, c := range map[string]struct {
		calendar   protocol.Calendar
		afterClose string
		steps      []step
	}{
		"opening": {regularHours, "", []step{{"21 09:29:59", ""}, {"21 09:30", "1:21=2"}, {"22 00:00:01", "1:21=2"}, {"22 08:00", "1:21=2"},
			{"22 09:30", "1:21=2 1:22=5"}}},
		"close": {regularHours, "", []step{{"21 16:00", "1:21=1"}, {"21 16:00:30", "1:21=2"}, {"21 23:59:59", "1:21=3"}, {"22 16:00:01", "1:21=3"}}},
		"margin": {regularHours, "10m", []step{{"21 16:10", "1:21=1"}, {"21 16:10:01", "1:21=1"}, {"22 09:25", "1:21=1"},
			{"22 17:00", "1:21=1"}}},
		"no margin":   {regularHours, "0s", []step{{"21 16:00", "1:21=1"}, {"21 16:00:01", "1:21=1"}}},
		"weekend":     {regularHours, "", []step{{"24 12:00", "1:24=1"}, {"25 12:00", "1:24=1"}, {"27 08:00", "1:24=1"}}},
		"lunch":       {lunch, "", []step{{"21 11:00", "1:21=1"}, {"21 12:00", "1:21=2"}, {"22 12:00", "1:21=2"}, {"22 13:00", "1:21=2 1:22=4"}}},
		"lunch, late": {lunch, "1m", []step{{"21 11:31", "1:21=1"}, {"21 12:00", "1:21=1"}, {"21 13:00", "1:21=3"}}},
		"short days": {short, "1m", []step{{"21 09:45", ""}, {"21 13:00", "1:21=2"}, {"21 14:00", "1:21=2"}, {"25 09:45", "1:21=2"},
			{"25 10:30", "1:21=2 1:25=5"}}},
		"night": {night, "", []step{{"21 20:00", ""}, {"21 21:00", "1:21=2"}, {"22 02:30", "1:21=3"}, {"22 03:30", "1:21=4"},
			{"22 03:30:01", "1:21=4"}, {"22 20:59", "1:21=4"}, {"25 01:00", "1:21=4 1:24=7"}, {"25 12:00", "1:21=4 1:24=7"}}},
		"another zone": {abroad, "", []step{{"21 09:00", ""}, {"21 09:30", "1:21=2"}, {"21 15:00", "1:21=3"}, {"24 15:00", "1:21=3 1:24=4"}}},
		"repair":       {regularHours, "", []step{{"21 12:00", "1:21=1"}, {"28 12:00", "1:21=1 1:28=2"}, {"22 08:00", "1:21=1"}}},
		"dates":        {regularHours, "1m", []step{{"21 00:00", "1:21=1"}, {"21 00:00", "1:21=2"}, {"25 00:00", "1:21=2"}}},
	} {
		runScript(t, name, unmarkedBars, withHours(c.afterClose), func(s *script) {
			s.put(bars, rowKey{"1", "1999-12-20"}, "99") // No quote repeats this bar.
			s.commit()
			s.setCalendars(c.calendar)
			for i, step := range c.steps {
				s.quoteAt("1", step.at, fmt.Sprint(i+1))
				s.hasPrices(step.want)
			}
			last := c.steps[len(c.steps)-1].want
			s.restart()
			s.is(protocol.FeedOK)
			s.hasPrices(last)
			s.resume(false)
			s.is(protocol.FeedOK)
			s.hasPrices(last)
		})
	}
}

func TestComparisonsKeepTheQuoteBeforeAnIgnoredOne(t *testing.T) {
	runScript(t, "watermark", markedBars, withHours(""), func(s *script) {
		s.setCalendars(regularHours)
		s.quoteAt("1", "21 16:00", "5")
		s.quoteAt("1", "22 02:00", "6")
		s.staysCurrent(3 * compareInterval)
		s.hasPrices("1:21=5")
		if _, removals := s.feeders[0].feeds[1].Record.Status.ReportChanges(); removals > 0 {
			s.t.Fatalf("the feed has removed %d reports", removals)
		}
		s.put(bars, rowKey{"1", "1999-12-21"}, "7")
		s.commit()
		s.is(protocol.FeedOK)
		s.hasPrices("")
	})
}

func TestEachSubjectHasTheHoursOfItsCalendars(t *testing.T) {
	tagged := func(name, id, hours string) protocol.Calendar {
		return protocol.Calendar{Name: name, Zone: newYork, Hours: hours, Tag: protocol.Tag{Kind: listings + "_id", Text: id}}
	}
	own := []protocol.Calendar{tagged("a", "1", "09:30-16:00"), tagged("b", "2", "07:00-16:00"), tagged("c", "3", "10:00-16:00"),
		tagged("d", "3", "07:30-08:30")}
	runScript(t, "tags", unmarkedBars, withHours(""), func(s *script) {
		s.setCalendars(own...)
		for _, id := range []string{"1", "2", "3", "4"} {
			s.quoteAt(id, "21 08:00", "5")
		}
		s.hasPrices("2:21=5 3:21=5 4:21=5")
		s.setCalendars(append(own, regularHours)...)
		s.hasPrices("2:21=5 3:21=5")
	})
}

func TestHoursThatComeLaterApplyToStoredQuotes(t *testing.T) {
	runScript(t, "calendar", unmarkedBars, withHours("1m"), func(s *script) {
		s.quoteAt("1", "21 19:00", "5")
		s.quoteAt("1", "22 01:00", "6")
		s.hasPrices("1:21=5 1:22=6")
		s.setCalendars(regularHours)
		s.hasPrices("1:21=5")
		s.setCalendars(protocol.Calendar{Name: "night", Zone: newYork, Hours: "18:00-02:00"})
		s.hasPrices("1:21=6")
		s.setCalendars()
		s.hasPrices("1:22=6")
	})
	allHours := func(o *pipeline.Options) { o.QuoteHours.Rule = quotes.AllHours }
	runScript(t, "key", unmarkedBars, allHours, func(s *script) {
		s.setCalendars(regularHours)
		s.quoteAt("1", "21 12:00", "5")
		s.quoteAt("1", "22 08:00", "6")
		s.hasPrices("1:21=5 1:22=6")
		withHours("")(&s.feeds[1])
		s.restart()
		s.is(protocol.FeedOK)
		s.hasPrices("1:21=5")
	})
}

// The calendar opens on Saturday, five and a half hours after the start of simulated time.
func TestQuotesWaitForTheOpeningByTheClock(t *testing.T) {
	configure := func(o *pipeline.Options) {
		withHours("")(o)
		o.Compare = 24 * time.Hour
	}
	runScript(t, "Saturday", unmarkedBars, configure, func(s *script) {
		s.setCalendars(protocol.Calendar{Name: "early", Zone: newYork, Weekdays: "mon-sat", Hours: "00:30-19:00"})
		s.quoteAt("1", "31 18:00", "5")
		s.feeders[0].stop()
		<-s.feeders[0].exited
		s.wait(5*time.Hour + 20*time.Minute)
		s.start(0)
		s.quoteAt("1", "01 00:00", "6")
		s.quoteAt("2", "01 12:00", "7")
		s.is(protocol.FeedOK)
		s.hasPrices("1:31=5 2:01=7")
		s.quoteAt("2", "01 00:20", "7") // The source corrects a time in the future.
		s.wait(7 * time.Minute)
		s.hasPrices("1:31=5")
		s.wait(2 * time.Minute)
		s.hasPrices("1:01=6 1:31=5")
	})
}

func TestAQuoteThatIsNoNewsStartsNoDay(t *testing.T) {
	runScript(t, "resent", unmarkedBars, nil, func(s *script) {
		putBar := func(day, value string) {
			s.put(bars, rowKey{"1", "1999-12-" + day}, value)
			s.commit()
			s.is(protocol.FeedOK)
		}
		s.quoteAt("1", "21 02:00", "1") // This is the value of the last bar.
		s.hasPrices("")
		s.quoteAt("1", "21 10:00", "2")
		s.quoteAt("1", "21 11:00", "1")
		s.hasPrices("1:21=1")
		s.quoteAt("1", "21 16:00", "3")
		s.quoteAt("1", "22 02:00", "3")
		s.hasPrices("1:21=3")
		s.restart()
		s.is(protocol.FeedOK)
		s.hasPrices("1:21=3")
		putBar("21", "3")
		s.hasPrices("")

		// The bar that a quote repeats may arrive after it, and may be corrected.
		s.quoteAt("1", "23 02:00", "4")
		s.hasPrices("1:23=4")
		putBar("22", "4")
		s.hasPrices("")
		putBar("22", "5")
		s.hasPrices("1:23=4")
	})
}

func TestAQuoteWaitsForItsDay(t *testing.T) {
	runScript(t, "tomorrow", unmarkedBars, func(o *pipeline.Options) { o.Compare = 24 * time.Hour }, func(s *script) {
		s.feeders[0].stop()
		<-s.feeders[0].exited
		s.wait(4*time.Hour + 50*time.Minute)
		s.start(0)
		s.quoteAt("1", "31 18:00", "5")
		s.quoteAt("1", "01 00:01", "6")
		s.wait(time.Minute)
		if stored := s.cluster.stored(bars)[rowKey{"1", "2000-01-01"}]; stored != "" || !strings.Contains(s.record().LastError, "has not begun") {
			s.t.Fatalf("tomorrow has the report %q, and the feed is %+v", stored, s.record())
		}
		s.wait(6 * time.Minute)
		s.is(protocol.FeedOK)
		s.hasPrices("1:01=6 1:31=5")
	})
}

// logLines collects the lines of a log.
type logLines struct {
	mutex sync.Mutex
	lines []string
}

func (l *logLines) Write(line []byte) (int, error) {
	l.mutex.Lock()
	defer l.mutex.Unlock()
	l.lines = append(l.lines, string(line))
	return len(line), nil
}

// take removes all lines, and returns those with a text.
func (l *logLines) take(text string) []string {
	l.mutex.Lock()
	defer l.mutex.Unlock()
	lines := l.lines
	l.lines = nil
	return slices.DeleteFunc(lines, func(line string) bool { return !strings.Contains(line, text) })
}

func TestHoursWithoutEffectGetOneWarning(t *testing.T) {
	runScript(t, "warnings", unmarkedBars, withHours("1m"), func(s *script) {
		var log logLines
		s.log = slog.New(slog.NewTextHandler(&log, nil))
		warns := func(want string) {
			s.t.Helper()
			s.is(protocol.FeedOK)
			if got := log.take(" hours"); want == "" && len(got) > 0 || want != "" && (len(got) != 1 || !strings.Contains(got[0], want)) {
				s.t.Fatalf("the warnings are %q, want %q", got, want)
			}
		}
		s.restart()
		warns("the table bars has no calendar with hours")
		s.setCalendars(regularHours)
		warns("")
		s.quoteAt("1", "21 19:00", "5") // This is midnight in UTC.
		warns("quote-time-zone = local")
		s.quoteAt("1", "22 08:00", "5")
		warns("")
		s.setCalendars(protocol.Calendar{Name: "days", Zone: newYork})
		warns("has no calendar with hours")
		mistyped := regularHours
		mistyped.Tag = protocol.Tag{Kind: listings + "_id", Text: "one"}
		s.setCalendars(mistyped)
		warns("correct the tags")
	})
}

func TestABarOfTheFutureBlocksNoQuote(t *testing.T) {
	for name, seed := range map[string]int{"watermark": markedBars, "checksums": unmarkedBars} {
		runScript(t, name, seed, nil, func(s *script) {
			s.quoteAt("1", "21 10:00", "2")
			for _, day := range []string{"01-01", "03-01", "04-01", "05-01", "06-01"} { // The first is tomorrow in New York.
				s.put(bars, rowKey{"1", "2000-" + day}, "9")
			}
			s.commit()
			s.is(protocol.FeedOK)
			s.hasPrices("1:21=2")
			s.quoteAt("1", "22 10:00", "3")
			s.hasPrices("1:21=2 1:22=3")
			s.restart()
			s.resume(false)
			s.is(protocol.FeedOK)
			s.quoteAt("1", "22 11:00", "4")
			s.hasPrices("1:21=2 1:22=4")
			s.put(bars, rowKey{"1", "1999-12-22"}, "5")
			s.commit()
			s.is(protocol.FeedOK)
			s.hasPrices("")
		})
	}
}
