// Package syntax parses expressions (docs/reference/expressions.md), and says which release they
// need. It knows neither values nor indicators, so the protocol and the logs can use it. The
// compiler is internal/query/expr.
package syntax

import (
	"slices"
	"strconv"

	"github.com/kamaitachi/kamaitachi/internal/base/language"
)

// Tree is a parsed expression. It borrows from its text.
type Tree struct {
	Root  *Node
	Nodes int
	own   language.Level // the highest of its functions
}

// Node is one operator, function, name or literal.
type Node struct {
	Op     Op
	Quoted bool    // the name is that of an indicator or a formula for certain
	Pos    int32   // byte offset
	Args   []*Node // in a call to of(), a computed key comes first

	Name  string // of a name, a kind of tag, a text, a date that is not checked yet; the subject of of
	Table string // of an indicator of another table
	Value float64
	Bound string // the name of the parameter whose value and type replace those of this literal

	Fn    *Function
	Span  Span    // of a function over time, or the age of another table's report
	Every Span    // of a window: its step
	Count int     // of round: decimals; of a window: how many values must exist, 0 = all
	Param float64 // see HasParam; 1 for ties = first
	By    *Node   // of a function of the universe: the kind of tag, category or status that groups it
	Keyed bool    // or else: the last of Args is the expression that groups it
	Last  bool    // Span follows "last"
	Order bool    // of rank: ascending

	few [2]*Node // holds Args if they fit, which saves an allocation
}

// Span is a length of time, such as 3y. The zero value is none.
type Span struct {
	N    int
	Unit byte
}

// String returns the span as it is written.
func (s Span) String() string { return strconv.Itoa(s.N) + string(rune(s.Unit)) }

// Attributes are the names that hide an indicator or a formula, unless they have backquotes or a
// table.
var Attributes = []string{"subject", "name", "status", "category", "listing_date", "report_type", "period", "report_date", "declare_date", "year", "topic"}

// isWord reports whether a node is one of some names, without backquotes or a table.
func (n *Node) isWord(names ...string) bool {
	return n.Op == OpName && !n.Quoted && n.Table == "" && slices.Contains(names, n.Name)
}

func (n *Node) isGroupKey() bool { return n.Op == OpTag || n.isWord("category", "status") }
