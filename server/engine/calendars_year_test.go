package engine_test

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/kamaitachi/kamaitachi/ingest/sample/generator"
	"github.com/kamaitachi/kamaitachi/protocol"
	"github.com/kamaitachi/kamaitachi/server/engine"
)

// The timetable of the simulated year. Quotes and bars come as late as the calendars allow, so that
// a deadline which is early by a second raises a false alarm.
const (
	yearEvery   = 45 * time.Minute
	yearBarsDue = 18*time.Hour + 30*time.Minute
	yearJudging = 30 // seconds between judgments
)

// yearEvent is a write of the quotes or the bars of one exchange.
type yearEvent struct {
	at, day  int64
	exchange *generator.Exchange
	isBar    bool
}

// yearOutage is a time in which the table must be late.
type yearOutage struct {
	deadline, end int64
	exchange      string
}

func localTime(e *generator.Exchange, day int64, clock time.Duration) int64 {
	t := time.Unix(day, 0).UTC()
	return time.Date(t.Year(), t.Month(), t.Day(), 0, int(clock.Minutes()), 0, 0, e.Zone).Unix()
}

func hoursText(hours []generator.Hours) string {
	var ranges []string
	for _, h := range hours {
		ranges = append(ranges, time.Time{}.Add(h.Open).Format("15:04-")+time.Time{}.Add(h.Close).Format("15:04"))
	}
	return strings.Join(ranges, ", ")
}

func calendarOfExchange(e *generator.Exchange, days []int64) protocol.Calendar {
	c := protocol.Calendar{Name: e.Name, Tag: protocol.Tag{Kind: "exchange", Text: e.Name}, Zone: e.Zone.String(), Hours: hoursText(e.Hours),
		Every: yearEvery.String(), Due: "18:30"}
	for _, day := range days {
		switch hours, text := e.HoursOn(day), string(protocol.AppendDay(nil, day)); {
		case hours == nil:
			c.Closed = append(c.Closed, text)
		case !slices.Equal(hours, e.Hours):
			c.Short = append(c.Short, protocol.ShortDay{Day: text, Hours: hoursText(hours)})
		}
	}
	return c
}

// eventsOfExchange returns the writes of some days, in order.
func eventsOfExchange(e *generator.Exchange, days []int64) (events []yearEvent) {
	for _, day := range days {
		for _, h := range e.HoursOn(day) {
			for clock := h.Open + yearEvery; clock <= h.Close; clock += yearEvery {
				events = append(events, yearEvent{at: localTime(e, day, clock), day: day, exchange: e})
			}
		}
		if e.IsOpen(day) {
			events = append(events, yearEvent{at: localTime(e, day, yearBarsDue), day: day, exchange: e, isBar: true})
		}
	}
	return events
}

// plantStops removes some writes of an exchange. Each write was due at its own time. A stop of the
// quotes lasts for three writes, or until the bars; a stop of the bars, until the next bars.
func plantStops(events []yearEvent, first int) (kept []yearEvent, outages []yearOutage) {
	dropped := map[int]bool{}
	for i := first; i < len(events)-40; i += 97 {
		end := i + 1
		if events[i].isBar {
			for !events[end].isBar {
				end++
			}
			dropped[i] = true
		} else {
			for end < i+3 && !events[end].isBar {
				end++
			}
			for j := i; j < end; j++ {
				dropped[j] = true
			}
		}
		outages = append(outages, yearOutage{events[i].at, events[end].at, events[i].exchange.Name})
	}
	for i, event := range events {
		if !dropped[i] {
			kept = append(kept, event)
		}
	}
	return kept, outages
}

// The year has holidays, short days, lunch breaks, and the weeks in which only one of New York and
// Frankfurt has changed its clocks.
func TestAYearOfTheRealisticMarketIsLateOnlyWhenAnExchangeStops(t *testing.T) {
	market, err := generator.NewRealistic(generator.RealisticOptions{Subjects: 12, Days: 262, Quarters: 4, Seed: 1})
	if err != nil {
		t.Fatal(err)
	}
	for name, stops := range map[string]bool{"without stops": false, "with stops": true} {
		t.Run(name, func(t *testing.T) { simulateYear(t, market, stops) })
	}
}

func simulateYear(t *testing.T, market *generator.Realistic, stops bool) {
	days := market.Days[2:]
	r := openRigOfCalendars(t, days[0], engine.Options{})
	stocks := map[*generator.Exchange][]string{}
	for c := range market.Companies() {
		r.list(c.Key, c.Exchange.Name)
		r.feed(nil, rigBar(c.Key, days[0]-protocol.SecondsPerDay, 1))
		stocks[c.Exchange] = append(stocks[c.Exchange], c.Key)
	}
	var (
		calendars []protocol.Calendar
		events    []yearEvent
		outages   []yearOutage
	)
	for i, e := range market.Exchanges {
		own := eventsOfExchange(e, days)
		if stops {
			var planted []yearOutage
			own, planted = plantStops(own, 10+30*i)
			outages = append(outages, planted...)
		}
		calendars, events = append(calendars, calendarOfExchange(e, market.Days)), append(events, own...)
	}
	slices.SortStableFunc(events, func(a, b yearEvent) int { return cmp.Compare(a.at, b.at) })
	r.expect(calendars...)

	reported := map[yearOutage]bool{}
	for now, price := r.now, 1.0; len(events) > 0; now += yearJudging {
		for ; len(events) > 0 && events[0].at < now; events = events[1:] {
			event := events[0]
			r.now, price = event.at, price+1
			report := r.quote(stocks[event.exchange][int(price)%len(stocks[event.exchange])], event.day, price)
			if event.isBar {
				report = rigBar(report.Subject, event.day, price)
			}
			r.feed(nil, report)
		}
		got, named, late := r.judged(now), false, false
		for _, o := range outages {
			if o.deadline < now && now <= o.end {
				late, reported[o] = true, true
				named = named || strings.Contains(got.Message, fmt.Sprintf("%q", o.exchange))
			}
		}
		if got.IsStale() != late || late && !named {
			t.Fatalf("at %s UTC: %+v; late should be %t", protocol.AppendTime(nil, now), got, late)
		}
	}
	if len(reported) != len(outages) || stops && len(outages) < 50 {
		t.Errorf("%d of %d stops were reported", len(reported), len(outages))
	}
}
