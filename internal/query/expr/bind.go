package expr

import (
	"cmp"
	"slices"

	"github.com/kamaitachi/kamaitachi/internal/base/syntax"
	"github.com/kamaitachi/kamaitachi/internal/data/times"
)

// Package syntax parses a text without knowing what its functions and parameters mean. Binding
// copies the resulting syntax tree into a Tree: each call gets its implementation, and each
// parameter gets its value. The values of all literals are also collected in Tree.constants,
// because a Program takes them as inputs of a run. Names are resolved later, by the compiler.

// MaxBytes limits the length of an expression.
const MaxBytes = syntax.MaxBytes

const secondsPerDay = 86_400

// Parse parses an expression that has no parameters. Errors are of type *Error.
func Parse(text string) (*Tree, error) { return Bind(text, nil) }

// Bind parses an expression and substitutes the values of its parameters. Errors are of type
// *Error.
func Bind(text string, params Params) (*Tree, error) {
	parsed, err := syntax.Parse(text, params.binder(text))
	if err != nil {
		return nil, err
	}
	return bindTree(text, parsed, params)
}

// bindTree converts a parsed text to a Tree. It binds calls to their implementations, and resolves
// parameters and dates.
func bindTree(text string, parsed syntax.Tree, params Params) (*Tree, error) {
	b := treeBuilder{
		tree:   &Tree{text: text, nodes: parsed.Nodes},
		params: params,
		free:   make([]nodeStorage, parsed.Nodes),
	}
	b.tree.root = b.bindNode(parsed.Root)
	if b.err != nil {
		return nil, b.err
	}
	return b.tree, nil
}

// treeBuilder converts syntax nodes to the nodes of a Tree.
type treeBuilder struct {
	tree   *Tree
	params Params
	// free is preallocated storage for the nodes that have not been built yet.
	free []nodeStorage
	// err is the first error that occurred.
	err error
}

// nodeStorage has room for the arguments of most nodes, so that a tree takes few allocations.
type nodeStorage struct {
	node node
	args [2]*node
}

// bindNode converts a syntax node and its descendants, and appends their literals to the constants
// of the tree.
func (t *treeBuilder) bindNode(parsed *syntax.Node) *node {
	storage := &t.free[0]
	t.free = t.free[1:]
	n := &storage.node
	*n = node{
		op:           parsed.Op,
		notAttribute: parsed.Quoted,
		pos:          parsed.Pos,
		name:         parsed.Name,
		table:        parsed.Table,
		value:        parsed.Value,
		span:         Span(parsed.Span),
		every:        Span(parsed.Every),
		count:        parsed.Count,
		ascending:    parsed.Order,
		param:        parsed.Param,
		keyed:        parsed.Keyed,
	}
	switch {
	case parsed.Bound != "":
		// The node is a parameter, and Bound is its name. The value decides the kind of literal.
		n.fromParameter = t.params.find(parsed.Bound)
		n.op = n.fromParameter.op
	case n.op == opDate:
		// The parser leaves the date as a text. Replace the text by the number of the day.
		day, err := dayOf(t.tree.text, int(n.pos), n.name)
		n.name, n.value = "", day
		t.err = cmp.Or(t.err, err)
	case n.op == opCall:
		n.fn = implementations[parsed.Fn]
		// The function eom (end of month) always counts from the day of the query, as a window such
		// as mean(x, last 1y) does.
		n.last = parsed.Last || n.fn.id == fnEOM
	}
	switch n.op {
	case opNumber, opDate, opText, opTruth, opList:
		n.constant = len(t.tree.constants)
		t.tree.constants = append(t.tree.constants, Constant{Number: n.value, Text: n.name, Bound: n.fromParameter != nil})
	}
	args := storage.args[:0]
	for _, arg := range parsed.Args {
		args = append(args, t.bindNode(arg))
	}
	n.args = slices.Clip(args)
	if parsed.By != nil {
		n.by = t.bindNode(parsed.By)
	}
	return n
}

// isLiteralOrParameter reports whether a node is a literal, including "missing", or the value of a
// parameter. These kinds come first in syntax.Op.
func (n *node) isLiteralOrParameter() bool { return n.op <= opList }

// dayOf parses a date and returns it as days since 1970-01-01. An error points at position pos of
// the expression text.
func dayOf(text string, pos int, date string) (float64, error) {
	span, err := times.Parse(date)
	if err != nil {
		return 0, syntax.ErrorAt(text, pos, ErrSyntax, "found date(%q): %v", date, err)
	}
	// A text such as "2023-12" also parses, but covers more than one day.
	if span.Upper()-span.Lower() != secondsPerDay-1 {
		return 0, syntax.ErrorAt(text, pos, ErrSyntax, `found date(%q), expected a single day such as date("2023-12-31")`, date)
	}
	return float64(floorDay(span.Lower())), nil
}

// floorDay returns the UTC day of a time, in days since 1970-01-01.
func floorDay(seconds int64) int64 {
	day := seconds / secondsPerDay
	if seconds%secondsPerDay < 0 {
		day--
	}
	return day
}
