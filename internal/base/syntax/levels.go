package syntax

import "github.com/kamaitachi/kamaitachi/internal/base/language"

// Needs describes an expression together with the formulas that it uses. The zero value describes
// an indicator.
type Needs struct {
	Level language.Level // the oldest release that compiles it
}

// Needs returns what the expression needs. resolve returns the same for a name that is not an
// attribute.
func (t Tree) Needs(resolve func(name *Node) Needs) Needs {
	return Needs{Level: max(t.own, t.Root.inherited(resolve))}
}

// inherited returns the highest level of the names below a node.
func (n *Node) inherited(resolve func(name *Node) Needs) (level language.Level) {
	if n.Op == OpName && !n.isWord(Attributes...) {
		return resolve(n).Level
	}
	for _, arg := range n.Args {
		level = max(level, arg.inherited(resolve))
	}
	return level
}
