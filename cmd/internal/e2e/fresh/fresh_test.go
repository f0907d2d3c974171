//go:build linux

// Package fresh_test checks that a client sees current data, or is told within 30 seconds that it
// does not. On the layout of docs/start/production.md, make freshness injects faults, make replay
// runs two weeks in the life of examples/screener, and make alerts checks what an operator is told.
package fresh_test

import (
	"cmp"
	"context"
	"errors"
	"flag"
	"fmt"
	"math/rand/v2"
	"os"
	"regexp"
	"slices"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/kamaitachi/kamaitachi/internal/base/pause"
	"github.com/kamaitachi/kamaitachi/internal/test/clustertest"
	"github.com/kamaitachi/kamaitachi/protocol"
)

var (
	faultsFlag  = flag.String("faults", "", "regular `expression` of the faults to inject, where none is the run without faults; empty skips the test")
	seedFlag    = flag.Uint64("seed", 0, "of the order, targets and timing of faults, and of the writes; 0 = random")
	layoutsFlag = flag.Int("layouts", 2, "deployments that share the faults, and run at the same time")
)

const (
	promise       = 30 * time.Second        // how far a page that is shown as live may be behind
	longFault     = promise + 5*time.Second // long enough to break the promise
	failoverLimit = 45 * time.Second        // until watchers with a working route are current
	recoverWithin = time.Minute
	startWithin   = 3 * time.Minute
	// settleTicks is how many ticks must follow a moment to show that writes made after it arrive.
	settleTicks = 6
)

func TestMain(m *testing.M) { os.Exit(clustertest.Main(m)) }

func TestWatchersAreCurrentOrTold(t *testing.T) {
	if *faultsFlag == "" {
		t.Skip("make freshness runs it")
	}
	selected, err := regexp.Compile(*faultsFlag)
	must(t, err)
	faults := slices.DeleteFunc(allFaults(), func(f fault) bool { return !selected.MatchString(f.String()) })
	calm := selected.MatchString("none")
	if len(faults) == 0 && !calm {
		t.Fatalf("-faults matches neither none nor any of %v", allFaults())
	}
	seed := cmp.Or(*seedFlag, rand.Uint64())
	t.Logf("-seed %d", seed)
	rand.New(rand.NewPCG(seed, 0)).Shuffle(len(faults), func(i, j int) { faults[i], faults[j] = faults[j], faults[i] })
	layouts := max(1, min(*layoutsFlag, len(faults)))
	var running sync.WaitGroup // t.Parallel would allow only one for each processor
	for n := range layouts {
		running.Go(func() {
			t.Run(fmt.Sprint("layout-", n), func(t *testing.T) {
				trial := startTrial(t, rand.New(rand.NewPCG(seed, uint64(n+1))))
				if calm && n == layouts-1 {
					t.Run("none", trial.runWithoutFaults)
				}
				for i := n; i < len(faults); i += layouts {
					t.Run(faults[i].String(), func(t *testing.T) { trial.endure(t, faults[i]) })
				}
				trial.compareWithSource(t)
			})
		})
	}
	running.Wait()
}

// trial is a layout under price updates, with its watchers.
type trial struct {
	layout      *layout
	random      *rand.Rand
	market      market
	stopTrading context.CancelFunc
	watchers    []*watcher
	worst       atomic.Int64 // how far a live page has been behind during the current fault
}

func startTrial(t *testing.T, random *rand.Rand) *trial {
	r := &trial{layout: deployWithRelays(t), random: random}
	r.watchers = startWatchers(r.layout)
	var trading context.Context
	trading, r.stopTrading = context.WithCancel(t.Context())
	trades := rand.New(rand.NewPCG(random.Uint64(), 0))
	var running sync.WaitGroup
	t.Cleanup(running.Wait)
	running.Go(func() { r.market.trade(trading, r.layout.db.URL, trades) })
	running.Go(func() { r.judge(t) })
	r.awaitCurrent(t, recoverWithin, "at the start", nil)
	return r
}

// judge checks the promise until the test ends.
func (t *trial) judge(test *testing.T) {
	misled := map[*watcher]bool{}
	for pause.For(test.Context(), 50*time.Millisecond) == nil {
		for _, w := range t.watchers {
			v := w.look()
			if v.told != "" {
				continue
			}
			behind := t.market.behind(v.tick)
			t.worst.Store(max(t.worst.Load(), int64(behind)))
			if behind > promise && !misled[w] {
				test.Errorf("%s: the %s is %s behind, and has not been told: %+v", time.Now().Format(time.TimeOnly), w, behind, v)
			}
			misled[w] = behind > promise
		}
	}
}

// awaitCurrent waits until all watchers show new prices as live. A watcher that has only excused
// servers may have been told instead.
func (t *trial) awaitCurrent(test *testing.T, within time.Duration, when string, excused []string) {
	test.Helper()
	wanted := t.market.ticks() + settleTicks
	eventually(test, within, "the watchers are current "+when, func() (err error) {
		for _, w := range t.watchers {
			v := w.look()
			hasRoute := slices.ContainsFunc(w.servers, func(name string) bool { return !slices.Contains(excused, name) })
			if v.told == "" && v.tick < max(wanted, t.market.ticks()-settleTicks) || v.told != "" && hasRoute {
				err = errors.Join(err, fmt.Errorf("at tick %d, the %s has %+v", t.market.ticks(), w, v))
			}
		}
		return err
	})
}

// endure injects a fault and heals it. The fault ends once each watcher gets new prices, or knows
// that it has no server. But an outdated server could withdraw its warning, so such a fault
// outlasts the promise.
func (t *trial) endure(test *testing.T, f fault) {
	l := t.layout
	defer l.showLogsOnFailure(test)
	time.Sleep(time.Duration(t.random.Int64N(int64(2 * time.Second)))) // varies the phase of heartbeats
	roles := cast(l.awaitRoles(test), t.random)
	t.worst.Store(0)
	began, heal := time.Now(), sync.OnceFunc(f.inject(l, roles))
	defer heal()
	test.Logf("%s: %s %v", began.Format(time.TimeOnly), f.kind, slices.Concat(roles[f.of], roles[f.to]))
	if f.outdated != "" {
		time.Sleep(longFault)
	}
	t.awaitCurrent(test, failoverLimit-time.Since(began), "or told", slices.Concat(roles[f.unreachable], roles[f.outdated]))
	healed := time.Now()
	heal()
	t.awaitCurrent(test, recoverWithin, "after the fault", nil)
	test.Logf("%s lasted %.0f s, and recovery %.0f s; live pages were at most %.1f s behind", f, healed.Sub(began).Seconds(),
		time.Since(healed).Seconds(), time.Duration(t.worst.Load()).Seconds())
}

func (t *trial) runWithoutFaults(test *testing.T) {
	defer t.layout.showLogsOnFailure(test)
	before := map[*watcher]int{}
	for _, w := range t.watchers {
		before[w] = w.look().warnings
	}
	for _, name := range slices.Concat(nodes, gateways) {
		c := t.layout.connect(name)
		for began := time.Now(); time.Since(began) < longFault/4; time.Sleep(time.Second) {
			var page protocol.ScreenResult
			var list protocol.FeedList
			must(test, c.Screen(test.Context(), &protocol.Screen{Table: "prices", Where: "close > 0", Notices: true}, &page))
			must(test, c.Feeds(test.Context(), &list))
			if len(page.Notices) > 0 || slices.ContainsFunc(list.Feeds, func(f protocol.Feed) bool { return f.State(list.Now) != protocol.FeedOK }) {
				test.Fatalf("%s has the notices %+v and the feeds %+v", name, page.Notices, list.Feeds)
			}
		}
	}
	for _, w := range t.watchers {
		if v := w.look(); v.warnings != before[w] {
			test.Errorf("the %s was told: %s", w, v.lastTold)
		}
	}
}

func (t *trial) compareWithSource(test *testing.T) {
	t.layout.awaitRoles(test)
	t.stopTrading()
	for _, name := range nodes {
		c := t.layout.connect(name)
		eventually(test, promise, name+" equals the source", func() error { return difference(test.Context(), c, t.layout.db) })
	}
}
