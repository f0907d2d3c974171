package expr

import (
	"strconv"
	"strings"

	"github.com/kamaitachi/kamaitachi/internal/base/lex"
	"github.com/kamaitachi/kamaitachi/internal/base/syntax"
	"github.com/kamaitachi/kamaitachi/internal/data/times"
)

// This file defines the Tree of a parsed expression, and writes a tree back as text. bind.go builds
// the tree from the output of the parser.
//
// The text is in canonical spelling, which has uniform spaces, quotes and numbers, and only the
// brackets that are needed. For example, (a+b)>5% is written as a + b > 0.05. Notices and
// explanations quote expressions in this spelling.

// op is the kind of a node.
type op = syntax.Op

const (
	opNumber     = syntax.OpNumber
	opText       = syntax.OpText
	opMissing    = syntax.OpMissing
	opDate       = syntax.OpDate
	opTruth      = syntax.OpTruth
	opList       = syntax.OpList
	opName       = syntax.OpName
	opTag        = syntax.OpTag
	opCall       = syntax.OpCall
	opFormula    = syntax.OpFormula
	opNegate     = syntax.OpNegate
	opNot        = syntax.OpNot
	opOr         = syntax.OpOr
	opAnd        = syntax.OpAnd
	opEqual      = syntax.OpEqual
	opUnequal    = syntax.OpUnequal
	opLess       = syntax.OpLess
	opAtMost     = syntax.OpAtMost
	opGreater    = syntax.OpGreater
	opAtLeast    = syntax.OpAtLeast
	opIn         = syntax.OpIn
	opBetween    = syntax.OpBetween
	opIsMissing  = syntax.OpIsMissing
	opHas        = syntax.OpHas
	opContains   = syntax.OpContains
	opStartsWith = syntax.OpStartsWith
	opEndsWith   = syntax.OpEndsWith
	opAdd        = syntax.OpAdd
	opSubtract   = syntax.OpSubtract
	opMultiply   = syntax.OpMultiply
	opDivide     = syntax.OpDivide
	opPower      = syntax.OpPower
)

// node is a syntax.Node that is bound to its function, parameter or formula. Which fields apply
// depends on op.
type node struct {
	op op
	// notAttribute is true if the name must not be looked up as an attribute. A name in backquotes
	// sets it, and is an indicator. A reference to a column by its position sets it too.
	notAttribute bool
	// filter marks a node that Filtered generates for the filters of a request, such as a range of
	// pe. On the name of the tested column, it lets a condition count as 1 or 0, and lets lower()
	// take a set. On the "and" that joins the filters to the query's condition, it makes the
	// filters count only where that condition is true.
	filter bool
	// pos is the byte offset of the node in the text.
	pos  int32
	args []*node

	// name holds a name, a tag kind, a text literal, or the literal subject in of().
	name string
	// table is the table that qualifies the name of an indicator, if there is any.
	table string
	// value holds a number or date literal.
	value float64

	// column is the position of the item that the name refers to, counted from the end, with 1 for
	// the last item. It is 0 if the name must be looked up. See ColumnRef.
	column int

	// fromParameter is the parameter that supplies a literal. It is nil for a literal in the text.
	fromParameter *parameter
	// constant is the index of a literal in Tree.constants.
	constant int

	// fn is the function of an opCall.
	fn *function
	// span is the span of a function over time or, for a name, the maximum age after "within".
	span Span
	// The field last is true for a window such as mean(x, last 1y), and for the function eom. Both
	// count from the day of the query instead of from step 0.
	last bool
	// The field every is the distance between the steps of a window, if the text gives it, as in
	// "every = 1q".
	every Span
	// count has two uses. For round, it is the number of decimals. For a window, it is the minimum
	// number of values, or 0 if the text gives no minimum.
	count int
	// ascending is the direction of rank.
	ascending bool
	// param is the numeric parameter of a function, such as the fraction of quantile (see
	// syntax.HasParam). For argmin and argmax, it is 1 if the call has "ties = first".
	param float64
	// A function of the universe stores its "by =" in one of two ways, which the method grouping
	// hides. If "by =" names an attribute or a tag, the field by holds that node (see GroupKey).
	by *node
	// keyed is true if "by =" is followed by any other expression. That expression is then the last
	// of args, and the field by is nil.
	keyed bool

	// formula is set for opFormula. args then holds the expanded tree, or is empty if the formula
	// has its own universe.
	formula *formulaUse
	// formulaTable is the table of the formula from which the node was copied. It is nil if the
	// node belongs to the query.
	formulaTable *Table
}

// operands returns the arguments of a call, without the expression after "by =".
func (n *node) operands() []*node { return n.args[:len(n.args)-int(bit(n.keyed))] }

// grouping returns the node after "by =", or nil.
func (n *node) grouping() *node {
	if n.keyed {
		return n.args[len(n.args)-1]
	}
	return n.by
}

// Constant is the value of a literal.
type Constant struct {
	// Number holds a number, or a date as days since 1970-01-01.
	Number float64
	Text   string
	// Bound is true if the value comes from a parameter.
	Bound bool
}

// Tree is a parsed expression. It is immutable.
type Tree struct {
	text string
	root *node
	// nodes is the number of nodes in the tree.
	nodes int
	// constants holds the literals in order of appearance.
	constants []Constant
}

// IndicatorTree returns an expression that consists of one indicator. The id or code may contain
// any characters.
func IndicatorTree(name string) *Tree {
	return &Tree{text: name, root: &node{op: opName, name: name, notAttribute: true}, nodes: 1}
}

// Text returns the source text of the expression.
func (t *Tree) Text() string { return t.text }

// IsName reports whether the expression is the name of an indicator, an attribute, a column or a
// kind of tag, and nothing else.
func (t *Tree) IsName() bool { return t.root.op == opName || t.root.op == opTag }

// Indicator returns the table and the name if the expression is a single name that is not an
// attribute. Otherwise name is empty.
func (t *Tree) Indicator() (table, name string) {
	if t.root.op != opName || isAttribute(t.root) {
		return "", ""
	}
	return t.root.table, t.root.name
}

// IsWithin reports whether the expression is a single name with "within", which excludes older
// values.
func (t *Tree) IsWithin() bool { return t.root.op == opName && t.root.span.N > 0 }

// String returns the tree in its canonical spelling, which parses to the same tree.
func (t *Tree) String() string {
	var w treeWriter
	w.node(t.root, syntax.PrecOr)
	return string(w.dst)
}

// precedenceOf returns how tightly a node binds in its spelling.
func precedenceOf(n *node) int {
	switch n.op {
	case opNot:
		// These three comparisons spell their negation inside, as in "x not in (1, 2)", and then
		// bind as tightly as any comparison.
		if inner := n.args[0].op; inner != opIn && inner != opBetween && inner != opIsMissing {
			return syntax.PrecNot
		}
		return syntax.PrecCompare
	case opIn, opBetween, opIsMissing:
		return syntax.PrecCompare
	case opNegate:
		return syntax.PrecNegate
	}
	if b := n.op.Infix(); b.Text != "" {
		return b.Prec
	}
	return syntax.PrecValue
}

// treeWriter writes a tree in canonical spelling.
type treeWriter struct{ dst []byte }

func (t *treeWriter) add(s string) { t.dst = append(t.dst, s...) }

// quote adds a text or a name in quotation marks, and doubles any such mark inside it.
func (t *treeWriter) quote(s, mark string) {
	t.add(mark)
	t.add(strings.ReplaceAll(s, mark, mark+mark))
	t.add(mark)
}

// name adds a name, in backquotes where it needs them.
func (t *treeWriter) name(s string, quoted bool) {
	if quoted || lex.NameLength(s) < len(s) || lex.IsReserved(s) {
		t.quote(s, "`")
		return
	}
	t.add(s)
}

// node writes a node. It adds brackets if the node binds less tightly than prec, the precedence of
// its surroundings.
func (t *treeWriter) node(n *node, prec int) {
	if precedenceOf(n) < prec {
		t.add("(")
		defer t.add(")")
	}
	if n.fromParameter != nil {
		t.add("$" + n.fromParameter.name)
		return
	}
	switch n.op {
	case opNumber, opText, opDate:
		t.literal(n)
	case opMissing:
		t.add("missing")
	case opName, opFormula:
		if n.table != "" {
			t.name(n.table, false)
			t.add(".")
		}
		// A reference by position also has notAttribute, but was not written in backquotes.
		backquoted := n.notAttribute && n.column == 0
		t.name(n.name, backquoted)
		if n.span.N > 0 {
			t.add(" within " + n.span.String())
		}
	case opTag:
		t.add("tag(")
		t.quote(n.name, `"`)
		t.add(")")
	case opCall:
		t.call(n)
	case opNegate:
		t.add("-")
		t.node(n.args[0], syntax.PrecNegate)
	case opNot:
		if inner := n.args[0]; inner.op == opIn || inner.op == opBetween || inner.op == opIsMissing {
			const negated = true
			t.condition(inner, negated)
			return
		}
		t.add("not ")
		t.node(n.args[0], syntax.PrecNot)
	case opIn, opBetween, opIsMissing:
		const negated = false
		t.condition(n, negated)
	default:
		// Left and Right are the precedences that the operands need to do without brackets.
		infix := n.op.Infix()
		t.node(n.args[0], infix.Left)
		t.add(" " + infix.Text + " ")
		t.node(n.args[1], infix.Right)
	}
}

// literal adds a number, a text or a date.
func (t *treeWriter) literal(n *node) {
	switch n.op {
	case opNumber:
		t.dst = strconv.AppendFloat(t.dst, n.value, 'g', -1, 64)
	case opText:
		t.quote(n.name, `"`)
	default:
		t.add(`date("`)
		t.dst = times.Append(t.dst, int64(n.value)*secondsPerDay)
		t.add(`")`)
	}
}

// condition writes an "in", "between" or "is missing" comparison. If negated is true, it writes
// "not in", "not between" or "is not missing".
func (t *treeWriter) condition(n *node, negated bool) {
	t.node(n.args[0], syntax.PrecAdd)
	if n.op == opIsMissing {
		t.add(" is ")
	} else {
		t.add(" ")
	}
	if negated {
		t.add("not ")
	}
	switch n.op {
	case opIsMissing:
		t.add("missing")
	case opBetween:
		t.add("between ")
		t.node(n.args[1], syntax.PrecAdd)
		t.add(" and ")
		t.node(n.args[2], syntax.PrecAdd)
	default:
		if n.args[1].op == opList {
			// An opList always comes from a parameter. A written list has one argument for each
			// item.
			t.add("in $" + n.args[1].fromParameter.name)
			return
		}
		t.add("in (")
		for i, arg := range n.args[1:] {
			if i > 0 {
				t.add(", ")
			}
			t.node(arg, syntax.PrecAdd)
		}
		t.add(")")
	}
}

// call adds a function with its arguments.
func (t *treeWriter) call(n *node) {
	t.add(n.fn.Name + "(")
	// The literal subject of of() is not among the arguments, so write it first.
	if n.fn.id == fnOf && n.computedKey() == nil {
		t.quote(n.name, `"`)
		t.add(", ")
	}
	for i, arg := range n.operands() {
		if i > 0 {
			t.add(", ")
		}
		if i == 1 && n.fn.Weighted {
			t.add("weight = ")
		}
		t.node(arg, syntax.PrecOr)
	}
	if syntax.HasParam(n.fn.Name) {
		t.dst = strconv.AppendFloat(append(t.dst, ", "...), n.param, 'g', -1, 64)
	}
	if n.last && n.fn.Window {
		t.add(", last " + n.span.String())
	} else if n.span.N > 0 {
		t.add(", " + n.span.String())
	}
	if n.count != 0 {
		t.add(", " + strconv.Itoa(n.count))
	}
	if n.every.N > 0 {
		t.add(", every = " + n.every.String())
	}
	if n.ascending {
		t.add(", asc")
	}
	if n.fn.Ties && n.param != 0 {
		t.add(", ties = first")
	}
	if by := n.grouping(); by != nil {
		if len(n.operands()) > 0 {
			t.add(", ")
		}
		t.add("by = ")
		t.node(by, syntax.PrecOr)
	}
	t.add(")")
}
