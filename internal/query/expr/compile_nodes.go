package expr

import "strings"

// This file compiles literals and operators. compileNode is the entry point for every node. Each
// compile method checks the types of its operands, emits instructions into the current pass, and
// returns a compiledValue, whose field id is the register of the result.

// compileNode compiles a node and its descendants for the rows that ctx describes.
func (c *compiler) compileNode(n *node, ctx evalContext) (compiledValue, error) {
	switch n.op {
	case opNumber, opDate, opText:
		return c.compileLiteral(n, ctx), nil
	case opTruth:
		// A boolean parameter arrives as a constant that is 1 for true.
		register := c.emit(ctx, codeEqual, Condition, c.compileLiteral(n, ctx).id, c.immediate(1, ctx))
		return compiledValue{typ: Condition, id: register}, nil
	case opList:
		return compiledValue{}, c.fail(n, ErrType,
			"found a list, expected a single value; a list is allowed in x in $%s", n.fromParameter.name)
	case opMissing:
		return c.missingValue(Number, ctx), nil
	case opName:
		return c.compileName(n, ctx)
	case opFormula:
		return c.compileFormula(n, ctx)
	case opTag:
		if err := c.checkTagKind(n); err != nil {
			return compiledValue{}, err
		}
		register := c.emitInstruction(ctx, instruction{code: codeSet, bank: bankSets, text: strings.Clone(n.name)})
		return compiledValue{typ: Set, varies: true, id: register}, nil
	case opCall:
		return c.compileCall(n, ctx)
	case opNegate, opAdd, opSubtract, opMultiply, opDivide, opPower:
		return c.compileArithmetic(n, ctx)
	case opNot, opAnd, opOr:
		return c.compileLogic(n, ctx)
	case opHas, opContains, opStartsWith, opEndsWith:
		return c.compileSearch(n, ctx)
	case opIn:
		if len(n.args) == 2 && n.args[1].op == opList {
			return c.compileInList(n, ctx)
		}
		// A list that is written out, as in x in (1, 2), leaves the switch and is compiled as a
		// comparison.
	case opIsMissing:
		// "$list is missing" tests for an empty list. A list parameter is encoded as one text (see
		// packedList), and an empty list as the missing text.
		if n.args[0].op == opList {
			return compiledValue{typ: Condition, id: c.emitIsMissing(c.compileLiteral(n.args[0], ctx), ctx)}, nil
		}
		v, err := c.compileNode(n.args[0], ctx)
		if err != nil {
			return v, err
		}
		return compiledValue{typ: Condition, varies: v.varies, id: c.emitIsMissing(v, ctx)}, nil
	}
	// Only the comparisons remain: "=", "<", "between" and so on.
	return c.compileComparison(n, ctx)
}

// compileLiteral compiles a literal as a load of a constant, so that the program does not depend on
// its value.
func (c *compiler) compileLiteral(n *node, ctx evalContext) compiledValue {
	if n.formulaTable != nil {
		return c.formulaLiteral(n, ctx)
	}
	in := instruction{code: codeConstant, operand: c.constantOffsets[c.item] + n.constant}
	typ := Number
	switch n.op {
	case opText, opList:
		in.code, in.bank = codeConstantText, bankTexts
		typ = Text
	case opDate:
		typ = Date
	}
	return compiledValue{typ: typ, id: c.emitInstruction(ctx, in)}
}

// immediate emits a number that is part of the program, and returns its register.
func (c *compiler) immediate(number float64, ctx evalContext) int32 {
	return c.emitInstruction(ctx, instruction{code: codeImmediate, number: number})
}

// compileOperand compiles a node that must have the type want.
func (c *compiler) compileOperand(n *node, ctx evalContext, want Type) (compiledValue, error) {
	if n.op == opMissing {
		return c.missingValue(want, ctx), nil
	}
	if want == Condition && n.isConditionFormula() {
		return c.conditionFormula(n, ctx)
	}
	v, err := c.compileNode(n, ctx)
	if err == nil && v.typ != want {
		err = c.fail(n, ErrType, "found %s, expected %s%s", v.typ, want, dateHint(want, v.typ, n))
	}
	return v, err
}

// emitIsMissing emits the condition that a value is missing.
func (c *compiler) emitIsMissing(v compiledValue, ctx evalContext) int32 {
	op := codeMissing
	switch v.typ {
	case Text:
		op = codeMissingText
	case Set:
		op = codeMissingSet
	case Condition:
		op = codeMissingTruth
	}
	return c.emit(ctx, op, Condition, v.id)
}

// emitSelect emits an instruction that takes its value from the register ifTrue where the condition
// is true, and from the register otherwise where it is false or unknown. Either register may be
// missingRegister.
func (c *compiler) emitSelect(ctx evalContext, typ Type, condition, ifTrue, otherwise int32) int32 {
	op := codeSelect
	switch typ {
	case Text:
		op = codeSelectText
	case Set:
		op = codeSelectSet
	case Condition:
		op = codeSelectTruth
	}
	return c.emit(ctx, op, typ, condition, ifTrue, otherwise)
}

var arithmeticCodes = map[op]opcode{
	opNegate:   codeNegate,
	opAdd:      codeAdd,
	opSubtract: codeSubtract,
	opMultiply: codeMultiply,
	opDivide:   codeDivide,
	opPower:    codePower,
}

// compileArithmetic compiles a negation or a binary operator on numbers.
func (c *compiler) compileArithmetic(n *node, ctx evalContext) (compiledValue, error) {
	v := compiledValue{typ: Number}
	var registers []int32
	for _, arg := range n.args {
		operand, err := c.compileOperand(arg, ctx, Number)
		if err != nil {
			return v, err
		}
		v.varies = v.varies || operand.varies
		registers = append(registers, operand.id)
	}
	v.id = c.emit(ctx, arithmeticCodes[n.op], Number, registers...)
	return v, nil
}

// compileLogic compiles "not", "and" and "or".
func (c *compiler) compileLogic(n *node, ctx evalContext) (compiledValue, error) {
	left, err := c.compileOperand(n.args[0], ctx, Condition)
	if err != nil {
		return compiledValue{typ: Condition, id: missingRegister, varies: left.varies}, err
	}
	if n.op == opNot {
		return compiledValue{typ: Condition, id: c.emit(ctx, codeNot, Condition, left.id), varies: left.varies}, nil
	}
	right, err := c.compileOperand(n.args[1], ctx, Condition)
	if err != nil {
		return compiledValue{}, err
	}
	v := compiledValue{typ: Condition, varies: left.varies || right.varies}
	// A diagnosis has only one subject, so a condition such as rank(pe) < 10 has a meaningless
	// value there, which must not decide the result. Outside a diagnosis, the operands stay as they
	// are.
	left.id = c.neutralizeOperand(n, n.args[0], left.id, ctx)
	right.id = c.neutralizeOperand(n, n.args[1], right.id, ctx)
	switch {
	case n.filter:
		// The left operand is the condition of a screen, and the right operand tests its columns
		// (filter.go). The result is the right operand where the left is true, and otherwise the
		// left. Filtered explains why this is not a plain "and".
		v.id = c.emitSelect(ctx, Condition, left.id, right.id, left.id)
	case n.op == opAnd:
		v.id = c.emit(ctx, codeAnd, Condition, left.id, right.id)
	default:
		v.id = c.emitOr(left.id, right.id, ctx)
	}
	return v, nil
}

// emitOr emits the condition "a or b".
func (c *compiler) emitOr(a, b int32, ctx evalContext) int32 {
	return c.emit(ctx, codeOr, Condition, a, b)
}

// compileSearch compiles the operators that search for a text in another text or in a set.
func (c *compiler) compileSearch(n *node, ctx evalContext) (compiledValue, error) {
	left, err := c.compileNode(n.args[0], ctx)
	if err != nil {
		return left, err
	}
	// The literal "missing" takes the type that the operator expects.
	if n.args[0].op == opMissing && n.op == opHas {
		left = c.missingValue(Set, ctx)
	} else if n.args[0].op == opMissing {
		left = c.missingValue(Text, ctx)
	}
	operator := n.op.Infix().Text
	codes := map[op]opcode{opContains: codeContains, opStartsWith: codeStartsWith, opEndsWith: codeEndsWith}
	if left.typ == Set {
		codes = map[op]opcode{opHas: codeHas, opContains: codeSetContains}
	}
	code, fitsType := codes[n.op]
	switch {
	case left.typ != Text && left.typ != Set:
		return left, c.fail(n.args[0], ErrType, "found %s, expected a text or a set of texts before %q", left.typ, operator)
	case !fitsType && left.typ == Set:
		return left, c.fail(n, ErrType, `found %q after a set, expected "has" or "contains"`, operator)
	case !fitsType:
		return left, c.fail(n, ErrType, `found "has" after a text, expected "=" or "contains"`)
	}
	right, err := c.compileOperand(n.args[1], ctx, Text)
	if err != nil {
		return left, err
	}
	return compiledValue{typ: Condition, varies: left.varies || right.varies,
		id: c.emit(ctx, code, Condition, left.id, right.id)}, nil
}

// compileComparison compiles the operators that compare values of one type, including "in" and
// "between".
func (c *compiler) compileComparison(n *node, ctx evalContext) (compiledValue, error) {
	left, err := c.compileFirstOperand(n.args, ctx)
	if err != nil {
		return left, err
	}
	// Comparing a set with a text, as in tag("sector") = "Energy", tests membership. The set must
	// be written as a name or a tag. Nodes compile formulas when they apply the log, so lifting
	// this rule would need a write level.
	testsEquality := n.op == opEqual || n.op == opUnequal || n.op == opIn
	testsMembership := testsEquality && (n.args[0].op == opTag || n.args[0].op == opName)
	// No other comparison of a set is allowed, and no comparison of a condition.
	if left.typ == Set && !testsMembership || left.typ == Condition {
		hint := `"has" or "contains" after it`
		if left.typ == Condition {
			hint = "a number, a text or a date: conditions are joined by and, or and not"
		}
		return left, c.fail(n.args[0], ErrType, "found %s, expected %s", left.typ, hint)
	}
	v := compiledValue{typ: Condition, varies: left.varies}
	if n.op == opIn && isLongList(n.args[1:]) {
		return c.compileInItems(left, n.args[1:], ctx)
	}
	// Compare the left operand with each of the others. "x between a and b" becomes
	// "x >= a and x <= b", and "x in (a, b)" becomes "x = a or x = b".
	for i, arg := range n.args[1:] {
		right, err := c.compileOperand(arg, ctx, left.typ.elementType())
		if err != nil {
			return v, err
		}
		v.varies = v.varies || right.varies
		comparison := c.emitComparison(n.op, i, left, right, ctx)
		switch {
		case i == 0:
			v.id = comparison
		case n.op == opBetween:
			v.id = c.emit(ctx, codeAnd, Condition, v.id, comparison)
		default:
			v.id = c.emitOr(v.id, comparison, ctx)
		}
	}
	return v, nil
}

// dateHint returns advice on how to write a date if a text literal was found where a date is
// expected.
func dateHint(want, found Type, n *node) string {
	if want == Date && found == Text && n.op == opText {
		return ": date(" + canonicalText(n) + ")"
	}
	return ""
}

// emitComparison emits one comparison of two values. For "between", i is 0 if right is the lower
// bound, and 1 if right is the upper bound.
func (c *compiler) emitComparison(op op, i int, left, right compiledValue, ctx evalContext) int32 {
	equal, atLeast := codeEqual, codeAtLeast
	switch left.typ {
	case Text:
		equal, atLeast = codeEqualText, codeAtLeastText
	case Set:
		equal = codeHas
	}
	if op == opBetween {
		op = opAtLeast
		if i == 1 {
			op = opAtMost
		}
	}
	a, b := left.id, right.id
	// Only ">=" and "=" have opcodes. The other comparisons swap the operands, negate the result,
	// or do both. For example, a > b becomes not (b >= a).
	if op == opAtMost || op == opGreater {
		a, b = b, a
	}
	code := atLeast
	if op == opEqual || op == opUnequal || op == opIn {
		code = equal
	}
	register := c.emit(ctx, code, Condition, a, b)
	if op == opUnequal || op == opLess || op == opGreater {
		register = c.emit(ctx, codeNot, Condition, register)
	}
	return register
}
