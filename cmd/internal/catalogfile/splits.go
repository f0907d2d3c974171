package catalogfile

import (
	"fmt"
	"slices"
	"strings"

	"github.com/kamaitachi/kamaitachi/internal/base/shellword"
	"github.com/kamaitachi/kamaitachi/protocol"
)

// SplitWarnings returns a warning for each table that now keeps its reports for longer than their
// split ratios are kept. Once a ratio is dropped, no query can notice that it is missing.
func SplitWarnings(before, after []*protocol.Table) []string {
	known := expiringSplits(before)
	return slices.DeleteFunc(expiringSplits(after), func(text string) bool { return slices.Contains(known, text) })
}

func expiringSplits(catalog []*protocol.Table) (warnings []string) {
	for _, t := range catalog {
		for _, holder := range catalog {
			if holdsRatios(holder, t) && shorter(holder.Keep, t.Keep) {
				warnings = append(warnings, fmt.Sprintf("table %s keeps only %s, but has the split ratios of table %s, which keeps more. "+
					"Values from before a split are wrong once its ratio is dropped. Move the ratios to a table of their own, "+
					"or keep them with: kamaitachi catalog set -table %s -keep none", holder.Name, holder.Keep, t.Name, shellword.Quote(holder.Name)))
			}
		}
	}
	return warnings
}

// holdsRatios reports whether a table has the split ratios of another.
func holdsRatios(holder, of *protocol.Table) bool {
	id, ok := strings.CutPrefix(of.Splits, holder.Name+".") // both names may contain dots
	return ok && slices.ContainsFunc(holder.Indicators, func(in protocol.Indicator) bool { return in.ID == id })
}
