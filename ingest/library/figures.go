package library

import (
	"context"
	"fmt"
	"slices"

	"github.com/kamaitachi/kamaitachi/protocol"
)

// Figure summarizes the latest values of a formula, so that a user sees at once whether they are
// plausible.
type Figure struct {
	Table    string
	Formula  protocol.Formula
	Subjects int     // The number of subjects that have a value.
	Median   float64 // It is missing if no subject has a value.
}

// Figures summarizes the formulas of an applied proposal. It leaves out the helpers of other
// formulas, and the formulas whose query fails. It returns the first such error.
func (p *Proposal) Figures(ctx context.Context, source Screener) (figures []Figure, failed error) {
	for _, t := range p.Tables {
		for _, f := range t.Formulas {
			if slices.ContainsFunc(load().Helpers, func(helper formula) bool { return helper.Title == f.Title }) {
				continue
			}
			name := quoteName(f.ID)
			q := protocol.Screen{Table: t.Name, Where: name + " is not missing", Limit: 1,
				Columns: []protocol.ScreenColumn{{As: columnPrefix + "median", Of: "median(" + name + ")"}}}
			var result protocol.ScreenResult
			if err := source.Screen(ctx, &q, &result); err != nil {
				if failed == nil {
					failed = fmt.Errorf("%s.%s: %w", t.Name, f.ID, err)
				}
				continue
			}
			figure := Figure{Table: t.Name, Formula: f, Subjects: result.Total, Median: protocol.Missing}
			if len(result.Rows) > 0 {
				figure.Median = result.Columns[0].Numbers[0]
			}
			figures = append(figures, figure)
		}
	}
	return figures, failed
}
