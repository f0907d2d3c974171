package syntax

import (
	"slices"
	"strconv"
	"strings"
	"unicode/utf8"

	"github.com/kamaitachi/kamaitachi/internal/base/language"
	"github.com/kamaitachi/kamaitachi/internal/base/lex"
	"github.com/kamaitachi/kamaitachi/internal/base/suggest"
)

// Limits of one expression.
const (
	MaxBytes = 4_096
	maxNodes = 256
	MaxDepth = 32 // of brackets, calls, signs, powers and not
)

// parser is a Pratt parser: every operator knows how tightly it binds.
type parser struct {
	text   string
	tokens lex.Lexer
	bind   Binder
	tok    token
	nodes  int
	depth  int
	slab   []Node
	needed language.Level // the highest of the functions so far
}

// token is a token after the Binder has seen it.
type token struct {
	lex.Token
	param string // its name, if it is a parameter
}

func (t *token) span() Span { return Span{int(t.Number), t.Unit} }

// Binder returns the token of a parameter with its value. A number or a text gets the kind of that
// literal, so a value is never read as syntax.
type Binder func(param lex.Token) (lex.Token, error)

// Parse reads an expression. If bind is nil, parameters have no values. An error is an *Error, or
// an error of bind.
func Parse(text string, bind Binder) (Tree, error) {
	if len(text) > MaxBytes {
		return Tree{}, ErrorAt(text, 0, ErrLimit, "found %d bytes, expected at most %d", len(text), MaxBytes)
	}
	if i := strings.IndexRune(text, utf8.RuneError); i >= 0 {
		return Tree{}, ErrorAt(text, i, ErrSyntax, "found invalid UTF-8")
	}
	p := parser{text: text, tokens: lex.New(text), bind: bind}
	if err := p.advance(); err != nil {
		return Tree{}, err
	}
	root, err := p.expression(PrecOr)
	if err != nil {
		return Tree{}, err
	}
	return p.end(root, "an operator or the end")
}

// ParseGroup is Parse for a text that must be a kind of tag, category or status.
func ParseGroup(text string, bind Binder) (Tree, error) {
	p := parser{text: text, tokens: lex.New(text), bind: bind}
	if err := p.advance(); err != nil {
		return Tree{}, err
	}
	key, err := p.group()
	if err != nil {
		return Tree{}, err
	}
	return p.end(key, "the end")
}

// end returns the tree of a root, after which the text must end.
func (p *parser) end(root *Node, expected string) (Tree, error) {
	if p.tok.Kind != lex.End {
		return Tree{}, p.unexpected(expected)
	}
	return Tree{Root: root, Nodes: p.nodes, own: p.needed}, nil
}

// advance reads the next token.
func (p *parser) advance() (err error) {
	p.tok.param = ""
	if err := p.tokens.Next(&p.tok.Token); err != nil {
		return TokenError(p.text, err)
	}
	if p.tok.Kind != lex.Param {
		return nil
	}
	p.tok.param = p.tok.Text
	if p.bind != nil {
		p.tok.Token, err = p.bind(p.tok.Token)
	}
	return err
}

// peek returns the token after the current one, or the end if that is malformed.
func (p *parser) peek() (next lex.Token) {
	if ahead := p.tokens; ahead.Next(&next) != nil {
		return lex.Token{}
	}
	return next
}

// found describes the current token.
func (p *parser) found() string {
	if p.tok.Kind == lex.End {
		return "the end"
	}
	return strconv.Quote(p.text[p.tok.Pos:p.tok.End])
}

// unexpected returns an error about the current token.
func (p *parser) unexpected(expected string) error {
	hint := operatorHint(p.text, p.tok.Pos)
	if p.tok.Kind == lex.Name {
		hint = suggest.Hint(p.tok.Text, slices.Values(lex.Reserved))
	}
	return ErrorAt(p.text, p.tok.Pos, ErrSyntax, "found %s, expected %s%s", p.found(), expected, hint)
}

// expect passes over a symbol.
func (p *parser) expect(symbol string) error {
	if !p.tok.Is(symbol) {
		return p.unexpected(strconv.Quote(symbol))
	}
	return p.advance()
}

// accept passes over a symbol if it is the current token.
func (p *parser) accept(symbol string) (bool, error) {
	if !p.tok.Is(symbol) {
		return false, nil
	}
	return true, p.advance()
}

// add returns a new node at a byte offset.
func (p *parser) add(op Op, pos int, args ...*Node) (*Node, error) {
	if p.nodes++; p.nodes > maxNodes {
		return nil, ErrorAt(p.text, pos, ErrLimit, "found more than %d names, literals, operators and functions", maxNodes)
	}
	if len(p.slab) == cap(p.slab) {
		p.slab = make([]Node, 0, 16)
	}
	p.slab = append(p.slab, Node{Op: op, Pos: int32(pos)})
	n := &p.slab[len(p.slab)-1]
	n.Args = append(n.few[:0], args...)
	return n, nil
}

// nested is expression at the next depth.
func (p *parser) nested(prec int) (*Node, error) {
	if p.depth++; p.depth > MaxDepth {
		return nil, ErrorAt(p.text, p.tok.Pos, ErrLimit, "found more than %d nested brackets, calls, signs, powers and nots", MaxDepth)
	}
	defer func() { p.depth-- }()
	return p.expression(prec)
}

// expression reads operators that bind at least as tightly as prec, with their operands.
func (p *parser) expression(prec int) (*Node, error) {
	left, err := p.prefix(prec)
	for compared := false; err == nil && p.tok.Kind == lex.Symbol; {
		at := slices.IndexFunc(operators, func(b Operator) bool { return b.Text == p.tok.Text })
		special := p.tok.Is("in") || p.tok.Is("not") || p.tok.Is("between") || p.tok.Is("is")
		if at < 0 && !special || special && prec > PrecCompare || at >= 0 && operators[at].Prec < prec {
			return left, nil
		}
		if special || operators[at].Prec == PrecCompare {
			if compared {
				return nil, p.unexpected("and, or or the end: comparisons do not chain, write a < b and b < c")
			}
			compared = true
		}
		if special {
			left, err = p.special(left)
		} else {
			left, err = p.infix(left, &operators[at])
		}
	}
	return left, err
}

// infix reads an operator and its right operand.
func (p *parser) infix(left *Node, b *Operator) (*Node, error) {
	pos := p.tok.Pos
	if err := p.advance(); err != nil {
		return nil, err
	}
	read := p.expression
	if b.Op == OpPower {
		read = p.nested
	}
	right, err := read(b.Right)
	if err != nil {
		return nil, err
	}
	return p.add(b.Op, pos, left, right)
}

// special reads the comparisons that have a form of their own, behind their left operand.
func (p *parser) special(left *Node) (*Node, error) {
	pos := p.tok.Pos
	is, err := p.accept("is")
	if err != nil {
		return nil, err
	}
	not, err := p.accept("not")
	if err != nil {
		return nil, err
	}
	var n *Node
	switch {
	case is:
		if err = p.expect("missing"); err == nil {
			n, err = p.add(OpIsMissing, pos, left)
		}
	case p.tok.Is("in"):
		n, err = p.in(left, pos)
	case p.tok.Is("between"):
		n, err = p.between(left, pos)
	default:
		err = p.unexpected(`"in" or "between"`)
	}
	if err != nil || !not {
		return n, err
	}
	return p.add(OpNot, pos, n)
}

func (p *parser) in(left *Node, pos int) (*Node, error) {
	if err := p.advance(); err != nil {
		return nil, err
	}
	if p.tok.param != "" {
		list, err := p.literal()
		if err != nil {
			return nil, err
		}
		return p.add(OpIn, pos, left, list)
	}
	if err := p.expect("("); err != nil {
		return nil, err
	}
	args := []*Node{left}
	for {
		arg, err := p.nested(PrecAdd)
		if err != nil {
			return nil, err
		}
		args = append(args, arg)
		if more, err := p.accept(","); err != nil {
			return nil, err
		} else if !more {
			break
		}
	}
	if err := p.expect(")"); err != nil {
		return nil, err
	}
	return p.add(OpIn, pos, args...)
}

func (p *parser) between(left *Node, pos int) (*Node, error) {
	if err := p.advance(); err != nil {
		return nil, err
	}
	from, err := p.expression(PrecAdd)
	if err != nil {
		return nil, err
	}
	if err := p.expect("and"); err != nil {
		return nil, err
	}
	to, err := p.expression(PrecAdd)
	if err != nil {
		return nil, err
	}
	return p.add(OpBetween, pos, left, from, to)
}

// prefix reads a value with the signs and nots in front of it.
func (p *parser) prefix(prec int) (*Node, error) {
	op, inner := OpNegate, PrecNegate
	switch {
	case p.tok.Is("-"):
	case p.tok.Is("not") && prec <= PrecNot:
		op, inner = OpNot, PrecNot
	default:
		return p.value()
	}
	pos := p.tok.Pos
	if err := p.advance(); err != nil {
		return nil, err
	}
	operand, err := p.nested(inner)
	if err != nil {
		return nil, err
	}
	return p.add(op, pos, operand)
}
