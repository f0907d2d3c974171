package expr

import (
	"errors"

	"github.com/kamaitachi/kamaitachi/internal/base/lex"
	"github.com/kamaitachi/kamaitachi/internal/base/suggest"
)

// token is a part of the text. A parameter has the kind of a literal if its value is a number or a
// text, so it is never read as syntax.
type token struct {
	lex.Token
	param *parameter
}

func (t *token) span() Span { return Span{int(t.Number), t.Unit} }

// lexer reads tokens, and gives parameters their values.
type lexer struct {
	tokens lex.Lexer
	text   string
	params Params
}

func newLexer(text string, params Params) lexer { return lexer{lex.New(text), text, params} }

func (l *lexer) next() (t token, err error) {
	if err := l.tokens.Next(&t.Token); err != nil {
		e, _ := errors.AsType[*lex.Error](err)
		return t, errorAt(l.text, e.Pos, ErrSyntax, "%s", e.Message)
	}
	if t.Kind != lex.Param {
		return t, nil
	}
	if t.param = l.params.find(t.Text); t.param == nil {
		return t, errorAt(l.text, t.Pos, ErrName, "found $%s, expected a parameter that has a value in the params of a screen%s", t.Text,
			suggest.Hint(t.Text, l.params.names))
	}
	switch t.Number, t.Text = t.param.Number, t.param.Text; t.param.op {
	case opNumber:
		t.Kind = lex.Number
	case opText:
		t.Kind = lex.Text
	}
	return t, nil
}
