package engine_test

import (
	"testing"

	"github.com/kamaitachi/kamaitachi/protocol"
	"github.com/kamaitachi/kamaitachi/server/engine"
)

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
