package protocol

import (
	"cmp"
	"encoding/json"
	"maps"
	"slices"

	"github.com/kamaitachi/kamaitachi/internal/base/lex"
	"github.com/kamaitachi/kamaitachi/internal/base/syntax"
)

// FeatureEndUsers is the HELLO feature for Screen.Only, Screen.EndUserRows, Page.EndUser and
// Page.MaxCursors. An end user is a customer of an application, who may run saved screens but must
// not learn their definitions (docs/reference/end-users.md).
const FeatureEndUsers = "end_users"

// ForEndUser is the Detail of an error that may be shown to an end user, because its message
// reveals no definition.
const ForEndUser = "end user"

func endUserError(code Code, format string, args ...any) error {
	err := Errorf(code, format, args...)
	err.Detail = ForEndUser
	return err
}

// restrictToEndUser checks an end user's request against the saved screen that it names, and
// returns the request to run. It is part of resolving the screen, so a watch is checked again
// whenever the definition changes.
func restrictToEndUser(request Screen, t *Table, saved *Screen) (Screen, error) {
	if err := checkEndUserParams(request.Params, saved); err != nil {
		return Screen{}, err
	}
	// An end user may sort only by the screen's columns.
	request.Sort = slices.Clone(request.Sort)
	for i, key := range request.Sort {
		at := slices.IndexFunc(saved.Columns, func(c ScreenColumn) bool { return cmp.Or(c.As, c.Of) == key.Of })
		if at < 0 {
			return Screen{}, endUserError(CodeForbidden, "sort: %.80q is not a column of the screen", key.Of)
		}
		request.Sort[i].Of = sortKeyOf(t, saved.Columns[at])
		// In a sort key, the name of a later column would hide the formula of that name, which this
		// column reads.
		if namesColumn(request.Sort[i].Of, saved.Columns[at+1:]) {
			return Screen{}, endUserError(CodeBadRequest, "sort: column %.80q needs a plain name to be sorted by", key.Of)
		}
	}
	if PageLimit(cmp.Or(request.Limit, saved.Limit), DefaultLimit, MaxLimit) > request.EndUserRows {
		request.Limit = request.EndUserRows
	}
	// Drop the parameters that only the saved sort uses. They would be rejected as unused, and the
	// end user cannot know which they are.
	if len(request.Sort) > 0 {
		sorted := *saved
		sorted.Sort = request.Sort
		request.Params = Params(lex.MergeParams(string(request.Params), "", Expressions(&sorted)))
	}
	request.EndUserRows = 0
	return request, nil
}

// sortKeyOf returns an expression that sorts by the values of a column. It uses the column's name
// only if that is a plain identifier, because a name such as "P/E" would be parsed as an expression
// that reads other indicators.
func sortKeyOf(t *Table, c ScreenColumn) string {
	var first lex.Token
	name := cmp.Or(c.As, c.Of)
	tokens := lex.New(name)
	if tokens.Next(&first) == nil && first.Kind == lex.Name && first.Text == name {
		return name
	}
	isID := slices.ContainsFunc(t.Indicators, func(in Indicator) bool { return in.ID == name && !in.Retired }) ||
		slices.ContainsFunc(t.Formulas, func(f Formula) bool { return f.ID == name })
	if c.As == "" && isID {
		return "`" + name + "`"
	}
	return c.Of
}

// namesColumn reports whether an expression uses the name of any of the given columns.
func namesColumn(expression string, columns []ScreenColumn) bool {
	var t lex.Token
	for tokens := lex.New(expression); tokens.Next(&t) == nil && t.Kind != lex.End; {
		if t.Kind == lex.Name && slices.ContainsFunc(columns, func(c ScreenColumn) bool { return c.As == t.Text }) {
			return true
		}
	}
	return false
}

// checkEndUserParams rejects parameters that the saved screen does not have, and parameters that
// choose which subjects or tags it reads. Both cases get the same message, so that the error
// reveals nothing about the definition.
func checkEndUserParams(given Params, saved *Screen) error {
	if given == "" {
		return nil
	}
	var values map[string]json.RawMessage
	if json.Unmarshal([]byte(given), &values) != nil {
		return endUserError(CodeBadRequest, "params: expected a JSON object")
	}
	columns := map[string]string{}
	for _, c := range saved.Columns {
		columns[c.As] = c.Of
	}
	expressions := Expressions(saved)
	used, _ := lex.ParamsOf(expressions)
	fixed := lex.ParamsReaching([]string{syntax.OfName, "tag"}, expressions, columns)
	for _, name := range slices.Sorted(maps.Keys(values)) {
		if !slices.Contains(used, name) || fixed[name] {
			return endUserError(CodeForbidden,
				"params: %.80q is not a parameter that an end user may set in this screen", name)
		}
	}
	return nil
}
