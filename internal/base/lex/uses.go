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

// EachPlainName calls f with the names in an expression that may be those of columns: all except
// functions, tables, and names with a table or in backquotes. It stops at a syntax error.
func EachPlainName(text string, f func(name string)) {
	var t Token
	name, afterDot := "", false
	for l := New(text); l.Next(&t) == nil; afterDot = t.Is(".") {
		if name != "" && !t.Is("(") && !t.Is(".") {
			f(name)
		}
		if t.Kind == End {
			return
		}
		if name = ""; t.Kind == Name && !afterDot {
			name = t.Text
		}
	}
}
