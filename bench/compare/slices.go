package compare

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"time"

	"github.com/kamaitachi/kamaitachi/bench"
)

// The speed of a shared machine changes within a round by more than the difference between two
// builds that a floor must detect. So the builds are compared in paired slices: both run at once,
// and take turns after the same small number of requests. The two slices of a pair then meet
// almost the same machine, and the median of many pairs ignores those that did not.

const (
	// slicesPerRound is the least number of pairs that replace one round.
	slicesPerRound = 30
	// usualSlice is the number of requests in a slice, if their duration is within the bounds.
	usualSlice = 200
	// A slice lasts between these shares of Options.Time. The CPU clock does not resolve a shorter
	// one, and a longer one would make the benchmarks of slow requests take minutes.
	shortestSlice, longestSlice = 0.01, 0.1
	// clockLag is the wait before the CPU time of a slice is read. The clock of a process lacks the
	// latest work of a thread until that thread sleeps.
	clockLag = 2 * time.Millisecond
)

// cpuInSlices is noWorse for the server's CPU time, for a benchmark whose meters obey trial.slices.
var cpuInSlices = inSlices(noWorse(serverCPU))

// cpuAtMost is cpuInSlices with other targets.
func cpuAtMost(floor, aim float64) ratio {
	return inSlices(ratio{of: serverCPU, floor: floor, aim: aim})
}

// inSlices returns a ratio to another build that is measured in paired slices. These repeat well
// enough that the floor needs no tolerance.
func inSlices(r ratio) ratio {
	r.sliced = true
	r.strict = true
	return r
}

// slicing is what the two builds of a benchmark share while they are compared in slices. The
// subject's warm-up sets the numbers, so that the other build gets as many requests. That also
// keeps both at the same past dates.
type slicing struct {
	round    time.Duration // This is Options.Time.
	warmup   int           // This is the number of requests in the warm-up.
	requests int           // This is the number of requests in a slice.
	inRound  int           // This many slices have about as many requests as a round.
	// responses has the steps that only one build has taken so far, by their numbers.
	responses map[int][]string
}

// agree checks that both builds give the same responses in a step, byte for byte.
func (s *slicing) agree(step int, responses []string) error {
	others, ok := s.responses[step]
	if !ok {
		s.responses[step] = responses
		return nil
	}
	delete(s.responses, step)
	for i, response := range responses {
		if other := others[i]; response != other {
			const shownBefore = 60 // This many equal bytes are shown before the difference.
			same := 0
			for same < min(len(response), len(other)) && response[same] == other[same] {
				same++
			}
			from := max(0, same-shownBefore)
			return fmt.Errorf("%w: one build responds with %#.200q, and the other with %#.200q", errMismatch, response[from:], other[from:])
		}
	}
	return nil
}

// calibrate sets the numbers by the outcome of a warm-up, unless an earlier one has set them. A
// slice has at least as many requests as the load keeps in flight, which least gives.
func (s *slicing) calibrate(warm *bench.Outcome, least int) {
	if s.requests != 0 {
		return
	}
	perRound := warm.QPS() * s.round.Seconds()
	s.warmup = warm.Requests
	s.requests = max(least, int(shortestSlice*perRound), min(usualSlice, int(longestSlice*perRound)))
	s.inRound = max(1, int(perRound)/s.requests)
}

// pairsInRound returns the number of pairs that replace one round. Short slices are noisier, so
// there are as many as fill the round.
func (s *slicing) pairsInRound() int { return max(slicesPerRound, s.inRound) }

// beforeEachRound returns a meter that calls prepare before each round of m. In slices, it calls
// prepare once for as many requests as a round has, so that the load stays the same.
func (t *trial) beforeEachRound(prepare caller, m meter) meter {
	measured := 0
	return func(ctx context.Context) (*sample, error) {
		if t.slices == nil || measured%t.slices.inRound == 0 {
			if err := prepare(ctx); err != nil {
				return nil, err
			}
		}
		measured++
		return m(ctx)
	}
}

// measureSlices compares the two builds, and returns their meters to rounds.
func (t *trial) measureSlices(ctx context.Context, builds []*entrant, rounds int) error {
	pairs := t.slices.pairsInRound()
	err := alternate(ctx, builds, rounds*pairs)
	t.slices = nil
	for _, e := range builds {
		e.slices, e.slicesInRound = e.samples, pairs
		e.samples = nil
	}
	return err
}

// joined returns an entrant with one sample for each n slices of e.
func (e *entrant) joined(n int) *entrant {
	joined := &entrant{side: e.side, absent: e.absent}
	for some := range slices.Chunk(e.slices, max(1, n)) {
		joined.samples = append(joined.samples, sum(some))
	}
	return joined
}

// sum returns a sample with the requests and the times of all samples.
func sum(samples []*sample) *sample {
	total := &sample{Outcome: &bench.Outcome{Latency: bench.NewLatency()}}
	for _, s := range samples {
		total.Requests += s.Requests
		total.Failed += s.Failed
		total.Elapsed += s.Elapsed
		total.ServerCPU += s.ServerCPU
		total.ClientCPU += s.ClientCPU
		total.ReplySize += s.ReplySize / float64(len(samples))
		total.Latency.Merge(s.Latency)
		total.fault = cmp.Or(total.fault, s.fault)
		for name, values := range s.figures {
			total.note(name, values...)
		}
	}
	return total
}

// judgeSlices returns the median ratio of the pairs, and then the ratio of all slices together.
// The second is noisier and has no floor, but includes work that only a few slices meet, such as
// garbage collection or the first requests after a write.
func (b *benchmark) judgeSlices(r *ratio, ours, other *entrant) []*LineResult {
	label := other.label()
	lines := b.judge(r, ours.joined(1), map[string]*entrant{label: other.joined(1)})

	all := len(ours.slices)
	total := b.line(&ratio{key: r.key + "/total", of: r.of}, label)
	total.What += ", in all slices"
	total.measure(r, ours.joined(all), other.joined(all))
	return append(lines, total)
}
