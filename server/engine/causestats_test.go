package engine_test

import (
	"slices"
	"testing"

	"github.com/kamaitachi/kamaitachi/protocol"
	"github.com/kamaitachi/kamaitachi/server/engine"
)

func TestAWrongClockOfTheMasterNeitherFakesNorHidesAnOutage(t *testing.T) {
	for _, masterAhead := range []int64{-3600, 3600} {
		r := openRigOfCalendars(t, rigTime(0, "10h"), engine.Options{})
		heartbeat := &protocol.FeedWrite{Name: "px", Cursor: "1", Status: protocol.FeedStatus{Interval: 5}}
		if outcomes, err := r.Apply(r.Applied()+1, []*protocol.Write{{Time: r.now + masterAhead, Feed: heartbeat}}); err != nil || outcomes[0] != nil {
			t.Fatal(outcomes, err)
		}
		for _, want := range []float64{0, 1} { // after 10 and 20 seconds
			r.now += 10
			if stats := r.TableStats(); !slices.Contains(stats, protocol.Stat{Name: "feed_outage_size_px", Number: want}) {
				t.Errorf("the master is %d s ahead: want an outage of %v in %v", masterAhead, want, stats)
			}
		}
	}
}

func TestOnlyTheTablesOwnFeedExplainsLateData(t *testing.T) {
	r := openRigOfCalendars(t, rigTime(0, "10h"), engine.Options{})
	r.expect(protocol.Calendar{Name: "all", Zone: "UTC", Every: "1m"})
	expect := func(when string, seconds, want int64) {
		t.Helper()
		r.now += seconds
		if err := r.JudgeCalendars(t.Context()); err != nil || r.gauge("late") != want {
			t.Errorf("%s: the gauge is %d, want %d: %v", when, r.gauge("late"), want, err)
		}
	}
	r.write(&protocol.Write{Feed: &protocol.FeedWrite{Name: "companies", Cursor: "1", Status: protocol.FeedStatus{Interval: 5}}})
	expect("a feed of subjects has stopped", 30, 0)
	expect("the data is late too", 60, 1)
	r.write(&protocol.Write{Feed: &protocol.FeedWrite{Name: "px", Cursor: "1", Put: protocol.Put{Table: "px"}}})
	expect("its own feed works", 1, 1)
	expect("its own feed has stopped", 3600, 0)
}
