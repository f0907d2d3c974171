package expr

import (
	"math"
	"slices"
	"strings"
)

// A filter is a simple test of one column of a screen, such as a range of pe, which a request gives
// as data instead of as an expression. Filters and references to columns become trees without
// passing through the parser. Their texts are therefore never interpreted as syntax, a column may
// have any name, and the limits of one expression do not apply.

// ColumnRef refers to an item by its position. A reference does not add the item's nodes to the
// count that maxNodes limits, so the caller must first check that the columns compile without the
// references.
type ColumnRef struct {
	// Name is used only in messages.
	Name string
	// FromEnd is the position counted from the end, and is 1 for the last item. A query may be
	// compiled with different items before its columns, but the columns always come last.
	FromEnd int
}

// node returns a name that refers to the column by its position.
func (c ColumnRef) node() *node {
	return &node{op: opName, notAttribute: true, name: strings.Clone(c.Name), column: c.FromEnd}
}

// Tree returns an expression that evaluates to the column.
func (c ColumnRef) Tree() *Tree {
	root := c.node()
	return &Tree{text: root.name, root: root, nodes: 1}
}

// Filter is a test of one value against constants.
type Filter struct {
	// typ is the type of the values that the filter tests.
	typ Type
	// test is the operator, such as opBetween.
	test op
	// literal is the kind of literal that the operands become.
	literal op
	// operands holds the constants to the right of the operator. See the method constants.
	operands [2]Constant
}

// RangeFilter accepts the numbers or dates from low to high, inclusive. One of the bounds may be
// NaN, which leaves that side open. A condition counts as the number 1 or 0.
func RangeFilter(typ Type, low, high float64) Filter {
	f := Filter{
		typ:      typ,
		test:     opBetween,
		literal:  opNumber,
		operands: [2]Constant{{Number: low, Bound: true}, {Number: high, Bound: true}},
	}
	if typ == Date {
		f.literal = opDate
	}
	if math.IsNaN(low) {
		f.test = opAtMost
		f.operands[0] = f.operands[1]
	} else if math.IsNaN(high) {
		f.test = opAtLeast
	}
	return f
}

// SetFilter accepts the given texts, and every set that contains any of them. No text may be empty.
func SetFilter(texts []string) Filter {
	list := Constant{Text: string(packList(slices.Clone(texts))), Bound: true}
	return Filter{typ: Text, test: opIn, literal: opList, operands: [2]Constant{list}}
}

// SubstringFilter accepts the texts and sets that contain a substring, ignoring case.
func SubstringFilter(text string) Filter {
	substring := Constant{Text: strings.ToLower(text), Bound: true}
	return Filter{typ: Text, test: opContains, literal: opText, operands: [2]Constant{substring}}
}

// Accepts reports whether the filter can test values of a type.
func (f *Filter) Accepts(t Type) bool {
	return t.elementType() == f.typ || t == Condition && f.typ == Number
}

// constants returns the operands that are in use: two for "between", and otherwise one.
func (f *Filter) constants() []Constant {
	if f.test == opBetween {
		return f.operands[:2]
	}
	return f.operands[:1]
}

// AddFilter adds a filter on a column to the shape, which is the key under which programs are
// cached. Filters must be added directly after the condition, because Filtered puts their constants
// in that position.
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

// Filtered returns the conjunction of a condition, which may be nil, and one or more filters.
//
// This is not a plain "and". Where the condition is false or unknown, the result is the value of
// the condition, whatever the filters yield. Otherwise a filter could turn unknown into false, and
// the count of unknown subjects would reveal values of subjects that the screen does not return.
func Filtered(condition *Tree, filters []ColumnFilter) *Tree {
	t := new(Tree)
	if condition != nil {
		t.text, t.nodes, t.constants = condition.text, condition.nodes, slices.Clone(condition.constants)
	}
	t.root = t.addFilter(&filters[0])
	for i := 1; i < len(filters); i++ {
		t.root = &node{op: opAnd, args: []*node{t.root, t.addFilter(&filters[i])}}
	}
	if condition != nil {
		t.root = &node{op: opAnd, filter: true, args: []*node{condition.root, t.root}}
	}
	return t
}

// filterTexts stands for the texts of a SetFilter in an explanation.
var filterTexts = &parameter{name: "texts", op: opList, typ: Text}

// addFilter appends the constants of a filter, and returns its comparison.
func (t *Tree) addFilter(f *ColumnFilter) *node {
	tested := f.Column.node()
	// The mark lets a column that is a condition be compared as the number 1 or 0.
	tested.filter = true
	if f.test == opContains {
		// SubstringFilter has already converted the substring to lower case.
		tested = &node{op: opCall, fn: functions["lower"][0], args: []*node{tested}}
	}
	n := &node{op: f.test, args: []*node{tested}}
	for _, c := range f.constants() {
		c.Text = strings.Clone(c.Text) // The tree may outlive the request.
		literal := &node{op: f.literal, name: c.Text, value: c.Number, constant: len(t.constants)}
		if f.literal == opList {
			literal.fromParameter = filterTexts
		}
		n.args = append(n.args, literal)
		t.constants = append(t.constants, c)
	}
	return n
}

// InRange returns the rows of a block whose numbers or dates pass a RangeFilter.
func (f *Filter) InRange(values []float64) Bits {
	switch f.test {
	case opAtLeast:
		return AtLeast(values, f.operands[0].Number)
	case opAtMost:
		return AtMost(values, f.operands[0].Number)
	}
	notBelow := AtLeast(values, f.operands[0].Number)
	return notBelow.And(AtMost(values, f.operands[1].Number))
}
