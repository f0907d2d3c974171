package expr

import (
	"strings"

	"github.com/kamaitachi/kamaitachi/internal/base/suggest"
)

// This file emits the instructions of functions over time, after planCall (clock.go) has decided
// which reports they visit. A call becomes one codeWindow instruction, whose arguments form a
// separate instruction list that runs on the steps. Two contexts therefore appear throughout: the
// parameter ctx describes the rows for which the call is evaluated, and the parameter inner
// describes the steps that those rows visit.
//
// A pick is a window that takes the value at a single step, as ago(x, 1y) does. Several functions
// are built from picks. For example, yoy(x) is (x - earlier) / abs(earlier), where earlier is the
// pick of x one year back.

const quarterMonths = 3

// compileFunc compiles an expression in the given context.
type compileFunc func(ctx evalContext) (compiledValue, error)

// compileOverTime compiles a function over time or a call to of().
func (c *compiler) compileOverTime(n *node, ctx evalContext) (compiledValue, error) {
	if n.callsSQOrTTM() {
		return c.compileFlow(n, ctx)
	}
	w, inner, err := c.planCall(n, ctx)
	if err != nil {
		return compiledValue{}, c.firstError(n, inner, err)
	}
	if n.fn.id == fnOf && n.computedKey() == nil {
		// A formula may name a subject that does not exist yet.
		if n.formulaTable == nil && !c.catalog.HasSubject(n.name) {
			hint := suggest.Hint(n.name, c.catalog.SubjectsNear(n.name))
			return compiledValue{}, c.fail(n, ErrName, "found %q, expected a subject%s", n.name, hint)
		}
		// The copy keeps the program from retaining the text of the query.
		w.walk.Subject = strings.Clone(n.name)
	}
	if !ctx.steps.active {
		w.walk.Cost = c.costs[n]
	}
	planned := *w
	v, err := c.compilePlanned(n, w, ctx, inner)
	for _, table := range c.tablesOfMixedSteps(n, inner) {
		if err == nil {
			v, err = c.requireOneSpan(table, planned, v, ctx, inner)
		}
	}
	return v, err
}

// compilePlanned compiles the arguments of a call whose window is planned, and emits the call.
func (c *compiler) compilePlanned(n *node, w *window, ctx, inner evalContext) (compiledValue, error) {
	switch {
	case n.fn.id == fnCross:
		return c.compileCross(n, w, ctx, inner)
	case n.fn.comparesTwoSteps():
		return c.compileChange(n, w, ctx, inner)
	case w.fn == fnAgo, w.fn == fnLast:
		return c.compilePick(w, ctx, inner, func(ctx evalContext) (compiledValue, error) {
			return c.compileNode(n.withoutKey().args[0], ctx)
		})
	}
	argType := Number
	if w.fn == fnCount || w.fn == fnStreak || w.fn == fnSince {
		argType = Condition
	}
	args := make([]compileFunc, len(n.args))
	for i, arg := range n.args {
		args[i] = func(ctx evalContext) (compiledValue, error) {
			return c.compileOperand(arg, ctx, argType)
		}
	}
	planned := *w
	v, err := c.compileWindow(w, ctx, inner, args...)
	// Only the innermost total is checked. The check compiles the argument again, so nested checks
	// would take exponential time.
	if err == nil && inner.steps.quarters != noQuarters && n.isOpenTotal() && !c.uses(n).hasOpenTotal {
		v.id, err = c.requireQuarters(n, planned, v.id, ctx, inner)
	}
	v.typ = Number
	return v, err
}

// firstError returns the first error in the arguments of a call, or else spanErr, the error from
// planCall. Arguments take precedence because they determine the clock: a misspelled name can be
// the reason why a span such as 5d does not suit the clock.
func (c *compiler) firstError(n *node, inner evalContext, spanErr error) error {
	for _, arg := range n.args {
		if _, err := c.compileNode(arg, inner); err != nil {
			return err
		}
	}
	return spanErr
}

// emitInto runs the callback compile. While the callback runs, list takes the place of the given
// pass, and so receives the emitted instructions.
func (c *compiler) emitInto(list *instructionList, pass int, compile func()) {
	original := c.program.passes[pass]
	c.program.passes[pass] = list
	compile()
	c.program.passes[pass] = original
}

// compileWindow compiles the arguments of a window into a separate list, and emits the window. The
// register of the result holds a number (see asNumber), but the returned type is the type of the
// last argument.
func (c *compiler) compileWindow(w *window, ctx, inner evalContext, args ...compileFunc) (v compiledValue, err error) {
	v.varies, err = c.compileKey(w, ctx)
	if err != nil {
		return v, err
	}
	w.args = new(instructionList)
	c.enclosingWalks = append(c.enclosingWalks, w.walk.Kind)
	defer func() { c.enclosingWalks = c.enclosingWalks[:len(c.enclosingWalks)-1] }()
	c.emitInto(w.args, ctx.pass, func() {
		for _, arg := range args {
			var operand compiledValue
			operand, err = arg(inner)
			if err != nil {
				return
			}
			v.typ = operand.typ
			v.varies = v.varies || operand.varies
			w.args.outputs = append(w.args.outputs, c.asNumber(operand, inner))
		}
	})
	if err != nil {
		return v, err
	}
	w.args.assignRegisters()
	v.id = c.emitInstruction(ctx, instruction{code: codeWindow, window: w, text: w.identity()})
	return v, nil
}

// compilePick compiles the value that an expression has at one step of a window. The value can have
// any type.
func (c *compiler) compilePick(w *window, ctx, inner evalContext, arg compileFunc) (compiledValue, error) {
	v, err := c.compileWindow(w, ctx, inner, arg)
	if err != nil {
		return v, err
	}
	// Decode the number that asNumber has made of the value.
	switch v.typ {
	case Condition:
		v.id = c.emit(ctx, codeEqual, Condition, v.id, c.immediate(1, ctx))
	case Text, Set:
		v.id = c.emit(ctx, codeUnpack, v.typ, v.id)
	}
	return v, nil
}

// asNumber encodes a value of any type as a number, because windows hold only numbers. A condition
// becomes 1, 0 or missing, and a text or a set is interned. compilePick decodes the number.
func (c *compiler) asNumber(v compiledValue, ctx evalContext) int32 {
	switch v.typ {
	case Condition:
		zeroIfFalse := c.emitSelect(ctx, Number, c.emit(ctx, codeNot, Condition, v.id), c.immediate(0, ctx), missingRegister)
		return c.emitSelect(ctx, Number, v.id, c.immediate(1, ctx), zeroIfFalse)
	case Text, Set:
		return c.emitInstruction(ctx, instruction{code: codePack, args: []int32{v.id}, operand: int(v.typ)})
	}
	return v.id
}

// emitRead emits an instruction that reads a report, and returns the register of its value. If the
// rows cannot read the table directly, emitRead wraps the instruction in a pick of the table's
// current report.
//
//   - Rows that are subjects can read the columns and positions of any table directly, but the
//     attributes of a report only in the query's table.
//   - Rows that are steps can read only the table whose reports they are.
func (c *compiler) emitRead(in instruction, typ Type, ctx evalContext) int32 {
	subjectsCanRead := in.code == codeColumn || in.code == codePosition || in.place.Table == c.ownTable.Slot
	if !ctx.steps.active && subjectsCanRead {
		return c.emitInstruction(ctx, in)
	}
	// From here on, the instruction runs on steps of its own table.
	in.place.Other = false
	if ctx.steps.active && ctx.steps.table == in.place.Table {
		return c.emitInstruction(ctx, in)
	}
	w := &window{
		fn:   fnAgo,
		walk: Walk{Kind: Current, Table: in.place.Table, Count: 1, SameSpan: in.place.SameSpan, Aged: in.place.Within.N > 0},
	}
	// The walk checks the span and the age instead.
	w.walk.Age = in.place.Age
	in.place.SameSpan, in.place.Age = false, Age{}
	read := func(ctx evalContext) (compiledValue, error) {
		return compiledValue{typ: typ, id: c.emitInstruction(ctx, in)}, nil
	}
	v, _ := c.compilePick(w, ctx, ctx, read) // This cannot fail, because read cannot.
	return v.id
}

// atStepZero reports whether the argument of a call such as yoy has the same value in the context
// of the call as at step 0. If so, the value at step 0 needs no walk.
func (c *compiler) atStepZero(n *node, w *window, ctx evalContext) bool {
	// A function of the universe at a step uses the universe of the day of that step, which may
	// differ from the universe of the query.
	if c.measure(n).acrossUniverse {
		return false
	}
	// Without a walk, a row that has no step 0 would still get a current value. That is harmless
	// for a change, which is missing anyway for lack of its earlier value. But cross would become
	// false instead of missing, so it must walk.
	if n.fn.id == fnCross {
		return false
	}
	// The call may read single quarters where its context does not, or the other way round.
	if clock := c.clockOf(n); c.quartersInside(n, clock, ctx) != c.coveredBy(ctx.steps.quarters, n) {
		return false
	}
	// A window such as mean(x, last 1y) counts back from the day of its row. The row of the call
	// may have a later day than the report at step 0.
	if c.uses(n).hasLast && !ctx.steps.sameSpan {
		return false
	}
	// At step 0, the reports of other tables that are later than that step are invisible. Directly
	// inside of() they are visible, so the two values may differ.
	if ctx.steps.otherSubject && !c.readsOnly(n, w.walk.Table) {
		return false
	}
	if ctx.steps.active {
		return ctx.steps.table == w.walk.Table && ctx.steps.clock == w.walk.Table
	}
	return c.readsOnly(n, w.walk.Table)
}

// compileCross compiles cross(a, b), which is true if a > b at step 0 and a <= b one step earlier.
// The result is a number instead of a condition, so that it can be a derived column.
func (c *compiler) compileCross(n *node, w *window, ctx, inner evalContext) (compiledValue, error) {
	atMost := func(ctx evalContext) (compiledValue, error) {
		a, err := c.compileOperand(n.args[0], ctx, Number)
		if err != nil {
			return a, err
		}
		b, err := c.compileOperand(n.args[1], ctx, Number)
		if err != nil {
			return b, err
		}
		return compiledValue{typ: Condition, varies: a.varies || b.varies, id: c.emit(ctx, codeAtLeast, Condition, b.id, a.id)}, nil
	}
	atMostNow, err := c.compilePick(w.pickStep(0), ctx, inner, atMost)
	if err != nil {
		return atMostNow, err
	}
	atMostBefore, err := c.compilePick(w, ctx, inner, atMost)
	if err != nil {
		return atMostBefore, err
	}
	aboveNow := c.emit(ctx, codeNot, Condition, atMostNow.id)
	crossed := compiledValue{typ: Condition, id: c.emit(ctx, codeAnd, Condition, aboveNow, atMostBefore.id)}
	return compiledValue{typ: Number, varies: atMostBefore.varies, id: c.asNumber(crossed, ctx)}, nil
}

// compileChange compiles change, yoy, qoq and cagr, which compare the current value with one
// earlier value.
func (c *compiler) compileChange(n *node, w *window, ctx, inner evalContext) (now compiledValue, err error) {
	compileArg := func(ctx evalContext) (compiledValue, error) { return c.compileOperand(n.args[0], ctx, Number) }
	if c.atStepZero(n, w, ctx) {
		ctx.steps.yearEnds = inner.steps.yearEnds
		now, err = compileArg(ctx)
	} else {
		now, err = c.compilePick(w.pickStep(0), ctx, inner, compileArg)
	}
	if err != nil {
		return now, err
	}
	// Usually the whole call is already a derived column, and derivePart just compiles the pick.
	// But in the program that runs after every tick, the pick becomes a derived column by itself,
	// because a tick does not change the earlier value. See derive.
	before, err := c.derivePart(n, ctx, func() (compiledValue, error) { return c.compilePick(w, ctx, inner, compileArg) })
	if err != nil {
		return before, err
	}
	v := compiledValue{typ: Number, varies: now.varies || before.varies}
	if n.fn.id != fnCAGR {
		// change is now - before. yoy and qoq divide that difference by abs(before).
		v.id = c.emit(ctx, codeSubtract, Number, now.id, before.id)
		if n.fn.id != fnChange {
			v.id = c.emit(ctx, codeDivide, Number, v.id, c.emit(ctx, codeAbs, Number, before.id))
		}
		return v, nil
	}
	// cagr is (now / before) ^ (1 / years) - 1. It is defined only if both values are positive.
	zero := c.immediate(0, ctx)
	nowPositive := c.emit(ctx, codeNot, Condition, c.emit(ctx, codeAtLeast, Condition, zero, now.id))
	beforePositive := c.emit(ctx, codeNot, Condition, c.emit(ctx, codeAtLeast, Condition, zero, before.id))
	positive := c.emit(ctx, codeAnd, Condition, nowPositive, beforePositive)
	ratio := c.emit(ctx, codeDivide, Number, now.id, before.id)
	exponent := c.immediate(yearMonths/float64(w.walk.Months), ctx)
	growth := c.emit(ctx, codePower, Number, ratio, exponent)
	v.id = c.emitSelect(ctx, Number, positive, c.emit(ctx, codeSubtract, Number, growth, c.immediate(1, ctx)), missingRegister)
	return v, nil
}
