package expr

import "slices"

// This file compiles two special values, the date of the query ("at") and the literal "missing",
// and the functions score, days and lower. The literal "missing" has no type of its own. It takes
// the type that its surroundings expect, so that it is a text in if(pe > 0, missing, name).

// atName is the name for the date of the query. An indicator or a column with the same name takes
// precedence.
const atName = "at"

// isQueryDate reports whether a node refers to the date of the query.
func (c *compiler) isQueryDate(n *node) bool {
	if n.op != opName || n.name != atName || n.notAttribute || n.table != "" || c.namedItem(n) >= 0 {
		return false
	}
	_, isIndicator := c.catalog.Indicator(c.ownTableAt(n).Slot, atName)
	return !isIndicator
}

// queryDate compiles the name "at". The Source supplies the date, so that one program serves all
// dates.
func (c *compiler) queryDate(ctx evalContext) compiledValue {
	return compiledValue{typ: Date, id: c.emitInstruction(ctx, instruction{code: codeValue, operand: int(At)})}
}

// missingValue compiles the literal "missing" as a value of the given type.
func (c *compiler) missingValue(typ Type, ctx evalContext) compiledValue {
	id := c.immediate(missing, ctx)
	if bankOf(typ) != bankNumbers {
		// The other types have no immediate for a missing value. A select between two missing
		// branches produces that value, whatever its condition is.
		id = c.emitSelect(ctx, typ, c.emit(ctx, codeMissing, Condition, id), missingRegister, missingRegister)
	}
	return compiledValue{typ: typ, id: id}
}

// compileFirstOperand compiles the first of several nodes that must have the same type. If the
// first node is the literal "missing", it takes its type from the first node that is not.
func (c *compiler) compileFirstOperand(nodes []*node, ctx evalContext) (compiledValue, error) {
	firstTyped := slices.IndexFunc(nodes, func(n *node) bool { return n.op != opMissing })
	if firstTyped <= 0 {
		// Either the first node has a type, or all nodes are "missing" and count as numbers.
		return c.compileNode(nodes[0], ctx)
	}
	typ, err := c.typeOf(nodes[firstTyped], ctx)
	return c.missingValue(typ, ctx), err
}

// typeOf returns the type of a node that the caller will compile later. It finds the type by
// compiling the node, and memoizes the result, because nested calls would otherwise take
// exponential time.
func (c *compiler) typeOf(n *node, ctx evalContext) (Type, error) {
	if typ, ok := c.typesOf[n]; ok {
		return typ, nil
	}
	v, err := c.compileNode(n, ctx)
	if c.typesOf == nil {
		c.typesOf = map[*node]Type{}
	}
	c.typesOf[n] = v.typ
	return v.typ, err
}

// compileScore compiles score, which counts its true conditions. The result is missing if any
// condition is unknown.
func (c *compiler) compileScore(n *node, ctx evalContext) (compiledValue, error) {
	v := compiledValue{typ: Number}
	for i, arg := range n.args {
		operand, err := c.compileOperand(arg, ctx, Condition)
		if err != nil {
			return v, err
		}
		v.varies = v.varies || operand.varies
		point := c.oneOrZero(operand.id, ctx)
		if i == 0 {
			v.id = point
		} else {
			v.id = c.emit(ctx, codeAdd, Number, v.id, point)
		}
	}
	return v, nil
}

// oneOrZero emits a condition as a number, which is missing where the condition is unknown.
func (c *compiler) oneOrZero(condition int32, ctx evalContext) int32 {
	one, zero := c.immediate(1, ctx), c.immediate(0, ctx)
	zeroIfFalse := c.emitSelect(ctx, Number, c.emit(ctx, codeNot, Condition, condition), zero, missingRegister)
	return c.emitSelect(ctx, Number, condition, one, zeroIfFalse)
}

// compileDays compiles days(from, to), the number of days between two dates.
func (c *compiler) compileDays(n *node, ctx evalContext) (compiledValue, error) {
	from, err := c.compileOperand(n.args[0], ctx, Date)
	if err != nil {
		return from, err
	}
	to, err := c.compileOperand(n.args[1], ctx, Date)
	if err != nil {
		return to, err
	}
	return compiledValue{typ: Number, varies: from.varies || to.varies,
		id: c.emit(ctx, codeSubtract, Number, to.id, from.id)}, nil
}

// compileLower compiles lower(text). The argument may be a set only in the call that a
// SubstringFilter generates (filter.go).
func (c *compiler) compileLower(n *node, ctx evalContext) (compiledValue, error) {
	want := Text
	if n.args[0].filter {
		if typ, err := c.typeOf(n.args[0], ctx); err == nil && typ == Set {
			want = Set
		}
	}
	v, err := c.compileOperand(n.args[0], ctx, want)
	if err == nil {
		v.id = c.emit(ctx, codeLower, want, v.id)
	}
	return v, err
}
