package lex

import (
	"slices"
	"strings"
)

// ParamsReaching returns the parameters that reach an argument of one of some functions, directly
// or through columns, which maps their names to their expressions.
func ParamsReaching(functions, expressions []string, columns map[string]string) map[string]bool {
	r := reaching{functions: functions, columns: columns, params: map[string]bool{}, followed: map[string]bool{}}
	for _, text := range expressions {
		if slices.ContainsFunc(functions, func(name string) bool { return strings.Contains(text, name) }) {
			r.scan(text, 0)
		}
	}
	return r.params
}

type reaching struct {
	functions []string
	columns   map[string]string
	params    map[string]bool
	followed  map[string]bool // the columns that reach a function
}

// scan reads an expression. depth counts the open brackets from the outermost call of one of the
// functions.
func (r *reaching) scan(text string, depth int) {
	var t, previous Token
	for l := New(text); l.Next(&t) == nil && t.Kind != End; previous = t {
		switch {
		case t.Is("(") && (depth > 0 || slices.Contains(r.functions, previous.Text)):
			depth++
		case depth == 0:
		case t.Is(")"):
			depth--
		case t.Kind == Param:
			r.params[t.Text] = true
		case t.Kind == Name && !r.followed[t.Text]:
			r.followed[t.Text] = true
			r.scan(r.columns[t.Text], 1)
		}
	}
}
