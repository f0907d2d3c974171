package check

import (
	"slices"

	"github.com/kamaitachi/kamaitachi/protocol"
)

// The rules about values.
const (
	RuleYear  = "year"  // a year contradicts its first three quarters
	RuleScale = "scale" // a value jumps by a power of 1,000
	RuleSplit = "split" // a price moves as at a split that is not recorded
	RuleEarly = "early" // a report is declared before its period ends
)

// The rules about the claims of the catalog.
const (
	RuleKind     = "kind"     // a flow is year to date, or the reverse
	RuleAdjusted = "adjusted" // a price contradicts its flag per_share at splits
	RuleFactor   = "factor"   // the split ratios are cumulative factors
	RuleEmpty    = "empty"    // a daily table has rows without any value
	RuleSameDay  = "same-day" // a daily table has several reports on one day
)

var (
	// ValueRules are the rules that Values and a Checker apply.
	ValueRules = []string{RuleYear, RuleScale, RuleSplit, RuleEarly}
	// ClaimRules are the rules that Claims applies.
	ClaimRules = []string{RuleKind, RuleAdjusted, RuleFactor, RuleEmpty, RuleSameDay}
	// Rules lists all rules.
	Rules = slices.Concat(ValueRules, ClaimRules)
)

// selects reports whether a user's list of rules selects a rule. An empty list selects all rules.
func selects(rules []string, rule string) bool {
	return len(rules) == 0 || slices.Contains(rules, rule)
}

// isCalled reports whether a name is the id or the code of an indicator.
func isCalled(in *protocol.Indicator, name string) bool {
	return name != "" && (in.ID == name || in.Code == name)
}
