package expr

import "slices"

// atName is the date of the query, unless an indicator or a column has that name.
const atName = "at"

// isAt reports whether a name is the date of the query.
func (c *compiler) isAt(n *node) bool {
	if n.op != opName || n.name != atName || n.quoted || n.table != "" || c.named(n) >= 0 {
		return false
	}
	_, isIndicator := c.catalog.Indicator(c.ownOf(n).Slot, atName)
	return !isIndicator
}

// queryDate compiles at. The Source supplies it, so that one program serves all dates.
func (c *compiler) queryDate(at context) value {
	return value{typ: Date, id: c.add(at, instruction{code: codeValue, operand: int(At)})}
}

// nothing compiles the literal missing as a value of a type.
func (c *compiler) nothing(typ Type, at context) value {
	id := c.immediate(missing, at)
	if bankOf(typ) != bankNumbers {
		id = c.choose(at, typ, c.emit(at, codeMissing, Condition, id), -1, -1)
	}
	return value{typ: typ, id: id}
}

// alike compiles the first of some nodes that must have one type. If that is the literal missing,
// it takes the type of the first one that is not.
func (c *compiler) alike(nodes []*node, at context) (value, error) {
	typed := slices.IndexFunc(nodes, func(n *node) bool { return n.op != opMissing })
	if typed <= 0 {
		return c.node(nodes[0], at)
	}
	typ, err := c.typeOf(nodes[typed], at)
	return c.nothing(typ, at), err
}

// typeOf returns the type of a node that the caller is going to compile. It compiles the node only
// the first time, or nested calls would take exponential time.
func (c *compiler) typeOf(n *node, at context) (Type, error) {
	if typ, ok := c.typesOf[n]; ok {
		return typ, nil
	}
	v, err := c.node(n, at)
	if c.typesOf == nil {
		c.typesOf = map[*node]Type{}
	}
	c.typesOf[n] = v.typ
	return v.typ, err
}

// score compiles the number of true conditions, which is missing if one is unknown.
func (c *compiler) score(n *node, at context) (value, error) {
	v := value{typ: Number, id: -1}
	for _, arg := range n.args {
		of, err := c.operand(arg, at, Condition)
		if err != nil {
			return v, err
		}
		v.varies = v.varies || of.varies
		point := c.oneOrZero(of.id, at)
		if v.id >= 0 {
			point = c.emit(at, codeAdd, Number, v.id, point)
		}
		v.id = point
	}
	return v, nil
}

// oneOrZero emits a condition as a number, which is missing where the condition is unknown.
func (c *compiler) oneOrZero(condition int32, at context) int32 {
	one, zero := c.immediate(1, at), c.immediate(0, at)
	return c.choose(at, Number, condition, one, c.choose(at, Number, c.emit(at, codeNot, Condition, condition), zero, -1))
}

// days compiles the number of days from one date to another.
func (c *compiler) days(n *node, at context) (value, error) {
	from, err := c.operand(n.args[0], at, Date)
	if err != nil {
		return from, err
	}
	to, err := c.operand(n.args[1], at, Date)
	if err != nil {
		return to, err
	}
	return value{typ: Number, varies: from.varies || to.varies,
		id: c.emit(at, codeSubtract, Number, to.id, from.id)}, nil
}

// lower compiles a text in lower case. In a filter it may also be a set.
func (c *compiler) lower(n *node, at context) (value, error) {
	want := Text
	if n.args[0].filter {
		if typ, err := c.typeOf(n.args[0], at); err == nil && typ == Set {
			want = Set
		}
	}
	v, err := c.operand(n.args[0], at, want)
	if err == nil {
		v.id = c.emit(at, codeLower, want, v.id)
	}
	return v, err
}
