package expr

import (
	"slices"
	"unicode/utf8"

	"github.com/kamaitachi/kamaitachi/internal/base/syntax"
)

// Part is a part of an expression as an explanation shows it: an operator or function with what it
// is applied to, or a name, looked at from one report. Parts inside it follow it.
type Part struct {
	Item   int    // its expression
	Text   string // in canonical spelling
	Depth  int    // 0 = the whole expression
	Column int    // of the expression's text, in characters from 1
	// Table and Subject identify the series of the report at Position; "" is the query's subject.
	// SubjectOf also knows computed keys.
	Table   int
	Subject string

	op  op
	end int // the part behind the last one inside it
	// The results that Listed, Position and SubjectOf read, after those of the parts; 0 = none.
	exists, position, key int
}

// Explain is Compile of a program whose results are all parts of the items, literals left out. It
// lists at most so many, and leaves out what is inside further ones. Whether some steps are listed
// depends on the data; listed has that for the first of them, from ListedSteps of an earlier run.
func Explain(catalog Catalog, items []Item, most int, listed []bool) (*Program, []Part, error) {
	c, shown, err := begin(catalog, items)
	if err != nil {
		return nil, nil, err
	}
	e := explainer{compiler: c, most: most, listed: listed}
	for i := range shown {
		c.item = i
		if _, err := c.root(i, context{pass: c.last()}); err != nil { // checks what the item must be
			return nil, nil, err
		}
		if err := e.add(c.items[i].Tree.root, route{at: context{pass: c.last()}}, 0); err != nil {
			return nil, nil, err
		}
	}
	for _, v := range e.hidden {
		c.show(v, needBoth)
	}
	for i := range e.parts {
		for _, result := range []*int{&e.parts[i].exists, &e.parts[i].position, &e.parts[i].key} {
			if *result > 0 {
				*result += len(e.parts) - 1
			}
		}
	}
	return c.end(), e.parts, nil
}

// explainer lists the parts of expressions.
type explainer struct {
	*compiler
	parts  []Part
	hidden []value
	most   int
	listed []bool // of the next optional steps
}

// add adds a node as it is seen from a report, and what is inside it.
func (e *explainer) add(n *node, r route, depth int) error {
	if n.op <= opList || len(e.parts) == e.most {
		return nil
	}
	v, err := e.along(r, func(at context) (value, error) { return e.node(n, at) })
	if err != nil {
		return err
	}
	i := e.open(n, v, depth)
	if place, ok := e.reportOf(n); ok {
		e.locate(i, place, r)
	}
	err = e.inside(n, r, depth+1)
	e.parts[i].end = len(e.parts)
	return err
}

// open adds a part whose value is compiled, and returns its place.
func (e *explainer) open(n *node, v value, depth int) int {
	text := e.items[e.item].Tree.text
	w := writer{}
	w.node(n, syntax.PrecOr)
	e.show(v, needBoth)
	e.parts = append(e.parts, Part{Item: e.item, Text: string(w.dst), Depth: depth,
		Column: 1 + utf8.RuneCountInString(text[:min(int(n.pos), len(text))]), op: n.op, end: len(e.parts) + 1})
	return len(e.parts) - 1
}

// reportOf returns the place of the report that gives a name its value; ok is false where none
// does.
func (e *explainer) reportOf(n *node) (_ Place, ok bool) {
	if n.op != opName || e.named(n) >= 0 {
		return Place{}, false
	}
	if a, isAttribute := attributeOf(n.name); isAttribute && !n.quoted && n.table == "" {
		return Place{Table: e.ownOf(n).Slot}, a.OfReport()
	}
	place, _, err := e.indicator(n)
	return place, err == nil
}

// inside adds what is inside a node.
func (e *explainer) inside(n *node, r route, depth int) error {
	switch {
	case n.op == opFormula && slices.ContainsFunc(n.formula.Formula.Inputs().Tables, func(t int) bool { return t != e.own.Slot }):
		return nil // a user who may read the formula may have no access to its inputs
	case n.op == opCall && n.fn.Family == syntax.OfUniverse && r.at.steps.active:
		return nil // its arguments are those of another day's screen, and not of this step
	case n.op != opCall || n.fn.Family != syntax.OfPeriods:
		return e.arguments(n, r, depth, 0)
	case n.fn.id == fnSQ || n.fn.id == fnTTM:
		return e.quarters(n, r, depth)
	}
	return e.steps(n, r, depth)
}

// arguments adds the operands of a node. exists is their Part.exists.
func (e *explainer) arguments(n *node, r route, depth, exists int) error {
	for _, arg := range n.args {
		i := len(e.parts)
		if err := e.add(arg, r, depth); err != nil {
			return err
		}
		if i < len(e.parts) {
			e.parts[i].exists = exists
		}
	}
	return nil
}

// Blame calls mark for each part because of which the condition that is parts[i] is not true. truth
// says of which subjects a part is true or false.
func Blame(parts []Part, i int, truth func(part int) (yes, no bool), mark func(part int)) {
	blame(parts, i, true, truth, mark)
}

// blame is Blame of a condition that should be want.
func blame(parts []Part, i int, want bool, truth func(int) (yes, no bool), mark func(int)) {
	if yes, no := truth(i); want && yes || !want && no {
		return
	}
	p := &parts[i]
	if p.op != opAnd && p.op != opOr && p.op != opNot || p.end == i+1 {
		mark(i)
		return
	}
	for at := i + 1; at < p.end; at = parts[at].end {
		blame(parts, at, want != (p.op == opNot), truth, mark)
	}
}
