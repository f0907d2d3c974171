package expr

import (
	"slices"
	"strings"
)

// Filters and selected columns become trees without passing through the parser. So their texts are
// never syntax, a column may have any name, and the limits of one expression do not apply.

// ColumnRef refers to an item by its position. The item does not count towards the limit on nodes
// again, so the caller must first check that the columns compile by themselves.
type ColumnRef struct {
	Name string // for messages
	// FromEnd is 1 for the last item. All lists of a query's items end with its columns.
	FromEnd int
}

func (c ColumnRef) node() *node {
	return &node{op: opName, quoted: true, name: strings.Clone(c.Name), column: c.FromEnd}
}

// Tree returns the expression that has the values of the column.
func (c ColumnRef) Tree() *Tree {
	root := c.node()
	return &Tree{text: root.name, root: root, nodes: 1}
}

// Filter is a test of one value against constants.
type Filter struct {
	typ      Type
	test     op
	literal  op // of the operands
	operands [2]Constant
}

// RangeFilter passes the numbers or dates from low to high. One bound may be NaN, which is no
// bound. A condition counts as the number 1 or 0.
func RangeFilter(typ Type, low, high float64) Filter {
	f := Filter{typ: typ, test: opBetween, literal: opNumber, operands: [2]Constant{{Number: low, Bound: true}, {Number: high, Bound: true}}}
	if typ == Date {
		f.literal = opDate
	}
	if low != low {
		f.test, f.operands[0] = opAtMost, f.operands[1]
	} else if high != high {
		f.test = opAtLeast
	}
	return f
}

// SetFilter passes some texts, and the sets that have any of them. No text may be empty.
func SetFilter(texts []string) Filter {
	return Filter{typ: Text, test: opIn, literal: opList, operands: [2]Constant{{Text: string(packList(slices.Clone(texts))), Bound: true}}}
}

// SubstringFilter passes the texts and sets that contain a text, in upper or lower case.
func SubstringFilter(text string) Filter {
	return Filter{typ: Text, test: opContains, literal: opText, operands: [2]Constant{{Text: strings.ToLower(text), Bound: true}}}
}

// Accepts reports whether the filter can test values of a type.
func (f *Filter) Accepts(t Type) bool { return t.item() == f.typ || t == Condition && f.typ == Number }

func (f *Filter) constants() []Constant { return f.operands[:1+bit(f.test == opBetween)] }

// AddFilter adds a filter on a column. The filters must directly follow the condition.
func (s *Shape) AddFilter(column string, f *Filter) {
	s.AddName(column)
	s.Key = append(s.Key, byte(f.test), byte(f.literal))
	s.Constants = append(s.Constants, f.constants()...)
}

// ColumnFilter is a filter on a column.
type ColumnFilter struct {
	Filter
	Column ColumnRef
}

// Filtered returns the condition that where, which may be nil, and one or more filters all hold.
// For a subject that does not satisfy where, it has the value of where. Otherwise the count of
// unknown subjects would reveal values that a screen does not return.
func Filtered(where *Tree, filters []ColumnFilter) *Tree {
	t := new(Tree)
	if where != nil {
		t.text, t.nodes, t.constants = where.text, where.nodes, slices.Clone(where.constants)
	}
	t.root = t.addFilter(&filters[0])
	for i := 1; i < len(filters); i++ {
		t.root = &node{op: opAnd, args: []*node{t.root, t.addFilter(&filters[i])}}
	}
	if where != nil {
		t.root = &node{op: opAnd, filter: true, args: []*node{where.root, t.root}}
	}
	return t
}

// filterTexts stands for the texts of a SetFilter in an explanation.
var filterTexts = &parameter{name: "texts", op: opList, typ: Text}

// addFilter appends the constants of a filter, and returns its comparison.
func (t *Tree) addFilter(f *ColumnFilter) *node {
	tested := f.Column.node()
	tested.filter = true
	if f.test == opContains {
		tested = &node{op: opCall, fn: functions["lower"][0], args: []*node{tested}}
	}
	n := &node{op: f.test, args: []*node{tested}}
	for _, c := range f.constants() {
		c.Text = strings.Clone(c.Text) // the tree may outlive the request
		literal := &node{op: f.literal, name: c.Text, value: c.Number, constant: len(t.constants)}
		if f.literal == opList {
			literal.bound = filterTexts
		}
		n.args, t.constants = append(n.args, literal), append(t.constants, c)
	}
	return n
}
