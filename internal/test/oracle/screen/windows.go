package screen

import (
	"math"
	"slices"
)

// overTime evaluates a function over time.
func (r row) overTime(t *term) any {
	zero, ok := r.start(t)
	if !ok {
		return t.ofNothing()
	}
	if t.what == "sq" || t.what == "ttm" {
		return zero.flow(t)
	}
	if (t.isWindow() && t.what != "last" || t.what == "cumsum") && slices.ContainsFunc(zero.windowReports(t), zero.sharesDay) {
		return nil
	}
	if zero.losesQuarter(t) || zero.skipsPeriod(t) || zero.mixesSteps(t) {
		return nil
	}
	if t.isWindow() {
		return zero.window(t)
	}
	if t.what == "cross" {
		return zero.cross(t)
	}
	if r.changesReading(t) {
		zero.origin = nil
	}
	var values []any
	for _, step := range zero.steps(t) {
		values = append(values, step.eval(t.args[0]))
	}
	switch t.what {
	case "ago", "ahead", "fy", "eom":
		return values[0]
	case "change":
		return r.arithmetic("-", values[0], values[1])
	case "cumsum":
		if values = slices.DeleteFunc(values, isMissing); len(values) == 0 {
			return nil
		}
		return r.statistic("sum", values, zero.cadence() != Daily)
	case "streak":
		return countTrue(values)
	}
	if values[0] == nil || values[1] == nil {
		return nil
	}
	if t.what == "cagr" {
		return r.compound(values[0], values[1], float64(t.span.months())/12)
	}
	base := values[1]
	if r.mistake != "yoy divides by the signed value" {
		base = r.apply(func(v []float64) float64 { return math.Abs(v[0]) }, base)
	}
	return r.arithmetic("/", r.arithmetic("-", values[0], values[1]), base)
}

// sharesDay reports whether a report, which may be nil, follows another of its series on its day.
func (r row) sharesDay(report *Report) bool {
	return report != nil && slices.ContainsFunc(r.history, func(other *Report) bool {
		return other.Series == report.Series && other.Day == report.Day && other.Second < report.Second
	})
}

func isMissing(v any) bool { return v == nil }

// cross evaluates cross, whose step 0 is r.
func (r row) cross(t *term) any {
	steps := r.steps(t)
	switch now, before := steps[0].eval(&term{what: ">", args: t.args}), steps[1].eval(&term{what: "<=", args: t.args}); {
	case now == false || before == false:
		return false
	case now == nil || before == nil:
		return nil
	}
	return true
}

// ofNothing returns the value of a function over time that lacks its values.
func (t *term) ofNothing() any {
	if t.last && t.count == nil && (t.what == "sum" || t.what == "count") {
		return 0.0
	}
	return nil
}

func (r row) compound(now, before any, years float64) any {
	if r.world.Compare(now, 0.0) <= 0 || r.world.Compare(before, 0.0) <= 0 {
		return nil
	}
	return r.apply(func(v []float64) float64 { return math.Pow(v[0], 1/years) - 1 }, r.arithmetic("/", now, before))
}

// steps returns the steps of a function whose step 0 is r, newest first.
func (r row) steps(t *term) []row {
	step := t.step()
	switch t.what {
	case "fy":
		return []row{r.jump(r.yearEnd())}
	case "ago":
		return []row{r.step(r.before(step))}
	case "ahead":
		return []row{r.ahead(step)}
	case "eom":
		return []row{r.jump(r.monthEnd(t.span))}
	case "cross":
		return []row{r.step(r.report), r.step(r.before(step))}
	case "yoy", "qoq", "cagr", "change":
		if t.what == "qoq" && r.mistake == "qoq looks a year back" {
			step = span{1, "y"}
		}
		now := r.step(r.report)
		if r.cadence() != Daily {
			now.origin = r.origin // as x is outside the call: yoy(x) is short for a formula over x and ago(x, 1y)
		}
		return []row{now, r.step(r.before(step))}
	case "streak":
		var steps []row
		for k := 0; k == 0 || steps[k-1].report != nil && steps[k-1].eval(t.args[0]) == true; k++ {
			steps = append(steps, r.step(r.before(step.times(k))))
		}
		return steps
	}
	var steps []row
	for _, report := range r.windowReports(t) {
		steps = append(steps, r.step(report))
	}
	return steps
}

// isCalendarWindow reports whether a call covers all reports of a span.
func (w *World) isCalendarWindow(t *term) bool {
	daysOfEvents := t.what == "last" && w.HoldsEvents != nil && w.HoldsEvents(w.clock(t))
	return t.last || t.isWindow() && (t.span.unit != "d" || daysOfEvents) && t.every.n == 0 && w.Cadences[w.clock(t)] == Daily
}

// windowReports returns the report of each step of a window, nil where there is none.
func (r row) windowReports(t *term) []*Report {
	series := r.series()
	if t.what == "cumsum" {
		return series
	}
	if r.world.isCalendarWindow(t) {
		return slices.DeleteFunc(series, func(report *Report) bool {
			start := t.span.before(r.report.Day)
			if t.last {
				start = t.span.before(r.day)
			}
			return report.Day < start || report.Day == start && r.mistake != "a calendar window includes its first day"
		})
	}
	step := t.step()
	n := t.span.length() / step.length()
	if (t.what == "ema" || t.what == "rma") && r.mistake != "ema starts n values back" {
		n *= 10
	}
	if r.mistake == "a window takes one value less" {
		n = max(n-1, 1)
	}
	reports := make([]*Report, n)
	for k := range reports {
		if !r.countsReports(step) {
			reports[k] = r.before(step.times(k))
		} else if k*step.n < len(series) {
			reports[k] = series[k*step.n]
		}
	}
	return reports
}

// enough reports whether a window of so many steps has the values that it needs.
func (r row) enough(t *term, values, steps int) bool {
	switch {
	case r.mistake == "mean asks for one value" && t.what == "mean":
		return values > 0
	case t.count != nil:
		return values >= *t.count
	case t.what == "since" || t.what == "last":
		return values > 0
	case r.world.isCalendarWindow(t):
		return values > 0 && (t.last || len(r.series()) > steps || r.mistake == "a calendar window accepts a short history")
	}
	return values >= min(steps, t.span.length()/t.step().length())
}

// window evaluates a function of the values in a window whose step 0 is r.
func (r row) window(t *term) any {
	var ages []float64 // the step of each value
	columns, steps := make([][]any, len(t.args)), r.steps(t)
	for k, step := range steps {
		var values []any
		for i, arg := range t.args {
			if v := step.eval(arg); v != nil || t.what == "smooth" && i == 1 {
				values = append(values, v)
			}
		}
		if len(values) < len(t.args) {
			continue
		}
		ages = append(ages, float64(k))
		for i, v := range values {
			columns[i] = append(columns[i], v)
		}
	}
	if !r.enough(t, len(ages), len(steps)) {
		return t.ofNothing()
	}
	xs := columns[0]
	switch t.what {
	case "count":
		return countTrue(xs)
	case "corr", "cov", "beta":
		return r.paired(t.what, xs, columns[1])
	case "quantile":
		return quantile(xs, t.value)
	case "ema", "rma":
		return r.exponential(t, xs)
	case "drawdown":
		return r.drawdown(xs)
	case "smooth":
		return r.smooth(xs, columns[1])
	case "product":
		return r.product(xs)
	case "last":
		return xs[0]
	case "wma":
		return linearMean(xs, ages, len(steps))
	case "slope", "trend", "rsquare":
		return r.line(t.what, xs, ages)
	case "pct", "midpct", "since", "argmax", "argmin":
		return r.ordered(t, xs, ages)
	}
	return r.statistic(t.what, xs, r.cadence() != Daily)
}

// ordered evaluates the window functions that depend on the step of each value.
func (r row) ordered(t *term, xs []any, ages []float64) any {
	switch t.what {
	case "pct", "midpct":
		if ages[0] != 0 {
			return nil
		}
		return r.position(t, 0, [][]any{xs})
	case "since":
		if i := slices.Index(xs, any(true)); i >= 0 {
			return ages[i]
		}
		return nil
	}
	best, sign := 0, map[string]int{"argmax": 1, "argmin": -1}[t.what]
	for i := 1; i < len(xs); i++ {
		if c := r.world.Compare(xs[i], xs[best]); c == sign || c == 0 && (t.text == "first" || r.mistake == "argmax takes the oldest extreme") {
			best = i
		}
	}
	return ages[best]
}

// line evaluates a function of the least-squares line over time.
func (r row) line(name string, xs []any, ages []float64) any {
	times := make([]any, len(ages))
	for i, age := range ages {
		if times[i] = -age; r.mistake == "slope closes gaps" {
			times[i] = float64(-i)
		}
	}
	if name == "rsquare" {
		corr := r.paired("corr", xs, times)
		return r.arithmetic("*", corr, corr)
	}
	slope := r.paired("beta", xs, times)
	if name == "slope" {
		return slope
	}
	return r.arithmetic("+", r.statistic("mean", xs, false), r.arithmetic("*", slope, mean(ages)))
}

// linearMean returns wma of a window of so many steps.
func linearMean(values []any, ages []float64, steps int) any {
	s, sum, weights := sampleOf(values), 0.0, 0.0
	for i, x := range s.values {
		weight := float64(steps) - ages[i]
		sum, weights = sum+weight*(x-s.values[0]), weights+weight
	}
	return s.near(s.values[0]+sum/weights, 1)
}

// smooth is exponential with an alpha, which may be missing, for each value.
func (r row) smooth(values, alphas []any) any {
	s := sampleOf(values)
	e, margin := s.values[len(values)-1], 0.0
	for i, x := range slices.Backward(s.values) {
		if alphas[i] == nil {
			continue
		}
		if r.world.Compare(alphas[i], 0.0) < 0 || r.world.Compare(alphas[i], 1.0) > 0 {
			return nil
		}
		alpha := nearOf(alphas[i])
		e, margin = e+alpha.Value*(x-e), margin+alpha.Margin*math.Abs(x-e)
	}
	s.margin += margin
	return s.near(e, 1)
}

// exponential returns ema or rma; values are newest first. It starts with the mean of the oldest n.
func (r row) exponential(t *term, values []any) any {
	n := t.span.length() / t.step().length()
	alpha := 1 / float64(n)
	if t.what == "ema" {
		alpha = 2 / float64(n+1)
	}
	if r.mistake == "ema starts at one value" {
		n = 1
	}
	s := sampleOf(values)
	later := max(len(s.values)-n, 0)
	e := 0.0
	for _, x := range s.values[later:] {
		e += x
	}
	e /= float64(len(s.values) - later)
	for _, x := range slices.Backward(s.values[:later]) {
		e += alpha * (x - e)
	}
	return s.near(e, 1)
}

// drawdown returns the largest fall from a peak; values are newest first.
func (r row) drawdown(values []any) any {
	if slices.ContainsFunc(values, func(v any) bool { return r.world.Compare(v, 0.0) <= 0 }) {
		return nil
	}
	s, peak, worst := sampleOf(values), 0.0, 0.0
	for _, x := range slices.Backward(s.values) {
		peak = max(peak, x)
		worst = max(worst, 1-x/peak)
	}
	if worst == 0 && s.margin == 0 {
		return 0.0
	}
	return rounding(worst, noise+2*s.margin/slices.Min(s.values))
}
