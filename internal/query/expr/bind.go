package expr

import (
	"cmp"
	"slices"

	"github.com/kamaitachi/kamaitachi/internal/base/syntax"
	"github.com/kamaitachi/kamaitachi/internal/data/times"
)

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
	b := treeBuilder{tree: &Tree{text: text, nodes: parsed.Nodes}, params: params, free: make([]nodeStorage, parsed.Nodes)}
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
func (t *treeBuilder) bindNode(from *syntax.Node) *node {
	n, args := &t.free[0].node, t.free[0].args[:0]
	t.free = t.free[1:]
	*n = node{
		op:        from.Op,
		quoted:    from.Quoted,
		pos:       from.Pos,
		name:      from.Name,
		table:     from.Table,
		value:     from.Value,
		span:      Span(from.Span),
		every:     Span(from.Every),
		count:     from.Count,
		ascending: from.Order,
		param:     from.Param,
		keyed:     from.Keyed,
	}
	switch {
	case from.Bound != "":
		n.bound = t.params.find(from.Bound)
		n.op = n.bound.op
	case n.op == opDate:
		day, err := dayOf(t.tree.text, int(n.pos), n.name)
		n.name, n.value = "", day
		t.err = cmp.Or(t.err, err)
	case n.op == opCall:
		n.fn = implementations[from.Fn]
		n.last = from.Last || n.fn.id == fnEOM
	}
	switch n.op {
	case opNumber, opDate, opText, opTruth, opList:
		n.constant = len(t.tree.constants)
		t.tree.constants = append(t.tree.constants, Constant{Number: n.value, Text: n.name, Bound: n.bound != nil})
	}
	for _, arg := range from.Args {
		args = append(args, t.bindNode(arg))
	}
	n.args = slices.Clip(args)
	if from.By != nil {
		n.by = t.bindNode(from.By)
	}
	return n
}

// dayOf parses a date and returns it as days since 1970-01-01. An error points at position pos of
// the expression text.
func dayOf(text string, pos int, date string) (float64, error) {
	span, err := times.Parse(date)
	if err != nil {
		return 0, syntax.ErrorAt(text, pos, ErrSyntax, "found date(%q): %v", date, err)
	}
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
