package expr

import (
	"strings"

	"github.com/kamaitachi/kamaitachi/internal/base/suggest"
)

const quarterMonths = 3

// body compiles an expression in the context that it is given.
type body func(at context) (value, error)

// overPeriods compiles a function over time, or of.
func (c *compiler) overPeriods(n *node, at context) (value, error) {
	if n.fn.id == fnSQ || n.fn.id == fnTTM {
		return c.ofFlow(n, at)
	}
	w, inner, err := c.plan(n, at)
	if err != nil {
		return value{}, c.firstError(n, inner, err)
	}
	if n.fn.id == fnOf && n.key() == nil {
		if n.home == nil && !c.catalog.HasSubject(n.name) {
			return value{}, c.fail(n, ErrName, "found %q, expected a subject%s", n.name, suggest.Hint(n.name, c.catalog.SubjectsNear(n.name)))
		}
		w.walk.Subject = strings.Clone(n.name)
	}
	if !at.steps.active {
		w.walk.Cost = c.costs[n]
	}
	switch {
	case n.fn.id == fnCross:
		return c.cross(n, w, at, inner)
	case n.fn.steps == 2:
		return c.change(n, w, at, inner)
	case w.fn == fnAgo, w.fn == fnLast:
		return c.pick(w, at, inner, func(at context) (value, error) { return c.node(n.withoutKey().args[0], at) })
	}
	args := make([]body, len(n.args))
	for i, arg := range n.args {
		args[i] = func(at context) (value, error) {
			if w.fn != fnCount && w.fn != fnStreak && w.fn != fnSince {
				return c.operand(arg, at, Number)
			}
			return c.operand(arg, at, Condition)
		}
	}
	v, err := c.reduce(w, at, inner, args...)
	v.typ = Number
	return v, err
}

// firstError returns the error in the arguments of a call, or else that of its span. An unknown
// name in an argument can be the reason why the span does not fit.
func (c *compiler) firstError(n *node, inner context, ofSpan error) error {
	for _, arg := range n.args {
		if _, err := c.node(arg, inner); err != nil {
			return err
		}
	}
	return ofSpan
}

// into runs compile with another list of instructions in the place of a pass.
func (c *compiler) into(list *code, pass int, compile func()) {
	before := c.program.passes[pass]
	c.program.passes[pass] = list
	compile()
	c.program.passes[pass] = before
}

// reduce compiles the arguments of a window into a list of their own, and emits the window. The
// result is a number, but has the type of the last argument.
func (c *compiler) reduce(w *window, at, inner context, args ...body) (v value, err error) {
	if v.varies, err = c.compileKey(w, at); err != nil {
		return v, err
	}
	w.args, c.walks = new(code), append(c.walks, w.walk.Kind)
	defer func() { c.walks = c.walks[:len(c.walks)-1] }()
	c.into(w.args, at.pass, func() {
		for _, arg := range args {
			var of value
			if of, err = arg(inner); err != nil {
				return
			}
			v.typ, v.varies = of.typ, v.varies || of.varies
			w.args.kept = append(w.args.kept, c.asNumber(of, inner))
		}
	})
	if err != nil {
		return v, err
	}
	w.args.assign()
	v.id = c.add(at, instruction{code: codeWindow, window: w, text: w.identity()})
	return v, nil
}

// pick compiles the value, of any type, that an expression has at one step of a window.
func (c *compiler) pick(w *window, at, inner context, arg body) (value, error) {
	v, err := c.reduce(w, at, inner, arg)
	if err != nil {
		return v, err
	}
	switch v.typ {
	case Condition:
		v.id = c.emit(at, codeEqual, Condition, v.id, c.immediate(1, at))
	case Text, Set:
		v.id = c.emit(at, codeUnpack, v.typ, v.id)
	}
	return v, nil
}

// asNumber emits a value as the number that pick converts back.
func (c *compiler) asNumber(v value, at context) int32 {
	switch v.typ {
	case Condition:
		no := c.choose(at, Number, c.emit(at, codeNot, Condition, v.id), c.immediate(0, at), -1)
		return c.choose(at, Number, v.id, c.immediate(1, at), no)
	case Text, Set:
		return c.add(at, instruction{code: codePack, args: []int32{v.id}, operand: int(v.typ)})
	}
	return v.id
}

// read emits an instruction that reads a report. Steps have the reports of one table only, so
// another table is read through a walk to its current report. So are the attributes of its reports.
func (c *compiler) read(in instruction, typ Type, at context) int32 {
	if !at.steps.active && (in.code == codeColumn || in.code == codePosition || in.place.Table == c.own.Slot) {
		return c.add(at, in)
	}
	if in.place.Other = false; at.steps.active && at.steps.table == in.place.Table {
		return c.add(at, in)
	}
	w := &window{fn: fnAgo, walk: Walk{Kind: Current, Table: in.place.Table, Count: 1, SameSpan: in.place.SameSpan, Aged: in.place.Within.N > 0}}
	in.place.SameSpan = false
	v, _ := c.pick(w, at, at, func(at context) (value, error) { return value{typ: typ, id: c.add(at, in)}, nil }) // it cannot fail
	return v.id
}

// atStepZero reports whether the argument of yoy, qoq or cagr has the same value where the call
// stands as at its step 0, which then needs no walk.
func (c *compiler) atStepZero(n *node, w *window, at context) bool {
	if c.measure(n).across { // a step has a universe of its own
		return false
	}
	if n.fn.id == fnCross { // unlike a change, it can have a value without the earlier step
		return false
	}
	if c.uses(n).last && !at.steps.flows { // the window may end on a later day here
		return false
	}
	if at.steps.foreign && !c.readsOnly(n, w.walk.Table) { // unlike a step, of hides no later reports of other tables
		return false
	}
	if at.steps.active {
		return at.steps.table == w.walk.Table && at.steps.clock == w.walk.Table
	}
	return c.readsOnly(n, w.walk.Table)
}

// cross compiles cross as a number, so that it can be a derived column.
func (c *compiler) cross(n *node, w *window, at, inner context) (value, error) {
	atMost := func(at context) (value, error) {
		a, err := c.operand(n.args[0], at, Number)
		if err != nil {
			return a, err
		}
		b, err := c.operand(n.args[1], at, Number)
		if err != nil {
			return b, err
		}
		return value{typ: Condition, varies: a.varies || b.varies, id: c.emit(at, codeAtLeast, Condition, b.id, a.id)}, nil
	}
	now, err := c.pick(w.step(0), at, inner, atMost)
	if err != nil {
		return now, err
	}
	v, err := c.pick(w, at, inner, atMost)
	if err != nil {
		return v, err
	}
	v.id = c.emit(at, codeAnd, Condition, c.emit(at, codeNot, Condition, now.id), v.id)
	return value{typ: Number, varies: v.varies, id: c.asNumber(v, at)}, nil
}

// change compiles change, yoy, qoq and cagr.
func (c *compiler) change(n *node, w *window, at, inner context) (now value, err error) {
	x := func(at context) (value, error) { return c.operand(n.args[0], at, Number) }
	if c.atStepZero(n, w, at) {
		at.steps.yearEnds = inner.steps.yearEnds
		now, err = x(at)
	} else {
		now, err = c.pick(w.step(0), at, inner, x)
	}
	if err != nil {
		return now, err
	}
	before, err := c.derivePart(n, at, func() (value, error) { return c.pick(w, at, inner, x) })
	if err != nil {
		return before, err
	}
	v := value{typ: Number, varies: now.varies || before.varies}
	if n.fn.id != fnCAGR {
		if v.id = c.emit(at, codeSubtract, Number, now.id, before.id); n.fn.id != fnChange {
			v.id = c.emit(at, codeDivide, Number, v.id, c.emit(at, codeAbs, Number, before.id))
		}
		return v, nil
	}
	zero := c.immediate(0, at)
	positive := c.emit(at, codeAnd, Condition, c.emit(at, codeNot, Condition, c.emit(at, codeAtLeast, Condition, zero, now.id)),
		c.emit(at, codeNot, Condition, c.emit(at, codeAtLeast, Condition, zero, before.id)))
	growth := c.emit(at, codePower, Number, c.emit(at, codeDivide, Number, now.id, before.id), c.immediate(yearMonths/float64(w.walk.Months), at))
	v.id = c.choose(at, Number, positive, c.emit(at, codeSubtract, Number, growth, c.immediate(1, at)), -1)
	return v, nil
}
