package savedscreen

import (
	"cmp"
	"encoding/json"
	"maps"
	"slices"
	"strconv"
	"strings"

	"github.com/kamaitachi/kamaitachi/internal/base/lex"
	"github.com/kamaitachi/kamaitachi/internal/query/override"
	"github.com/kamaitachi/kamaitachi/protocol"
)

// This file restricts the requests of end users. An end user may run a saved screen, but must learn
// nothing beyond its results. The request may therefore sort only by the screen's columns, and set
// only parameters that cannot redirect the screen to other data. It cannot change which rows
// top_per keeps. Neither errors nor the names of columns quote the definition.

// endUserError returns an error whose message may be shown to an end user.
func endUserError(code protocol.Code, format string, args ...any) error {
	err := protocol.Errorf(code, format, args...)
	err.Detail = protocol.ForEndUser
	return err
}

// restrictToEndUser checks an end user's request against the saved screen that it names, and
// returns the request to run. It is part of resolving the screen, so a watch is checked again
// whenever the definition changes.
func restrictToEndUser(request protocol.Screen, t *protocol.Table, saved *protocol.Screen) (protocol.Screen, error) {
	if err := checkEndUserParams(request.Params, saved); err != nil {
		return protocol.Screen{}, err
	}
	// An end user may sort only by the screen's columns.
	request.Sort = slices.Clone(request.Sort)
	for i, key := range request.Sort {
		at := indexShownAs(saved.Columns, key.Of)
		if at < 0 {
			return protocol.Screen{}, endUserError(protocol.CodeForbidden,
				"sort: %.80q is not a column of the screen", key.Of)
		}
		request.Sort[i].Of = sortKeyOf(t, saved.Columns[at])
		// The key may now be the column's expression, in which a name can change its meaning. Take
		// the columns "P/E" = price / eps and eps = ttm(eps). In the first column, eps is the
		// table's indicator or formula, because a column sees only earlier columns. In a sort key,
		// eps would be the second column, and the order would not match the first column's values.
		if namesColumn(request.Sort[i].Of, saved.Columns[at+1:]) {
			return protocol.Screen{}, endUserError(protocol.CodeBadRequest,
				"sort: column %.80q needs a plain name to be sorted by", key.Of)
		}
	}
	// Cap the length of the page.
	rows := protocol.PageRows(cmp.Or(request.Limit, saved.Limit), cmp.Or(request.Named(), saved.Named()))
	if rows > request.EndUserRows {
		request.Limit = request.EndUserRows
	}
	if saved.TopPer.By != "" && len(request.Only)+len(request.Filters)+len(request.Sort) > 0 {
		// The saved sort follows the end user's sort, and alone decides which rows top_per keeps.
		request.TopPerFirst, request.TopPerSkips = true, len(request.Sort)
		request.Sort = append(request.Sort, saved.Sort...)
		if len(request.Sort) > protocol.MaxScreenKeys {
			return protocol.Screen{}, endUserError(protocol.CodeBadRequest,
				"sort: found %d keys, which are too many for this screen", request.TopPerSkips)
		}
	}
	// Drop the parameters that only the saved sort uses. They would be rejected as unused, and the
	// end user cannot know which they are.
	if len(request.Sort) > 0 {
		sorted := *saved
		sorted.Sort, sorted.Params = request.Sort, request.Params
		request.Params = override.UsedParams(&sorted)
	}
	// The restrictions are now part of the request. Clear the mark of an end user, because
	// applyRequest accepts only the fields that any request may set.
	request.EndUserRows = 0
	return request, nil
}

// withNeutralNames returns the columns of a saved screen as an end user sees them. A column without
// a name would be named after its expression, so it is named after its position instead. A column
// that is only the name of an indicator, a formula or an attribute keeps that name.
func withNeutralNames(t *protocol.Table, saved *protocol.Screen) []protocol.ScreenColumn {
	columns := slices.Clone(saved.Columns)
	for i, c := range columns {
		if c.As != "" || isID(t, c.Of) || isName(c.Of) {
			continue
		}
		// The new name must neither repeat a column's name, nor hide a name in an expression.
		name := "column_" + strconv.Itoa(i+1)
		mentionsName := func(expression string) bool { return strings.Contains(expression, name) }
		for indexNamed(columns, name) >= 0 || slices.ContainsFunc(protocol.Expressions(saved), mentionsName) {
			name += "_"
		}
		columns[i].As = name
	}
	return columns
}

// isID reports whether a text is the ID or the code of an indicator or a formula of a table.
func isID(t *protocol.Table, text string) bool {
	matches := func(in protocol.Indicator) bool { return !in.Retired && (in.ID == text || in.Code == text) }
	return t.Formula(text) != nil || slices.ContainsFunc(t.Indicators, matches)
}

// isName reports whether an expression is one name, with or without its table.
func isName(expression string) bool {
	var name, after lex.Token
	tokens := lex.New(expression)
	for {
		err := cmp.Or(tokens.Next(&name), tokens.Next(&after))
		if err != nil || name.Kind != lex.Name && name.Kind != lex.Quoted {
			return false
		}
		if !after.Is(".") {
			return after.Kind == lex.End
		}
	}
}

// sortKeyOf returns an expression that sorts by the values of a column. It uses the column's name
// only if that is a plain identifier, because a name such as "P/E" would be parsed as an expression
// that reads other indicators.
func sortKeyOf(t *protocol.Table, c protocol.ScreenColumn) string {
	var first lex.Token
	name := cmp.Or(c.As, c.Of)
	tokens := lex.New(name)
	err := tokens.Next(&first)
	isPlainName := err == nil && first.Kind == lex.Name && first.Text == name
	if isPlainName {
		return name
	}
	// An unnamed column may consist of the ID of an indicator or a formula, which must be quoted to
	// be read as one name. Any other column is sorted by its expression.
	if c.As == "" && isID(t, name) {
		return "`" + name + "`"
	}
	return c.Of
}

// namesColumn reports whether an expression uses the name of any of the given columns.
func namesColumn(expression string, columns []protocol.ScreenColumn) bool {
	var t lex.Token
	for tokens := lex.New(expression); tokens.Next(&t) == nil && t.Kind != lex.End; {
		if t.Kind == lex.Name && indexNamed(columns, t.Text) >= 0 {
			return true
		}
	}
	return false
}

// checkEndUserParams rejects parameters that the saved screen does not have, and parameters that
// choose which subjects or tags it reads. Both cases get the same message, so that the error
// reveals nothing about the definition.
func checkEndUserParams(given protocol.Params, saved *protocol.Screen) error {
	if given == "" {
		return nil
	}
	var values map[string]json.RawMessage
	if json.Unmarshal([]byte(given), &values) != nil {
		return endUserError(protocol.CodeBadRequest, "params: expected a JSON object")
	}
	columns := map[string]string{}
	for _, c := range saved.Columns {
		columns[c.As] = c.Of
	}
	expressions := protocol.Expressions(saved)
	used, _ := lex.ParamsOf(expressions)
	// The functions of() and tag() read the subject or the kind of tag that their argument names. A
	// parameter that reaches such an argument, even through a column, keeps its saved value.
	selectingFunctions := []string{"of", "tag"}
	fixed := lex.ParamsReaching(selectingFunctions, expressions, columns)
	for _, name := range slices.Sorted(maps.Keys(values)) {
		if !slices.Contains(used, name) || fixed[name] {
			return endUserError(protocol.CodeForbidden,
				"params: %.80q is not a parameter that an end user may set in this screen", name)
		}
	}
	return nil
}
