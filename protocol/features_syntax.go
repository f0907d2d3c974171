package protocol

import (
	"regexp"
	"slices"

	"github.com/kamaitachi/kamaitachi/internal/base/lex"
)

// FeatureLogLast is the feature of HELLO for formulas with the syntax of release 0.3.0, such as
// log, last and AND. Commands compile the catalog's formulas before they change it, so a client
// without it does not get those.
const FeatureLogLast = "log_last"

// hasExtendedFormula reports whether a message is a catalog with such a formula.
func hasExtendedFormula(m Message) bool {
	c, ok := m.(*Catalog)
	return ok && len(c.extendedFormulas()) > 0
}

func (c *Catalog) extendedFormulas() map[lex.Formula]bool {
	expressions := map[lex.Formula]string{}
	for _, t := range c.Tables {
		for _, f := range t.Formulas {
			expressions[lex.Formula{Table: t.Name, ID: f.ID}] = f.Expression
		}
	}
	return lex.ExtendedFormulas(expressions)
}

// dropExtendedFormulas removes those formulas, and all that name a removed one.
func (c *Catalog) dropExtendedFormulas() {
	extended := c.extendedFormulas()
	var removed []*regexp.Regexp
	for before := -1; len(removed) > before; {
		before = len(removed)
		for _, t := range c.Tables {
			t.Formulas = slices.DeleteFunc(t.Formulas, func(f Formula) bool {
				if !extended[lex.Formula{Table: t.Name, ID: f.ID}] &&
					!slices.ContainsFunc(removed, func(name *regexp.Regexp) bool { return name.MatchString(f.Expression) }) {
					return false
				}
				if name, err := regexp.Compile(`(^|\W)` + regexp.QuoteMeta(f.ID) + `(\W|$)`); err == nil { // no expression names invalid UTF-8
					removed = append(removed, name)
				}
				return true
			})
		}
	}
}
