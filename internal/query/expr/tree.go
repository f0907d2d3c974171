package expr

import (
	"strconv"
	"strings"

	"github.com/kamaitachi/kamaitachi/internal/base/lex"
	"github.com/kamaitachi/kamaitachi/internal/base/syntax"
	"github.com/kamaitachi/kamaitachi/internal/data/times"
)

// op is what a node does.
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

// node is a syntax.Node that is bound to its function, parameter or formula.
type node struct {
	op     op
	quoted bool // an indicator for certain, unless column is set
	filter bool // a name that a filter tests, or the "and" between a condition and its filters
	pos    int32
	args   []*node

	name  string // of a name, a kind of tag, a text; the subject of of
	table string // of an indicator of another table
	value float64

	column int // of a name: ColumnRef.FromEnd; 0 = the name is looked up

	bound    *parameter // of a literal that is one
	constant int        // the number of a literal among those of the tree

	fn    *function
	span  Span    // of a period function, or the age of another table's report
	last  bool    // of a window or eom: it counts from the day of the query, not from step 0
	every Span    // of a window: its step
	count int     // of round: decimals; of a period function: how many values must exist, 0 = all
	order bool    // of rank: ascending
	param float64 // see syntax.HasParam; 1 for ties = first
	by    *node   // of a function of the universe: the GroupKey that groups it
	keyed bool    // or else: the last of args is the expression that groups it

	formula *formulaUse // of opFormula
	home    *Table      // of the formula from which the node was copied; nil = it is the query's
}

// operands returns the arguments of a call without the one after "by =".
func (n *node) operands() []*node { return n.args[:len(n.args)-int(bit(n.keyed))] }

// grouping returns what stands after "by =", or nil.
func (n *node) grouping() *node {
	if n.keyed {
		return n.args[len(n.args)-1]
	}
	return n.by
}

// Constant is the value of a literal.
type Constant struct {
	Number float64 // of a date: days since 1970-01-01
	Text   string
	Bound  bool // it is the value of a parameter
}

// Tree is a parsed expression. It is immutable.
type Tree struct {
	text      string
	root      *node
	nodes     int
	constants []Constant // in the order of the text
}

// IndicatorTree returns the expression that is an indicator, whatever characters its id or code
// has.
func IndicatorTree(name string) *Tree {
	return &Tree{text: name, root: &node{op: opName, name: name, quoted: true}, nodes: 1}
}

// Text returns what was parsed.
func (t *Tree) Text() string { return t.text }

// IsName reports whether the expression is the name of an indicator, an attribute, a column or a
// kind of tag, and nothing else.
func (t *Tree) IsName() bool { return t.root.op == opName || t.root.op == opTag }

// Indicator returns the name of which the expression consists, unless that is an attribute.
// Otherwise name is empty.
func (t *Tree) Indicator() (table, name string) {
	if t.root.op != opName || isAttribute(t.root) {
		return "", ""
	}
	return t.root.table, t.root.name
}

// IsWithin reports whether the expression is a name with within, which leaves out older values.
func (t *Tree) IsWithin() bool { return t.root.op == opName && t.root.span.N > 0 }

// String returns the tree in its canonical spelling, which parses to the same tree.
func (t *Tree) String() string {
	var w writer
	w.node(t.root, syntax.PrecOr)
	return string(w.dst)
}

// precedenceOf returns how tightly a node binds in its spelling.
func precedenceOf(n *node) int {
	switch n.op {
	case opNot:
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

// writer spells a tree.
type writer struct{ dst []byte }

func (w *writer) add(s string) { w.dst = append(w.dst, s...) }

// quote adds a text or a name in quotation marks.
func (w *writer) quote(s, mark string) {
	w.add(mark)
	w.add(strings.ReplaceAll(s, mark, mark+mark))
	w.add(mark)
}

// name adds a name, in backquotes where it needs them.
func (w *writer) name(s string, quoted bool) {
	if quoted || lex.NameLength(s) < len(s) || lex.IsReserved(s) {
		w.quote(s, "`")
		return
	}
	w.add(s)
}

// node adds a node, in brackets where what stands around it binds tighter than prec.
func (w *writer) node(n *node, prec int) {
	if precedenceOf(n) < prec {
		w.add("(")
		defer w.add(")")
	}
	if n.bound != nil {
		w.add("$" + n.bound.name)
		return
	}
	switch n.op {
	case opNumber, opText, opDate:
		w.literal(n)
	case opMissing:
		w.add("missing")
	case opName, opFormula:
		if n.table != "" {
			w.name(n.table, false)
			w.add(".")
		}
		w.name(n.name, n.quoted && n.column == 0)
		if n.span.N > 0 {
			w.add(" within " + n.span.String())
		}
	case opTag:
		w.add("tag(")
		w.quote(n.name, `"`)
		w.add(")")
	case opCall:
		w.call(n)
	case opNegate:
		w.add("-")
		w.node(n.args[0], syntax.PrecNegate)
	case opNot:
		if inner := n.args[0]; inner.op == opIn || inner.op == opBetween || inner.op == opIsMissing {
			w.condition(inner, true)
			return
		}
		w.add("not ")
		w.node(n.args[0], syntax.PrecNot)
	case opIn, opBetween, opIsMissing:
		w.condition(n, false)
	default:
		b := n.op.Infix()
		w.node(n.args[0], b.Left)
		w.add(" " + b.Text + " ")
		w.node(n.args[1], b.Right)
	}
}

func (w *writer) literal(n *node) {
	switch n.op {
	case opNumber:
		w.dst = strconv.AppendFloat(w.dst, n.value, 'g', -1, 64)
	case opText:
		w.quote(n.name, `"`)
	default:
		w.add(`date("`)
		w.dst = times.Append(w.dst, int64(n.value)*secondsPerDay)
		w.add(`")`)
	}
}

// condition adds a comparison that has a form of its own, or its negation.
func (w *writer) condition(n *node, not bool) {
	w.node(n.args[0], syntax.PrecAdd)
	if n.op == opIsMissing {
		w.add(" is ")
	} else {
		w.add(" ")
	}
	if not {
		w.add("not ")
	}
	switch n.op {
	case opIsMissing:
		w.add("missing")
	case opBetween:
		w.add("between ")
		w.node(n.args[1], syntax.PrecAdd)
		w.add(" and ")
		w.node(n.args[2], syntax.PrecAdd)
	default:
		if n.args[1].op == opList {
			w.add("in $" + n.args[1].bound.name)
			return
		}
		w.add("in (")
		for i, arg := range n.args[1:] {
			if i > 0 {
				w.add(", ")
			}
			w.node(arg, syntax.PrecAdd)
		}
		w.add(")")
	}
}

// call adds a function with its arguments.
func (w *writer) call(n *node) {
	w.add(n.fn.Name + "(")
	if n.fn.id == fnOf && n.key() == nil {
		w.quote(n.name, `"`)
		w.add(", ")
	}
	for i, arg := range n.operands() {
		if i > 0 {
			w.add(", ")
		}
		if i == 1 && n.fn.Weighted {
			w.add("weight = ")
		}
		w.node(arg, syntax.PrecOr)
	}
	if syntax.HasParam(n.fn.Name) {
		w.dst = strconv.AppendFloat(append(w.dst, ", "...), n.param, 'g', -1, 64)
	}
	if n.last && n.fn.Window {
		w.add(", last " + n.span.String())
	} else if n.span.N > 0 {
		w.add(", " + n.span.String())
	}
	if n.count != 0 {
		w.add(", " + strconv.Itoa(n.count))
	}
	if n.every.N > 0 {
		w.add(", every = " + n.every.String())
	}
	if n.order {
		w.add(", asc")
	}
	if n.fn.Ties && n.param != 0 {
		w.add(", ties = first")
	}
	if by := n.grouping(); by != nil {
		if len(n.operands()) > 0 {
			w.add(", ")
		}
		w.add("by = ")
		w.node(by, syntax.PrecOr)
	}
	w.add(")")
}
