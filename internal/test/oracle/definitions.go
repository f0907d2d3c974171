package oracle

import (
	"slices"
	"strings"

	"github.com/kamaitachi/kamaitachi/protocol"
)

// putFormulas creates, replaces and deletes formulas of a table, and reports whether there are any.
// It does not look at what their expressions mean.
func (c *check) putFormulas(t *protocol.Table, formulas []protocol.Formula) bool {
	for _, f := range formulas {
		c.badIf(f.Check() != nil, "formula %q", f.ID)
		own := protocol.Formula{ID: strings.Clone(f.ID), Expression: strings.Clone(f.Expression), Title: strings.Clone(f.Title),
			Unit: strings.Clone(f.Unit), Format: strings.Clone(f.Format), Topic: strings.Clone(f.Topic), Fresh: strings.Clone(f.Fresh)}
		t.Formulas = slices.Clone(t.Formulas)
		switch have := t.Formula(f.ID); {
		case f.Delete && have == nil:
			c.unknown(protocol.CodeUnknownIndicator, "formula", f.ID)
		case f.Delete:
			t.Formulas = append([]protocol.Formula(nil), slices.DeleteFunc(t.Formulas, func(o protocol.Formula) bool { return o.ID == f.ID })...)
		case have != nil:
			*have = own
		default:
			t.Formulas = append(t.Formulas, own)
		}
	}
	c.badIf(len(t.Formulas) > protocol.MaxFormulas, "more than %d formulas", protocol.MaxFormulas)
	return len(formulas) > 0
}
