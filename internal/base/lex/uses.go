package lex

import (
	"regexp"
	"strings"
)

// Uses is what expressions refer to, with repetitions.
type Uses struct {
	Tables, Params []string
	Invalid        bool  // one has a syntax error, after which it was not read
	Unread         error // such an error, if the rest may name a table
}

// qualifier matches a dot that is not part of a number.
var qualifier = regexp.MustCompile(`\.\D`)

// UsesOf returns what some expressions refer to.
func UsesOf(expressions ...string) (u Uses) {
	for _, text := range expressions {
		if !strings.ContainsAny(text, ".$") {
			continue
		}
		var t Token
		for l, previous := New(text), t; ; previous = t {
			if err := l.Next(&t); err != nil || t.Kind == End {
				if u.Invalid = u.Invalid || err != nil; err != nil && qualifier.MatchString(text[t.Pos:]) {
					u.Unread = err
				}
				break
			}
			if t.Kind == Param {
				u.Params = append(u.Params, t.Text)
			} else if t.Is(".") && (previous.Kind == Name || previous.Kind == Quoted) {
				u.Tables = append(u.Tables, previous.Text)
			}
		}
	}
	return u
}

// extensions matches the forms that are new in release 0.3.0 and consist of older tokens:
// functions, windows with last, ties, by, and comparisons of tags. It reads tokens between spaces,
// with # for a span and _ for any other literal.
var extensions = regexp.MustCompile(` (log|clip|change|cross|eom|cumsum|product|since|last|midpct|wma|smooth|stdevp|avedev|trend|rsquare|demean|mad) \(|` +
	` last #|[,=] #( , _)? , ties = | by = |[^.=] (topic|tag \( _ \))( \))* (=|!=|in|not in) `)

// olderGroups removes the forms of by that release 0.2.0 has.
var olderGroups = strings.NewReplacer(" by = tag ( _ ) )", " )", " by = category )", " )", " by = status )", " )")

// Extended reports whether a valid expression has syntax that release 0.2.0 rejects.
func Extended(text string) bool {
	l, words := New(text), []string{"("}
	for t := (Token{}); l.Next(&t) == nil && t.Kind != End; {
		switch t.Kind {
		case Symbol, Name:
			words = append(words, t.Text)
		case Span:
			words = append(words, "#")
		default:
			words = append(words, "_")
		}
	}
	return l.extended || extensions.MatchString(olderGroups.Replace(strings.Join(words, " ")))
}
