package watchtest_test

import (
	"context"
	"flag"
	"fmt"
	"math"
	"math/rand/v2"
	"slices"
	"sync"
	"testing"
	"time"

	"pgregory.net/rapid"

	"github.com/kamaitachi/kamaitachi/client"
	"github.com/kamaitachi/kamaitachi/internal/cluster/transport"
	"github.com/kamaitachi/kamaitachi/internal/test/oracle"
	"github.com/kamaitachi/kamaitachi/internal/test/oracle/oracletest"
	"github.com/kamaitachi/kamaitachi/protocol"
)

var (
	firstSeed = flag.Int("seed", 0, "of the first of many histories; 0 = random")
	histories = flag.Int("histories", 20, "number of histories of the long test")
)

func TestWatchesFollowTheOracle(t *testing.T) {
	for seed, front := range []string{"direct", "gateway", "trading", "trading through a gateway"} {
		t.Run(front, func(t *testing.T) {
			t.Parallel()
			if changes := runHistory(t, seed, seed%2 == 1); changes < 10 {
				t.Errorf("only %d rows have changed, which proves little", changes)
			}
		})
	}
}

// Even seeds watch the nodes directly, and odd ones through a gateway. Every other pair is a
// trading day.
func TestWatchesFollowTheOracleInManyHistories(t *testing.T) {
	first := *firstSeed
	if first == 0 {
		first = rand.IntN(1 << 30)
	}
	for seed := first; seed < first+*histories; seed++ {
		t.Run(fmt.Sprint("seed=", seed), func(t *testing.T) {
			t.Parallel()
			runHistory(t, seed, seed%2 == 1)
		})
	}
}

// state is the oracle at some point of a history.
type state struct {
	model *oracle.Model
	saved protocol.Screen
	index uint64 // of the newest write
}

func newState() *state {
	s := &state{model: oracle.New()}
	s.model.Now = protocol.At(firstDay)
	return s
}

// done is a step that has changed the state, with the index that the cluster gave it.
type done struct {
	step
	index uint64
}

func (s *state) apply(d *done) error {
	s.index = max(s.index, d.index)
	switch d.action {
	case redefine:
		s.saved = d.saved
	case newDay:
		s.model.Now.Seconds += protocol.SecondsPerDay
	default:
		strict := *d.write
		strict.Level = protocol.StrictLevel // The nodes set the level of the writes that they accept.
		return s.model.Apply(d.index, &strict)
	}
	return nil
}

// diff returns how a sighting differs from the state, or "".
func (s *state) diff(seen *sighting) string {
	seen = new(s.inlined(*seen))
	query := seen.query
	if screen, ok := query.(*protocol.Screen); ok && screen.Saved != "" {
		query = &s.saved
	}
	return oracletest.ComparePage(s.model, query, seen.page, seen.err)
}

// history is a plan that is being executed.
type history struct {
	*cluster
	now      *state
	past     []done
	watchers []*watcher
	streams  map[protocol.Message]*transport.Stream
	beats    []sighting // the pages of streams, at the indexes that heartbeats have confirmed
}

// runHistory executes the plan of a seed, and returns the number of changes that watchers saw.
func runHistory(t *testing.T, seed int, throughGateway bool) (changes int) {
	p := []*rapid.Generator[*plan]{plans, tradingDays}[seed/2%2].Example(seed)
	h := &history{cluster: openCluster(t), now: newState(), streams: map[protocol.Message]*transport.Stream{}}
	for i := range p.setup {
		h.execute(&p.setup[i])
	}
	o := h.overLinks()
	if throughGateway {
		o = h.overGateway()
	}
	stop := h.watch(p.queries, o)
	defer stop()
	h.settle()
	for i := range p.steps {
		h.execute(&p.steps[i])
		h.sample(i)
	}
	for _, w := range h.watchers {
		if w.stall != nil {
			close(w.stall)
		}
	}
	h.await(h.watchers)
	stop()
	seen := h.beats
	for _, w := range h.watchers {
		for _, fault := range w.faults {
			t.Errorf("%s: %v", oracletest.Describe(w.query), fault)
		}
		seen, changes = append(seen, w.seen...), changes+w.changes
	}
	h.judge(seen)
	t.Logf("%d pages and errors, %d changes of rows", len(seen), changes)
	return changes
}

// watch starts a quick and a slow watcher of each query, and a stream that shows its heartbeats.
func (h *history) watch(queries []protocol.Message, o transport.Options) (stop func()) {
	ctx, cancel := context.WithCancel(h.t.Context())
	sdk, err := client.Open(client.Options{Addresses: o.Addresses, Dial: o.Dial, Timeouts: client.Timeouts(o.Timeouts),
		Retry: client.Retry(o.Retry), Pool: client.Pool(o.Pool), Breaker: client.Breaker(o.Breaker)})
	check(h.t, err)
	raw, err := transport.Open(o)
	check(h.t, err)
	var wg sync.WaitGroup
	index := h.now.index
	for _, q := range queries {
		for _, w := range []*watcher{{query: q}, {query: q, stall: make(chan struct{})}} {
			h.watchers = append(h.watchers, w)
			wg.Go(func() { w.run(ctx, sdk, index) })
		}
		if s, err := raw.Watch(ctx, protocol.NewWatch(q), transport.CallOptions{Flags: protocol.FlagAtLeast, MinIndex: index}); err == nil {
			h.streams[q] = s // the watchers check the errors
		}
	}
	return func() {
		cancel()
		wg.Wait()
		sdk.Close()
		raw.Close()
	}
}

// sample notes what the streams have, and now and then lets the slow watchers take an event.
func (h *history) sample(step int) {
	for q, s := range h.streams {
		page, _, index := s.Current()
		if !slices.ContainsFunc(h.beats, func(b sighting) bool { return b.page == page && b.index == index }) {
			h.beats = append(h.beats, sighting{q, index, page, nil})
		}
	}
	for i, w := range h.watchers {
		if (step+i)%16 == 0 {
			select {
			case w.stall <- struct{}{}:
			default:
			}
		}
	}
}

func (h *history) execute(s *step) {
	switch s.action {
	case write:
		h.record(s, h.send(s.write))
	case redefine:
		table := protocol.Table{Name: "finance", Screens: []protocol.SavedScreen{{Name: savedName, Screen: s.saved}}}
		h.record(s, h.send(&protocol.Write{Tables: &protocol.PutTables{Tables: []protocol.Table{table}}}))
	case newDay:
		// No node may apply an earlier write on the new day: the oracle would not have that state.
		h.heal(h.now.index)
		h.today.seconds.Add(protocol.SecondsPerDay)
		h.record(s, outcome{})
		h.settle()
	case settle:
		h.settle()
	case kill:
		h.heal(0)
		h.links[s.node].set(cut)
		h.stop(s.node)
	case freeze:
		h.heal(0)
		h.links[s.node].set(frozen)
	case drain:
		h.heal(0)
		h.stop(s.node)
	}
}

type outcome struct {
	index uint64
	err   error
}

func (h *history) send(w *protocol.Write) (o outcome) {
	w.Time = max(w.Time, h.written.seconds.Load())
	h.written.seconds.Store(w.Time)
	var removed protocol.Removed
	switch ctx, c := h.t.Context(), h.writer; {
	case w.Put != nil:
		o.index, o.err = c.Put(ctx, w.Put)
	case w.Delete != nil:
		o.index, o.err = c.Delete(ctx, w.Delete)
	case w.Subjects != nil:
		o.index, o.err = c.PutSubjects(ctx, w.Subjects)
	case w.Remove != nil:
		removed, o.err = c.Remove(ctx, oracletest.ForSDK(w.Remove))
	case w.Rename != nil:
		removed, o.err = c.Rename(ctx, w.Rename)
	default:
		o.index, o.err = c.PutTables(ctx, w.Tables)
	}
	o.index = max(o.index, removed.Index)
	return o
}

func (h *history) record(s *step, o outcome) {
	h.past = append(h.past, done{*s, o.index})
	if diff := oracle.DiffErrors(h.now.apply(&h.past[len(h.past)-1]), o.err); diff != "" {
		h.t.Fatalf("%s: %s", oracletest.Describe(s.write), diff)
	}
}

// settle waits for the watchers that are not slow.
func (h *history) settle() {
	h.await(slices.DeleteFunc(slices.Clone(h.watchers), func(w *watcher) bool { return w.stall != nil }))
}

// await waits until watchers have what the oracle has now.
func (h *history) await(watchers []*watcher) {
	for _, w := range watchers {
		for deadline, diff := time.Now().Add(time.Minute), "it has no event"; ; time.Sleep(5 * time.Millisecond) {
			if seen, ok := w.newest(); ok {
				if diff = h.now.diff(&seen); diff == "" {
					break
				}
			}
			if time.Now().After(deadline) {
				h.t.Fatalf("the watcher of %s has not reached index %d: %s", oracletest.Describe(w.query), h.now.index, diff)
			}
		}
	}
}

// judge replays the history. Each page must be the oracle's at its index; a new day gives an index
// a second state. Each error must be the oracle's at some later time.
func (h *history) judge(seen []sighting) {
	s, diffs := newState(), map[sighting]string{}
	for i := range h.past {
		_ = s.apply(&h.past[i]) // record has compared the error
		next := uint64(math.MaxUint64)
		if j := slices.IndexFunc(h.past[i:], func(d done) bool { return d.index > s.index }); j >= 0 {
			next = h.past[i+j].index
		}
		seen = slices.DeleteFunc(seen, func(one sighting) bool {
			if one.index >= next || one.err == nil && one.index < s.index {
				return false
			}
			diffs[one] = s.diff(&one)
			return diffs[one] == ""
		})
	}
	for _, one := range seen[:min(len(seen), 5)] {
		h.t.Errorf("%s at index %d: %s", oracletest.Describe(one.query), one.index, diffs[one])
	}
}
