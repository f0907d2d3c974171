package cli

import (
	"fmt"
	"io"
	"slices"

	"github.com/spf13/pflag"

	"github.com/kamaitachi/kamaitachi/internal/base/syntax"
	"github.com/kamaitachi/kamaitachi/internal/schema"
	"github.com/kamaitachi/kamaitachi/protocol"
)

// fieldFlags has the given flags that set fields of indicators and formulas. The name of a flag is
// the key of its field.
type fieldFlags map[string]string

// newFieldFlags defines -title, -unit, -format and -fresh. of says what gets the first three.
func newFieldFlags(f *pflag.FlagSet, of string) fieldFlags {
	given := fieldFlags{}
	for key, usage := range map[string]string{"title": "`title`", "unit": "`unit`", "format": "display `format` (0.00, #,##0, 0.0% or #,##0.0M)"} {
		given.define(f, key, usage+" of the "+of+`; "" = none`)
	}
	given.define(f, "fresh", "leave subjects whose report is older than this `span` out of the universe of the formulas: 0d, 10d, 6m; "+
		`none = keep all; "" = leave out overdue subjects`)
	return given
}

func (f fieldFlags) define(flags *pflag.FlagSet, key, usage string) {
	flags.Func(key, usage, func(text string) error {
		f[key] = text
		return nil
	})
}

func (f fieldFlags) apply(fields []schema.Field) {
	for _, field := range fields {
		if text, isGiven := f[field.Key]; isGiven {
			_ = field.Parse(text) // These fields accept any text.
		}
	}
}

// applyToFormula sets the fields of a formula, and warns if -fresh has no effect.
func (f fieldFlags) applyToFormula(to *protocol.Formula, warnings io.Writer) {
	f.apply(schema.FormulaFields(to))
	if tree, err := syntax.Parse(to.Expression, nil); err == nil && f["fresh"] != "" && to.Fresh != "" && !callsUniverse(tree.Root) {
		fmt.Fprintf(warnings, "kamaitachi catalog: warning: -fresh has no effect on %s, whose own expression has no function of the universe\n", to.ID)
	}
}

func callsUniverse(n *syntax.Node) bool {
	return n.Op == syntax.OpCall && n.Fn.Family == syntax.OfUniverse || slices.ContainsFunc(n.Args, callsUniverse)
}

// addTo completes the write of `catalog set` to a table. A name without a kind may be that of a
// formula, and with -fresh it must be.
func (f fieldFlags) addTo(change, t *protocol.Table, warnings io.Writer) error {
	_, needsFormulas := f["fresh"]
	named := change.Indicators
	change.Indicators = nil
	for _, in := range named {
		switch stored := t.Formula(in.ID); {
		case stored != nil && in == protocol.Indicator{ID: in.ID}:
			formula := *stored
			f.applyToFormula(&formula, warnings)
			change.Formulas = append(change.Formulas, formula)
		case needsFormulas:
			return fmt.Errorf("-fresh: found %q, expected the name of a formula of table %s, without a kind", in.ID, t.Name)
		default:
			f.apply(schema.IndicatorFields(&in))
			change.Indicators = append(change.Indicators, in)
		}
	}
	return nil
}
