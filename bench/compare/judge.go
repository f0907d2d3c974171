package compare

import (
	"fmt"

	"github.com/kamaitachi/kamaitachi/bench"
)

// result summarizes the samples of all sides and judges the lines.
func (c *contest) result(entrants []*entrant) *ContestResult {
	r := &ContestResult{ID: c.id, What: c.title()}
	by := map[string]*entrant{}
	for _, e := range entrants {
		by[e.label()] = e
		r.Sides = append(r.Sides, e.result())
	}
	for i := range c.lines {
		r.Lines = append(r.Lines, c.judge(&c.lines[i], by))
	}
	return r
}

// unmeasured returns the result of a contest that was not run.
func (c *contest) unmeasured(why string) *ContestResult {
	r := &ContestResult{ID: c.id, What: c.title()}
	for i := range c.lines {
		l := c.lines[i].result(c.id)
		l.Verdict, l.Why = NotMeasured, why
		r.Lines = append(r.Lines, l)
	}
	return r
}

// result returns the line without a verdict.
func (l *line) result(contest string) *LineResult {
	r := &LineResult{ID: contest, What: l.of.name + ", " + l.a, Unit: "x", Must: l.must, Aim: l.aim, AtMost: l.atMost}
	if l.id != "" {
		r.ID = l.id
	}
	if l.b != "" {
		r.What += " over " + l.b
	} else {
		r.Unit = l.unit
	}
	if l.note != "" {
		r.What += " (" + l.note + ")"
	}
	return r
}

// judge computes a line's figure for each round and compares the median with the requirement.
func (c *contest) judge(l *line, by map[string]*entrant) *LineResult {
	r := l.result(c.id)
	a, b := by[l.a], by[l.b]
	for _, e := range []*entrant{a, b} {
		if e != nil && e.absent != nil {
			r.Verdict, r.Why = NotMeasured, e.label()+": "+e.absent.Error()
			return r
		}
	}
	var figures []float64
	for i, s := range a.samples {
		figure := l.of.take(s)
		if b != nil {
			under := l.of.take(b.samples[i])
			if under == 0 {
				continue
			}
			figure /= under
		}
		figures = append(figures, figure)
	}
	r.Figure = bench.SpreadOf(figures)
	var missing error // why all rounds together give no figure
	if l.together != nil {
		if r.Figure.Median, missing = l.ofAllRounds(a, b); missing != nil {
			r.Figure = bench.Spread{}
		}
	}
	if r.Verdict, r.Why = r.verdict(a, b); r.Verdict == NotMeasured && missing != nil {
		r.Why = missing.Error()
	}
	return r
}

// ofAllRounds returns the figure of a line whose rounds count together. b may be nil.
func (l *line) ofAllRounds(a, b *entrant) (float64, error) {
	all, err := l.together(a.samples)
	if err != nil {
		return 0, err
	}
	if b == nil {
		return l.of.take(all), nil
	}
	under, err := l.ofAllRounds(b, nil)
	if err == nil && under == 0 {
		err = absent("it is %v, and 0 for %s", l.of.take(all), b.label())
	}
	return l.of.take(all) / under, err
}

// verdict judges the median. Failed requests fail the line, whatever its figure is.
func (l *LineResult) verdict(a, b *entrant) (Verdict, string) {
	for _, e := range []*entrant{a, b} {
		if e == nil {
			continue
		}
		for i, s := range e.samples {
			if s.fault != "" {
				return Failed, fmt.Sprintf("%s, round %d: %s", e.label(), i+1, s.fault)
			}
		}
		if failed, all := e.failed(); failed > 0 {
			return Failed, fmt.Sprintf("%s: %d of %d requests failed", e.label(), failed, all)
		}
	}
	switch median := l.Figure.Median; {
	case l.Figure.Rounds == 0:
		return NotMeasured, "the figure is not known on this system"
	case l.Must != 0 && !l.meets(median, l.Must):
		return Failed, ""
	case l.Aim != 0 && l.meets(median, l.Aim):
		return Reached, ""
	case l.Must != 0:
		return Met, ""
	}
	return Shown, ""
}

// meets reports whether a figure fulfils a requirement.
func (l *LineResult) meets(figure, asked float64) bool {
	if l.AtMost {
		return figure <= asked
	}
	return figure >= asked
}

// failed returns the number of failed requests and of all requests.
func (e *entrant) failed() (failed, all int) {
	for _, s := range e.samples {
		failed += s.Failed
		all += s.Requests
	}
	return failed, all
}

// percents are the points of a latency curve.
var percents = []float64{0, 10, 25, 50, 75, 90, 95, 99, 99.5, 99.9, 99.99, 100}

// result summarizes the rounds of a side.
func (e *entrant) result() *SideResult {
	r := &SideResult{Label: e.label()}
	if e.absent != nil {
		r.Missing = e.absent.Error()
		return r
	}
	spread := func(take func(*sample) float64) bench.Spread {
		figures := make([]float64, len(e.samples))
		for i, s := range e.samples {
			figures[i] = take(s)
		}
		return bench.SpreadOf(figures)
	}
	r.Failed, r.Requests = e.failed()
	r.QPS, r.ServerCPU, r.Value = spread(throughput.take), spread(serverCPU.take), spread(func(s *sample) float64 { return s.value })
	r.ClientCPU = spread(func(s *sample) float64 { return s.ClientMicros() })
	r.P50, r.P99 = spread(medianTime.take), spread(p99.take)
	all := bench.NewLatency()
	for _, s := range e.samples {
		r.ReplySize += s.ReplySize / float64(len(e.samples))
		all.Merge(s.Latency)
	}
	for _, percent := range percents {
		if all.TotalCount() > 0 {
			r.Latency = append(r.Latency, Quantile{percent, float64(all.ValueAtPercentile(percent)) / 1000})
		}
	}
	return r
}
