package check

import (
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/kamaitachi/kamaitachi/ingest/detect/colkind"
	"github.com/kamaitachi/kamaitachi/internal/base/suggest"
	"github.com/kamaitachi/kamaitachi/protocol"
)

// ErrOptions means that the options are invalid, or do not fit the table.
var ErrOptions = errors.New("cannot check")

// Options select the rules and their indicators. The zero value applies all rules.
type Options struct {
	// Rules are the rules to apply. Default all.
	Rules []string
	// Others are further names that Rules may have. The caller applies these rules.
	Others []string
	// NonNegative are the flows for RuleYear, by id or code. Default those named like revenue.
	NonNegative []string
	// Prices are the indicators for RuleSplit. Default those named like a closing price.
	Prices []string
	// Years are the thresholds of RuleYear. Default those of docs/internals/spec/checks.md.
	Years YearLimits
	// Recorded returns the product of a subject's split ratios on the days after that of from, up
	// to that of to (UTC seconds). Default: no split is recorded.
	Recorded func(subject string, from, to int64) (float64, error)
}

// Validate rejects unknown rules.
func (o *Options) Validate() error {
	known := slices.Concat(Rules, o.Others)
	for _, rule := range o.Rules {
		if !slices.Contains(known, rule) {
			return fmt.Errorf("%w: unknown rule %q; the rules are %s%s", ErrOptions, rule, strings.Join(known, ", "),
				suggest.Hint(rule, slices.Values(known)))
		}
	}
	return nil
}

// Applies reports whether a rule is selected.
func (o *Options) Applies(rule string) bool { return selects(o.Rules, rule) }

// selectColumns returns the positions of the named indicators, or else those of the defaults.
func selectColumns(t *protocol.Table, names []string, isDefault func(*protocol.Indicator) bool) ([]int, error) {
	var found []int
	for i := range t.Indicators {
		if len(names) == 0 && isDefault(&t.Indicators[i]) {
			found = append(found, i)
		}
	}
	for _, name := range names {
		at := slices.IndexFunc(t.Indicators, func(in protocol.Indicator) bool { return isCalled(&in, name) })
		if at < 0 {
			return nil, fmt.Errorf("%w: %.80q is not among the checked indicators of table %s%s", ErrOptions, name, t.Name,
				suggest.Hint(name, slices.Values(t.IDs())))
		}
		if !slices.Contains(found, at) {
			found = append(found, at)
		}
	}
	return found, nil
}

// spans reports whether a series has reports of so many months.
func spans(series protocol.Series, months int) bool {
	return slices.ContainsFunc(series, func(s protocol.Span) bool { return s.Months == months })
}

// flowColumns returns the columns for RuleYear. It rejects a named one that the rule cannot check.
func flowColumns(t *protocol.Table, series protocol.Series, names []string) ([]int, error) {
	hasQuarters := len(series) == 0 || spans(series, 3)
	usable := func(in *protocol.Indicator) bool {
		return !t.Cadence.Monthly() && (in.Kind == protocol.MeasureYTD || in.Kind == protocol.MeasureFlow && hasQuarters)
	}
	found, err := selectColumns(t, names, func(in *protocol.Indicator) bool { return usable(in) && colkind.IsRevenue(in.ID) })
	for _, at := range found {
		if in := &t.Indicators[at]; !usable(in) {
			return nil, fmt.Errorf("%w the years of %s: it needs a quarterly table and the kind ytd, or the kind flow and "+
				"reports of 3 months, as in the series \"quarter:3m, annual:12m\"; see kamaitachi catalog set", ErrOptions, in.ID)
		}
	}
	return found, err
}
