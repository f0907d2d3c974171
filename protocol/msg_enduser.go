package protocol

import (
	"cmp"
	"encoding/json"
	"maps"
	"slices"

	"github.com/kamaitachi/kamaitachi/internal/base/lex"
	"github.com/kamaitachi/kamaitachi/internal/base/syntax"
)

// FeatureEndUsers is the feature of HELLO for Only and EndUserRows of a Screen, and for EndUser and
// MaxCursors of a Page.
const FeatureEndUsers = "end_users"

// ForEndUser is the Detail of an error whose message reveals no definition, so that an end user may
// read it.
const ForEndUser = "end user"

func endUserError(code Code, format string, args ...any) error {
	err := Errorf(code, format, args...)
	err.Detail = ForEndUser
	return err
}

// confine checks the request of an end user against the saved screen that it names, and returns the
// request to run. It is part of resolving the screen, so a watch is checked again whenever its
// definition changes.
func confine(request Screen, t *Table, saved *Screen) (Screen, error) {
	if err := checkEndUserParams(request.Params, saved); err != nil {
		return Screen{}, err
	}
	request.Sort = slices.Clone(request.Sort)
	for i, key := range request.Sort {
		at := slices.IndexFunc(saved.Columns, func(c ScreenColumn) bool { return cmp.Or(c.As, c.Of) == key.Of })
		if at < 0 {
			return Screen{}, endUserError(CodeForbidden, "sort: %.80q is not a column of the screen", key.Of)
		}
		request.Sort[i].Of = sortKeyOf(t, saved.Columns[at])
		if namesColumn(request.Sort[i].Of, saved.Columns[at+1:]) { // it would hide the formula that the column reads
			return Screen{}, endUserError(CodeBadRequest, "sort: column %.80q needs a plain name to be sorted by", key.Of)
		}
	}
	if PageLimit(cmp.Or(request.Limit, saved.Limit), DefaultLimit, MaxLimit) > request.EndUserRows {
		request.Limit = request.EndUserRows
	}
	if sorted := *saved; len(request.Sort) > 0 { // the user cannot know that only the saved sort uses a parameter
		sorted.Sort = request.Sort
		request.Params = Params(lex.MergeParams(string(request.Params), "", Expressions(&sorted)))
	}
	request.EndUserRows = 0
	return request, nil
}

// sortKeyOf returns an expression with the values of a column. A name such as "P/E" must not be
// parsed, since it would read other indicators.
func sortKeyOf(t *Table, c ScreenColumn) string {
	var first lex.Token
	name := cmp.Or(c.As, c.Of)
	if tokens := lex.New(name); tokens.Next(&first) == nil && first.Kind == lex.Name && first.Text == name {
		return name
	}
	isID := slices.ContainsFunc(t.Indicators, func(in Indicator) bool { return in.ID == name && !in.Retired }) ||
		slices.ContainsFunc(t.Formulas, func(f Formula) bool { return f.ID == name })
	if c.As == "" && isID {
		return "`" + name + "`"
	}
	return c.Of
}

// namesColumn reports whether an expression has the name of one of some columns.
func namesColumn(expression string, columns []ScreenColumn) bool {
	var t lex.Token
	for tokens := lex.New(expression); tokens.Next(&t) == nil && t.Kind != lex.End; {
		if t.Kind == lex.Name && slices.ContainsFunc(columns, func(c ScreenColumn) bool { return c.As == t.Text }) {
			return true
		}
	}
	return false
}

// checkEndUserParams rejects parameters that a screen lacks, or that would choose which subjects or
// tags it reads. Both get the same message, which thus says nothing about the definition.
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
			return endUserError(CodeForbidden, "params: %.80q is not a parameter that an end user may set in this screen", name)
		}
	}
	return nil
}
