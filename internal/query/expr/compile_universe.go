package expr

import "slices"

// aggregate is a function of the universe: what it reads in which pass, and how.
type aggregate struct {
	pass int
	// arg and second are its arguments among the kept registers of the pass; negative = none.
	// Without any, every subject counts.
	arg, second int32
	fn          *function
	param       float64 // node.param
	order       bool    // ascending
	by          GroupKey
	key         int32 // the kept register of "by = expression", which replaces by; negative = none
	textKey     bool
	// id is equal for equal functions of equal expressions, in all programs of one catalog; "" = an
	// expression of the pass has constants, which differ between runs.
	id     string
	inputs *Inputs // nil without an id
}

// acrossUniverse compiles a function of all subjects: its arguments for an earlier pass, and the
// reading of its result.
func (c *compiler) acrossUniverse(n *node, at context) (value, error) {
	a := aggregate{pass: c.measure(n).universe - 1, arg: -1, second: -1, key: -1, fn: n.fn, param: n.param, order: n.order, by: GroupKey{All: true}}
	v := value{typ: Number, varies: n.fn.perSubject || n.grouping() != nil}
	var err error
	for i, arg := range n.operands() {
		if *[]*int32{&a.arg, &a.second}[i], err = c.sampled(arg, &a); err != nil {
			return v, err
		}
	}
	if n.grouping() != nil && c.items[c.item].Grouped {
		return v, c.fail(n, ErrType, "found \"by\", which is not allowed here: functions already apply to the subjects of one group")
	}
	if n.by != nil {
		a.by, err = c.groupKey(n.by)
	} else if n.keyed {
		err = c.keyOf(n.grouping(), &a)
	}
	if err != nil {
		return v, err
	}
	i := slices.Index(c.program.aggregates, a) // an equal one is not computed twice
	if i < 0 {
		i, c.program.aggregates = len(c.program.aggregates), append(c.program.aggregates, a)
	}
	v.id = c.add(at, instruction{code: codeUniverse, operand: i})
	return v, nil
}

// sampled compiles an argument of a function of the universe, and returns its index among the kept
// registers of the function's pass.
func (c *compiler) sampled(n *node, a *aggregate) (int32, error) {
	inner := context{pass: a.pass}
	arg, err := c.node(n, inner)
	switch {
	case err != nil:
		return 0, err
	case a.fn.id == fnCount && arg.typ == Condition:
		return 0, c.fail(n, ErrType, "found a condition, expected a value to count; to count matches, use "+
			"sum(if(condition, 1, 0))")
	case a.fn.id == fnCount:
		arg.id = c.choose(inner, Number, c.missing(arg, inner), -1, c.immediate(1, inner))
	case arg.typ != Number:
		return 0, c.fail(n, ErrType, "found %s, expected a number", arg.typ)
	}
	return c.program.passes[a.pass].keep(arg.id), nil
}

// keyOf compiles the expression that groups an aggregate. A set stands for its first text.
func (c *compiler) keyOf(n *node, a *aggregate) error {
	inner := context{pass: a.pass}
	key, err := c.node(n, inner)
	if err != nil {
		return err
	}
	if key.typ == Set {
		key.typ, key.id = Text, c.emit(inner, codeLeast, Text, key.id)
	}
	a.key, a.textKey = c.program.passes[a.pass].keep(c.asNumber(key, inner)), key.typ == Text
	return nil
}

// keep returns the index of a register among the kept ones, to which it adds it.
func (c *code) keep(register int32) int32 {
	c.kept = appendNew(c.kept, register)
	return int32(slices.Index(c.kept, register))
}
