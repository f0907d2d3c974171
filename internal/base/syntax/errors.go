package syntax

import (
	"errors"
	"fmt"
	"unicode/utf8"

	"github.com/kamaitachi/kamaitachi/internal/base/lex"
)

// Reasons for which an expression is refused. They come wrapped in an Error.
var (
	// ErrSyntax: the text is not an expression of the grammar.
	ErrSyntax = errors.New("malformed expression")
	// ErrName: a name is unknown, or may not stand where it does.
	ErrName = errors.New("unknown name")
	// ErrType: an operator or a function cannot take a value of this type or kind.
	ErrType = errors.New("wrong type")
	// ErrLimit: the text, its nesting or what it would cost is over a limit.
	ErrLimit = errors.New("expression exceeds a limit")
)

// Error says what is wrong with an expression, and where.
type Error struct {
	Item    int    // the expression, among those that were compiled
	Column  int    // in characters, from 1
	Message string // what was found, what was expected, and the nearest known name
	kind    error
}

// Error returns the message behind the column.
func (e *Error) Error() string { return fmt.Sprintf("column %d: %s", e.Column, e.Message) }

// Unwrap returns one of the sentinels of the package.
func (e *Error) Unwrap() error { return e.kind }

// ErrorAt returns an Error for the byte offset pos of text.
func ErrorAt(text string, pos int, kind error, format string, args ...any) *Error {
	column := 1 + utf8.RuneCountInString(text[:min(pos, len(text))])
	return &Error{Column: column, Message: fmt.Sprintf(format, args...), kind: kind}
}

// TokenError returns an error of the lexer as an Error.
func TokenError(text string, err error) *Error {
	e, _ := errors.AsType[*lex.Error](err)
	return ErrorAt(text, e.Pos, ErrSyntax, "%s%s", e.Message, operatorHint(text, e.Pos))
}
