package expr

import (
	"iter"

	"github.com/kamaitachi/kamaitachi/internal/base/suggest"
	"github.com/kamaitachi/kamaitachi/internal/base/syntax"
)

func (c *compiler) like(name string, names iter.Seq[string]) string { return suggest.Hint(name, names) }

// call compiles a function.
func (c *compiler) call(n *node, at context) (value, error) {
	switch n.fn.Family {
	case syntax.OfPeriods:
		v, err := c.derive(n, at)
		if err == nil && n.last && n.count == 0 && (n.fn.id == fnSum || n.fn.id == fnCount) { // nothing was paid
			v.id = c.choose(at, Number, c.missing(v, at), c.immediate(0, at), v.id)
		}
		if err == nil && n.fn.id == fnCross {
			v.typ, v.id = Condition, c.emit(at, codeEqual, Condition, v.id, c.immediate(1, at))
		}
		return v, err
	case syntax.OfUniverse:
		if c.solitary {
			return c.standIn(n, at)
		}
		if at.steps.active {
			return c.section(n, at)
		}
		return c.acrossUniverse(n, at)
	}
	if n.fn.scalar != nil {
		return c.ofNumber(n, at, instruction{code: codeScalar, text: n.fn.Name, fn: n.fn})
	}
	return n.fn.compile(c, n, at)
}

// unary returns the compiler of a function of one number that has an instruction of its own.
func unary(code opcode) func(*compiler, *node, context) (value, error) {
	return func(c *compiler, n *node, at context) (value, error) {
		return c.ofNumber(n, at, instruction{code: code, operand: n.count})
	}
}

func (c *compiler) ofNumber(n *node, at context, in instruction) (value, error) {
	v, err := c.operand(n.args[0], at, Number)
	if err == nil {
		in.args = []int32{v.id}
		v.id = c.add(at, in)
	}
	return v, err
}

func (c *compiler) conditional(n *node, at context) (value, error) {
	condition, err := c.operand(n.args[0], at, Condition)
	if err != nil {
		return condition, err
	}
	yes, err := c.alike(n.args[1:], at)
	if err != nil {
		return yes, err
	}
	no, err := c.operand(n.args[2], at, yes.typ)
	if err != nil {
		return no, err
	}
	return value{typ: yes.typ, varies: condition.varies || yes.varies || no.varies,
		id: c.choose(at, yes.typ, condition.id, yes.id, no.id)}, nil
}

func (c *compiler) coalesce(n *node, at context) (value, error) {
	v, err := c.alike(n.args, at)
	if err != nil {
		return v, err
	}
	for _, arg := range n.args[1:] {
		next, err := c.operand(arg, at, v.typ)
		if err != nil {
			return v, err
		}
		v.id = c.choose(at, v.typ, c.missing(v, at), next.id, v.id)
		v.varies = v.varies || next.varies
	}
	return v, nil
}

func (c *compiler) extreme(n *node, at context) (value, error) {
	if n.fn.id == fnMin {
		return c.fold(n, at, codeMin)
	}
	return c.fold(n, at, codeMax)
}

func (c *compiler) clip(n *node, at context) (value, error) { return c.fold(n, at, codeMax, codeMin) }

// fold combines the arguments of a call from the left, with the operations in turn.
func (c *compiler) fold(n *node, at context, codes ...opcode) (value, error) {
	v := value{typ: Number, id: -1}
	for i, arg := range n.args {
		next, err := c.operand(arg, at, Number)
		if err != nil {
			return v, err
		}
		v.varies = v.varies || next.varies
		if v.id < 0 {
			v.id = next.id
		} else {
			v.id = c.emit(at, codes[(i-1)%len(codes)], Number, v.id, next.id)
		}
	}
	return v, nil
}
