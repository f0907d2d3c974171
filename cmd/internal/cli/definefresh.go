package cli

import (
	"fmt"
	"io"
	"slices"

	"github.com/spf13/pflag"

	"github.com/kamaitachi/kamaitachi/internal/base/syntax"
	"github.com/kamaitachi/kamaitachi/protocol"
)

// freshFlag is -fresh of the commands that change formulas.
type freshFlag struct {
	span  string
	given bool
}

func (f *freshFlag) define(flags *pflag.FlagSet) {
	flags.Func("fresh", "leave subjects whose report is older than this `span` out of the universe of the formulas: 0d, 10d, 6m; none = keep all",
		func(span string) error {
			f.span, f.given = span, true
			if span == protocol.NoSetting {
				f.span = ""
			}
			return nil
		})
}

// apply gives a formula the setting if the flag was given, and warns if it has no effect.
func (f *freshFlag) apply(to *protocol.Formula, warnings io.Writer) {
	if !f.given {
		return
	}
	to.Fresh = f.span
	if tree, err := syntax.Parse(to.Expression, nil); err == nil && f.span != "" && !callsUniverse(tree.Root) {
		fmt.Fprintf(warnings, "kamaitachi catalog: warning: -fresh has no effect on %s, whose own expression has no function of the universe\n", to.ID)
	}
}

// addTo completes the write of `catalog set` to a table. All its names must be those of formulas.
func (f *freshFlag) addTo(change, t *protocol.Table, warnings io.Writer) error {
	if !f.given {
		return nil
	}
	for _, in := range change.Indicators {
		old := t.Formula(in.ID)
		if old == nil || in != (protocol.Indicator{ID: in.ID}) {
			return fmt.Errorf("-fresh: found %q, expected the name of a formula of table %s, without a kind", in.ID, t.Name)
		}
		change.Formulas = append(change.Formulas, *old)
	}
	change.Indicators = nil
	for i := range change.Formulas {
		f.apply(&change.Formulas[i], warnings)
	}
	return nil
}

func callsUniverse(n *syntax.Node) bool {
	return n.Op == syntax.OpCall && n.Fn.Family == syntax.OfUniverse || slices.ContainsFunc(n.Args, callsUniverse)
}

func hasFreshFormula(t *protocol.Table) bool {
	return slices.ContainsFunc(t.Formulas, func(f protocol.Formula) bool { return f.Fresh != "" })
}
