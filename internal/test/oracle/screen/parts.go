package screen

import "slices"

// Part is what a part of an expression comes to for a subject.
type Part struct {
	Value  any
	Type   string // of Value, as World.Type returns it
	Depth  int
	Report *Report // that gives a name its value
	Failed bool    // a reason why the expression, a condition, is not true

	what  string
	parts []*Part // inside it
}

// Parts returns all parts of an expression for a subject, each before those inside it. Literals
// have none. isCondition is true for the condition of a screen.
func (e Evaluator) Parts(x *Expression, of *Subject, isCondition bool) []*Part {
	root := e.top(of).part(x.root, 0)
	if root == nil {
		return nil
	}
	if isCondition {
		root.Value = e.Key(x, of)
	}
	root.blame(true)
	return root.list(nil)
}

func (p *Part) list(all []*Part) []*Part {
	all = append(all, p)
	for _, inner := range p.parts {
		all = inner.list(all)
	}
	return all
}

// blame marks why a condition is not what it should be: its operands where it joins them, else
// itself.
func (p *Part) blame(want bool) {
	switch {
	case p.Value == want:
	case p.what == "and" || p.what == "or":
		p.parts[0].blame(want)
		p.parts[1].blame(want)
	case p.what == "not":
		p.parts[0].blame(!want)
	default:
		p.Failed = true
	}
}

// part evaluates a term and what is inside it; a literal has no part.
func (r row) part(t *term, depth int) *Part {
	if t.what == "number" || t.what == "text" || t.what == "date" || t.what == "nothing" {
		return nil
	}
	p := &Part{Value: r.eval(t), Type: r.world.Type(&Expression{t}), Depth: depth, what: t.what}
	if r.readsQuarter(t) {
		t = &term{what: "sq", args: []*term{t}}
	}
	if t.what == "name" {
		p.Report = r.source(t)
		return p
	}
	if r.stepped && t.overUniverse() {
		return p
	}
	r.anyAge = !r.stepped && t.overTime() && t.what != "streak"
	if t.what == "sq" || t.what == "ttm" {
		p.parts = r.quarters(t, depth+1)
		return p
	}
	if key := t.key(); key != nil {
		if inner := r.part(key, depth+1); inner != nil {
			p.parts = append(p.parts, inner)
		}
	}
	for _, there := range r.looks(t) {
		for _, arg := range t.withoutKey().args {
			if inner := there.part(arg, depth+1); inner != nil {
				p.parts = append(p.parts, inner)
			}
		}
	}
	return p
}

// source returns the report that a name's value comes from, or nil.
func (r row) source(t *term) *Report {
	if a := r.world.attribute(t); r.world.column(t, "") != nil || a != "" && !slices.Contains(reportFields, a) {
		return nil
	}
	return r.in(r.world.table(t.table)).report
}

// looks returns the rows at which the arguments of a term are listed.
func (r row) looks(t *term) []row {
	if t.what == "of" {
		return []row{r.other(t)}
	}
	if !t.overTime() {
		return []row{r}
	}
	zero, ok := r.start(t)
	change := t.what == "yoy" || t.what == "qoq" || t.what == "cagr" || t.what == "change"
	if !ok {
		zero.report = nil
	}
	if r.changesReading(t) {
		zero.origin = nil
	}
	steps, endless := zero.steps(t), t.what == "ema" || t.what == "rma" || t.what == "cumsum"
	inPlace := r.inside(t)
	inPlace.anyAge = false
	if _, timely := inPlace.start(t); change && !timely && r.readsInPlace(t) {
		steps[0] = inPlace
	}
	switch n := len(steps); {
	case t.what == "streak":
		steps = steps[:min(n, 12)]
	case endless:
		steps = steps[:min(n, 5)]
	case zero.cadence() != Daily && !t.last || t.what == "fy" || t.what == "eom":
		return steps
	case change, t.what == "cross":
		if steps[1].report == nil {
			return steps[:1]
		}
		return steps
	case n > 5:
		steps = append(steps[:5], steps[n-1])
	}
	return slices.DeleteFunc(steps, func(step row) bool { return step.report == nil })
}

// readsInPlace reports whether yoy, qoq or cagr needs no step for the current value of its
// argument.
func (r row) readsInPlace(t *term) bool {
	clock := r.world.clock(t)
	if r.changesReading(t) || r.world.usesUniverse(t) || r.world.has(t, func(t *term) bool { return t.last }) && (!r.stepped || r.foreign) {
		return false
	}
	if r.stepped && (!r.foreign || r.table != clock) {
		return r.table == clock
	}
	return !r.world.has(t, func(t *term) bool { return t.what == "of" }) &&
		!slices.ContainsFunc(r.world.read(t, nil), func(table string) bool { return table != clock })
}

// has reports whether a term, or one inside it or its named columns, meets a condition.
func (w *World) has(t *term, meets func(*term) bool) bool {
	if column := w.column(t, ""); column != nil {
		return w.has(column, meets)
	}
	return meets(t) || slices.ContainsFunc(t.args, func(arg *term) bool { return w.has(arg, meets) })
}

// quarters returns the values from which sq and ttm may be computed, newest first.
func (r row) quarters(t *term, depth int) (parts []*Part) {
	x := t.args[0]
	r.anyAge = true
	zero, _ := r.start(t)
	last := map[string]int{"sq ytd": 1, "sq flow": 3, "ttm ytd": 4, "ttm flow": 6}[t.what+" "+r.world.Tables[zero.table][x.text]]
	for i := range last + 1 {
		p := &Part{Type: "number", Depth: depth, Report: zero.before(span{i, "q"}), what: "name"}
		if i == 0 {
			p.Report = zero.report
		}
		if i > 0 || !zero.tooOld(x) {
			p.Value = indicator(p.Report, x.text)
		}
		parts = append(parts, p)
	}
	return parts
}
