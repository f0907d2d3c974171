package compare

import (
	"bufio"
	"context"
	"fmt"
	"io"
	"net/http"
	"slices"
	"strconv"
	"strings"
	"sync"
)

// pauses is a histogram of GC pauses.
type pauses []pauseBucket

type pauseBucket struct {
	seconds float64
	count   float64 // of pauses up to this length
}

// pausesMetric is the histogram of /metrics.
const pausesMetric = `go_gc_pauses_seconds_bucket{le="`

// maxMetrics bounds how much of /metrics is read, in bytes.
const maxMetrics = 16 << 20

// pauses returns the GC pauses of a node since its start.
func (n *node) pauses(ctx context.Context) (pauses, error) {
	req, err := http.NewRequestWithContext(ctx, http.MethodGet, n.address("http").String()+"/metrics", nil)
	if err != nil {
		return nil, err
	}
	resp, err := http.DefaultClient.Do(req)
	if err != nil {
		return nil, fmt.Errorf("ask for metrics: %w", err)
	}
	defer resp.Body.Close()
	return readPauses(io.LimitReader(resp.Body, maxMetrics))
}

// readPauses reads the histogram from metrics in the text format.
func readPauses(r io.Reader) (pauses, error) {
	var p pauses
	lines := bufio.NewScanner(r)
	for lines.Scan() {
		rest, ok := strings.CutPrefix(lines.Text(), pausesMetric)
		if !ok {
			continue
		}
		bound, number, ok := strings.Cut(rest, `"} `)
		seconds, err := strconv.ParseFloat(bound, 64)
		if err != nil || !ok {
			return nil, fmt.Errorf("a metric that cannot be read: %q", lines.Text())
		}
		count, err := strconv.ParseFloat(number, 64)
		if err != nil {
			return nil, fmt.Errorf("a metric that cannot be read: %q", lines.Text())
		}
		p = append(p, pauseBucket{seconds, count})
	}
	if len(p) == 0 && lines.Err() == nil {
		return nil, absent("the node has no metric of the collector's pauses")
	}
	return p, lines.Err()
}

// since returns the pauses after before.
func (p pauses) since(before pauses) pauses {
	count := map[float64]float64{}
	for _, b := range before {
		count[b.seconds] = b.count
	}
	after := make(pauses, len(p))
	for i, b := range p {
		after[i] = pauseBucket{b.seconds, b.count - count[b.seconds]}
	}
	return after
}

// count returns the number of pauses.
func (p pauses) count() float64 {
	if len(p) == 0 {
		return 0
	}
	return p[len(p)-1].count
}

// longer returns the number of pauses in the buckets above so many seconds.
func (p pauses) longer(seconds float64) float64 {
	within := 0.0
	for _, b := range p {
		if b.seconds <= seconds {
			within = b.count
		}
	}
	return p.count() - within
}

// leastPauses is how many pauses a 99th percentile takes.
const leastPauses = 100

// allPauses returns a sample with the pauses of all samples, which are of one node. The error wraps
// errAbsent if they are too few.
func allPauses(samples []*sample) (*sample, error) {
	all := slices.Clone(samples[0].pauses)
	for _, s := range samples[1:] {
		for i := range all {
			all[i].count += s.pauses[i].count
		}
	}
	if all.count() < leastPauses {
		return nil, absent("the collector has paused %v times, and a p99 takes %d; give more rounds or time", all.count(), leastPauses)
	}
	return &sample{pauses: all}, nil
}

// quantile returns the upper bound, in seconds, of the bucket with the q-th quantile; 0 if there
// was no pause.
func (p pauses) quantile(q float64) float64 {
	all := p.count()
	for _, b := range p {
		if all > 0 && b.count >= q*all {
			return b.seconds
		}
	}
	return 0
}

// pauseWatch finds the pauses between the first and the last of some readings of a histogram. It is
// safe for concurrent use.
type pauseWatch struct {
	wanted float64 // pauses

	mu          sync.Mutex
	first, last pauses
	err         error
}

// note takes a reading, and reports whether the watch is over.
func (p *pauseWatch) note(reading pauses, err error) (over bool) {
	p.mu.Lock()
	defer p.mu.Unlock()
	if err != nil {
		p.err = err
		return true
	}
	if p.first == nil {
		p.first = reading
	}
	p.last = reading
	return reading.count()-p.first.count() >= p.wanted
}

// result returns the pauses. The error wraps errAbsent if there was none.
func (p *pauseWatch) result() (pauses, error) {
	p.mu.Lock()
	defer p.mu.Unlock()
	seen := p.last.since(p.first)
	if p.err == nil && seen.count() == 0 {
		return nil, absent("the node has collected no garbage under load")
	}
	return seen, p.err
}
