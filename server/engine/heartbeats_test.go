package engine_test

import (
	"slices"
	"testing"

	"github.com/kamaitachi/kamaitachi/protocol"
	"github.com/kamaitachi/kamaitachi/server/engine"
)

// beat applies a heartbeat of the feed px from a master whose clock is some seconds ahead.
func (r *rigOfCalendars) beat(masterAhead int64) {
	r.t.Helper()
	w := &protocol.FeedWrite{Name: "px", Cursor: "1", Put: protocol.Put{Table: "px"}, Status: protocol.FeedStatus{Interval: 5}}
	if outcomes, err := r.Apply(r.Applied()+1, []*protocol.Write{{Time: r.now + masterAhead, Feed: w}}); err != nil || outcomes[0] != nil {
		r.t.Fatal(outcomes, err)
	}
}

// feedAfter lets some seconds pass, and checks that all observers see one state of the feed px.
func (r *rigOfCalendars) feedAfter(seconds int64, state string) {
	r.t.Helper()
	r.judged(r.now)
	r.now += seconds
	list, stopped := r.Feeds(), state != protocol.FeedOK
	if got := list.Feeds[0].State(list.Now); got != state {
		r.t.Errorf("the feed is %s, want %s", got, state)
	}
	notices := r.noticesOf(&protocol.Screen{Table: "px"})
	for observer, says := range map[string]bool{
		"a screen":   slices.ContainsFunc(notices, func(n protocol.Notice) bool { return n.Code == protocol.NoticeFeedStopped }),
		"the board":  r.Delays() != nil,
		"the gauge":  r.gauge("delayed") == 1,
		"the outage": slices.Contains(r.TableStats(), protocol.Stat{Name: "feed_outage_size_px", Number: 1}),
	} {
		if says != stopped {
			r.t.Errorf("the feed is %s, but %s says %v", state, observer, says)
		}
	}
}

func TestAWrongClockOfTheMasterNeitherFakesNorHidesAnOutage(t *testing.T) {
	for _, masterAhead := range []int64{-3600, 3600} {
		r := openRigOfCalendars(t, rigTime(0, "10h"), engine.Options{})
		r.SetServing(func() bool { return true })
		r.beat(masterAhead)
		r.feedAfter(10, protocol.FeedOK)
		r.feedAfter(20, protocol.FeedLagging)
		r.feedAfter(20, protocol.FeedSilent)
	}
}

func TestAStoredHeartbeatInTheFutureAgesFromTheStart(t *testing.T) {
	r := openRigOfCalendars(t, rigTime(0, "10h"), engine.Options{})
	r.beat(3600)
	r.restart()
	r.SetServing(func() bool { return true })
	r.feedAfter(50, protocol.FeedSilent)
}

func TestAReplayedHeartbeatKeepsItsAge(t *testing.T) {
	r := openRigOfCalendars(t, rigTime(0, "10h"), engine.Options{})
	r.SetServing(func() bool { return false })
	r.beat(-3600)
	r.feedAfter(0, protocol.FeedSilent)
}
