package expr

import (
	"math"
	"slices"
	"sync"
)

// A diagnosis (diagnose.go) asks questions about one subject, such as "on which day does the
// history of eps begin?". Each question becomes a probe: a program with a single numeric result,
// which is compiled and run on the spot. This file runs probes, and has the building blocks of
// their expressions.
//
// A probe is evaluated at the end of a route, which leads from the subject's current report to the
// report in question, such as the report of a year earlier (explain_steps.go). An expression is
// therefore passed around as a compileFunc, which can be compiled for any report.

// These constants limit the diagnosis of one subject.
const (
	maxProbes = 256
	// maxProbeCost is in the unit of Program.Cost. Each probe is charged the cost of the whole
	// query.
	maxProbeCost = 1 << 23
)

// prober evaluates parts of an expression for one subject. After an error, every probe returns a
// missing value.
type prober struct {
	explainer
	// universe holds only the diagnosed subject.
	universe  Universe
	constants []Constant
	// probesLeft is the number of probes that may still run. One more sets err to ErrLimit.
	probesLeft int
	err        error
}

// probe compiles and runs an expression at the end of a route, and returns its value as a number.
func (p *prober) probe(r route, compile compileFunc) float64 {
	p.probesLeft--
	if p.probesLeft < 0 && p.err == nil {
		p.err = ErrLimit
	}
	if p.err != nil {
		return missing
	}
	p.program = &Program{passes: []*instructionList{new(instructionList)}}
	var v compiledValue
	v, p.err = p.compileAlong(r, compile)
	if p.err != nil {
		return missing
	}
	p.addResult(compiledValue{typ: Number, id: p.asNumber(v, evalContext{})}, needBoth)
	m := NewMachine(p.finish())
	result := missing
	m.Begin(p.constants)
	p.err = m.Finish(p.universe, func(_ int, results *Results) error {
		// The universe has only one member.
		for i := range results.Members.Rows {
			result = results.Numbers(0)[i]
		}
		return p.universe.Check()
	})
	return result
}

// hasValue reports whether an expression has a value at the end of a route.
func (p *prober) hasValue(r route, compile compileFunc) bool { return !math.IsNaN(p.probe(r, compile)) }

// isMissing reports whether a node is missing at the end of a route.
func (p *prober) isMissing(n *node, r route) bool {
	// A literal needs no probe.
	if n.isLiteralOrParameter() {
		return n.op == opMissing
	}
	return !p.hasValue(r, p.compileFuncOf(n))
}

// compileFuncOf returns a node as an expression for a probe.
func (p *prober) compileFuncOf(n *node) compileFunc {
	return func(ctx evalContext) (compiledValue, error) { return p.compileNode(n, ctx) }
}

// constantOne compiles the number 1, which has a value at every step that has a report.
func (p *prober) constantOne(ctx evalContext) (compiledValue, error) {
	return compiledValue{typ: Number, id: p.immediate(1, ctx)}, nil
}

// reportDateIn returns an expression for the date of the report in a table.
func (p *prober) reportDateIn(t Table) compileFunc {
	return func(ctx evalContext) (compiledValue, error) { return p.compileAttribute(ReportDate, t, ctx), nil }
}

// onlyWherePresent returns an expression with the same result as value, except that it is missing
// wherever any of the required expressions is missing.
func (p *prober) onlyWherePresent(value compileFunc, required ...compileFunc) compileFunc {
	return func(ctx evalContext) (compiledValue, error) {
		v, err := value(ctx)
		for i := 0; err == nil && i < len(required); i++ {
			var operand compiledValue
			operand, err = required[i](ctx)
			if err == nil {
				v.id = p.emitSelect(ctx, Number, p.emitIsMissing(operand, ctx), missingRegister, v.id)
			}
		}
		return v, err
	}
}

// isMissingFunc returns an expression for the condition that a value is missing.
func (p *prober) isMissingFunc(compile compileFunc) compileFunc {
	return func(ctx evalContext) (compiledValue, error) {
		v, err := compile(ctx)
		if err == nil {
			v.typ, v.id = Condition, p.emitIsMissing(v, ctx)
		}
		return v, err
	}
}

// reduceOverWindow applies the function fn to the expression arg, over the window of the given
// call. For example, with the call mean(x, 20d), fnSum and the expression 1, it counts the reports
// among the 20 steps.
func (p *prober) reduceOverWindow(call *node, r route, fn functionID, arg compileFunc) float64 {
	return p.probe(r, func(ctx evalContext) (compiledValue, error) {
		w, inner, err := p.planCall(call, ctx)
		if err != nil {
			return compiledValue{}, err
		}
		w.fn, w.function = fn, probeFunctions()[fn]
		// Drop the options of the original function, so that there is a result even if only one
		// step has a value, or the history does not cover the window.
		w.minValues = 1
		w.param = 0
		w.walk.Whole = false
		v, err := p.compileWindow(w, ctx, inner, arg)
		return compiledValue{typ: Number, id: v.id}, err
	})
}

// firstDay returns the day of the oldest report at which the expression required has a value, or
// NaN if there is no such report. It searches back from the end of the route, in the table that
// cumsum(n) would use as its clock.
func (p *prober) firstDay(n *node, r route, required compileFunc) float64 {
	// The window of cumsum is the whole history. The probe takes the minimum over that window of
	// the report dates, and skips the reports at which the expression is missing.
	history := wrapInCall(fnCumsum, n)
	return p.reduceOverWindow(history, r, fnMin, p.onlyWherePresent(p.reportDateIn(p.clockOf(history)), required))
}

// wrapInCall returns a call of the given function with n as its argument. The function must be one
// of probeFunctions.
func wrapInCall(id functionID, n *node) *node {
	return &node{op: opCall, fn: probeFunctions()[id], args: []*node{n}, pos: n.pos, formulaTable: n.formulaTable}
}

// probeFunctions returns the functions over time that a diagnosis applies. It finds them by parsing
// sample calls, because an id such as fnSum also belongs to a function of the universe.
var probeFunctions = sync.OnceValue(func() map[functionID]*function {
	byID := map[functionID]*function{}
	for _, call := range []string{"sum(x, 2d)", "min(x, 2d)", "since(x, 2d)", "last(x, 2d)", "cumsum(x)"} {
		tree, err := Parse(call)
		if err != nil {
			panic(err)
		}
		byID[tree.root.fn.id] = tree.root.fn
	}
	return byID
})

// standIn compiles a placeholder for a function of the universe, which cannot be computed from the
// one subject of a diagnosis. All that matters is whether the placeholder is missing. rank(x) is
// missing if the subject lacks x. median(x) is not, because other subjects supply it, unless
// othersLackSameData says to assume that they all lack x too.
func (c *compiler) standIn(n *node, ctx evalContext) (compiledValue, error) {
	v := compiledValue{typ: Number, id: c.immediate(1, ctx)}
	needed := n.args
	// If the other subjects lack the same data, the result for the group is missing too. The
	// exception is count, which has a result even if all subjects lack its argument.
	groupHasResult := !c.othersLackSameData || n.fn.id == fnCount
	if !n.fn.perSubject && groupHasResult {
		// The subject needs only to belong to a group. Keep only the expression after "by =", which
		// follows the operands if there is such an expression.
		needed = n.args[len(n.operands()):]
	}
	for _, arg := range needed {
		operand, err := c.compileNode(arg, ctx)
		if err != nil {
			return v, err
		}
		v.id = c.emitSelect(ctx, Number, c.emitIsMissing(operand, ctx), missingRegister, v.id)
	}
	return v, nil
}

// isOutside reports whether the diagnosed subject is outside the universe of the formula that n
// names. It is always false outside a diagnosis.
func (c *compiler) isOutside(n *node) bool {
	return slices.Contains(c.outside, Column{n.formula.table.Slot, n.formula.Column})
}

// neutralizeOperand returns the register to use for an operand of n, which is an "and" or an "or".
// Outside a diagnosis, this is the given register. In a diagnosis, an operand such as rank(x) <= 10
// is computed from a meaningless placeholder (see standIn), which must not decide n. Wherever such
// an operand is known, it therefore becomes true for "and", and false for "or".
func (c *compiler) neutralizeOperand(n, operand *node, register int32, ctx evalContext) int32 {
	if !c.diagnosing || !c.measure(operand).acrossUniverse {
		return register
	}
	// "x or not x" is true where x is known, and unknown where x is unknown.
	trueIfKnown := c.emitOr(register, c.emit(ctx, codeNot, Condition, register), ctx)
	if n.op == opOr {
		return c.emit(ctx, codeNot, Condition, trueIfKnown)
	}
	return trueIfKnown
}
