// Package lex splits expressions (docs/reference/expressions.md) into tokens. The parser shares it
// with the checks that need no catalog: which tables and parameters an expression uses.
package lex

import (
	"fmt"
	"strconv"
	"strings"
	"unicode"
	"unicode/utf8"
)

// Kind is the kind of a token.
type Kind uint8

// The kinds.
const (
	End    Kind = iota
	Symbol      // an operator, a bracket or a reserved word; symbols of one meaning have one text
	Name
	Quoted // a name in backquotes
	Text
	Number
	Span
	Param
)

// Token is a part of an expression.
type Token struct {
	Kind     Kind
	Unit     byte    // of a span
	Pos, End int     // byte offsets
	Text     string  // without quotes, or the $ of a parameter
	Number   float64 // also of a span
}

// Is reports whether the token is a symbol.
func (t *Token) Is(symbol string) bool { return t.Kind == Symbol && t.Text == symbol }

// Error is a syntax error at a byte offset.
type Error struct {
	Pos     int
	Message string
}

func (e *Error) Error() string { return e.Message }

func errorAt(pos int, format string, args ...any) error {
	return &Error{pos, fmt.Sprintf(format, args...)}
}

// Reserved are the words that name nothing unless they stand in backquotes.
var Reserved = []string{
	"or", "and", "not", "in", "between", "is", "missing", "has", "contains", "starts_with", "ends_with", "within", "by", "asc", "desc",
}

// IsReserved reports whether a word is reserved.
func IsReserved(word string) bool {
	switch word {
	case "or", "and", "not", "in", "between", "is", "missing", "has", "contains", "starts_with", "ends_with", "within", "by", "asc", "desc":
		return true
	}
	return false
}

// Lexer reads the tokens of one expression. A copy reads ahead.
type Lexer struct {
	text       string
	pos        int
	afterValue bool // an operator is due, so no name can follow
}

// New returns a lexer at the start of an expression.
func New(text string) Lexer { return Lexer{text: text} }

// Next reads the next token. An error is an *Error.
func (l *Lexer) Next(t *Token) (err error) {
	l.skipSpace()
	if *t = (Token{Pos: l.pos, End: l.pos}); l.pos == len(l.text) {
		return nil
	}
	switch c := l.text[l.pos]; {
	case l.digitAt(0), c == '.' && !l.afterValue && l.digitAt(1):
		err = l.number(t)
	case c == '"':
		t.Kind = Text
		t.Text, err = l.quoted(c, "text")
	case c == '\'':
		err = l.singleQuoted(t)
	case c == '`':
		t.Kind = Quoted
		t.Text, err = l.quoted(c, "name")
	case c == '$' && NameLength(l.text[l.pos+1:]) > 0:
		l.pos += 1 + NameLength(l.text[l.pos+1:])
		t.Kind, t.Text = Param, l.text[t.Pos+1:l.pos]
	case NameLength(l.text[l.pos:]) > 0:
		l.word(t)
	default:
		t.Kind = Symbol
		t.Text, err = l.symbol()
	}
	if t.End = l.pos; !t.Is("is") && !t.Is("not") { // after a value, another keyword follows these
		l.afterValue = t.Kind != Symbol || t.Text == ")" || t.Text == "missing"
	}
	return err
}

func (l *Lexer) skipSpace() {
	for l.pos < len(l.text) && strings.IndexByte(" \t\r\n", l.text[l.pos]) >= 0 {
		l.pos++
	}
}

// word reads a name or a keyword. A keyword with capitals is a valid name too, so it counts as a
// keyword only where no name can stand.
func (l *Lexer) word(t *Token) {
	l.pos += NameLength(l.text[l.pos:])
	t.Kind, t.Text = Name, l.text[t.Pos:l.pos]
	switch {
	case IsReserved(t.Text):
		t.Kind = Symbol
	case l.afterValue && IsReserved(strings.ToLower(t.Text)), strings.EqualFold(t.Text, "not") && l.valueFollows():
		t.Kind, t.Text = Symbol, strings.ToLower(t.Text)
	}
}

// valueFollows reports whether the next token can only begin a value.
func (l *Lexer) valueFollows() bool {
	ahead := *l
	ahead.skipSpace()
	rest := l.text[ahead.pos:]
	if word := rest[:NameLength(rest)]; word != "" {
		return word == "missing" || !IsReserved(word)
	}
	return ahead.digitAt(0) || rest != "" && (strings.IndexByte("(\"'`$", rest[0]) >= 0 || rest[0] == '.' && ahead.digitAt(1))
}

// singleQuoted reads 'text'. The other quotes are not allowed in it. Nodes compile formulas when
// they apply the log, so lifting this rule would need a write level.
func (l *Lexer) singleQuoted(t *Token) (err error) {
	t.Kind = Text
	if t.Text, err = l.quoted('\'', "text"); strings.ContainsAny(t.Text, "\"`") {
		return errorAt(t.Pos, `found a double quote or a backquote in single quotes, expected such a text in double quotes: "a ""b"" c"`)
	}
	return err
}

// NameLength returns how many bytes at the start of a text are a name without quotes: a letter or
// an underscore, then letters, digits and underscores.
func NameLength(text string) int {
	for i, c := range text {
		if c != '_' && !unicode.IsLetter(c) && (i == 0 || !unicode.IsDigit(c)) {
			return i
		}
	}
	return len(text)
}

// symbol returns an operator or bracket by its common spelling.
func (l *Lexer) symbol() (string, error) {
	rest := l.text[l.pos:]
	if len(rest) >= 2 {
		two := rest[:2]
		l.pos += 2
		switch two {
		case "||":
			return "or", nil
		case "&&":
			return "and", nil
		case "==":
			return "=", nil
		case "!=", "<>":
			return "!=", nil
		case "<=", ">=":
			return two, nil
		}
		l.pos -= 2
	}
	switch rest[0] {
	case '!':
		l.pos++
		return "not", nil
	case '=', '<', '>', '+', '-', '*', '/', '^', '(', ')', ',', '.':
		l.pos++
		return rest[:1], nil
	}
	_, size := utf8.DecodeRuneInString(rest)
	found, hint := rest[:size], "an operator or a value"
	switch found {
	case "[":
		hint += "; a list is written in parentheses"
	case "&", "|":
		hint = strconv.Quote(found + found)
	case "$":
		hint = "the name of a parameter after it: $max"
	case "%":
		hint = "a number directly before it: 10%"
	}
	return "", errorAt(l.pos, "found %q, expected %s", found, hint)
}

// quoted returns what stands in quotation marks; one that is doubled is itself. Nothing between
// them is an error.
func (l *Lexer) quoted(mark byte, what string) (string, error) {
	from, marks := l.pos, l.text[l.pos:l.pos+1]
	for l.pos++; l.pos < len(l.text); l.pos++ {
		if l.text[l.pos] != mark {
			continue
		}
		if l.pos+1 < len(l.text) && l.text[l.pos+1] == mark {
			l.pos++
			continue
		}
		inside := l.text[from+1 : l.pos]
		l.pos++
		if inside == "" {
			return "", errorAt(from,
				"found an empty %s, expected at least one character; an empty attribute counts as missing, so test it with "+
					"\"is missing\"", what)
		}
		return strings.ReplaceAll(inside, marks+marks, marks), nil
	}
	return "", errorAt(from, "found an unterminated %s, expected a closing %s", what, marks)
}
