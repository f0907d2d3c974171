package expr

import (
	"math"
	"slices"
	"sync"
)

// Limits of the diagnosis of one subject.
const (
	maxProbes    = 256
	maxProbeCost = 1 << 23 // in the unit of Program.Cost, if each probe ran the whole query
)

// prober evaluates parts of an expression for one subject. After an error all values are missing.
type prober struct {
	explainer
	universe  Universe
	constants []Constant
	left      int // probes
	err       error
}

// probe returns a value at the end of a route, as a number.
func (p *prober) probe(r route, compile body) float64 {
	if p.left--; p.left < 0 && p.err == nil {
		p.err = ErrLimit
	}
	if p.err != nil {
		return missing
	}
	p.program = &Program{passes: []*code{new(code)}}
	var v value
	if v, p.err = p.along(r, compile); p.err != nil {
		return missing
	}
	p.show(value{typ: Number, id: p.asNumber(v, context{})}, needBoth)
	m, result := NewMachine(p.end()), missing
	m.Begin(p.constants)
	p.err = m.Finish(p.universe, func(_ int, results *Results) error {
		for i := range results.Members.Rows {
			result = results.Numbers(0)[i]
		}
		return p.universe.Check()
	})
	return result
}

func (p *prober) has(r route, compile body) bool { return !math.IsNaN(p.probe(r, compile)) }

// lacks reports whether a node is missing at the end of a route.
func (p *prober) lacks(n *node, r route) bool {
	if n.op <= opList {
		return n.op == opMissing
	}
	return !p.has(r, p.bodyOf(n))
}

func (p *prober) bodyOf(n *node) body {
	return func(at context) (value, error) { return p.node(n, at) }
}

// one has a value at every step that has a report.
func (p *prober) one(at context) (value, error) {
	return value{typ: Number, id: p.immediate(1, at)}, nil
}

func (p *prober) dayIn(t Table) body {
	return func(at context) (value, error) { return p.attribute(ReportDate, t, at), nil }
}

// where returns a number that is missing unless all of needed have values.
func (p *prober) where(number body, needed ...body) body {
	return func(at context) (value, error) {
		v, err := number(at)
		for i := 0; err == nil && i < len(needed); i++ {
			var need value
			if need, err = needed[i](at); err == nil {
				v.id = p.choose(at, Number, p.missing(need, at), -1, v.id)
			}
		}
		return v, err
	}
}

// absence returns the condition that a value is missing.
func (p *prober) absence(of body) body {
	return func(at context) (value, error) {
		v, err := of(at)
		if err == nil {
			v.typ, v.id = Condition, p.missing(v, at)
		}
		return v, err
	}
}

// scan applies another function to the steps of a call, however few of them have a value.
func (p *prober) scan(call *node, r route, id functionID, arg body) float64 {
	return p.probe(r, func(at context) (value, error) {
		w, inner, err := p.plan(call, at)
		if err != nil {
			return value{}, err
		}
		w.fn, w.row, w.need, w.param, w.walk.Whole = id, probeFunctions()[id], 1, 0, false
		v, err := p.reduce(w, at, inner, arg)
		return value{typ: Number, id: v.id}, err
	})
}

// firstDay returns the day of the oldest report with a value, up to the end of a route, in the
// table through which a function of n would step.
func (p *prober) firstDay(n *node, r route, needed body) float64 {
	history := callAround(fnCumsum, n)
	return p.scan(history, r, fnMin, p.where(p.dayIn(p.clockOf(history)), needed))
}

func callAround(id functionID, n *node) *node {
	return &node{op: opCall, fn: probeFunctions()[id], args: []*node{n}, pos: n.pos, home: n.home}
}

// probeFunctions has the functions over time that a diagnosis applies.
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

// standIn compiles a function of the universe for a subject that is alone. The result is missing
// where the subject's own arguments make the function missing. Its value means nothing. If
// c.typical is set, missing arguments also make an aggregate such as median missing.
func (c *compiler) standIn(n *node, at context) (value, error) {
	v, needed := value{typ: Number, id: c.immediate(1, at)}, n.args
	if !n.fn.perSubject && (!c.typical || n.fn.id == fnCount) {
		needed = n.args[len(n.operands()):]
	}
	for _, arg := range needed {
		of, err := c.node(arg, at)
		if err != nil {
			return v, err
		}
		v.id = c.choose(at, Number, c.missing(of, at), -1, v.id)
	}
	return v, nil
}

// isOutside reports whether the diagnosed subject is outside the universe of a formula's node.
func (c *compiler) isOutside(n *node) bool {
	return slices.Contains(c.outside, Column{n.formula.table.Slot, n.formula.Column})
}

// undecided keeps a stand-in from deciding "and" or "or": wherever an operand that depends on the
// universe is known, it gets the value that leaves the result to the other operand.
func (c *compiler) undecided(n *node, operand int, id int32, at context) int32 {
	if !c.solitary || !c.measure(n.args[operand]).across {
		return id
	}
	neutral := c.or(id, c.emit(at, codeNot, Condition, id), at)
	if n.op == opOr {
		return c.emit(at, codeNot, Condition, neutral)
	}
	return neutral
}
