// Package screenoption declares the options that all kinds of screen share, and the fields of a
// saved screen. The flags of the commands, the shell's completion, the JSON of requests, catalogs
// and exports, and OpenAPI all read its tables.
package screenoption

import (
	"iter"
	"strings"
	"unicode"

	"github.com/kamaitachi/kamaitachi/internal/schema"
	"github.com/kamaitachi/kamaitachi/protocol"
)

// Option is one of them.
type Option struct {
	Name  string // in JSON
	Help  string // in lower case; a word in backquotes names the value of the flag
	Alias string // another flag, if there is one
	// Expression says that the value is one, so that it is completed, and an error points into it.
	Expression bool
	// Field returns a *string, *[]string, *bool, *int or *protocol.Params, whose zero value leaves
	// the option out.
	Field func(q *protocol.Screen) any
}

// All is the table.
var All = []Option{
	{Name: "among", Expression: true, Field: func(q *protocol.Screen) any { return &q.Among },
		Help: "narrow the universe by this `condition`, before ranks and percentiles see it"},
	{Name: "fresh", Field: func(q *protocol.Screen) any { return &q.Fresh },
		Help: "leave out subjects whose current report is older than this `span`, such as 5d, instead of the table's limit; none keeps overdue and delisted subjects"},
	{Name: "report_types", Alias: "report-type", Field: func(q *protocol.Screen) any { return &q.ReportTypes },
		Help: "only these report `types`"},
	{Name: "params", Field: func(q *protocol.Screen) any { return &q.Params },
		Help: "the values of the parameters ($name) in the expressions, as a JSON `object`"},
}

// Flag returns the name of the option's flag.
func (o *Option) Flag() string { return strings.ReplaceAll(o.Name, "_", "-") }

// Text returns the option's value as its flag takes it; "" = it is not set.
func (o *Option) Text(q *protocol.Screen) string { return schema.Field{Value: o.Field(q)}.Text() }

// Expression returns the option of a name or flag if it is an expression, and otherwise nil.
func Expression(name string) *Option {
	for i := range All {
		if o := &All[i]; o.Expression && (name == o.Name || name == o.Flag()) {
			return o
		}
	}
	return nil
}

// Expressions yields the texts of the options that are expressions, empty ones too.
func Expressions(q *protocol.Screen) iter.Seq[string] {
	return func(yield func(string) bool) {
		for i := range All {
			if o := &All[i]; o.Expression && !yield(o.Text(q)) {
				return
			}
		}
	}
}

// SortKey reads an expression that may be followed by asc or desc.
func SortKey(text string) protocol.ScreenKey {
	at := max(strings.LastIndexByte(text, ' '), 0)
	// After an operator, ASC and DESC are names.
	switch of, word := text[:at], text[at:]; {
	case strings.TrimRight(of, "+-*/^. ") != strings.TrimRight(of, " "):
	case strings.EqualFold(word, " asc"):
		return protocol.ScreenKey{Of: of, Order: protocol.Ascending}
	case strings.EqualFold(word, " desc"):
		return protocol.ScreenKey{Of: of}
	}
	return protocol.ScreenKey{Of: text}
}

// SortText returns sort keys as the flag -sort takes them.
func SortText(keys ...protocol.ScreenKey) string {
	texts := make([]string, len(keys))
	for i, key := range keys {
		texts[i] = key.Of + " " + orderOf(&key).String()
	}
	return strings.Join(texts, ", ")
}

// ColumnsText returns columns as the flag -columns takes them.
func ColumnsText(columns ...protocol.ScreenColumn) string {
	texts := make([]string, len(columns))
	for i, c := range columns {
		texts[i] = strings.TrimPrefix(c.As+" = "+c.Of, " = ")
	}
	return strings.Join(texts, ", ")
}

// Column reads a column: a name, an expression, or NAME = EXPRESSION.
func Column(item string) protocol.ScreenColumn {
	name, of, found := strings.Cut(item, "=")
	name = strings.TrimSpace(name)
	odd := func(c rune) bool { return !unicode.IsLetter(c) && !unicode.IsDigit(c) && c != '_' }
	if !found || name == "" || strings.HasPrefix(of, "=") || strings.IndexFunc(name, odd) >= 0 {
		return protocol.ScreenColumn{Of: item}
	}
	return protocol.ScreenColumn{As: name, Of: strings.TrimSpace(of)}
}
