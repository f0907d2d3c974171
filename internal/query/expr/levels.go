package expr

import (
	"github.com/kamaitachi/kamaitachi/internal/base/language"
	"github.com/kamaitachi/kamaitachi/internal/base/syntax"
)

// Levels finds the language level of a query, which identifies the oldest release that can compile
// all of its expressions.
type Levels struct {
	Catalog Catalog
	Params  Params
	// Highest is the highest level among the expressions added so far.
	Highest language.Level

	columns map[string]syntax.Needs
}

// Add adds an expression. The argument as is the name by which later expressions can refer to it,
// or "" if it has no name.
func (l *Levels) Add(text, as string) error {
	parsed, err := syntax.Parse(text, l.Params.binder(text))
	if err != nil {
		return err
	}
	if l.columns == nil {
		l.columns = map[string]syntax.Needs{}
	}
	l.columns[as] = parsed.Needs(l.resolve)
	l.Highest = max(l.Highest, l.columns[as].Level)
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
