package syntax

import (
	"math"
	"slices"

	"github.com/kamaitachi/kamaitachi/internal/base/lex"
)

// param describes a number literal that follows the first argument of a function. It is part of the
// function, and so of the shape of a query, which lets the parser check its range once for all
// queries.
type param struct {
	min, max float64
	whole    bool
	expected string // for errors
}

var (
	fraction = &param{max: 1, expected: "a number from 0% to 100%"}
	tail     = &param{max: 0.5, expected: "a number from 0% to 50%"}
	buckets  = &param{min: 1, max: 10_000, whole: true, expected: "a whole number from 1 to 10000"}
)

// paramOf returns the param of the functions of a name, or nil.
func paramOf(name string) *param {
	if all := functions[name]; len(all) > 0 {
		return all[0].param
	}
	return nil
}

// HasParam reports whether a number literal follows the first argument of the functions of a name.
func HasParam(name string) bool { return paramOf(name) != nil }

// param reads the param of a function.
func (p *parser) param(of *param, args *arguments) error {
	x := p.tok.Number
	if p.tok.Kind != lex.Number || x < of.min || x > of.max || of.whole && x != math.Floor(x) {
		return p.unexpected(of.expected)
	}
	args.param, args.hasParam = x, true
	return p.advance()
}

// atWeight reports whether the next argument of a function begins with "weight =". Anywhere else
// weight is an ordinary name.
func (p *parser) atWeight(name string, args *arguments) bool {
	if p.tok.Kind != lex.Name || p.tok.Text != "weight" || len(args.list) != 1 ||
		!slices.ContainsFunc(functions[name], func(f *Function) bool { return f.Weighted }) {
		return false
	}
	next := p.peek()
	return next.Is("=")
}

// weight reads "weight = w". The weight is the function's second argument.
func (p *parser) weight(args *arguments) error {
	if err := p.advance(); err != nil {
		return err
	}
	if err := p.expect("="); err != nil {
		return err
	}
	arg, err := p.nested(PrecOr)
	args.list, args.weighted = append(args.list, arg), true
	return err
}

// atLast reports whether the next argument is "last" and a span. Anywhere else last is an ordinary
// name.
func (p *parser) atLast() bool {
	if p.tok.Kind != lex.Name || p.tok.Text != "last" {
		return false
	}
	return p.peek().Kind == lex.Span
}

// lastSpan reads "last 1y".
func (p *parser) lastSpan(args *arguments) error {
	if err := p.advance(); err != nil {
		return err
	}
	args.span, args.last = p.tok.span(), true
	return p.advance()
}

// ties reads "ties = first" or "ties = last".
func (p *parser) ties(args *arguments) error {
	if err := p.advance(); err != nil {
		return err
	}
	if err := p.expect("="); err != nil {
		return err
	}
	if p.tok.Kind != lex.Name || p.tok.Text != "first" && p.tok.Text != "last" {
		return p.unexpected("first or last")
	}
	args.ties = p.tok.Text
	return p.advance()
}
