package protocol

import (
	"maps"
	"slices"

	"github.com/kamaitachi/kamaitachi/internal/base/language"
	"github.com/kamaitachi/kamaitachi/internal/base/syntax"
)

// FeatureLogLast is the HELLO feature for formulas that use the syntax of release 0.3.0, such as
// log, last and AND. A client without this feature does not receive such formulas, because its
// commands compile all formulas of the catalog before they change it.
const FeatureLogLast = "log_last"

// withLanguageFeatures returns names, followed by each feature of the expression language that is
// not among them.
func withLanguageFeatures(names ...string) []string {
	for level := range language.Extensions {
		if name := level.Release().Feature; !slices.Contains(names, name) {
			names = append(names, name)
		}
	}
	return names
}

// languageLevel returns the highest level of the expression language that a client with these
// features can compile.
func (f FeatureSet) languageLevel() language.Level {
	for level := range language.Extensions {
		if f&FeatureSetOf(level.Release().Feature) == 0 {
			return level - 1
		}
	}
	return language.Latest
}

// hasNewerFormula reports whether m is a Catalog with a formula that a client with the features
// have cannot compile.
func hasNewerFormula(m Message, have FeatureSet) bool {
	c, ok := m.(*Catalog)
	return ok && len(c.formulasAbove(have.languageLevel())) > 0
}

// formulasAbove returns the formulas that need a higher level of the language, either directly or
// through the formulas that they use.
func (c *Catalog) formulasAbove(level language.Level) map[*Formula]*syntax.Formula {
	if level == language.Latest {
		return nil
	}
	var all syntax.Formulas
	found := map[*Formula]*syntax.Formula{}
	for _, t := range c.Tables {
		for i, f := range t.Formulas {
			found[&t.Formulas[i]] = all.Add(t.Name, t.Number, f.ID, f.Expression)
		}
	}
	maps.DeleteFunc(found, func(_ *Formula, f *syntax.Formula) bool { return f.Level() <= level })
	return found
}

// dropFormulasAbove removes the formulas that need a higher level of the language. It changes the
// tables in place.
func (c *Catalog) dropFormulasAbove(level language.Level) {
	newer := c.formulasAbove(level)
	for _, t := range c.Tables {
		kept := t.Formulas[:0]
		for i, f := range t.Formulas {
			if newer[&t.Formulas[i]] == nil {
				kept = append(kept, f)
			}
		}
		t.Formulas = kept
	}
}
