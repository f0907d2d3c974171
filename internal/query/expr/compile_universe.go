package expr

import "slices"

// A function of the universe, such as rank(pe, by = category), needs its arguments for all subjects
// before it has any result. The compiler therefore makes the arguments outputs of an earlier pass,
// and records an aggregate that the machine computes after that pass (stages.go). A later pass
// loads the results with codeUniverse.

// noAggregateOutput takes the place of the index of an output that an aggregate does not have.
const noAggregateOutput = -1

// aggregate is a compiled function of the universe.
type aggregate struct {
	// pass is the index of the pass that computes the arguments.
	pass int
	// arg and second are the indexes of the two arguments among the outputs of the pass, or
	// noAggregateOutput. Only count() has no argument at all, and it counts every subject.
	arg, second int32
	fn          *function
	// param is the numeric parameter, such as the 30% of quantile(x, 30%), and ascending is the
	// direction of a rank.
	param     float64
	ascending bool
	// The field by names the attribute or the tag that divides the universe into groups.
	by GroupKey
	// key is the index of the output that holds the value of "by = expression", or
	// noAggregateOutput. If there is such an output, subjects with equal values form a group.
	key int32
	// textKey is true if the values of that output are numbers that stand for texts (see
	// textInterner).
	textKey bool
	// id is the cache key. It is equal for equal functions of equal expressions in all programs of
	// one catalog. It is empty if the pass reads constants, because constants differ between runs.
	id string
	// inputs tells a cache when the results are outdated. It is nil if id is empty.
	inputs *Inputs
}

// compileAggregate compiles a function of the universe. It emits the arguments into an earlier
// pass, and an instruction that reads the result into the current pass.
func (c *compiler) compileAggregate(n *node, ctx evalContext) (compiledValue, error) {
	// The pass follows from the nesting: in rank(x - mean(x)), mean uses pass 0 and rank uses pass
	// 1.
	a := aggregate{
		pass:      c.measure(n).universeDepth - 1,
		arg:       noAggregateOutput,
		second:    noAggregateOutput,
		key:       noAggregateOutput,
		fn:        n.fn,
		param:     n.param,
		ascending: n.ascending,
		by:        GroupKey{All: true},
	}
	v := compiledValue{typ: Number, varies: n.fn.perSubject || n.grouping() != nil}
	var err error
	argOutputs := [...]*int32{&a.arg, &a.second}
	for i, arg := range n.operands() {
		*argOutputs[i], err = c.compileAggregateArg(n, arg, &a)
		if err != nil {
			return v, err
		}
	}
	if n.grouping() != nil && c.items[c.item].Grouped {
		return v, c.fail(n, ErrType, "found \"by\", which is not allowed here: functions already apply to the subjects of one group")
	}
	if n.by != nil {
		a.by, err = c.groupKey(n.by)
	} else if n.keyed {
		err = c.compileGroupKey(n.grouping(), &a)
	}
	if err != nil {
		return v, err
	}
	v.id = c.emitAggregate(a, ctx)
	return v, nil
}

// emitAggregate adds an aggregate to the program, and emits the instruction that reads its result.
func (c *compiler) emitAggregate(a aggregate, ctx evalContext) int32 {
	// Equal aggregates are computed only once.
	i := slices.Index(c.program.aggregates, a)
	if i < 0 {
		i = len(c.program.aggregates)
		c.program.aggregates = append(c.program.aggregates, a)
	}
	return c.emitInstruction(ctx, instruction{code: codeUniverse, operand: i})
}

// compileAggregateArg compiles the argument n of a call, and returns its index among the outputs of
// the aggregate's pass.
func (c *compiler) compileAggregateArg(call, n *node, a *aggregate) (int32, error) {
	inner := evalContext{pass: a.pass}
	arg, err := c.compileNode(n, inner)
	switch {
	case err != nil:
		return 0, err
	case a.fn.id == fnCount && arg.typ == Condition:
		return 0, c.fail(n, ErrType, "found a condition, expected a value to count; to count matches, use "+
			"sum(if(condition, 1, 0))")
	case a.fn.id == fnCount:
		// count accepts a value of any type, so reduce the value to 1 if it is present.
		arg.id = c.emitSelect(inner, Number, c.emitIsMissing(arg, inner), missingRegister, c.immediate(1, inner))
	case arg.typ != Number:
		return 0, c.fail(n, ErrType, "found %s, expected a number", arg.typ)
	default:
		arg = c.withoutUses(c.oddUsesOfArg(call, n), arg, inner)
	}
	return c.program.passes[a.pass].addOutput(arg.id), nil
}

// compileGroupKey compiles the expression that groups an aggregate. A set stands for its first
// text.
func (c *compiler) compileGroupKey(n *node, a *aggregate) error {
	inner := evalContext{pass: a.pass}
	key, err := c.compileNode(n, inner)
	if err != nil {
		return err
	}
	if key.typ == Set {
		key.typ, key.id = Text, c.emit(inner, codeFirstText, Text, key.id)
	}
	a.key = c.program.passes[a.pass].addOutput(c.asNumber(key, inner))
	a.textKey = key.typ == Text
	return nil
}

// addOutput makes a register an output of the list, unless it already is an output. It returns the
// index of the output.
func (il *instructionList) addOutput(register int32) int32 {
	il.outputs = appendNew(il.outputs, register)
	return int32(slices.Index(il.outputs, register))
}
