package expr

import (
	"math"
	"slices"
)

// An explanation (explain.go) lists the value of each part of an expression. This file adds the
// parts inside functions over time. For mean(eps, 4q), it lists eps four times, once at each step.
//
// Such a part is not evaluated at the subject's current report, so it carries a route: the way to
// its report. Each leg of a route picks one step of a window. In mean(yoy(eps), 4q), one route goes
// to step 2 of the mean, and from there one year back. The part is then compiled much like
// ago(ago(eps, 1y), 2q).
//
// A hidden result is a result of the program that is not shown, but describes a part: which report
// it reads, or whether it is listed. A step is optional if it is listed only for some data, for
// example only if the subject has a report for it.

// A function can have thousands of steps. These constants limit how many steps an explanation
// lists.
const (
	// listedSteps is the number of newest steps that are listed for a long window.
	listedSteps = 5
	// listedStreak is the maximum number of steps that are listed for a streak.
	listedStreak = 12
)

// routeLeg is the part of a route that leads from a row to one step of a window.
type routeLeg struct {
	// window picks the step, and inner is the context at that step.
	window *window
	inner  evalContext
}

// route is the sequence of legs from the query's subject to the report at which a part is
// evaluated.
type route struct {
	legs []routeLeg
	// ctx is the context at the end of the route.
	ctx evalContext
	// subject is the key of the subject at the end of the route. It is empty for the query's
	// subject.
	subject string
	// keyed is true if a computed key selects the subject instead.
	keyed bool
}

// then returns the route with one more leg, which leads to the step that w picks.
func (r route) then(w *window, inner evalContext) route {
	if w.walk.Kind == OtherSubject {
		r.subject = w.walk.Subject
		r.keyed = w.keyTree != nil
	}
	// Clipping makes append copy the legs, which other routes share.
	r.legs = append(slices.Clip(r.legs), routeLeg{w, inner})
	r.ctx = inner
	return r
}

// asFiled returns a copy of the route at whose end flows are read as they were filed, instead of as
// whole years (YearEnd). The route must lead into a call to fy.
func (r route) asFiled() route {
	r.legs = slices.Clone(r.legs)
	r.ctx.steps.yearEnds = false
	r.legs[len(r.legs)-1].inner = r.ctx
	return r
}

// compileAlong compiles an expression at the end of a route. It wraps the expression in a pick for
// each leg, from the last leg outwards.
func (e *explainer) compileAlong(r route, compile compileFunc) (compiledValue, error) {
	compile = e.inItem(e.item, compile)
	for i := len(r.legs) - 1; i >= 0; i-- {
		w := *r.legs[i].window // Compiling changes a window, so each use needs a copy.
		inner := r.legs[i].inner
		rest := compile
		compile = e.inItem(w.keyItem, func(ctx evalContext) (compiledValue, error) { return e.compilePick(&w, ctx, inner, rest) })
	}
	return compile(evalContext{pass: e.lastPass()})
}

// inItem wraps compile so that it uses the names and constants of the given item. The legs of a
// route can belong to different items, because a route may lead through named columns.
func (e *explainer) inItem(item int, compile compileFunc) compileFunc {
	return func(ctx evalContext) (compiledValue, error) {
		defer func(before int) { e.item = before }(e.item)
		e.item = item
		return compile(ctx)
	}
}

// addHidden adds a result that is not a part. It returns the number of the hidden result, counted
// from 1.
func (e *explainer) addHidden(r route, compile func(ctx evalContext) int32) int {
	number := func(ctx evalContext) (compiledValue, error) { return compiledValue{typ: Number, id: compile(ctx)}, nil }
	v, _ := e.compileAlong(r, number) // This cannot fail, because number cannot.
	e.hidden = append(e.hidden, v)
	return len(e.hidden)
}

// addSteps adds the parts inside a function over time or a call to of(): the computed key, if there
// is any, and then the arguments at each listed step.
func (e *explainer) addSteps(n *node, r route, depth int) error {
	w, inner, err := e.planCall(n, r.ctx)
	if err != nil {
		return err
	}
	if key := n.computedKey(); key != nil {
		if err := e.addPart(key, r, depth); err != nil {
			return err
		}
		n = n.withoutKey()
	}
	switch w.fn {
	case fnAgo:
		return e.addPickedSteps(n, w, r, inner, depth)
	case fnStreak:
		return e.addStreak(n, w, r, inner, depth)
	}
	return e.addWindowSteps(n, w, r, inner, depth)
}

// addPickedSteps adds the arguments of a function that picks one step, such as ago. For a function
// such as yoy, it first adds the arguments at step 0.
func (e *explainer) addPickedSteps(n *node, w *window, r route, inner evalContext, depth int) error {
	if n.fn.comparesTwoSteps() {
		// The current value must be read in the same way as compileChange and compileCross read it.
		now := r
		if !e.atStepZero(n, w, r.ctx) {
			now = r.then(w.pickStep(0), inner)
		} else if r.ctx.steps.yearEnds && !inner.steps.yearEnds {
			now = r.asFiled()
		}
		if err := e.addArguments(n, now, depth, alwaysListed); err != nil {
			return err
		}
	}
	picked := r.then(w, inner)
	if w.daily && (w.walk.Kind == Counted || w.walk.Kind == Ahead) {
		return e.addStepIfReported(n, picked, depth)
	}
	return e.addArguments(n, picked, depth, alwaysListed)
}

// addWindowSteps adds the arguments of a function over a window. A fixed number of months or
// quarters is listed in full, including the steps without a report. Any other window is abridged:
// it lists its newest steps and its oldest step, and only those that have a report.
func (e *explainer) addWindowSteps(n *node, w *window, r route, inner evalContext, depth int) (err error) {
	// These functions look back so far that their oldest step is of no interest.
	endless := w.isExponentialMean() || w.fn == fnCumsum
	abridged := w.daily || w.walk.Kind == Dated || endless
	count := w.walk.Count
	if w.walk.Kind == Dated || abridged && count > listedSteps {
		count = listedSteps
	}
	for k := 0; k < count && len(e.parts) < e.maxParts; k++ {
		step := r.then(w.pickStep(k), inner)
		if abridged {
			err = e.addStepIfReported(n, step, depth)
		} else {
			err = e.addArguments(n, step, depth, alwaysListed)
		}
		if err != nil {
			return err
		}
	}
	switch {
	case endless:
		return nil
	case w.walk.Kind == Dated:
		// The number of steps depends on the data. A negative step picks the oldest step, unless
		// that step is among those already listed. See Window.Step.
		return e.addStepIfReported(n, r.then(w.pickStep(-listedSteps), inner), depth)
	case count < w.walk.Count:
		return e.addStepIfReported(n, r.then(w.pickStep(w.walk.Count-1), inner), depth)
	}
	return nil
}

// addStepIfReported adds the arguments of a call at a step that is listed only if it has a report.
func (e *explainer) addStepIfReported(n *node, r route, depth int) error {
	return e.addOptionalStep(n, r, depth, func() int {
		// Even a constant is missing at a step without a report.
		return e.addHidden(r, func(ctx evalContext) int32 { return e.immediate(1, ctx) })
	})
}

// addOptionalStep adds the arguments of a call at an optional step. Normally the callback addExists
// adds a hidden result, which has a value if the step is to be listed, and returns its number. If
// an earlier run has already decided the step (knownSteps), the step is instead listed or skipped
// at once. A skipped step does not count towards maxParts.
func (e *explainer) addOptionalStep(n *node, r route, depth int, addExists func() int) error {
	// Literals are not parts. They are the kinds up to opDate in the order of syntax.Op.
	hasParts := slices.ContainsFunc(n.args, func(arg *node) bool { return arg.op > opDate })
	switch {
	case !hasParts || len(e.parts) == e.maxParts:
		return nil
	case len(e.knownSteps) == 0:
		return e.addArguments(n, r, depth, addExists())
	}
	listed := e.knownSteps[0]
	e.knownSteps = e.knownSteps[1:]
	if !listed {
		return nil
	}
	return e.addArguments(n, r, depth, alwaysListed)
}

// ListedSteps appends, for each optional step among the parts, whether the step is listed for row
// i. It uses the order in which Explain reaches the steps, and skips the steps inside a step that
// is not listed.
func ListedSteps(listed []bool, parts []Part, r *Results, i int) []bool {
	// All arguments of one step have the same Part.exists.
	seen := map[int]bool{alwaysListed: true}
	for k := 0; k < len(parts); k++ {
		p := &parts[k]
		isListed := p.Listed(r, i)
		if !seen[p.exists] {
			seen[p.exists] = true
			listed = append(listed, isListed)
		}
		if !isListed {
			k = p.end - 1 // Skip the descendants of the part.
		}
	}
	return listed
}

// addStreak adds the steps of a streak, up to and including the step that ends it.
func (e *explainer) addStreak(n *node, w *window, r route, inner evalContext, depth int) error {
	for k := 0; k < listedStreak && len(e.parts) < e.maxParts; k++ {
		// reached has a value if step k has a report and the streak is at least k steps long.
		reached := func(ctx evalContext) int32 {
			length, _ := e.compileNode(n, ctx) // This cannot fail, because n has compiled before.
			oneIfReported, _ := e.compilePick(w.pickStep(k), ctx, inner, func(ctx evalContext) (compiledValue, error) {
				return compiledValue{id: e.immediate(1, ctx)}, nil
			})
			longEnough := e.emit(ctx, codeAtLeast, Condition, length.id, e.immediate(float64(k), ctx))
			return e.emitSelect(ctx, Number, longEnough, oneIfReported.id, missingRegister)
		}
		addExists := func() int { return e.addHidden(r, reached) }
		if err := e.addOptionalStep(n, r.then(w.pickStep(k), inner), depth, addExists); err != nil {
			return err
		}
	}
	return nil
}

// addQuarters adds the values from which sq and ttm are computed: the indicator in the current
// report, and in each earlier quarter that the function may read.
func (e *explainer) addQuarters(n *node, r route, depth int) error {
	x := n.args[0]
	place, indicator, err := e.resolveIndicator(x)
	maxBack := readingOf(n).reach(indicator.Kind)
	for back := 0; err == nil && back <= maxBack && len(e.parts) < e.maxParts; back++ {
		var v compiledValue
		v, err = e.compileAlong(r, func(ctx evalContext) (compiledValue, error) {
			return compiledValue{typ: Number, id: e.emitColumn(place, indicator, ctx)}, nil
		})
		part := e.openPart(x, v, depth)
		e.locate(part, place, r)
		// A limit on the age applies only to the current report.
		place.Within = Span{}
		place.Earlier += quarterMonths
	}
	return err
}

// locate records that a part takes its value from the report at a place. It adds the hidden results
// that identify the report.
func (e *explainer) locate(part int, place Place, r route) {
	// Identify the report even if it is too old, so that the user sees why the value is missing.
	place.Within = Span{}
	p := &e.parts[part]
	p.Table, p.Subject = place.Table, r.subject
	p.position = e.addHidden(r, func(ctx evalContext) int32 {
		return e.emitRead(instruction{code: codePosition, place: place}, Number, ctx)
	})
	if r.keyed {
		subjectKey := func(ctx evalContext) (compiledValue, error) {
			return e.compileAttribute(SubjectKey, e.ownTable, ctx), nil
		}
		key, _ := e.compileAlong(r, subjectKey) // This cannot fail, because subjectKey cannot.
		e.hidden = append(e.hidden, key)
		p.key = len(e.hidden)
	}
}

// SubjectOf returns the key of the subject from whose report the part takes its value in row i. The
// key is empty for the row's own subject.
func (p *Part) SubjectOf(r *Results, i int) string {
	if p.key == 0 {
		return p.Subject
	}
	return r.Texts(p.key)[i]
}

// Listed reports whether the part is listed for row i. If it is not, its descendants are not listed
// either.
func (p *Part) Listed(r *Results, i int) bool {
	if p.exists == alwaysListed {
		return true
	}
	x := r.Numbers(p.exists)[i]
	return !math.IsNaN(x)
}

// Position returns the position of the report from which the part takes its value in row i. See
// Source.Positions. ok is false if there is no such report.
func (p *Part) Position(r *Results, i int) (position int, ok bool) {
	if p.position == 0 {
		return 0, false
	}
	x := r.Numbers(p.position)[i]
	return int(x), !math.IsNaN(x)
}
