package compare

import (
	"cmp"
	"fmt"
	"math"
	"strconv"
	"strings"

	"github.com/kamaitachi/kamaitachi/bench"
)

// tolerance is the fraction by which a ratio of rounds may miss its floor and still count as met.
const tolerance = 0.1

// result summarizes the samples of all sides and judges the ratios.
func (b *benchmark) result(entrants []*entrant) *ContestResult {
	r := &ContestResult{ID: b.name, What: b.what, Cached: b.cached}
	byLabel := map[string]*entrant{}
	for _, e := range entrants {
		byLabel[e.label()] = e
		if len(e.samples) == 0 {
			e = e.joined(e.slicesInRound) // It was measured only in slices, or is absent.
		}
		r.Sides = append(r.Sides, e.result())
	}
	for i := range b.ratios {
		if one := &b.ratios[i]; one.sliced {
			r.Lines = append(r.Lines, b.judgeSlices(one, entrants[0], entrants[1])...)
		} else {
			r.Lines = append(r.Lines, b.judge(one, entrants[0], byLabel)...)
		}
	}
	return r
}

// unmeasured returns the result of a benchmark that has no samples.
func (b *benchmark) unmeasured(v Verdict, why error) *ContestResult {
	r := &ContestResult{ID: b.name, What: b.what, Cached: b.cached}
	for i := range b.ratios {
		l := b.line(&b.ratios[i], strings.Join(b.ratios[i].peers, ", "))
		l.Verdict, l.Why = v, why.Error()
		r.Lines = append(r.Lines, l)
	}
	return r
}

// line returns the result of a ratio against one peer, without values.
func (b *benchmark) line(r *ratio, peer string) *LineResult {
	over, under := b.sides[0].label(), peer
	if r.inverse {
		over, under = under, over
	}
	return &LineResult{ID: b.name + "/" + r.key, What: r.of.name + ", " + over + " / " + under, Metric: r.of.name, Peer: peer,
		Inverse: r.inverse, Unit: "x", Must: r.floor, Aim: r.aim, AtMost: r.atMost()}
}

// judge returns the result of a ratio against its best peer. If there are several peers, a result
// for each follows, without floor or aim. The best peer is chosen by its median: choosing in each
// round would turn noise into an advantage for the peers.
func (b *benchmark) judge(r *ratio, ours *entrant, byLabel map[string]*entrant) []*LineResult {
	var best *LineResult
	var each []*LineResult
	for _, peer := range r.peers {
		l := b.line(r, peer)
		l.measure(r, ours, byLabel[peer])
		if best == nil || l.stronger(best) {
			best = l
		}
		plain := *l
		plain.ID, plain.Must, plain.Aim = l.ID+"/"+strings.ToLower(strings.ReplaceAll(peer, " ", "-")), 0, 0
		each = append(each, &plain)
	}
	if best.Verdict == Shown {
		best.Verdict, best.Why = best.verdict(r.strict)
		best.Why = cmp.Or(best.Why, r.unjudged)
	}
	if len(each) == 1 {
		each = nil
	}
	return append([]*LineResult{best}, each...)
}

// stronger reports whether the peer of l is a stronger opponent than that of other. A failure
// outranks every value, so that it is not hidden.
func (l *LineResult) stronger(other *LineResult) bool {
	switch {
	case l.Verdict == NotMeasured || other.Verdict == Failed:
		return false
	case l.Verdict == Failed || other.Verdict == NotMeasured:
		return true
	}
	return !l.meets(l.Figure.Median, other.Figure.Median)
}

// measure computes the ratio of each round. The verdict is Shown if the values can be judged.
func (l *LineResult) measure(r *ratio, ours, peer *entrant) {
	if peer.absent != nil {
		l.Verdict, l.Why = NotMeasured, peer.absent.Error()
		return
	}
	var values []float64
	for i, s := range ours.samples {
		over, under := r.of.take(s), r.of.take(peer.samples[i])
		if r.inverse {
			over, under = under, over
		}
		if over != 0 && under != 0 {
			values = append(values, over/under)
		}
	}
	l.Figure, l.Verdict = bench.SpreadOf(values), Shown
	if len(values) == 0 {
		l.Verdict, l.Why = NotMeasured, r.of.name+" is not available on this system"
	}
	for _, e := range []*entrant{ours, peer} {
		if why := e.failure(); why != "" {
			l.Verdict, l.Why = Failed, e.label()+": "+why
		}
	}
}

// verdict compares the median with the floor and the aim.
func (l *LineResult) verdict(strict bool) (Verdict, string) {
	switch median := l.Figure.Median; {
	case l.Must != 0 && !l.meets(median, l.Must):
		miss := math.Abs(median/l.Must - 1)
		if strict || miss > tolerance+1e-9 {
			return Failed, fmt.Sprintf("misses the floor by %.1f %%", 100*miss)
		}
		return Met, fmt.Sprintf("misses the floor by %.1f %%, within the tolerance of %.0f %%", 100*miss, 100*tolerance)
	case l.Aim != 0 && l.meets(median, l.Aim):
		return Reached, ""
	case l.Must != 0:
		return Met, ""
	}
	return Shown, ""
}

// meets reports whether a value is at least as good as a target.
func (l *LineResult) meets(value, target float64) bool {
	if l.AtMost {
		return value <= target
	}
	return value >= target
}

// failure returns why the samples of a side cannot be trusted, or "". Faults in a minority of the
// rounds do not decide the median.
func (e *entrant) failure() string {
	if failed, all := e.requests(); failed > 0 {
		return fmt.Sprintf("%d of %d requests failed", failed, all)
	}
	var faults []string
	for _, s := range e.samples {
		if s.fault != "" {
			faults = append(faults, s.fault)
		}
	}
	if len(faults) > 0 && 2*len(faults) >= len(e.samples) {
		return fmt.Sprintf("in %d of %d rounds: %s", len(faults), len(e.samples), faults[0])
	}
	return ""
}

// requests returns the number of failed requests and of all requests.
func (e *entrant) requests() (failed, all int) {
	for _, s := range e.samples {
		failed += s.Failed
		all += s.Requests
	}
	return failed, all
}

// percents are the points of a latency curve.
var percents = []float64{0, 50, 75, 90, 99, 99.9, 99.99, 100}

// result summarizes the rounds of a side.
func (e *entrant) result() *SideResult {
	r := &SideResult{Label: e.label()}
	if e.absent != nil {
		r.Missing = e.absent.Error()
		return r
	}
	r.Rounds = map[string][]float64{}
	spread := func(name string, take func(*sample) float64) bench.Spread {
		values := make([]float64, len(e.samples))
		for i, s := range e.samples {
			values[i], _ = strconv.ParseFloat(strconv.FormatFloat(take(s), 'g', 6, 64), 64) // more digits are noise
		}
		s := bench.SpreadOf(values)
		if s.Max > 0 {
			r.Rounds[name] = values
		}
		return s
	}
	r.Failed, r.Requests = e.requests()
	r.QPS, r.ServerCPU, r.Value = spread("qps", throughput.take), spread("server_cpu_us", serverCPU.take), spread("value", size.take)
	r.ClientCPU = spread("client_cpu_us", func(s *sample) float64 { return s.ClientMicros() })
	r.P50, r.P99 = spread("p50_ms", p50.take), spread("p99_ms", p99.take)
	spread("p999_ms", p999.take)
	all := bench.NewLatency()
	for _, s := range e.samples {
		r.ReplySize += s.ReplySize / float64(len(e.samples))
		all.Merge(s.Latency)
		for name, values := range s.figures {
			r.Rounds[name] = append(r.Rounds[name], values...)
		}
	}
	for _, percent := range percents {
		if all.TotalCount() > 0 {
			r.Latency = append(r.Latency, Quantile{percent, float64(all.ValueAtPercentile(percent)) / 1000})
		}
	}
	return r
}
