package expr

import (
	"errors"
	"slices"

	"github.com/kamaitachi/kamaitachi/internal/base/syntax"
)

// A diagnosis finds out why an expression is missing for one subject. For close > mean(close,
// 200d), it may find that the history of close is too short, and propose a mean that accepts fewer
// values.
//
// The diagnosis descends from the root to the innermost missing part, or subexpression. On the way,
// it keeps a route (explain_steps.go), which leads from the subject's current report to the report
// at which the part is evaluated. For each decision, it compiles and runs a small program, called a
// probe (diagnose_probe.go). One probe can search a whole window, so the diagnosis needs to enter
// only the step that matters. diagnose_time.go has the rules for the nodes that read reports.
//
// A user may be allowed to read a formula, but not the tables from which it is computed. A table
// counts as readable only if the query names it, and a cause reveals no details of other tables.

// Lack classifies the absence of data that makes an expression missing for a subject.
type Lack uint8

// These are the kinds of Lack.
const (
	// NoLack means that no absent data is to blame. For example, the expression divides by zero, or
	// the subject has never reported the indicator.
	NoLack Lack = iota
	// NewestLacks means that the newest report lacks a value that earlier reports have.
	NewestLacks
	// Gap means that an earlier report or its value is absent.
	Gap
	// ShortHistory means that the history begins too late.
	ShortHistory
	// Overdue means that the current report in another table is too old to be read.
	Overdue
)

// Cause is the result of a diagnosis. It shares no memory with the texts of the query.
type Cause struct {
	Lack Lack
	// Part is the text of the innermost missing part.
	Part string
	// Call is the text of the function over time around Part, if there is any.
	Call string
	// Other is the text of the call to of() around Part, if Part is read from another subject.
	Other string
	// Day is the day of the report that lacks Part, or the first day of a short history. It is
	// valid only if Dated is true.
	Day   int64
	Dated bool
	// Remedy is an edit that would give the part a value.
	Remedy Replacement
	// Formula is set if the cause lies in a table that the query reads only through this formula.
	// The user may have no access to that table, so all other fields except Lack are then empty. If
	// a function over time gets its clock from such a formula, Formula is the text of that call.
	Formula string
}

// Replacement is an edit of an expression that gives the missing part a value for the diagnosed
// subject. The zero value means that only more data can help.
type Replacement struct {
	Old, New string
	// Formula is the formula whose definition contains Old. It is empty if the query itself
	// contains Old.
	Formula string
}

// Diagnosis asks why an item of a query is missing.
type Diagnosis struct {
	Catalog Catalog
	// Items must compile without errors.
	Items []Item
	// Item is the index of the item to diagnose.
	Item      int
	Constants []Constant
	// Events lists the indicators that most reports lack by design, such as a dividend in a table
	// of daily prices. Their absence is never a cause.
	Events []Column
	// Outside lists the formulas that are computed over a universe of their own, and whose universe
	// does not include the subject. They are missing without a cause.
	Outside []Column
}

// Suspects are the parts of an item in which a diagnosis can find a cause.
type Suspects struct {
	// Indicators lists the stored indicators that the item reads, including through formulas. It
	// omits Diagnosis.Events.
	Indicators []Column
	// OverTime is true if the item has a function over time. Otherwise the only possible causes are
	// an overdue report, and an indicator that earlier reports of the subject have and its current
	// report lacks.
	OverTime bool
}

// Suspects returns the suspects of the item. They depend on neither the subject nor the constants.
func (d *Diagnosis) Suspects() (s Suspects, err error) {
	c, err := d.compiler()
	if err != nil {
		return s, dropProbeError(err)
	}
	visited := map[int]bool{}
	var visit func(n *node, item int)
	visit = func(n *node, item int) {
		s.OverTime = s.OverTime || n.callsOverTime()
		for _, arg := range n.args {
			visit(arg, item)
		}
		// Visiting the arguments may have moved the compiler to another item.
		c.item = item
		if n.op != opName {
			return
		}
		referenced := c.namedItem(n)
		if referenced < 0 {
			s.Indicators = c.appendNames(s.Indicators, n)
		} else if !visited[referenced] {
			visited[referenced] = true
			visit(c.items[referenced].Tree.root, referenced)
		}
	}
	visit(c.items[d.Item].Tree.root, d.Item)
	s.Indicators = slices.DeleteFunc(s.Indicators, func(in Column) bool { return slices.Contains(d.Events, in) })
	return s, nil
}

// compiler returns a compiler that is set up to compile probes of the item.
func (d *Diagnosis) compiler() (*compiler, error) {
	c := newCompiler(d.Catalog, d.Items)
	c.diagnosing = true
	c.outside = d.Outside
	// Probes run only once, so they must not fill the cache of derived columns.
	c.noDerivedColumns = true
	_, err := c.prepare()
	c.item = d.Item
	return c, err
}

// dropProbeError returns nil for a compile error or ErrLimit, and otherwise err. The query itself
// has compiled, so only a probe can have caused such an error. The diagnosis then finds no cause,
// instead of failing the query.
func dropProbeError(err error) error {
	if _, ok := errors.AsType[*Error](err); ok || errors.Is(err, ErrLimit) {
		return nil
	}
	return err
}

// Run diagnoses the only subject of a universe. The item must be missing for that subject. Run
// finds no cause if the expression is too costly to examine. It returns only errors that come from
// the universe.
func (d *Diagnosis) Run(u Universe) (Cause, error) {
	c, err := d.compiler()
	if err != nil {
		return Cause{}, dropProbeError(err)
	}
	probes := min(maxProbes, int(maxProbeCost/c.program.unitCost))
	p := prober{explainer: explainer{compiler: c}, universe: u, constants: d.Constants, probesLeft: probes}
	f := causeFinder{prober: &p, events: d.Events, readable: []int{c.ownTable.Slot}}
	for _, item := range d.Items {
		f.addReadable(item.Tree.root)
	}
	// A probe sees only one subject, so it must guess whether a function such as median(pe) gets a
	// value from the other subjects (see standIn). The first guess is that it does. The item is
	// known to be missing, so if a probe finds a value with this guess, the guess is wrong. The
	// diagnosis then assumes that the other subjects lack the same data as this subject.
	root := c.items[d.Item].Tree.root
	c.othersLackSameData = c.measure(root).acrossUniverse && !f.isMissing(root, route{})
	cause := f.diagnose(root, partSite{})
	if p.err != nil {
		return Cause{}, dropProbeError(p.err)
	}
	return cause, nil
}

// causeFinder holds the rules of a diagnosis. It embeds a prober, which runs probes and holds err.
// The prober in turn embeds an explainer and its compiler, which holds the catalog, the items and
// the index of the current item.
type causeFinder struct {
	*prober
	// events is Diagnosis.Events.
	events []Column
	// readable holds the slots of the tables that the query names. The user may read these tables,
	// but may have no access to other tables that formulas read.
	readable []int
}

// addReadable records the tables that a node and its descendants name.
func (c *causeFinder) addReadable(n *node) {
	if table, ok := c.catalog.Table(n.table); ok {
		c.readable = appendNew(c.readable, table.Slot)
	}
	for _, arg := range n.args {
		c.addReadable(arg)
	}
}

// partSite describes where a part is in an expression, and at which report it is evaluated.
type partSite struct {
	// route leads to the report at which the part is evaluated.
	route
	// atQueryDate leads to the same subject as route does, but stays at the date of the query.
	atQueryDate route
	// past is true if the route leads to a report before the newest report.
	past bool
	// formula is the innermost enclosing formula whose table is readable.
	formula string
	// private is true if the part is in the definition of a formula whose table is not readable.
	private bool
}

// atStep returns the site of the one step that the window w reads. It is for a step that is not
// older than the report at p, so it does not change p.past.
func (p partSite) atStep(w *window, inner evalContext) partSite {
	p.route = p.then(w, inner)
	return p
}

// atEarlierStep is like atStep, for a step that is older than the report at p.
func (p partSite) atEarlierStep(w *window, inner evalContext) partSite {
	p.past = true
	return p.atStep(w, inner)
}

// diagnose returns the reason why a node is missing. Unless a case returns, the general rule below
// the switch applies: the node needs all of its arguments.
func (c *causeFinder) diagnose(n *node, s partSite) Cause {
	switch {
	case c.err != nil, n.op == opFormula && c.isOutside(n):
		return Cause{}
	case n.op == opName:
		return c.diagnoseName(n, s)
	case n.op == opFormula:
		// The only argument is the definition of the formula.
		s.private = s.private || !slices.Contains(c.readable, n.formula.table.Slot)
		if !s.private {
			s.formula = canonicalText(&node{op: opName, table: n.table, name: n.name})
		}
	case n.op == opAnd, n.op == opOr, n.op == opCall && n.fn.Name == "coalesce":
		return c.diagnoseAny(n.args, s)
	case n.op != opCall:
		// Any other operator needs all of its operands.
	case n.fn.Name == "if":
		return c.diagnoseIf(n, s)
	case n.fn.Family == syntax.OfPeriods:
		return c.conceal(c.diagnoseOverTime(n, s), n, s)
	}
	cause := c.diagnoseAll(n.args, s)
	if cause.Remedy.New != "" && comparesPeriods(n) {
		// A remedy for only one of the compared periods would distort the comparison.
		return c.withLastValue(cause, n, s)
	}
	return cause
}

// diagnoseName diagnoses the name of a column or an indicator. A missing attribute has no cause.
func (c *causeFinder) diagnoseName(n *node, s partSite) Cause {
	if i := c.namedItem(n); i >= 0 {
		defer func(item int) { c.item = item }(c.item)
		c.item = i
		return c.diagnose(c.items[i].Tree.root, s)
	}
	if isAttribute(n) || c.isQueryDate(n) {
		return Cause{}
	}
	return c.conceal(c.diagnoseIndicator(n, s), n, s)
}

// conceal removes the details from the cause of node n if the user may have no access to them, and
// names only the formula that hides them. Details that come from the arguments of n have already
// been checked, so the only table left to check is the clock of n.
func (c *causeFinder) conceal(cause Cause, n *node, s partSite) Cause {
	switch {
	case cause.Lack == NoLack:
		return Cause{}
	case cause.Formula != "":
		return Cause{Lack: cause.Lack, Formula: cause.Formula}
	case s.private || !slices.Contains(c.readable, c.clockOf(n).Slot):
		// Without an enclosing formula, n is a function over time that gets its unreadable clock
		// from a formula in its arguments. Name the whole call then.
		if s.formula == "" {
			s.formula = canonicalText(n)
		}
		return Cause{Lack: cause.Lack, Formula: s.formula}
	}
	return cause
}

// diagnoseAny diagnoses alternatives, such as the arguments of coalesce, where one value could be
// enough. It returns the cause of the first missing operand that has a cause.
func (c *causeFinder) diagnoseAny(args []*node, s partSite) Cause {
	for _, arg := range args {
		if c.isMissing(arg, s.route) {
			if cause := c.diagnose(arg, s); cause.Lack != NoLack {
				return cause
			}
		}
	}
	return Cause{}
}

// diagnoseAll returns the first cause among operands that are all needed. It returns no cause if
// any operand is missing without a cause, because no remedy for another operand would then help.
func (c *causeFinder) diagnoseAll(args []*node, s partSite) (first Cause) {
	for _, arg := range args {
		if !c.isMissing(arg, s.route) {
			continue
		}
		cause := c.diagnose(arg, s)
		if cause.Lack == NoLack {
			return cause
		}
		if first.Lack == NoLack {
			first = cause
		}
	}
	return first
}

// diagnoseIf diagnoses if(condition, a, b). An unknown condition selects b, so either the condition
// or b can then be the cause.
func (c *causeFinder) diagnoseIf(n *node, s partSite) Cause {
	condition, ifTrue, otherwise := n.args[0], n.args[1], n.args[2]
	switch {
	case c.isMissing(condition, s.route):
		return c.diagnoseAny([]*node{condition, otherwise}, s)
	case c.measure(condition).acrossUniverse:
		// A single subject does not show which branch is taken.
		return Cause{}
	case c.probe(s.route, c.compileFuncOf(condition)) == 1:
		// A probe returns a true condition as 1.
		return c.diagnoseAny([]*node{ifTrue}, s)
	}
	return c.diagnoseAny([]*node{otherwise}, s)
}

// Thresholds returns the indexes of the constants that cannot affect the diagnosis of a subject for
// which the condition is unknown. An example is the 30 in pe < 30: the comparison is unknown if pe
// is missing, whatever the bound is. Applications vary these constants between requests, so a
// cached diagnosis can ignore them.
func (t *Tree) Thresholds() []int { return appendThresholds(nil, t.root, noLogicChain) }

// noLogicChain is the chainOp of a node that is not inside any "and" or "or". Any op other than
// those two would serve.
const noLogicChain = opMissing

// appendThresholds appends the thresholds under a node. A chain is a series of operands that are
// all joined by "and", or all by "or". The parameter chainOp is the operator of the chain around n,
// or noLogicChain.
//
// If a chain is unknown, all of its unknown comparisons are to blame, whatever their thresholds
// are. That does not hold where the operators mix: in (a < 1 and b < 2) or c < 3, the threshold of
// a decides whether a missing b matters. The search therefore stops at a chain of the other
// operator.
func appendThresholds(dst []int, n *node, chainOp op) []int {
	switch n.op {
	case opAnd, opOr:
		// An operator with a constant operand, as in "$all or pe < 30", only switches its other
		// operand on or off, so it does not count as a chain.
		if !slices.ContainsFunc(n.args, isConstantExpr) {
			if chainOp != noLogicChain && chainOp != n.op {
				return dst
			}
			chainOp = n.op
		}
		return appendThresholds(appendThresholds(dst, n.args[0], chainOp), n.args[1], chainOp)
	case opEqual, opUnequal, opLess, opAtMost, opGreater, opAtLeast, opBetween, opIsMissing, opIn,
		opHas, opContains, opStartsWith, opEndsWith:
		// fixed holds the operands that are constant and have a value.
		fixed := slices.DeleteFunc(slices.Clone(n.args), func(arg *node) bool {
			return !isConstantExpr(arg) || arg.op == opMissing
		})
		// The constants are thresholds only if they cannot change whether the comparison is
		// unknown. That holds if exactly one operand is variable, with one exception: in "5 between
		// x and 9", the variable is not the tested value, and the constants can decide the result
		// without it. "is missing" is never unknown, so it needs no such check.
		oneVariable := !isConstantExpr(n) && len(fixed) == len(n.args)-1
		testsConstant := (n.op == opBetween || n.op == opIn) && isConstantExpr(n.args[0])
		constantsMayDecide := !oneVariable || testsConstant
		if n.op != opIsMissing && constantsMayDecide {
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

// isConstantExpr reports whether a node consists only of literals, parameters and operators.
func isConstantExpr(n *node) bool {
	if n.op == opName || n.op == opTag || n.op == opCall {
		return false
	}
	return !slices.ContainsFunc(n.args, func(arg *node) bool { return !isConstantExpr(arg) })
}
