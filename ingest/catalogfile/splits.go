package catalogfile

import (
	"fmt"
	"slices"

	"github.com/kamaitachi/kamaitachi/internal/base/shellword"
	"github.com/kamaitachi/kamaitachi/internal/data/tableref"
	"github.com/kamaitachi/kamaitachi/protocol"
)

// SplitWarnings returns a warning for each table that now keeps its reports for longer than their
// split ratios are kept. Once a ratio is dropped, no query can notice that it is missing.
func SplitWarnings(before, after []*protocol.Table) []string {
	known := expiringSplits(before)
	return slices.DeleteFunc(expiringSplits(after), func(text string) bool { return slices.Contains(known, text) })
}

// filingLagDays is how much older than the newest split ratio the newest filing may be. Each
// retention counts from its own table's newest report, so equal spans do not suffice for filings.
const filingLagDays = 360

func expiringSplits(catalog []*protocol.Table) (warnings []string) {
	for _, t := range catalog {
		holder, _ := tableref.Ratios(catalog, t.Splits)
		if holder == nil || holder == t {
			continue
		}
		lagDays := int64(filingLagDays)
		if t.Cadence.Monthly() {
			lagDays = 0
		}
		if shorter(holder.Keep, t.Keep, lagDays) {
			warnings = append(warnings, fmt.Sprintf("table %s keeps only %s, but has the split ratios of table %s, whose reports can be older. "+
				"Values from before a split are wrong once its ratio is dropped, until it is imported again. Move the ratios to a table "+
				"of their own, or keep them with: kamaitachi catalog set -table %s -keep none", holder.Name, holder.Keep, t.Name, shellword.Quote(holder.Name)))
		}
	}
	return warnings
}
