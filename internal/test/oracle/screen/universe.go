package screen

import (
	"slices"
	"strconv"
)

// universe evaluates a function of the subjects that are in this one's group and have all
// arguments.
func (r row) universe(t *term) any {
	if r.stepped {
		return r.section(t)
	}
	_, group := r.inputs(t, r.subject)
	if group == nil {
		return nil
	}
	own, columns := -1, make([][]any, 2)
	for _, s := range r.world.Subjects {
		values, key := r.inputs(t, s)
		if key == nil || s != r.subject && r.world.Compare(key, group) != 0 || slices.ContainsFunc(values, isMissing) {
			continue
		}
		if s == r.subject {
			own = len(columns[0])
		}
		for i, v := range values {
			columns[i] = append(columns[i], v)
		}
	}
	switch xs := columns[0]; {
	case t.what == "count":
		return float64(len(xs))
	case len(xs) == 0:
		return nil
	case t.what == "corr":
		return r.paired(t.what, xs, columns[1])
	case t.what == "mean" && columns[1] != nil:
		return r.weightedMean(xs, columns[1])
	case t.what == "quantile":
		return quantile(xs, t.value)
	case !slices.Contains(perSubject, t.what):
		return r.statistic(t.what, xs, true)
	case own < 0:
		return nil
	}
	return r.position(t, own, columns)
}

// section evaluates a universe function at a step, in the screen of the step's day.
func (r row) section(t *term) any {
	if r.report == nil {
		return nil
	}
	step, all := Step{Day: r.report.Day, Next: Uncut.Until, Clock: r.table, Hindsight: r.cut.Hindsight}, Uncut
	all.Hindsight = r.cut.Hindsight
	for _, report := range r.subject.History(r.table, all) {
		if report.Day > step.Day {
			step.Next, step.Gap = report.Day, report.Day-step.Day
		} else if report.Day < step.Day {
			step.Gap = step.Day - report.Day
			break
		}
	}
	w := r.world.OnDay(step)
	if of := w.Find(r.subject.Texts["subject"]); slices.Contains(w.Subjects, of) {
		return Evaluator{w, r.mistake}.top(of).universe(t)
	}
	return nil
}

// perSubject are the universe functions whose result differs within a group.
var perSubject = []string{"rank", "pct", "midpct", "demean", "zscore", "ntile", "winsorize", "residual"}

// inputs returns the arguments of a universe function for a subject, and its group. They are
// computed once, since nested functions would take time exponential in their depth.
func (r row) inputs(t *term, s *Subject) (values []any, group any) {
	if r.world.inputs == nil {
		r.world.inputs = map[input]any{}
	}
	var by *term
	if t.keyed {
		by = t.args[len(t.args)-1]
	}
	for _, arg := range t.args {
		v, ok := r.world.inputs[input{arg, s}]
		if !ok {
			top := Evaluator{r.world, r.mistake}.top(s)
			if arg == by || t.what == "count" {
				v = top.eval(arg)
			} else {
				v = top.compared(arg, by)
			}
			r.world.inputs[input{arg, s}] = v
		}
		values = append(values, v)
	}
	if group = (row{subject: s, mistake: r.mistake}).group(t.by); t.keyed {
		values, group = values[:len(values)-1], values[len(values)-1]
	}
	switch key := group.(type) {
	case bool:
		group = strconv.FormatBool(key)
	case []string:
		group = slices.Min(key)
	}
	if len(values) == 0 {
		values = []any{true}
	}
	return values, group
}

// group returns the group of the subject: "" for the whole universe, nil = none.
func (r row) group(by *term) any {
	if by == nil {
		return ""
	}
	if by.what == "name" {
		return text(r.subject.Texts[by.text])
	}
	tags := slices.Sorted(slices.Values(r.subject.Tags[by.text]))
	if len(tags) == 0 {
		return nil
	}
	if r.mistake == "the last tag counts as the group" {
		return tags[len(tags)-1]
	}
	return tags[0]
}

// position evaluates the functions that place one value among all.
func (r row) position(t *term, own int, columns [][]any) any {
	xs, n := columns[0], len(columns[0])
	switch t.what {
	case "zscore":
		return r.zscore(xs, own)
	case "demean":
		return r.arithmetic("-", xs[own], r.statistic("mean", xs, true))
	case "residual":
		return r.residual(xs, columns[1], own)
	case "winsorize":
		return r.apply(clip, xs[own], quantile(xs, t.value), quantile(xs, 1-t.value))
	}
	smaller, larger := r.around(xs, own)
	switch t.what {
	case "ntile":
		return min(t.value, float64(1+int(t.value)*smaller/max(n-1, 1)))
	case "midpct":
		return (float64(smaller) + float64(n-smaller-larger+1)/2) / float64(n)
	case "pct":
		if r.mistake == "pct divides by n" {
			return float64(smaller) / float64(n)
		}
		return float64(smaller) / float64(max(n-1, 1))
	}
	before := larger
	if t.asc {
		before = smaller
	}
	if r.mistake == "ties take the larger rank" {
		return float64(n - (smaller + larger - before))
	}
	return float64(before + 1)
}

// around counts the values that are smaller and larger than one of them.
func (r row) around(values []any, own int) (smaller, larger int) {
	for i, v := range values {
		if i == own {
			continue
		}
		switch r.world.Compare(v, values[own]) {
		case -1:
			smaller++
		case 1:
			larger++
		}
	}
	return smaller, larger
}
