package lex

import (
	"cmp"
	"slices"
	"strings"
)

// universeFunctions are those of release 0.2.0. With a span they are functions over time, and min
// and max with several values are neither.
var universeFunctions = strings.Fields("rank pct ntile zscore winsorize residual count sum mean stdev min max median quantile corr")

// bracket is an open bracket of an expression.
type bracket struct {
	function           string
	span, list, across bool
}

// nesting reports whether a valid expression has a function of the universe, and whether one stands
// inside a function over time, which release 0.2.0 rejects. named says whether a name is a formula
// that has one; its table is "" if the text names none.
func nesting(text string, named func(table, name string) bool) (across, nested bool) {
	l, tokens := New(text), make([]Token, 2)
	for t := (Token{}); l.Next(&t) == nil && t.Kind != End; {
		tokens = append(tokens, t)
	}
	tokens = append(tokens, Token{})
	open := make([]bracket, 1)
	for i := 2; i < len(tokens)-1; i++ {
		before, t, next, b := &tokens[i-1], &tokens[i], &tokens[i+1], &open[len(open)-1]
		switch {
		case t.Is("("):
			open = append(open, bracket{function: before.Text})
		case t.Is(")") && len(open) > 1:
			overTime := b.span || b.function == "yoy" || b.function == "qoq" || b.function == "fy"
			ofValues := b.list && (b.function == "min" || b.function == "max")
			nested, open = nested || overTime && b.across, open[:len(open)-1]
			if b.across || !overTime && !ofValues && slices.Contains(universeFunctions, b.function) {
				open[len(open)-1].across = true
			}
		case t.Is(","):
			b.span, b.list = b.span || next.Kind == Span, b.list || !next.Is("by")
		case t.Kind != Name && t.Kind != Quoted, next.Is("("), next.Is("."):
		case before.Is("."):
			b.across = b.across || named(tokens[i-2].Text, t.Text)
		default:
			b.across = b.across || named("", t.Text)
		}
	}
	return open[0].across, nested
}

// Formula names a formula of a catalog.
type Formula struct{ Table, ID string }

// ExtendedFormulas returns the formulas that release 0.2.0 rejects: those that are Extended, and
// those with a function of the universe inside a function over time, also through other formulas.
func ExtendedFormulas(expressions map[Formula]string) map[Formula]bool {
	across, extended := map[Formula]bool{}, map[Formula]bool{}
	for before := -1; len(across) > before; {
		before = len(across)
		for f, text := range expressions {
			has, nests := nesting(text, func(table, name string) bool { return across[Formula{cmp.Or(table, f.Table), name}] })
			if has {
				across[f] = true
			}
			if nests || before == 0 && Extended(text) {
				extended[f] = true
			}
		}
	}
	return extended
}
