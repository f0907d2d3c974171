package expr

import "slices"

// Limits on the steps that an explanation lists of functions that can have thousands.
const (
	listedSteps  = 5
	listedStreak = 12
)

// leg is one step on the way from the query's subject to where a part is evaluated.
type leg struct {
	window *window // picks the step
	inner  context
}

// route is where a part is evaluated.
type route struct {
	legs    []leg
	at      context // at the end of the legs
	subject string  // "" = the query's
	keyed   bool    // a computed key leads to the subject instead
}

// then returns the route continued by the step that a window picks.
func (r route) then(w *window, inner context) route {
	if w.walk.Kind == OtherSubject {
		r.subject, r.keyed = w.walk.Subject, w.keyTree != nil
	}
	r.legs, r.at = append(r.legs[:len(r.legs):len(r.legs)], leg{w, inner}), inner
	return r
}

// asFiled returns a route inside fy at whose end flows are not read as YearEnd.
func (r route) asFiled() route {
	r.legs, r.at.steps.yearEnds = slices.Clone(r.legs), false
	r.legs[len(r.legs)-1].inner = r.at
	return r
}

// along compiles an expression at the end of a route.
func (e *explainer) along(r route, compile body) (value, error) {
	compile = e.inItem(e.item, compile)
	for i := len(r.legs) - 1; i >= 0; i-- {
		w, inner, rest := *r.legs[i].window, r.legs[i].inner, compile
		compile = e.inItem(w.keyItem, func(at context) (value, error) { return e.pick(&w, at, inner, rest) })
	}
	return compile(context{pass: e.last()})
}

// inItem compiles with the names and constants of an item. A route may lead through named columns.
func (e *explainer) inItem(item int, compile body) body {
	return func(at context) (value, error) {
		defer func(before int) { e.item = before }(e.item)
		e.item = item
		return compile(at)
	}
}

// hide adds a result that is not a part, and returns its number among those.
func (e *explainer) hide(r route, compile func(at context) int32) int {
	v, _ := e.along(r, func(at context) (value, error) { return value{typ: Number, id: compile(at)}, nil }) // it cannot fail
	e.hidden = append(e.hidden, v)
	return len(e.hidden)
}

// steps adds the arguments of a function over time at each step that is listed.
func (e *explainer) steps(n *node, r route, depth int) error {
	w, inner, err := e.plan(n, r.at)
	if err != nil {
		return err
	}
	if key := n.key(); key != nil {
		if err := e.add(key, r, depth); err != nil {
			return err
		}
		n = n.withoutKey()
	}
	if w.fn == fnAgo {
		if n.fn.steps == 2 {
			now := r
			if !e.atStepZero(n, w, r.at) {
				now = r.then(w.step(0), inner)
			} else if r.at.steps.yearEnds && !inner.steps.yearEnds {
				now = r.asFiled()
			}
			if err := e.arguments(n, now, depth, 0); err != nil {
				return err
			}
		}
		return e.step(n, r.then(w, inner), depth, w.daily && (w.walk.Kind == Counted || w.walk.Kind == Ahead))
	}
	endless := w.fn == fnEMA || w.fn == fnRMA || w.fn == fnCumsum // the oldest step is of no interest
	count, bounded := w.walk.Count, w.daily || w.walk.Kind == Dated || endless
	switch {
	case w.fn == fnStreak:
		return e.streak(n, w, r, inner, depth)
	case w.walk.Kind == Dated, bounded && count > listedSteps:
		count = listedSteps
	}
	for k := 0; k < count && len(e.parts) < e.most && err == nil; k++ {
		err = e.step(n, r.then(w.step(k), inner), depth, bounded)
	}
	switch {
	case err != nil, endless:
	case w.walk.Kind == Dated:
		err = e.step(n, r.then(w.step(-listedSteps), inner), depth, true)
	case count < w.walk.Count:
		err = e.step(n, r.then(w.step(w.walk.Count-1), inner), depth, true)
	}
	return err
}

// step adds the arguments of a call at one step. An optional step is listed only if it has a
// report.
func (e *explainer) step(n *node, r route, depth int, optional bool) error {
	if !optional {
		return e.arguments(n, r, depth, 0)
	}
	return e.optionalStep(n, r, depth, func() int {
		return e.hide(r, func(at context) int32 { return e.immediate(1, at) })
	})
}

// optionalStep adds the arguments of a call at a step that is listed only if the result that exists
// compiles has a value. A step that is known not to be listed takes no room among the parts.
func (e *explainer) optionalStep(n *node, r route, depth int, exists func() int) error {
	hasParts := slices.ContainsFunc(n.args, func(arg *node) bool { return arg.op > opDate })
	switch {
	case !hasParts || len(e.parts) == e.most:
		return nil
	case len(e.listed) == 0:
		return e.arguments(n, r, depth, exists())
	}
	listed := e.listed[0]
	if e.listed = e.listed[1:]; !listed {
		return nil
	}
	return e.arguments(n, r, depth, 0)
}

// ListedSteps appends to listed whether each optional step among the parts is listed for row i,
// in the order in which Explain reaches them. It skips steps inside one that is not listed.
func ListedSteps(listed []bool, parts []Part, r *Results, i int) []bool {
	seen := map[int]bool{0: true} // the arguments of a step share Part.exists
	for k := 0; k < len(parts); k++ {
		p := &parts[k]
		is := p.Listed(r, i)
		if !seen[p.exists] {
			seen[p.exists], listed = true, append(listed, is)
		}
		if !is {
			k = p.end - 1
		}
	}
	return listed
}

// streak adds the steps of a streak, up to the one that ends it.
func (e *explainer) streak(n *node, w *window, r route, inner context, depth int) error {
	for k := 0; k < listedStreak && len(e.parts) < e.most; k++ {
		reached := func(at context) int32 {
			length, _ := e.node(n, at) // it was compiled before
			one, _ := e.pick(w.step(k), at, inner, func(at context) (value, error) { return value{id: e.immediate(1, at)}, nil })
			return e.choose(at, Number, e.emit(at, codeAtLeast, Condition, length.id, e.immediate(float64(k), at)), one.id, -1)
		}
		if err := e.optionalStep(n, r.then(w.step(k), inner), depth, func() int { return e.hide(r, reached) }); err != nil {
			return err
		}
	}
	return nil
}

// quarters adds the values from which sq and ttm are computed.
func (e *explainer) quarters(n *node, r route, depth int) error {
	x := n.args[0]
	place, in, err := e.indicator(x)
	for back := 0; err == nil && back <= readingOf(n).reach(in.Kind) && len(e.parts) < e.most; back++ {
		var v value
		v, err = e.along(r, func(at context) (value, error) { return value{typ: Number, id: e.column(place, in, at)}, nil })
		e.locate(e.open(x, v, depth), place, r)
		place.Within, place.Earlier = Span{}, place.Earlier+quarterMonths
	}
	return err
}

// locate makes a part one whose value comes from the report at a place.
func (e *explainer) locate(part int, place Place, r route) {
	place.Within = Span{}
	p := &e.parts[part]
	p.Table, p.Subject = place.Table, r.subject
	p.position = e.hide(r, func(at context) int32 { return e.read(instruction{code: codePosition, place: place}, Number, at) })
	if r.keyed {
		key, _ := e.along(r, func(at context) (value, error) { return e.attribute(SubjectKey, e.own, at), nil }) // it cannot fail
		e.hidden = append(e.hidden, key)
		p.key = len(e.hidden)
	}
}

// SubjectOf returns the subject whose report gives a part of row i its value; "" = the row's own.
func (p *Part) SubjectOf(r *Results, i int) string {
	if p.key == 0 {
		return p.Subject
	}
	return r.Texts(p.key)[i]
}

// Listed reports whether a part of row i is to be listed. If not, neither are the parts inside it.
func (p *Part) Listed(r *Results, i int) bool {
	if p.exists == 0 {
		return true
	}
	x := r.Numbers(p.exists)[i]
	return x == x
}

// Position returns the position, as Source.Positions has it, of the report that gives a part of row
// i its value. ok is false if there is none.
func (p *Part) Position(r *Results, i int) (position int, ok bool) {
	if p.position == 0 {
		return 0, false
	}
	x := r.Numbers(p.position)[i]
	return int(x), x == x
}
