package expr

import (
	"slices"
	"unicode/utf8"

	"github.com/kamaitachi/kamaitachi/internal/base/syntax"
)

// An explanation shows how an expression got its value for one subject, by listing the value of
// every part. For yoy(eps) > 10%, the parts are the comparison, yoy(eps), the current eps, and the
// eps of a year earlier.
//
// Explain compiles an ordinary program that has one result for each part. The program also has
// hidden results, which are not shown, but describe the parts: for example, from which report a
// value comes. explain_steps.go adds the parts inside functions over time.

// Part is one line of an explanation: a name, or an operator or function with its operands,
// evaluated at one report. Parts are listed in preorder, so the descendants of a part directly
// follow it.
type Part struct {
	// Item is the index of the item that contains the part.
	Item int
	// Text is the part in canonical spelling.
	Text string
	// Depth is the nesting depth. The whole expression has depth 0.
	Depth int
	// Column is the position in the text of the item, in characters from 1.
	Column int
	// Table and Subject identify the series of the report that Position returns. Subject is empty
	// for the query's own subject. Use SubjectOf to handle computed keys too.
	Table   int
	Subject string

	// op is the kind of the part's node.
	op op
	// end is the index of the first part after the descendants of this part.
	end int
	// These fields are indexes of hidden results, or 0 if the part has no such result:
	//
	//   - exists reports whether the part is shown (Listed).
	//   - position identifies its report (Position).
	//   - key is the computed key of its subject (SubjectOf).
	//
	// Hidden results follow the results of all parts, whose number is known only at the end. Until
	// then, the fields count the hidden results from 1.
	exists, position, key int
}

// Explain compiles a program that has one result for each part of the items, except for literals.
// It lists at most maxParts parts.
//
// Some steps of a window are optional: they are shown only if the subject has a report for them,
// which only a run can tell. An absent step would still count towards maxParts. To avoid that
// waste, the caller can run the program, and call Explain again with the result of ListedSteps as
// knownSteps. knownSteps[i] says whether to list optional step i.
func Explain(catalog Catalog, items []Item, maxParts int, knownSteps []bool) (*Program, []Part, error) {
	c, resultItems, err := prepareCompiler(catalog, items)
	if err != nil {
		return nil, nil, err
	}
	e := explainer{compiler: c, maxParts: maxParts, knownSteps: knownSteps}
	for i := range resultItems {
		c.item = i
		// Compiling the whole item checks that its type suits its role.
		if _, err := c.compileItem(i, evalContext{pass: c.lastPass()}); err != nil {
			return nil, nil, err
		}
		if err := e.addPart(c.items[i].Tree.root, route{ctx: evalContext{pass: c.lastPass()}}, 0); err != nil {
			return nil, nil, err
		}
	}
	for _, v := range e.hidden {
		c.addResult(v, needBoth)
	}
	// Convert the numbers of the hidden results, which count from 1, to indexes among all results.
	for i := range e.parts {
		for _, result := range []*int{&e.parts[i].exists, &e.parts[i].position, &e.parts[i].key} {
			if *result > 0 {
				*result += len(e.parts) - 1
			}
		}
	}
	return c.finish(), e.parts, nil
}

// explainer lists the parts of expressions.
type explainer struct {
	*compiler
	parts []Part
	// hidden holds the results that describe parts but are not parts themselves.
	hidden   []compiledValue
	maxParts int
	// knownSteps says, for each upcoming optional step, whether to list it. See Explain.
	knownSteps []bool
}

// addPart adds a node, evaluated at the end of a route, and then its descendants.
func (e *explainer) addPart(n *node, r route, depth int) error {
	if n.isLiteralOrParameter() || len(e.parts) == e.maxParts {
		return nil
	}
	v, err := e.compileAlong(r, func(ctx evalContext) (compiledValue, error) { return e.compileNode(n, ctx) })
	if err != nil {
		return err
	}
	if depth == 0 && e.items[e.item].Where {
		// The whole condition decides whether the subject passes, so it must equal the screen's.
		v = e.withoutOddSpans(n, v, r.ctx)
	}
	n = e.asSingleQuarter(n, r.ctx)
	i := e.openPart(n, v, depth)
	if place, ok := e.reportOf(n); ok {
		e.locate(i, place, r)
	}
	err = e.addChildren(n, r, depth+1)
	e.parts[i].end = len(e.parts)
	return err
}

// openPart appends a part whose value has been compiled, and returns the index of the part.
func (e *explainer) openPart(n *node, v compiledValue, depth int) int {
	text := e.items[e.item].Tree.text
	w := treeWriter{}
	w.node(n, syntax.PrecOr)
	e.addResult(v, needBoth)
	e.parts = append(e.parts, Part{
		Item:   e.item,
		Text:   string(w.dst),
		Depth:  depth,
		Column: 1 + utf8.RuneCountInString(text[:min(int(n.pos), len(text))]),
		op:     n.op,
		end:    len(e.parts) + 1,
	})
	return len(e.parts) - 1
}

// reportOf returns the place of the report from which a name takes its value. ok is false if the
// node does not read a report directly.
func (e *explainer) reportOf(n *node) (_ Place, ok bool) {
	if n.op != opName || e.namedItem(n) >= 0 {
		return Place{}, false
	}
	if a, isAttribute := attributeOf(n.name); isAttribute && !n.notAttribute && n.table == "" {
		return Place{Table: e.ownTableAt(n).Slot}, a.OfReport()
	}
	place, _, err := e.resolveIndicator(n)
	return place, err == nil
}

// addChildren adds the parts inside a node.
func (e *explainer) addChildren(n *node, r route, depth int) error {
	isOtherTable := func(slot int) bool { return slot != e.ownTable.Slot }
	switch {
	case n.op == opFormula && slices.ContainsFunc(n.formula.Formula.Inputs().Tables, isOtherTable):
		// A user who may read the formula may have no access to its inputs.
		return nil
	case n.op == opCall && n.fn.Family == syntax.OfUniverse && r.ctx.steps.active:
		// The arguments are evaluated in a Section, for the universe of the step's day.
		return nil
	case !n.callsOverTime():
		return e.addArguments(n, r, depth, alwaysListed)
	case n.callsSQOrTTM():
		return e.addQuarters(n, r, depth)
	}
	return e.addSteps(n, r, depth)
}

// alwaysListed is the value of Part.exists for a part that is shown whatever reports the subject
// has.
const alwaysListed = 0

// addArguments adds the operands of a node. They are listed only if the hidden result with the
// number existsResult has a value, or if that number is alwaysListed.
func (e *explainer) addArguments(n *node, r route, depth, existsResult int) error {
	for _, arg := range n.args {
		i := len(e.parts)
		if err := e.addPart(arg, r, depth); err != nil {
			return err
		}
		// addPart adds nothing for a literal, or if the limit has been reached.
		if i < len(e.parts) {
			e.parts[i].exists = existsResult
		}
	}
	return nil
}

// Blame calls the callback mark for each part that keeps the condition parts[i] from being true. It
// descends through "and", "or" and "not", and marks the conditions below them. The callback truth
// reports whether a part is true (yes), false (no) or unknown (neither) for the explained subject.
func Blame(parts []Part, i int, truth func(part int) (yes, no bool), mark func(part int)) {
	blame(parts, i, true, truth, mark)
}

// blame marks the parts that keep the condition parts[i] from having the wanted truth value.
func blame(parts []Part, i int, want bool, truth func(int) (yes, no bool), mark func(int)) {
	isTrue, isFalse := truth(i)
	if want && isTrue || !want && isFalse {
		return
	}
	p := &parts[i]
	isLogic := p.op == opAnd || p.op == opOr || p.op == opNot
	hasChildren := p.end != i+1
	if !isLogic || !hasChildren {
		mark(i)
		return
	}
	childWant := want
	if p.op == opNot {
		childWant = !want
	}
	for child := i + 1; child < p.end; child = parts[child].end {
		blame(parts, child, childWant, truth, mark)
	}
}
