package expr

import (
	"strings"

	"github.com/kamaitachi/kamaitachi/internal/base/lex"
	"github.com/kamaitachi/kamaitachi/internal/base/suggest"
	"github.com/kamaitachi/kamaitachi/internal/base/syntax"
)

// Package lex splits a text into tokens, and returns a parameter such as $limit as a token with
// only a name. This file fills in the value of the parameter. The substitution works on tokens and
// not on the text, so a value cannot inject syntax.

// token is a lexical token. A parameter whose value is a number or a text takes the kind of that
// literal, so its value is never interpreted as syntax.
type token struct {
	lex.Token
	// param is nil unless the token is a parameter.
	param *parameter
}

// lexer reads tokens and substitutes the values of parameters.
type lexer struct {
	tokens lex.Lexer
	text   string
	params Params
}

func newLexer(text string, params Params) lexer { return lexer{lex.New(text), text, params} }

// next returns the next token.
func (l *lexer) next() (t token, err error) {
	if err := l.tokens.Next(&t.Token); err != nil {
		return t, syntax.TokenError(l.text, err)
	}
	if t.Kind != lex.Param {
		return t, nil
	}
	return l.params.token(l.text, t.Token)
}

// token substitutes the value of a parameter into its token. text is the whole expression, for
// error messages.
func (p Params) token(text string, param lex.Token) (token, error) {
	t := token{Token: param}
	t.param = p.find(t.Text)
	if t.param == nil {
		return t, syntax.ErrorAt(text, t.Pos, ErrName,
			"found $%s, expected a parameter that has a value in the params of a screen%s", t.Text, suggest.Hint(t.Text, p.names))
	}
	t.Number, t.Text = t.param.Number, t.param.Text
	// A parameter of any other type, such as a date or a list, keeps the kind lex.Param.
	switch t.param.op {
	case opNumber:
		t.Kind = lex.Number
	case opText:
		t.Kind = lex.Text
	}
	return t, nil
}

// binder returns the callback through which the parser resolves parameters, or nil if the text has
// no parameters.
func (p Params) binder(text string) syntax.Binder {
	if !strings.Contains(text, "$") {
		return nil
	}
	return func(param lex.Token) (lex.Token, error) {
		t, err := p.token(text, param)
		return t.Token, err
	}
}
