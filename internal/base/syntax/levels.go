package syntax

import "github.com/kamaitachi/kamaitachi/internal/base/language"

// The levels of the grammar rules that the first release lacks. Tokens get their levels from the
// lexer, and functions from their table.
const (
	ruleParameter        = language.V030 // $name
	ruleLastSpan         = language.V030 // sum(x, last 1y)
	ruleTies             = language.V030 // argmax(x, 1y, ties = first)
	ruleByExpression     = language.V030 // rank(x, by = size > 5)
	ruleSetComparison    = language.V030 // tag("sector") = "Tech"
	ruleUniverseOverTime = language.V030 // mean(rank(x), 5d)
	ruleComputedKey      = language.V040 // of(tag("currency"), x)
)

// Needs describes an expression together with the formulas that it uses. The zero value describes
// an indicator.
type Needs struct {
	Level    language.Level // the oldest release that compiles it
	universe bool           // it has a function of the universe
}

// Needs returns what the expression needs. resolve returns the same for a name that is not an
// attribute.
func (t Tree) Needs(resolve func(name *Node) Needs) Needs {
	needs := t.Root.needs(resolve)
	needs.Level = max(needs.Level, t.own)
	return needs
}

// needs applies the rules that depend on the meaning of names.
func (n *Node) needs(resolve func(name *Node) Needs) (needs Needs) {
	if n.Op == OpName && !n.isWord(Attributes...) {
		return resolve(n)
	}
	for _, arg := range n.Args {
		inner := arg.needs(resolve)
		needs.Level = max(needs.Level, inner.Level)
		needs.universe = needs.universe || inner.universe
	}
	switch {
	case n.Op != OpCall:
	case n.Fn.Family == OfUniverse:
		needs.universe = true
	case n.Fn.Family == OfPeriods && needs.universe:
		needs.Level = max(needs.Level, ruleUniverseOverTime)
	}
	return needs
}
