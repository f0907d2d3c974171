package torture

import (
	"cmp"
	"context"
	"flag"
	"fmt"
	"maps"
	"runtime"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/kamaitachi/kamaitachi/internal/test/clustertest"
)

var soakFor = flag.Duration("soak", 12*time.Second, "for how long TestSoak loads a cluster; make soak sets it")

const (
	// soakSlices is how many lines the table of a short run has at least.
	soakSlices = 8
	// soakLong is the length from which on a run judges latencies, and resident memory closely. The
	// 99th percentiles of shorter ones depend on what else the machine does.
	soakLong = 5 * time.Minute
	// soakSlower is by what factor the 99th percentile at the end may exceed that at the beginning.
	soakSlower = 1.3
)

// sample is what happened in a slice of a run, and what the processes held at its end.
type sample struct {
	reads, writes int
	refused       int
	p50, p99      time.Duration
	held          map[string]usage // by process
	restarted     string           // the node that was restarted; "" = none
}

// TestSoak loads a cluster and its gateway with all kinds of requests, while clients come and go,
// subjects appear and are deleted, and a node restarts: no process may hold more and more, and
// requests may not take longer and longer.
func TestSoak(t *testing.T) {
	var faults []string
	t.Cleanup(func() { // after the logs of the processes: CI keeps only the end of the output
		for _, fault := range faults {
			t.Error(fault)
		}
	})
	c := clustertest.Start(t, clustertest.Options{Args: []string{
		"-set", "cluster.snapshot_entries=2000", "-set", "cluster.trailing_entries=500", "-set", "cache.max_bytes=64MiB", "-set", "cache.reply_bytes=32MiB",
		"-set", "disk.scrub_every=5s", "-set", "cluster.compare_every=1s"}})
	g := c.StartGateway()
	s := newSoak(t, c, g)
	slice := min(time.Minute, *soakFor/soakSlices)
	slices := int(*soakFor / slice)
	ctx, stop := context.WithCancel(t.Context())
	defer s.wg.Wait()
	defer stop()
	s.begin(ctx)
	var all []sample
	for i := range slices {
		restarted := ""
		if i == slices/2 {
			restarted = s.restart()
		}
		time.Sleep(slice)
		one := s.sample()
		one.restarted = restarted
		all = append(all, one)
		t.Log(one.line(i, slice))
	}
	stop()
	s.wg.Wait()
	faults = append(judgeSoak(all, *soakFor >= soakLong), s.faults()...)
	if told := len(all[0].held); runtime.GOOS == "linux" && told != len(c.Nodes)+1 {
		faults = append(faults, fmt.Sprintf("only %d processes report what they hold", told))
	}
	if len(faults) > 0 {
		t.Fail() // makes the cluster print its logs
	}
}

// faults names the errors that nodes have logged and the requests that have failed. The load must
// have ended.
func (s *soak) faults() (faults []string) {
	for _, n := range s.c.Nodes {
		text, _ := n.SaidSince(0)
		for _, message := range errorsOf(text) {
			faults = append(faults, fmt.Sprintf("%s logs an error that is nobody's fault: %s", n.Name, message))
		}
	}
	for kind, n := range s.failed {
		faults = append(faults, fmt.Sprintf("%d requests failed alike, the first: %v", n, s.first[kind]))
	}
	return faults
}

// line returns a line of the table.
func (s sample) line(i int, slice time.Duration) string {
	var held []string
	for _, name := range slices.Sorted(maps.Keys(s.held)) {
		u := s.held[name]
		held = append(held, fmt.Sprintf("%s %d goroutines %d files %d MiB (%d live)", name, u.goroutines, u.descriptors, u.mib, u.liveMiB))
	}
	note := ""
	if s.restarted != "" {
		note = "; " + s.restarted + " was restarted"
	}
	return fmt.Sprintf("%8v  %6d reads, p50 %v, p99 %v, %5d writes, %d refused; %s%s", time.Duration(i+1)*slice, s.reads, s.p50.Round(10*time.Microsecond),
		s.p99.Round(10*time.Microsecond), s.writes, s.refused, strings.Join(held, ", "), note)
}

// judgeSoak names what has grown between the first and the last third of a run. The first slice
// does not count, in which caches fill and connections are made.
func judgeSoak(all []sample, long bool) (faults []string) {
	if len(all) < 4 {
		return []string{fmt.Sprintf("%d slices are too few", len(all))}
	}
	// In its first minute a node gains up to about 80 MiB of resident memory without a leak: its
	// reply cache fills, and garbage reaches new peaks. The live heap has neither.
	resident := moreMiB
	if long {
		resident = 80
	}
	third := (len(all) - 1) / 3
	early, late := all[1:1+third], all[len(all)-third:]
	for _, name := range slices.Sorted(maps.Keys(all[0].held)) {
		for _, what := range []struct {
			name string
			of   func(usage) int
			more int // that is no growth
			part int // one of so many parts that is none either
		}{
			{"goroutines", func(u usage) int { return u.goroutines }, 40, 5},
			{"file descriptors", func(u usage) int { return u.descriptors }, 40, 5},
			{"MiB of resident memory", func(u usage) int { return u.mib }, resident, 5},
			{"MiB of live heap", func(u usage) int { return u.liveMiB }, 48, 5},
		} {
			of := func(s sample) int { return what.of(s.held[name]) }
			first, last := median(early, of), median(late, of)
			if last > first+max(what.more, first/what.part) {
				faults = append(faults, fmt.Sprintf("%s: %s grew from %d to %d", name, what.name, first, last))
			}
		}
	}
	p99 := func(s sample) int { return int(s.p99) }
	if first, last := median(early, p99), median(late, p99); long && float64(last) > soakSlower*float64(first) {
		faults = append(faults, fmt.Sprintf("the 99th percentile of reads grew from %v to %v", time.Duration(first), time.Duration(last)))
	}
	return faults
}

// median returns the lower median of a figure, so that a peak in one of two slices does not count.
func median(of []sample, figure func(sample) int) int {
	var all []int
	for _, s := range of {
		all = append(all, figure(s))
	}
	slices.Sort(all)
	return all[(len(all)-1)/2]
}

func TestSoakNamesWhatGrows(t *testing.T) {
	const last = soakSlices - 1
	for _, c := range []struct {
		name    string
		long    bool
		process string // that grows; "" = the node
		growth  usage  // in each slice
		peak    int    // MiB, in the last slice
		slower  time.Duration
		want    string
	}{
		{name: "drift", long: true, growth: usage{1, -1, 1, 1}},
		{name: "one peak", long: true, peak: 300},
		{name: "warming up", growth: usage{mib: 20}},
		{name: "a busy machine", slower: time.Millisecond},
		{name: "goroutines", process: "gateway", growth: usage{goroutines: 20}, want: "gateway: goroutines"},
		{name: "descriptors", growth: usage{descriptors: 20}, want: "node: file"},
		{name: "heap", growth: usage{mib: 10, liveMiB: 10}, want: "node: MiB of live heap"},
		{name: "off heap, fast", growth: usage{mib: 60}, want: "node: MiB of resident"},
		{name: "off heap, slow", long: true, growth: usage{mib: 20}, want: "node: MiB of resident"},
		{name: "latency", long: true, slower: 200 * time.Microsecond, want: "the 99th percentile "},
	} {
		all := make([]sample, soakSlices)
		for i := range all {
			u := usage{100 + i*c.growth.goroutines, 200 + i*c.growth.descriptors, 300 + i*c.growth.mib, 70 + i*c.growth.liveMiB}
			if i == last {
				u.mib, u.liveMiB = u.mib+c.peak, u.liveMiB+c.peak
			}
			all[i] = sample{p99: 2*time.Millisecond + time.Duration(i)*c.slower, held: map[string]usage{"node": {}, "gateway": {}}}
			all[i].held[cmp.Or(c.process, "node")] = u
		}
		got := judgeSoak(all, c.long)
		if c.want == "" && len(got) > 0 || c.want != "" && (len(got) != 1 || !strings.HasPrefix(got[0], c.want)) {
			t.Errorf("%s: want %q, got %q", c.name, c.want, got)
		}
	}
}
