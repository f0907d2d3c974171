package expr

import (
	"github.com/kamaitachi/kamaitachi/internal/base/language"
	"github.com/kamaitachi/kamaitachi/internal/base/syntax"
)

// The language grows from release to release, and during a rolling upgrade the nodes of a cluster
// run different releases. The level of an expression identifies the oldest release that understands
// it. Package syntax finds the level of one text. This file adds what the text inherits from the
// columns and formulas that it names.

// Levels finds the language level of a query, which identifies the oldest release that can compile
// all of its expressions.
type Levels struct {
	Catalog Catalog
	Params  Params
	// Highest is the highest level among the expressions added so far.
	Highest language.Level

	// columns holds the requirements of the expressions added so far, by their names.
	columns map[string]syntax.Needs
}

// Add adds an expression. columnName is the name by which later expressions can refer to the
// expression, or "" if it has no name.
func (l *Levels) Add(text, columnName string) error {
	parsed, err := syntax.Parse(text, l.Params.binder(text))
	if err != nil {
		return err
	}
	if l.columns == nil {
		l.columns = map[string]syntax.Needs{}
	}
	l.columns[columnName] = parsed.Needs(l.resolve)
	l.Highest = max(l.Highest, l.columns[columnName].Level)
	return nil
}

// resolve returns the language requirements of the column or formula to which a name refers.
func (l *Levels) resolve(name *syntax.Node) syntax.Needs {
	if needs, ok := l.columns[name.Name]; ok && !name.Quoted && name.Table == "" {
		return needs
	}
	if table, ok := l.Catalog.Table(name.Table); ok {
		if indicator, _ := l.Catalog.Indicator(table.Slot, name.Name); indicator.Formula != nil {
			return indicator.Formula.needs
		}
	}
	return syntax.Needs{}
}
