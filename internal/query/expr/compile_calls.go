package expr

import (
	"iter"

	"github.com/kamaitachi/kamaitachi/internal/base/suggest"
	"github.com/kamaitachi/kamaitachi/internal/base/syntax"
)

// This file dispatches a call by the family of its function, and compiles the functions that
// combine values of the same row, such as if, coalesce and clip. compile_values.go has the
// remaining functions of that kind.

// spellingHint returns the part of an error message that suggests a similar name, if there is any.
func (c *compiler) spellingHint(name string, names iter.Seq[string]) string {
	return suggest.Hint(name, names)
}

// isZeroIfEmpty reports whether a call is 0 without values, as sum(dividend, last 1y) is if no
// dividend was paid. That does not apply if the call demands a minimum number of values (n.count).
func (n *node) isZeroIfEmpty() bool {
	return n.last && n.count == 0 && (n.fn.id == fnSum || n.fn.id == fnCount)
}

// compileCall compiles a function call.
func (c *compiler) compileCall(n *node, ctx evalContext) (compiledValue, error) {
	switch n.fn.Family {
	case syntax.OfPeriods:
		ctx.steps.onlyQuarters = false
		v, err := c.deriveCurrent(n, ctx)
		if err == nil && n.isZeroIfEmpty() {
			isCrowded := c.emit(ctx, codeEqual, Condition, v.id, c.immediate(crowded, ctx))
			total := c.emitSelect(ctx, Number, c.emitIsMissing(v, ctx), c.immediate(0, ctx), v.id)
			v.id = c.emitSelect(ctx, Number, isCrowded, c.missingValue(Number, ctx).id, total)
		}
		if err == nil && n.fn.id == fnCross {
			// compileCross yields 1 or 0, because a derived column holds only numbers.
			v.typ, v.id = Condition, c.emit(ctx, codeEqual, Condition, v.id, c.immediate(1, ctx))
		}
		return v, err
	case syntax.OfUniverse:
		if c.diagnosing {
			return c.standIn(n, ctx)
		}
		if ctx.steps.active {
			return c.compileSection(n, ctx)
		}
		return c.compileAggregate(n, ctx)
	}
	if n.fn.scalar != nil {
		return c.compileUnary(n, ctx, instruction{code: codeScalar, text: n.fn.Name, fn: n.fn})
	}
	return n.fn.compile(c, n, ctx)
}

// unary returns the compile function for a function of one number that has its own opcode, such as
// abs.
func unary(code opcode) func(*compiler, *node, evalContext) (compiledValue, error) {
	return func(c *compiler, n *node, ctx evalContext) (compiledValue, error) {
		// n.count is the number of decimals for round, and otherwise 0.
		return c.compileUnary(n, ctx, instruction{code: code, operand: n.count})
	}
}

// compileUnary compiles the numeric argument of a call, and emits an instruction that takes the
// argument as its only input.
func (c *compiler) compileUnary(n *node, ctx evalContext, in instruction) (compiledValue, error) {
	v, err := c.compileOperand(n.args[0], ctx, Number)
	if err == nil {
		in.args = []int32{v.id}
		v.id = c.emitInstruction(ctx, in)
	}
	return v, err
}

// compileIf compiles if(condition, a, b). An unknown condition selects b.
func (c *compiler) compileIf(n *node, ctx evalContext) (compiledValue, error) {
	condition, err := c.compileOperand(n.args[0], ctx, Condition)
	if err != nil {
		return condition, err
	}
	yes, err := c.compileFirstOperand(n.args[1:], ctx)
	if err != nil {
		return yes, err
	}
	no, err := c.compileOperand(n.args[2], ctx, yes.typ)
	if err != nil {
		return no, err
	}
	id := c.emitSelect(ctx, yes.typ, condition.id, yes.id, no.id)
	return compiledValue{typ: yes.typ, id: id, varies: condition.varies || yes.varies || no.varies}, nil
}

// compileCoalesce compiles coalesce, which takes its first argument that is not missing.
func (c *compiler) compileCoalesce(n *node, ctx evalContext) (compiledValue, error) {
	v, err := c.compileFirstOperand(n.args, ctx)
	if err != nil {
		return v, err
	}
	for _, arg := range n.args[1:] {
		next, err := c.compileOperand(arg, ctx, v.typ)
		if err != nil {
			return v, err
		}
		v.id = c.emitSelect(ctx, v.typ, c.emitIsMissing(v, ctx), next.id, v.id)
		v.varies = v.varies || next.varies
	}
	return v, nil
}

// compileMinMax compiles min(a, b, ...) and max(a, b, ...).
func (c *compiler) compileMinMax(n *node, ctx evalContext) (compiledValue, error) {
	if n.fn.id == fnMin {
		return c.combineArguments(n, ctx, codeMin)
	}
	return c.combineArguments(n, ctx, codeMax)
}

// compileClip compiles clip(x, low, high) as min(max(x, low), high).
func (c *compiler) compileClip(n *node, ctx evalContext) (compiledValue, error) {
	return c.combineArguments(n, ctx, codeMax, codeMin)
}

// combineArguments combines the arguments of a call from left to right, and cycles through the
// given opcodes. With codeMax and codeMin, the arguments a, b and c give min(max(a, b), c).
func (c *compiler) combineArguments(n *node, ctx evalContext, codes ...opcode) (compiledValue, error) {
	v := compiledValue{typ: Number}
	for i, arg := range n.args {
		next, err := c.compileOperand(arg, ctx, Number)
		if err != nil {
			return v, err
		}
		v.varies = v.varies || next.varies
		if i == 0 {
			v.id = next.id
		} else {
			v.id = c.emit(ctx, codes[(i-1)%len(codes)], Number, v.id, next.id)
		}
	}
	return v, nil
}
