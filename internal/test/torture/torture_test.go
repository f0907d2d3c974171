package torture

import (
	"context"
	"flag"
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/kamaitachi/kamaitachi/client"
	"github.com/kamaitachi/kamaitachi/internal/test/clustertest"
	"github.com/kamaitachi/kamaitachi/server/store"
)

var (
	rounds   = flag.Int("rounds", 20, "how often the cluster is broken")
	seed     = flag.Uint64("seed", 0, "what is broken when; 0 = another each time, and 1 with -short")
	only     = flag.String("only", "", "break only what has this in its name")
	etcdAway = flag.Duration("etcd-away", 4*time.Second, "for how long etcd is away; nodes are listed there for 2 s")
)

const (
	calm = 300 * time.Millisecond // load before and after a fault
	// hashEvery is the number of rounds after which all nodes are stopped and their row hashes
	// compared.
	hashEvery = 7
	// resumeWithin is how long no write may succeed after a master was killed. An election without
	// a winner is repeated, which may take as long again.
	resumeWithin = 5 * time.Second
)

// TestTorture runs all rounds.
func TestTorture(t *testing.T) {
	switch {
	case *seed != 0:
	case testing.Short():
		*seed = 1 // whether a change passes does not depend on chance; make torture draws anew
		*rounds = min(*rounds, int(kinds))
	default:
		*seed = rand.Uint64()
	}
	t.Logf("again with: go test ./internal/test/torture -v -rounds %d -seed %d", *rounds, *seed)
	rng := rand.New(rand.NewPCG(*seed, 0))
	r := newRig(t, rng, rigOptions{nonVoter: true})
	var stood []time.Duration
	for i, f := range order(rng, *rounds) {
		took := r.suffer(rng, i+1, f)
		if took > 0 {
			stood = append(stood, took)
		}
		if (i+1)%hashEvery == 0 || i+1 == *rounds {
			r.sameRows()
		}
		if t.Failed() {
			t.Fatalf("in round %d, %s", i+1, f.name)
		}
	}
	slices.Sort(stood)
	if len(stood) > 0 && stood[len(stood)/2] > resumeWithin {
		t.Errorf("writes mostly stood still for more than %v", resumeWithin)
	}
	if r.hits == 0 || r.stale == 0 {
		t.Errorf("no node answered from its cache (%v), or nothing in there was ever contradicted (%v): that was not tested", r.hits, r.stale)
	}
	r.report(stood)
}

// report logs statistics of the run.
func (r *rig) report(stood []time.Duration) {
	again, late := 0, 0
	for _, w := range r.writers {
		again, late = again+w.again, late+w.late
	}
	r.t.Logf("%d writes acknowledged, all of them on every node; %d times one was sent again because it was not, %d times although it was",
		r.ledger.writes, again, late)
	r.t.Logf("%d answers and %d operations on registers (%d of unknown outcome) judged; up to %v answers of one run of a node were kept "+
		"ones, %v kept ones no longer held; writes stood still for %v when a master was killed",
		r.ledger.answers, r.bank.done, r.bank.histories.Lost, r.hits, r.stale, stood)
	r.t.Logf("of nodes with a damaged file %d named and mended it, %d needed nothing of what was changed, %d were replaced",
		r.mended, r.spare, r.replaced)
}

// order returns the faults of a run in random order. Each fault comes once before any comes twice,
// and a short run has one of each kind.
func order(rng *rand.Rand, n int) []fault {
	wanted := slices.DeleteFunc(slices.Clone(faults), func(f fault) bool { return !strings.Contains(f.name, *only) })
	var all []fault
	for len(wanted) > 0 && len(all) < n {
		rng.Shuffle(len(wanted), func(i, j int) { wanted[i], wanted[j] = wanted[j], wanted[i] })
		next := wanted
		if left := n - len(all); left < len(wanted) {
			next = oneOfEachKindFirst(wanted)[:left]
			rng.Shuffle(left, func(i, j int) { next[i], next[j] = next[j], next[i] })
		}
		all = append(all, next...)
	}
	return all
}

// oneOfEachKindFirst sorts the first fault of each kind before all others.
func oneOfEachKindFirst(all []fault) []fault {
	var first, rest []fault
	var have [kinds]bool
	for _, f := range all {
		if have[f.kind] {
			rest = append(rest, f)
			continue
		}
		have[f.kind] = true
		first = append(first, f)
	}
	return append(first, rest...)
}

func TestOrderHasEachKindOfFault(t *testing.T) {
	if *only != "" {
		t.Skip("the faults of this run were chosen")
	}
	for seed := range uint64(100) {
		for _, n := range []int{int(kinds), 20, len(faults), len(faults) + 20} {
			run := order(rand.New(rand.NewPCG(seed, 0)), n)
			names, found := map[string]int{}, map[kind]bool{}
			for _, f := range run {
				names[f.name]++
				found[f.kind] = true
			}
			if len(run) != n || len(found) != int(kinds) || len(names) != min(n, len(faults)) {
				t.Fatalf("seed %d: %d of %d rounds have %d of %d kinds and %d faults", seed, len(run), n, len(found), kinds, len(names))
			}
		}
	}
}

// suffer runs one round. It returns for how long no write succeeded, or 0 if that was not measured.
func (r *rig) suffer(rng *rand.Rand, n int, f fault) time.Duration {
	began := time.Now()
	one := &round{rig: r, load: r.load(rng), rng: rng}
	r.readBack(calm)
	f.do(one)
	r.AwaitReady()
	time.Sleep(calm)
	index, answers := r.judge(one)
	r.leaks()
	r.complaints(f.kind)
	r.t.Logf("round %d, %s: %v; index %d, %d reads of users, the longest %v; writes stood still for %v; %d answers so far", n, f.name,
		time.Since(began).Round(time.Millisecond), index, one.asked.Load(), time.Duration(one.longest.Load()).Round(time.Millisecond),
		one.resumed.Round(time.Millisecond), answers)
	if one.resumed > 2*resumeWithin {
		r.t.Errorf("writes stood still for %v, more than %v", one.resumed, 2*resumeWithin)
	}
	return one.resumed.Round(time.Millisecond)
}

// judge ends a round and judges it. It returns the index up to which, and the number of answers.
func (r *rig) judge(one *round) (index uint64, answers int) {
	one.end()
	index = r.Level()
	r.countKept()
	r.unharmed()
	r.sweep()
	answers = r.ledger.answers
	r.ledger.judge(r.t)
	r.registersAgree(r.bank.judge(r.t))
	return index, answers
}

// countKept updates hits and stale.
func (r *rig) countKept() {
	for _, n := range r.Nodes {
		figures := n.Stats()
		hits, _ := figures["reply_cache_hits"].(float64)
		stale, _ := figures["reply_cache_stale"].(float64)
		r.hits, r.stale = max(r.hits, hits), max(r.stale, stale)
	}
}

// unharmed checks that no node has logged a panic or a data race. Under make race, reports of races
// go to scripts/races.sh instead.
func (r *rig) unharmed() {
	for _, n := range r.Nodes {
		for _, bad := range []string{"panic", "DATA RACE"} {
			if n.Said(bad) > 0 {
				r.t.Errorf("the log of %s has %q: %s", n.Name, bad, n.Log)
			}
		}
	}
}

// sweep sends all queries to every node.
func (r *rig) sweep() {
	for _, n := range r.Nodes {
		ctx, cancel := context.WithTimeout(context.Background(), clustertest.Timeout)
		for _, q := range questions() {
			if _, err := ask(ctx, r.t, r.users, r.ledger, n.Name, q, client.Via(n.Native)); err != nil {
				r.t.Errorf("%s, level with the others, does not answer: %v", n.Name, err)
			}
		}
		cancel()
	}
}

// registersAgree compares the registers of every node with the expected values.
func (r *rig) registersAgree(want [registers]float64) {
	r.Level()
	for _, n := range r.Nodes {
		for i, value := range want {
			if got, err := r.seesIts(n, i); got != value || err != nil {
				r.t.Errorf("%s has %v in register %d, the cluster %v: %v", n.Name, got, i, value, err)
			}
		}
	}
}

// sameRows stops all nodes, compares the hashes of their rows, and starts them again. A write whose
// client has given up may still reach some nodes before they stop, and then it compares again.
func (r *rig) sameRows() {
	const tries = 3
	for range tries {
		hashes, applied := r.hashRows()
		r.start(r.Nodes...)
		r.AwaitReady()
		if len(hashes) == 1 {
			return
		}
		if len(applied) == 1 {
			r.t.Errorf("the rows of the nodes differ: %v", hashes)
			return
		}
		r.Level()
	}
	r.t.Errorf("%d times nodes have not applied the same although nobody writes", tries)
}

// hashRows stops all nodes. It returns them by the hash of their rows, and by what they have
// applied.
func (r *rig) hashRows() (hashes map[string][]string, applied map[uint64]string) {
	for _, n := range r.Nodes {
		if status := n.Stop(); status != 0 {
			r.t.Errorf("%s ends with status %d", n.Name, status)
		}
	}
	hashes, applied = map[string][]string{}, map[uint64]string{}
	for _, n := range r.Nodes {
		report, err := store.Verify(n.Dir)
		if err != nil {
			r.t.Errorf("%s: %v", n.Name, err)
		}
		hashes[report.RowHash] = append(hashes[report.RowHash], fmt.Sprintf("%s at %d with %d reports", n.Name, report.Applied, report.Reports))
		applied[report.Applied] = n.Name
	}
	return hashes, applied
}
