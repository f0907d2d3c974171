package expr

import (
	"errors"
	"slices"

	"github.com/kamaitachi/kamaitachi/internal/base/syntax"
)

// A diagnosis finds out why an expression is missing for one subject. It descends from the root to
// the innermost missing part, along the routes of an explanation. An explanation lists a few steps
// of each window in one program; a diagnosis runs a small program for each decision, so it can
// search a whole window and then enter only the step that matters.

// Lack is a way in which the data of a subject leaves an expression without a value.
type Lack uint8

// The kinds of Lack.
const (
	NoLack       Lack = iota // the expression or the nature of the subject explains the missing value
	NewestLacks              // the newest report lacks a value that earlier reports have
	Gap                      // an earlier report or its value is absent
	ShortHistory             // the history begins too late
)

// Cause is the result of a diagnosis. It shares no memory with the texts of the query.
type Cause struct {
	Lack    Lack
	Part    string // the innermost part that is missing
	Call    string // the function over time around Part; may be empty
	Other   string // the call to of() around Part; may be empty
	Day     int64  // of the report without Part, or the start of a short history; see Dated
	Dated   bool   // Day is set
	Remedy  Replacement
	Formula string // if set, the cause is in a table that only this formula names; only Lack is told
}

// Replacement is a change of an expression that gives a part a value for the diagnosed subject. The
// zero value means that only more data helps.
type Replacement struct {
	Old, New string
	Formula  string // whose definition has Old; "" = the query has it
}

// Diagnosis is the question why an item of a query is missing.
type Diagnosis struct {
	Catalog   Catalog
	Items     []Item // they must compile
	Item      int
	Constants []Constant
	Events    []Column // indicators that most reports lack by design
	Outside   []Column // formulas whose universe does not have the subject
}

// Suspects are the parts of an item in which a diagnosis can find a cause.
type Suspects struct {
	Indicators []Column // the stored ones, also those of formulas, but no Events
	// OverTime says that the item has a function over time. Without one, the only possible cause is
	// an indicator that the subject has had and that its current report lacks.
	OverTime bool
}

// Suspects returns the suspects of the item. They depend on neither the subject nor the constants.
func (d *Diagnosis) Suspects() (s Suspects, err error) {
	c, err := d.compiler()
	if err != nil {
		return s, universeError(err)
	}
	visited := map[int]bool{}
	var visit func(n *node, item int)
	visit = func(n *node, item int) {
		s.OverTime = s.OverTime || n.op == opCall && n.fn.Family == syntax.OfPeriods
		for _, arg := range n.args {
			visit(arg, item)
		}
		if c.item = item; n.op != opName {
			return
		}
		if i := c.named(n); i < 0 {
			s.Indicators = c.appendNames(s.Indicators, n)
		} else if !visited[i] {
			visited[i] = true
			visit(c.items[i].Tree.root, i)
		}
	}
	visit(c.items[d.Item].Tree.root, d.Item)
	s.Indicators = slices.DeleteFunc(s.Indicators, func(in Column) bool { return slices.Contains(d.Events, in) })
	return s, nil
}

func (d *Diagnosis) compiler() (*compiler, error) {
	c := newCompiler(d.Catalog, d.Items)
	c.solitary, c.outside = true, d.Outside
	c.deriving = true // parts that run once must not fill the cache of derived columns
	_, err := c.prepare()
	c.item = d.Item
	return c, err
}

// universeError drops the errors of compiling: the query has compiled, so a probe caused them.
func universeError(err error) error {
	if _, ok := errors.AsType[*Error](err); ok || errors.Is(err, ErrLimit) {
		return nil
	}
	return err
}

// Run diagnoses the only subject of a universe, for which the item is missing. It finds no cause in
// an expression that is too costly to examine. Errors are those of the universe.
func (d *Diagnosis) Run(u Universe) (Cause, error) {
	c, err := d.compiler()
	if err != nil {
		return Cause{}, universeError(err)
	}
	p := prober{explainer: explainer{compiler: c}, universe: u, constants: d.Constants, left: min(maxProbes, int(maxProbeCost/c.program.work))}
	f := causeFinder{prober: &p, events: d.Events, readable: []int{c.own.Slot}}
	for _, item := range d.Items {
		f.addReadable(item.Tree.root)
	}
	// If the subject's own values suffice for the item, an aggregate of the universe is missing.
	root := c.items[d.Item].Tree.root
	c.typical = c.measure(root).across && !f.lacks(root, route{})
	cause := f.cause(root, site{})
	if p.err != nil {
		return Cause{}, universeError(p.err)
	}
	return cause, nil
}

// causeFinder holds the rules of a diagnosis.
type causeFinder struct {
	*prober
	events []Column
	// readable are the tables that the query names. Its user may read these, but perhaps not the
	// other tables that their formulas read.
	readable []int
}

func (c *causeFinder) addReadable(n *node) {
	if table, ok := c.catalog.Table(n.table); ok {
		c.readable = appendNew(c.readable, table.Slot)
	}
	for _, arg := range n.args {
		c.addReadable(arg)
	}
}

// site is where a part stands in an expression, and at which report it is evaluated.
type site struct {
	route
	now     route  // to the same subject at the query's date
	past    bool   // the route leaves the newest report
	formula string // the innermost formula around the part whose table is readable
	private bool   // the part is in the definition of a formula whose table is not readable
}

// step returns the site of the step that a window picks.
func (s site) step(w *window, inner context, past bool) site {
	s.route, s.past = s.then(w, inner), s.past || past
	return s
}

// cause returns why a node is missing.
func (c *causeFinder) cause(n *node, s site) Cause {
	switch {
	case c.err != nil, n.op == opFormula && c.isOutside(n):
		return Cause{}
	case n.op == opName:
		return c.ofName(n, s)
	case n.op == opFormula:
		if s.private = s.private || !slices.Contains(c.readable, n.formula.table.Slot); !s.private {
			s.formula = spelled(&node{op: opName, table: n.table, name: n.name})
		}
	case n.op == opAnd, n.op == opOr, n.op == opCall && n.fn.Name == "coalesce":
		return c.ofAny(n.args, s)
	case n.op != opCall:
	case n.fn.Name == "if":
		return c.ofBranches(n, s)
	case n.fn.Family == syntax.OfPeriods:
		return c.concealed(c.overTime(n, s), n, s)
	}
	cause := c.ofAll(n.args, s)
	if cause.Remedy.New != "" && comparesPeriods(n) {
		return c.withLastValue(cause, n, s)
	}
	return cause
}

func (c *causeFinder) ofName(n *node, s site) Cause {
	if i := c.named(n); i >= 0 {
		defer func(item int) { c.item = item }(c.item)
		c.item = i
		return c.cause(c.items[i].Tree.root, s)
	}
	if isAttribute(n) || c.isAt(n) {
		return Cause{}
	}
	return c.concealed(c.ofIndicator(n, s), n, s)
}

// concealed removes the details of a cause in a node if the user may lack access to them. Details
// that the node itself has found come from its clock; its arguments have concealed their own.
func (c *causeFinder) concealed(cause Cause, n *node, s site) Cause {
	switch {
	case cause.Lack == NoLack:
		return Cause{}
	case cause.Formula != "":
		return Cause{Lack: cause.Lack, Formula: cause.Formula}
	case s.private || !slices.Contains(c.readable, c.clockOf(n).Slot):
		if s.formula == "" { // the query has a function over time of such a formula
			s.formula = spelled(n)
		}
		return Cause{Lack: cause.Lack, Formula: s.formula}
	}
	return cause
}

// ofAny returns the first cause among alternatives.
func (c *causeFinder) ofAny(args []*node, s site) Cause {
	for _, arg := range args {
		if c.lacks(arg, s.route) {
			if cause := c.cause(arg, s); cause.Lack != NoLack {
				return cause
			}
		}
	}
	return Cause{}
}

// ofAll returns the first cause among operands that are all needed. If an operand is missing
// without a cause, no remedy for another operand would help.
func (c *causeFinder) ofAll(args []*node, s site) (first Cause) {
	for _, arg := range args {
		if !c.lacks(arg, s.route) {
			continue
		}
		cause := c.cause(arg, s)
		if cause.Lack == NoLack {
			return cause
		}
		if first.Lack == NoLack {
			first = cause
		}
	}
	return first
}

// ofBranches diagnoses if. An unknown condition takes the second branch, but has not chosen it.
func (c *causeFinder) ofBranches(n *node, s site) Cause {
	switch condition := n.args[0]; {
	case c.lacks(condition, s.route):
		return c.ofAny([]*node{condition, n.args[2]}, s)
	case c.measure(condition).across: // one subject does not show which branch is taken
		return Cause{}
	case c.probe(s.route, c.bodyOf(condition)) == 1:
		return c.ofAny(n.args[1:2], s)
	}
	return c.ofAny(n.args[2:], s)
}

// Thresholds returns the constants of a condition whose values cannot change the diagnosis of a
// subject for which it is unknown. Applications vary these from request to request.
func (t *Tree) Thresholds() []int { return appendThresholds(nil, t.root, opMissing) }

// appendThresholds searches one chain of "and" or of "or"; chain is opMissing until it has begun.
// If such a chain is unknown, all its unknown comparisons count, whatever the others yield.
func appendThresholds(dst []int, n *node, chain op) []int {
	switch n.op {
	case opAnd, opOr:
		if !slices.ContainsFunc(n.args, isFixed) {
			if chain != opMissing && chain != n.op {
				return dst
			}
			chain = n.op
		}
		return appendThresholds(appendThresholds(dst, n.args[0], chain), n.args[1], chain)
	case opEqual, opUnequal, opLess, opAtMost, opGreater, opAtLeast, opBetween, opIsMissing, opIn, opHas, opContains, opStartsWith, opEndsWith:
		fixed := slices.DeleteFunc(slices.Clone(n.args), func(arg *node) bool { return !isFixed(arg) || arg.op == opMissing })
		if n.op != opIsMissing && (isFixed(n) || len(fixed) != len(n.args)-1 || (n.op == opBetween || n.op == opIn) && isFixed(n.args[0])) {
			return dst
		}
		for _, arg := range fixed {
			if arg.op == opNegate {
				arg = arg.args[0]
			}
			if arg.op == opNumber || arg.op == opText || arg.op == opDate || arg.op == opList {
				dst = append(dst, arg.constant)
			}
		}
	}
	return dst
}

// isFixed reports whether a node consists of literals, parameters and operators.
func isFixed(n *node) bool {
	return n.op != opName && n.op != opTag && n.op != opCall && !slices.ContainsFunc(n.args, func(arg *node) bool { return !isFixed(arg) })
}
