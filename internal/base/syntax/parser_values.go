package syntax

import (
	"slices"

	"github.com/kamaitachi/kamaitachi/internal/base/lex"
	"github.com/kamaitachi/kamaitachi/internal/base/timespan"
)

// value reads a literal, a name, a call or brackets.
func (p *parser) value() (*Node, error) {
	t := p.tok
	switch {
	case t.Kind == lex.Name, t.Kind == lex.Quoted:
		return p.name()
	case t.Kind == lex.Number, t.Kind == lex.Text, t.Kind == lex.Param:
		return p.literal()
	case t.Is("missing"):
		if err := p.advance(); err != nil {
			return nil, err
		}
		return p.add(OpMissing, t.Pos)
	case t.Is("("):
		if err := p.advance(); err != nil {
			return nil, err
		}
		n, err := p.nested(PrecOr)
		if err != nil {
			return nil, err
		}
		return n, p.expect(")")
	case t.Kind == lex.Span:
		return nil, p.unexpected("a value: a span is allowed only after the first argument of a function over periods")
	case t.Kind == lex.Symbol && lex.IsReserved(t.Text) && p.text[t.Pos:t.End] == t.Text:
		return nil, p.unexpected("a value; put an indicator of this name in backquotes")
	}
	return nil, p.unexpected("a value")
}

// literal reads a number, a text or a parameter.
func (p *parser) literal() (*Node, error) {
	t := p.tok
	if err := p.advance(); err != nil {
		return nil, err
	}
	n, err := p.add(OpNumber, t.Pos)
	if err != nil {
		return nil, err
	}
	n.Value, n.Name, n.Bound = t.Number, t.Text, t.param
	if t.Kind == lex.Text {
		n.Op = OpText
	}
	return n, nil
}

// name reads a name, with its table and the age of its report, or a call.
func (p *parser) name() (*Node, error) {
	first := p.tok
	if err := p.advance(); err != nil {
		return nil, err
	}
	if first.Kind == lex.Name && p.tok.Is("(") {
		return p.call(&first)
	}
	n, err := p.add(OpName, first.Pos)
	if err != nil {
		return nil, err
	}
	n.Name, n.Quoted = first.Text, first.Kind == lex.Quoted
	if dot, err := p.accept("."); err != nil || !dot {
		return n, err
	}
	if p.tok.Kind != lex.Name && p.tok.Kind != lex.Quoted {
		return nil, p.unexpected("an indicator of the table")
	}
	n.Table, n.Name, n.Quoted = first.Text, p.tok.Text, false
	if err := p.advance(); err != nil {
		return nil, err
	}
	if within, err := p.accept("within"); err != nil || !within {
		return n, err
	}
	if p.tok.Kind != lex.Span {
		return nil, p.unexpected("an age such as 100d")
	}
	n.Span = p.tok.span()
	return n, p.advance()
}

// call reads the arguments of a function, whose bracket is the current token.
func (p *parser) call(name *token) (*Node, error) {
	switch {
	case name.Text == "date" && p.peek().Kind != lex.Name:
		return p.date(name)
	case name.Text == "tag":
		n, err := p.textCall(name, `a tag kind: tag("industry")`)
		if err == nil {
			n.Op = OpTag
		}
		return n, err
	case functions[name.Text] == nil:
		return nil, ErrorAt(p.text, name.Pos, ErrName, "found %q, expected a function%s", name.Text, functionHint(name.Text))
	}
	if err := p.advance(); err != nil {
		return nil, err
	}
	var args arguments
	if name.Text == OfName {
		if err := p.subject(&args); err != nil {
			return nil, err
		}
	}
	for !p.tok.Is(")") {
		if err := p.argument(name.Text, &args); err != nil {
			return nil, err
		}
		more, err := p.accept(",")
		if err != nil {
			return nil, err
		}
		if !more {
			break
		}
		if p.tok.Is(")") {
			return nil, p.unexpected("an argument")
		}
	}
	if err := p.expect(")"); err != nil {
		return nil, err
	}
	return p.called(name, &args)
}

// called returns the node of a call whose arguments were read.
func (p *parser) called(name *token, args *arguments) (*Node, error) {
	f := pick(name.Text, args)
	if f == nil {
		return nil, ErrorAt(p.text, name.Pos, ErrSyntax, "found invalid arguments for "+
			"%s, expected %s", name.Text, functions[name.Text][0].usage)
	}
	if f.span && args.counted && args.count < 1 {
		return nil, ErrorAt(p.text, name.Pos, ErrSyntax, "found %d values of %s, expected at least 1", args.count, args.span)
	}
	if args.key != nil {
		args.list = slices.Insert(args.list, 0, args.key)
	}
	n, err := p.add(OpCall, name.Pos, args.list...)
	if err != nil {
		return nil, err
	}
	p.needed = max(p.needed, f.Since)
	n.Fn, n.Span, n.Count, n.Order, n.By = f, args.span, args.count, args.order == "asc", args.by
	n.Param, n.Every, n.Last, n.Name = args.param, args.every, args.last, args.subject
	if args.ties == "first" {
		n.Param = 1
	}
	if n.By != nil && !n.By.isGroupKey() {
		n.Args, n.By, n.Keyed = append(n.Args, n.By), nil, true
	}
	return n, nil
}

// argument reads one argument. Behind a span or order only those may stand that have no value of
// their own.
func (p *parser) argument(function string, args *arguments) error {
	t := p.tok
	last := args.counted || args.by != nil
	switch {
	case args.ties != "":
		return p.unexpected(`")"`)
	case args.span.N > 0 && t.Kind == lex.Name && t.Text == "ties":
		return p.ties(args)
	case args.span.N > 0 && args.every.N == 0 && !args.last && t.Kind == lex.Name && t.Text == "every":
		return p.every(args)
	case last, args.every.N > 0:
		return p.unexpected(`")"`)
	case len(args.list) == 1 && !args.hasParam && paramOf(function) != nil:
		return p.param(paramOf(function), args)
	case p.atWeight(function, args):
		return p.weight(args)
	case t.Is("by"):
		return p.by(args)
	case args.order != "":
		return p.unexpected(`"by"`)
	case t.Is("asc"), t.Is("desc"):
		args.order = t.Text
		return p.advance()
	case args.span.N > 0, function == "round" && len(args.list) == 1:
		return p.wholeNumber(args)
	case p.atLast():
		return p.lastSpan(args)
	case t.Kind == lex.Span:
		args.span = t.span()
		return p.advance()
	}
	arg, err := p.nested(PrecOr)
	args.list = append(args.list, arg)
	return err
}

// MaxDecimals bounds the second argument of round.
const MaxDecimals = 15

// wholeNumber reads a number that is part of the function, not a value.
func (p *parser) wholeNumber(args *arguments) error {
	negative, err := p.accept("-")
	if err != nil {
		return err
	}
	n := int(max(min(p.tok.Number, float64(timespan.Max('d'))), 0))
	if p.tok.Kind != lex.Number || float64(n) != p.tok.Number || args.span.N == 0 && n > MaxDecimals || negative && args.span.N > 0 {
		return p.unexpected("a whole number")
	}
	if negative {
		n = -n
	}
	args.count, args.counted = n, true
	return p.advance()
}

// every reads "every = 1m".
func (p *parser) every(args *arguments) error {
	if err := p.advance(); err != nil {
		return err
	}
	if err := p.expect("="); err != nil {
		return err
	}
	if p.tok.Kind != lex.Span {
		return p.unexpected("a step such as 1m")
	}
	args.every = p.tok.span()
	return p.advance()
}

// subject reads the first argument of of, and the comma after it. A text or a parameter is a
// literal key: no longer expression that begins with one is a text.
func (p *parser) subject(args *arguments) (err error) {
	switch p.tok.Kind {
	case lex.Text:
		args.subject = p.tok.Text
		err = p.advance()
	case lex.Number, lex.Param:
		err = p.unexpected(`the key of a subject: of("us:QQQ", x)`)
	default:
		args.key, err = p.nested(PrecOr)
	}
	if err != nil {
		return err
	}
	return p.expect(",")
}

// by reads what groups the universe.
func (p *parser) by(args *arguments) error {
	if err := p.advance(); err != nil {
		return err
	}
	if err := p.expect("="); err != nil {
		return err
	}
	key, err := p.nested(PrecOr)
	args.by = key
	return err
}

// group reads a kind of tag, category or status.
func (p *parser) group() (*Node, error) {
	pos := p.tok.Pos
	if p.tok.Kind == lex.Name {
		key, err := p.name()
		if err != nil {
			return nil, err
		}
		if key.isGroupKey() {
			return key, nil
		}
	}
	return nil, ErrorAt(p.text, pos, ErrSyntax, `expected tag("industry"), category or status`)
}

// date reads date("2023-12-31").
func (p *parser) date(name *token) (*Node, error) {
	n, err := p.textCall(name, `a day: date("2023-12-31")`)
	if err != nil {
		return nil, err
	}
	n.Op = OpDate
	return n, nil
}

// textCall reads a bracket with a text, and returns a node with that text as its name.
func (p *parser) textCall(name *token, expected string) (*Node, error) {
	if err := p.advance(); err != nil {
		return nil, err
	}
	text := p.tok.Text
	if p.tok.Kind != lex.Text {
		return nil, p.unexpected(expected)
	}
	if err := p.advance(); err != nil {
		return nil, err
	}
	if err := p.expect(")"); err != nil {
		return nil, err
	}
	n, err := p.add(OpName, name.Pos)
	if err == nil {
		n.Name = text
	}
	return n, err
}
