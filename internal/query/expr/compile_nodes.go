package expr

import "strings"

// node compiles a node as it is seen from a report.
func (c *compiler) node(n *node, at context) (value, error) {
	switch n.op {
	case opNumber, opDate, opText:
		return c.literal(n, at), nil
	case opTruth:
		return value{typ: Condition, id: c.emit(at, codeEqual, Condition, c.literal(n, at).id, c.immediate(1, at))}, nil
	case opList:
		return value{}, c.fail(n, ErrType, "found a list, expected a single value; a list is allowed in x in $%s", n.bound.name)
	case opMissing:
		return c.nothing(Number, at), nil
	case opName:
		return c.name(n, at)
	case opFormula:
		return c.formula(n, at)
	case opTag:
		if err := c.checkTagKind(n); err != nil {
			return value{}, err
		}
		return value{typ: Set, varies: true, id: c.add(at, instruction{code: codeSet, bank: bankSets, text: strings.Clone(n.name)})}, nil
	case opCall:
		return c.call(n, at)
	case opNegate, opAdd, opSubtract, opMultiply, opDivide, opPower:
		return c.arithmetic(n, at)
	case opNot, opAnd, opOr:
		return c.logic(n, at)
	case opHas, opContains, opStartsWith, opEndsWith:
		return c.search(n, at)
	case opIn:
		if len(n.args) == 2 && n.args[1].op == opList {
			return c.inList(n, at)
		}
	case opIsMissing:
		if n.args[0].op == opList {
			return value{typ: Condition, id: c.missing(c.literal(n.args[0], at), at)}, nil
		}
		v, err := c.node(n.args[0], at)
		if err != nil {
			return v, err
		}
		return value{typ: Condition, varies: v.varies, id: c.missing(v, at)}, nil
	}
	return c.comparison(n, at)
}

func (c *compiler) literal(n *node, at context) value {
	if n.home != nil {
		return c.fixedLiteral(n, at)
	}
	in := instruction{code: codeConstant, operand: c.offsets[c.item] + n.constant}
	typ := Number
	switch n.op {
	case opText, opList:
		in.code, in.bank, typ = codeConstantText, bankTexts, Text
	case opDate:
		typ = Date
	}
	return value{typ: typ, id: c.add(at, in)}
}

// immediate returns a number that belongs to the program.
func (c *compiler) immediate(number float64, at context) int32 {
	return c.add(at, instruction{code: codeImmediate, number: number})
}

// operand compiles a node that must be of a type.
func (c *compiler) operand(n *node, at context, want Type) (value, error) {
	if n.op == opMissing {
		return c.nothing(want, at), nil
	}
	if want == Condition && n.isConditionFormula() {
		return c.conditionFormula(n, at)
	}
	v, err := c.node(n, at)
	if err == nil && v.typ != want {
		err = c.fail(n, ErrType, "found %s, expected %s%s", v.typ, want, dateHint(want, v.typ, n))
	}
	return v, err
}

// missing emits the condition that a value is missing.
func (c *compiler) missing(v value, at context) int32 {
	op := codeMissing
	switch v.typ {
	case Text:
		op = codeMissingText
	case Set:
		op = codeMissingSet
	case Condition:
		op = codeMissingTruth
	}
	return c.emit(at, op, Condition, v.id)
}

// choose emits what selects, where a condition is true, one value and else another; a negative
// register is missing.
func (c *compiler) choose(at context, typ Type, condition, yes, no int32) int32 {
	op := codeSelect
	switch typ {
	case Text:
		op = codeSelectText
	case Set:
		op = codeSelectSet
	case Condition:
		op = codeSelectTruth
	}
	return c.emit(at, op, typ, condition, yes, no)
}

var arithmeticCodes = map[op]opcode{opNegate: codeNegate, opAdd: codeAdd, opSubtract: codeSubtract, opMultiply: codeMultiply,
	opDivide: codeDivide, opPower: codePower}

func (c *compiler) arithmetic(n *node, at context) (value, error) {
	v := value{typ: Number}
	var ids []int32
	for _, arg := range n.args {
		of, err := c.operand(arg, at, Number)
		if err != nil {
			return v, err
		}
		v.varies = v.varies || of.varies
		ids = append(ids, of.id)
	}
	v.id = c.emit(at, arithmeticCodes[n.op], Number, ids...)
	return v, nil
}

func (c *compiler) logic(n *node, at context) (value, error) {
	left, err := c.operand(n.args[0], at, Condition)
	if err != nil || n.op == opNot {
		return value{typ: Condition, id: c.emitNot(left.id, at, err), varies: left.varies}, err
	}
	right, err := c.operand(n.args[1], at, Condition)
	if err != nil {
		return value{}, err
	}
	v := value{typ: Condition, varies: left.varies || right.varies}
	left.id, right.id = c.undecided(n, 0, left.id, at), c.undecided(n, 1, right.id, at)
	switch {
	case n.filter: // see Filtered
		v.id = c.choose(at, Condition, left.id, right.id, left.id)
	case n.op == opAnd:
		v.id = c.emit(at, codeAnd, Condition, left.id, right.id)
	default:
		v.id = c.or(left.id, right.id, at)
	}
	return v, nil
}

// emitNot emits the negation of a condition that was compiled without an error.
func (c *compiler) emitNot(id int32, at context, err error) int32 {
	if err != nil {
		return -1
	}
	return c.emit(at, codeNot, Condition, id)
}

func (c *compiler) or(a, b int32, at context) int32 { return c.emit(at, codeOr, Condition, a, b) }

// search compiles the operators that look for a text.
func (c *compiler) search(n *node, at context) (value, error) {
	left, err := c.node(n.args[0], at)
	if err != nil {
		return left, err
	}
	if n.args[0].op == opMissing && n.op == opHas {
		left = c.nothing(Set, at)
	} else if n.args[0].op == opMissing {
		left = c.nothing(Text, at)
	}
	name := n.op.Infix().Text
	codes := map[op]opcode{opContains: codeContains, opStartsWith: codeStartsWith, opEndsWith: codeEndsWith}
	if left.typ == Set {
		codes = map[op]opcode{opHas: codeHas, opContains: codeSetContains}
	}
	code, ok := codes[n.op]
	switch {
	case left.typ != Text && left.typ != Set:
		return left, c.fail(n.args[0], ErrType, "found %s, expected a text or a set of texts before %q", left.typ, name)
	case !ok && left.typ == Set:
		return left, c.fail(n, ErrType, `found %q after a set, expected "has" or "contains"`, name)
	case !ok:
		return left, c.fail(n, ErrType, `found "has" after a text, expected "=" or "contains"`)
	}
	right, err := c.operand(n.args[1], at, Text)
	if err != nil {
		return left, err
	}
	return value{typ: Condition, varies: left.varies || right.varies,
		id: c.emit(at, code, Condition, left.id, right.id)}, nil
}

// comparison compiles the operators that compare values of one type, in and between among them.
func (c *compiler) comparison(n *node, at context) (value, error) {
	left, err := c.alike(n.args, at)
	if err != nil {
		return left, err
	}
	// Only a set that is named, so that the parser knows the level of every such comparison.
	members := (n.op == opEqual || n.op == opUnequal || n.op == opIn) && (n.args[0].op == opTag || n.args[0].op == opName)
	if left.typ == Set && !members || left.typ == Condition {
		hint := `"has" or "contains" after it`
		if left.typ == Condition {
			hint = "a number, a text or a date: conditions are joined by and, or and not"
		}
		return left, c.fail(n.args[0], ErrType, "found %s, expected %s", left.typ, hint)
	}
	v := value{typ: Condition, id: -1, varies: left.varies}
	if n.op == opIn && isLongList(n.args[1:]) {
		return c.inItems(left, n.args[1:], at)
	}
	for i, arg := range n.args[1:] {
		right, err := c.operand(arg, at, left.typ.item())
		if err != nil {
			return v, err
		}
		v.varies = v.varies || right.varies
		id := c.compare(n.op, i, left, right, at)
		switch {
		case v.id < 0:
			v.id = id
		case n.op == opBetween:
			v.id = c.emit(at, codeAnd, Condition, v.id, id)
		default:
			v.id = c.or(v.id, id, at)
		}
	}
	return v, nil
}

// dateHint says how a date is written where a text was found in its place.
func dateHint(want, found Type, n *node) string {
	if want == Date && found == Text && n.op == opText {
		return ": date(" + spelled(n) + ")"
	}
	return ""
}

// compare emits one comparison of two values; of between, i is which bound the right one is.
func (c *compiler) compare(op op, i int, left, right value, at context) int32 {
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
	if op == opAtMost || op == opGreater { // a <= b is b >= a; a > b is not b >= a
		a, b = b, a
	}
	code := atLeast
	if op == opEqual || op == opUnequal || op == opIn {
		code = equal
	}
	id := c.emit(at, code, Condition, a, b)
	if op == opUnequal || op == opLess || op == opGreater {
		id = c.emit(at, codeNot, Condition, id)
	}
	return id
}
