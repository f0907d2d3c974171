package write

import (
	"encoding/json"
	"slices"
	"strings"

	"github.com/kamaitachi/kamaitachi/internal/base/lex"
	"github.com/kamaitachi/kamaitachi/internal/base/syntax"
	"github.com/kamaitachi/kamaitachi/protocol"
)

// keyReplacement replaces the key of a subject in definitions. Its methods do not change their
// arguments, which published catalogs share. Their results are stored, so changing them needs a
// write level.
type keyReplacement struct{ from, to string }

// inTable returns a copy of a table with the new key in its formulas and saved screens.
func (k keyReplacement) inTable(t *protocol.Table) *protocol.Table {
	next := *t
	next.Formulas, next.Screens = slices.Clone(t.Formulas), slices.Clone(t.Screens)
	for i, f := range t.Formulas {
		next.Formulas[i].Expression, _ = k.inExpression(f.Expression, false)
	}
	for i := range t.Screens {
		next.Screens[i].Screen = k.inScreen(t.Screens[i].Screen)
	}
	return &next
}

func (k keyReplacement) inScreen(q protocol.Screen) protocol.Screen {
	q.Subjects, q.Columns, q.Sort = slices.Clone(q.Subjects), slices.Clone(q.Columns), slices.Clone(q.Sort)
	for i, key := range q.Subjects {
		if key == k.from {
			q.Subjects[i] = k.to
		}
	}
	if q.Selection.Subject == k.from {
		q.Selection.Subject = k.to
	}
	var sources []lex.Token
	replace := func(expression *string, isKey bool) {
		replaced, found := k.inExpression(*expression, isKey)
		*expression, sources = replaced, append(sources, found...)
	}
	replace(&q.Where, false)
	replace(&q.Among, false)
	replace(&q.TopPer.By, false)
	for i := range q.Sort {
		replace(&q.Sort[i].Of, false)
	}
	for i := range q.Columns {
		replace(&q.Columns[i].Of, false)
	}
	// A column that gives a key may have further sources, so the list grows.
	followed := map[int]bool{}
	for i := 0; i < len(sources); i++ {
		source := sources[i]
		column := slices.IndexFunc(q.Columns, func(c protocol.ScreenColumn) bool { return c.As == source.Text })
		switch {
		case source.Kind == lex.Param:
			q.Params = k.inParam(q.Params, source.Text)
		case column >= 0 && !followed[column]:
			followed[column] = true
			replace(&q.Columns[column].Of, true)
		}
	}
	return q
}

// inParam replaces the value of one parameter.
func (k keyReplacement) inParam(params protocol.Params, name string) protocol.Params {
	var values map[string]json.RawMessage
	var value string
	if json.Unmarshal([]byte(params), &values) != nil || json.Unmarshal(values[name], &value) != nil || value != k.from {
		return params
	}
	values[name], _ = json.Marshal(k.to) // A text can always be encoded, and so can what was decoded.
	text, _ := json.Marshal(values)
	return protocol.Params(text)
}

// inExpression replaces the texts that can become the first argument of the function of. isKey says
// that the whole expression can. It also returns the parameters and names in such places.
func (k keyReplacement) inExpression(expression string, isKey bool) (replaced string, sources []lex.Token) {
	var out strings.Builder
	var previous, token lex.Token
	copied, open := 0, []bracket{{givesKey: isKey}}
	for lexer := lex.New(expression); lexer.Next(&token) == nil && token.Kind != lex.End; previous = token {
		inner := &open[len(open)-1]
		switch {
		case token.Is("("):
			b := bracket{givesKey: inner.holdsKey()}
			if previous.Kind == lex.Name {
				b.function = previous.Text
			}
			open = append(open, b)
		case token.Is(")") && len(open) > 1:
			open = open[:len(open)-1]
		case token.Is(","):
			inner.argument++
		case !inner.holdsKey():
		case token.Kind == lex.Text && token.Text == k.from:
			out.WriteString(expression[copied:token.Pos] + `"` + strings.ReplaceAll(k.to, `"`, `""`) + `"`)
			copied = token.End
		case token.Kind == lex.Param, token.Kind == lex.Name, token.Kind == lex.Quoted:
			sources = append(sources, token)
		}
	}
	return out.String() + expression[copied:], sources
}

// bracket is an open bracket of an expression.
type bracket struct {
	function string // It is empty if the bracket only groups.
	argument int    // It is the position of the argument that is being read.
	givesKey bool   // The value of the call or the group can become a key.
}

// holdsKey reports whether the value of the current argument can become a key. A condition or the
// kind of a tag cannot, even if it equals a ticker: of(if(tag("country") = "US", ...), x).
func (b *bracket) holdsKey() bool {
	switch b.function {
	case syntax.OfName:
		return b.argument == 0 || b.givesKey
	case "if":
		return b.givesKey && b.argument > 0
	case "", "coalesce":
		return b.givesKey
	}
	return false
}
