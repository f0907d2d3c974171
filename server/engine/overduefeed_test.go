package engine_test

import (
	"fmt"
	"testing"

	"github.com/kamaitachi/kamaitachi/protocol"
	"github.com/kamaitachi/kamaitachi/server/engine"
)

// barsEvery returns three bars of a subject that are some days apart, and end on a day.
func barsEvery(days int64, subject string, last int64) (bars []protocol.Report) {
	for i := range int64(3) {
		bars = append(bars, rigBar(subject, last-i*days*protocol.SecondsPerDay, 1))
	}
	return bars
}

// feedOfPx returns the write of a feed whose feeder is never overdue.
func feedOfPx(expected, cursor string, reports []protocol.Report) *protocol.Write {
	return &protocol.Write{Feed: &protocol.FeedWrite{Name: "px", Expected: expected, Cursor: cursor,
		Put: protocol.Put{Table: "px", Reports: reports}, Status: protocol.FeedStatus{Interval: protocol.MaxFeedInterval}}}
}

func TestAFedDailyTableIsLateOnceItsNewestReportIsOverdue(t *testing.T) {
	const since = rigMonday + protocol.SecondsPerDay
	r := openRigOfCalendars(t, rigTime(0, "22h"), engine.Options{})
	r.put(append(barsEvery(1, "a", rigMonday), rigBar("a", rigTime(900, "0h"), 1))...) // The last date is a typo.
	r.put(barsEvery(1, "b", rigMonday)...)
	r.lateSince("without a feed", r.judged(rigTime(15, "1h")), 0)
	r.write(feedOfPx("", "1", nil))
	r.lateSince("after 14 days", r.judged(rigTime(14, "23h")), 0)
	r.lateSince("after 15 days", r.judged(rigTime(15, "1h")), since)
	if notices := r.noticesOf(&protocol.Screen{Table: "px"}); len(notices) != 1 || notices[0].Code != protocol.NoticeDataLate {
		t.Errorf("a screen has the notices %+v", notices)
	}
	if r.gauge("late") != 1 {
		t.Error("the gauge of the alert is not set")
	}
	for setting, want := range map[string]int64{"30d": 0, protocol.OverdueNever: 0, "3d": since} {
		r.define(protocol.Table{Name: "px", Overdue: setting})
		r.lateSince("with overdue = "+setting, r.judged(r.now+1), want)
	}
	r.define(protocol.Table{Name: "px", Overdue: protocol.NoSetting})
	r.write(feedOfPx("1", `{"archive":true}`, nil))
	r.lateSince("an archive", r.judged(r.now+1), 0)
	r.write(feedOfPx(`{"archive":true}`, "2", nil))
	r.lateSince("no longer an archive", r.judged(r.now+1), since)
	r.write(feedOfPx("2", "3", barsEvery(1, "b", rigTime(14, "0h"))))
	r.lateSince("right after a new report", r.verdict(), 0)
}

func TestAllShardsAgreeWhetherAFedTableIsOverdue(t *testing.T) {
	const since = rigMonday + protocol.SecondsPerDay
	for name, c := range map[string]struct {
		others []protocol.Report // The shard that lacks the subject a has these.
		since  int64
	}{
		"an empty shard":  {nil, since},
		"a current shard": {barsEvery(1, "b", rigTime(20, "0h")), 0},
		"half are events": {barsEvery(90, "b", rigMonday), since},
		"most are events": {append(barsEvery(90, "b", rigMonday), barsEvery(90, "c", rigMonday)...), 0},
	} {
		t.Run(name, func(t *testing.T) {
			clock := &rigOfCalendars{t: t, now: rigTime(20, "10h")}
			set := openShardSet(2, engine.Options{Clock: clock, NoSync: true}, map[string]uint16{"a": 0, "b": 1, "c": 1})
			defer set.close()
			table := protocol.Table{Name: "px", Cadence: protocol.CadenceDay, Placement: protocol.PlacementSplit,
				Indicators: []protocol.Indicator{{ID: "close"}, {ID: "volume"}, {ID: "quoted_at"}}}
			for _, w := range []*protocol.Write{
				{Tables: &protocol.PutTables{Tables: []protocol.Table{table}}},
				feedOfPx("", "1", append(barsEvery(1, "a", rigMonday), c.others...)),
			} {
				w.Time = clock.now
				if outcome, err := set.write(w); outcome != nil || err != nil {
					t.Fatal(outcome, err)
				}
			}
			for shard, share := range set.shares {
				clock.Engine = share.Engine
				clock.lateSince(fmt.Sprint("shard ", shard), clock.judged(clock.now+1), c.since)
			}
		})
	}
}
