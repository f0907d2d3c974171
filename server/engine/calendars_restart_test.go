package engine_test

import (
	"fmt"
	"testing"

	"github.com/kamaitachi/kamaitachi/protocol"
	"github.com/kamaitachi/kamaitachi/server/engine"
)

var everyFiveMinutes = protocol.Calendar{Name: "x", Zone: "UTC", Hours: "09:00-16:00", Every: "5m"}

func TestEachTagKeepsItsWaitOverARestart(t *testing.T) {
	r := openRigOfCalendars(t, rigTime(0, "10h"), engine.Options{})
	r.list("a", "X")
	r.list("other", "Y")
	tagged := everyFiveMinutes
	tagged.Tag = protocol.Tag{Kind: "exchange", Text: "X"}
	r.put(rigBar("a", rigMonday, 1))
	r.now = rigTime(0, "11h")
	r.expect(tagged)
	r.now = rigTime(0, "11h4m")
	r.put(rigBar("other", rigMonday, 1))
	r.restart()
	r.lateSince("within the first wait", r.judged(rigTime(0, "11h5m")), 0)
	r.lateSince("without a change since the calendar was added", r.judged(rigTime(0, "11h6m")), rigTime(0, "11h"))

	r.put(rigBar("a", rigMonday, 2))
	r.now = rigTime(0, "11h10m")
	r.put(rigBar("a", rigMonday, 2), rigBar("other", rigMonday, 2))
	r.restart()
	r.lateSince("within a later wait", r.judged(rigTime(0, "11h11m")), 0)
	r.lateSince("after a repeated value", r.judged(rigTime(0, "11h12m")), rigTime(0, "11h6m"))

	r.expect(protocol.Calendar{Name: protocol.NoSetting})
	r.expect(tagged)
	r.restart()
	r.lateSince("after the calendar was added again", r.judged(rigTime(0, "11h13m")), 0)
}

// forgetTimes leaves the store as an earlier release or a restored backup does.
func (r *rigOfCalendars) forgetTimes() {
	if _, err := r.store.SetChangeTimes(nil); err != nil {
		r.t.Fatal(err)
	}
}

func TestAStoreWithoutTimesWaitsFromItsFirstStart(t *testing.T) {
	r := openRigOfCalendars(t, rigTime(0, "10h"), engine.Options{})
	r.expect(everyFiveMinutes)
	r.put(rigBar("a", rigMonday, 1))
	r.forgetTimes()
	r.now = rigTime(0, "12h")
	r.restart()
	r.lateSince("at the first start", r.judged(r.now), 0)
	r.now = rigTime(0, "12h6m")
	r.restart()
	r.lateSince("at the second start", r.judged(r.now), rigTime(0, "12h"))
}

func TestATimeInTheFutureDoesNotHideADelay(t *testing.T) {
	r := openRigOfCalendars(t, rigTime(0, "15h"), engine.Options{})
	r.expect(everyFiveMinutes)
	r.put(rigBar("a", rigMonday, 1))
	r.now = rigTime(0, "10h")
	r.restart()
	r.lateSince("one wait after the clock was corrected", r.judged(rigTime(0, "10h6m")), rigTime(0, "10h"))
}

func TestReplayedEntriesKeepTheirTimes(t *testing.T) {
	bar := func(price float64) *protocol.Write {
		return &protocol.Write{Put: &protocol.Put{Table: "px", Reports: []protocol.Report{rigBar("a", rigMonday, price)}}}
	}
	define := func(t protocol.Table) *protocol.Write {
		return &protocol.Write{Tables: &protocol.PutTables{Tables: []protocol.Table{t}}}
	}
	unrelated := func() *protocol.Write { return define(protocol.Table{Name: "other"}) }
	calendar := func() *protocol.Write {
		return define(protocol.Table{Name: "px", Calendars: []protocol.Calendar{everyFiveMinutes}})
	}
	// The entries of each log are ten minutes apart, from 10:00 on.
	for name, c := range map[string]struct {
		log       []*protocol.Write
		forgets   bool // the calendar is older than the log, and the store has no times
		lateSince string
	}{
		"a frozen price":               {log: []*protocol.Write{calendar(), bar(1), bar(2), bar(2), bar(2)}, lateSince: "10h20m"},
		"other writes":                 {log: []*protocol.Write{calendar(), bar(1), unrelated(), unrelated()}, lateSince: "10h10m"},
		"a calendar without a change":  {log: []*protocol.Write{bar(1), calendar(), unrelated()}, lateSince: "10h10m"},
		"a snapshot without the times": {log: []*protocol.Write{unrelated(), unrelated()}, forgets: true, lateSince: "10h"},
	} {
		r := openRigOfCalendars(t, rigTime(0, "9h"), engine.Options{})
		if c.forgets {
			r.expect(everyFiveMinutes)
			r.forgetTimes()
		}
		var entries []protocol.Entry
		for i, w := range c.log {
			w.Time = rigTime(0, "10h") + int64(i)*600
			entries = append(entries, protocol.Entry{Index: r.Applied() + 1 + uint64(i), Time: w.Time, Writes: []*protocol.Write{w}})
		}
		r.now = rigTime(0, "20h")
		r.restart()
		if _, err := r.ApplyAll(entries); err != nil {
			t.Fatal(err)
		}
		r.lateSince(name, r.judged(r.now), rigTime(0, c.lateSince))
	}
}

func TestARestartedShardKeepsItsVerdictUntilTheOthersRespond(t *testing.T) {
	clock := &rigOfCalendars{t: t, now: rigTime(0, "10h")}
	set := openShardSet(2, engine.Options{Clock: clock, NoSync: true}, map[string]uint16{"a": 0})
	defer set.close()
	write := func(w *protocol.Write) {
		t.Helper()
		w.Time = clock.now
		if outcome, err := set.write(w); outcome != nil || err != nil {
			t.Fatal(outcome, err)
		}
	}
	write(&protocol.Write{Tables: &protocol.PutTables{Tables: []protocol.Table{{Name: "px", Placement: protocol.PlacementSplit,
		Indicators: []protocol.Indicator{{ID: "close"}, {ID: "volume"}, {ID: "quoted_at"}}, Calendars: []protocol.Calendar{everyFiveMinutes}}}}})
	clock.now = rigTime(0, "11h")
	write(&protocol.Write{Put: &protocol.Put{Table: "px", Reports: []protocol.Report{rigBar("a", rigMonday, 1)}}})

	for _, c := range []struct {
		clock string
		since int64
	}{{"11h1m", 0}, {"11h6m", clock.now}} {
		clock.now = rigTime(0, c.clock)
		for shard, share := range set.shares { // only one of them has the subject
			check := func(when string, reachable bool) {
				t.Helper()
				if err := share.JudgeCalendars(t.Context()); err != nil && reachable {
					t.Fatal(err)
				}
				clock.Engine = share.Engine
				clock.lateSince(fmt.Sprintf("shard %d at %s %s", shard, c.clock, when), clock.verdict(), c.since)
			}
			check("before a restart", true)
			share.CloseShards()
			if err := share.Reopen(); err != nil {
				t.Fatal(err)
			}
			share.SetShards(unreachableShards{})
			check("alone", false)
			if err := set.reopen(shard); err != nil {
				t.Fatal(err)
			}
			check("with the other shard", true)
		}
	}
}

// unreachableShards is a cluster whose other shards have no node that is ready.
type unreachableShards struct{ engine.Shards }

func (unreachableShards) Readers(int) []string { return nil }
