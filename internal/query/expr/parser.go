package expr

import (
	"slices"
	"strconv"
	"unicode/utf8"

	"github.com/kamaitachi/kamaitachi/internal/base/lex"
	"github.com/kamaitachi/kamaitachi/internal/base/suggest"
)

// Limits of one expression.
const (
	MaxBytes = 4_096
	maxNodes = 256
	maxDepth = 32 // of brackets, calls, signs, powers and not
)

const secondsPerDay = 86_400

// How tightly operators bind, loosest first.
const (
	levelOr = iota
	levelAnd
	levelNot
	levelCompare
	levelAdd
	levelMultiply
	levelNegate
	levelPower
	levelValue
)

// operator is one that stands between two operands: its level, and those from which its operands
// may come without brackets.
type operator struct {
	text               string
	op                 op
	level, left, right int
}

var operators = []operator{
	{"or", opOr, levelOr, levelOr, levelAnd},
	{"and", opAnd, levelAnd, levelAnd, levelNot},
	{"=", opEqual, levelCompare, levelAdd, levelAdd},
	{"!=", opUnequal, levelCompare, levelAdd, levelAdd},
	{"<", opLess, levelCompare, levelAdd, levelAdd},
	{"<=", opAtMost, levelCompare, levelAdd, levelAdd},
	{">", opGreater, levelCompare, levelAdd, levelAdd},
	{">=", opAtLeast, levelCompare, levelAdd, levelAdd},
	{"has", opHas, levelCompare, levelAdd, levelAdd},
	{"contains", opContains, levelCompare, levelAdd, levelAdd},
	{"starts_with", opStartsWith, levelCompare, levelAdd, levelAdd},
	{"ends_with", opEndsWith, levelCompare, levelAdd, levelAdd},
	{"+", opAdd, levelAdd, levelAdd, levelMultiply},
	{"-", opSubtract, levelAdd, levelAdd, levelMultiply},
	{"*", opMultiply, levelMultiply, levelMultiply, levelNegate},
	{"/", opDivide, levelMultiply, levelMultiply, levelNegate},
	{"^", opPower, levelPower, levelValue, levelNegate},
}

// spellings has the operators by what they do.
var spellings = func() (by [opPower + 1]operator) {
	for _, b := range operators {
		by[b.op] = b
	}
	return by
}()

// levelOf returns how tightly a node binds in its spelling.
func levelOf(n *node) int {
	switch n.op {
	case opNot:
		if inner := n.args[0].op; inner != opIn && inner != opBetween && inner != opIsMissing {
			return levelNot
		}
		return levelCompare
	case opIn, opBetween, opIsMissing:
		return levelCompare
	case opNegate:
		return levelNegate
	}
	if b := &spellings[n.op]; b.text != "" {
		return b.level
	}
	return levelValue
}

// parser is a Pratt parser: every operator knows how tightly it binds.
type parser struct {
	lexer
	tok   token
	nodes int
	depth int
	slab  []node
}

// Parse reads an expression. Its errors are of type *Error.
func Parse(text string) (*Tree, error) { return Bind(text, nil) }

// Bind is Parse for an expression that may have parameters.
func Bind(text string, params Params) (*Tree, error) {
	if len(text) > MaxBytes {
		return nil, errorAt(text, 0, ErrLimit, "found %d bytes, expected at most %d", len(text), MaxBytes)
	}
	for i, c := range text {
		if c == utf8.RuneError {
			return nil, errorAt(text, i, ErrSyntax, "found invalid UTF-8")
		}
	}
	p := parser{lexer: newLexer(text, params)}
	if err := p.advance(); err != nil {
		return nil, err
	}
	root, err := p.expression(levelOr)
	if err == nil && p.tok.Kind != lex.End {
		err = p.unexpected("an operator or the end")
	}
	if err != nil {
		return nil, err
	}
	t := &Tree{text: text, root: root, nodes: p.nodes}
	t.collect(root)
	return t, nil
}

// collect gathers the constants below a node.
func (t *Tree) collect(n *node) {
	switch n.op {
	case opNumber, opDate, opText, opTruth, opList:
		n.constant = len(t.constants)
		t.constants = append(t.constants, Constant{Number: n.value, Text: n.name, Bound: n.bound != nil})
	}
	for _, arg := range n.args {
		t.collect(arg)
	}
}

func (p *parser) advance() (err error) {
	p.tok, err = p.next()
	return err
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
	hint := ""
	if p.tok.Kind == lex.Name {
		hint = suggest.Hint(p.tok.Text, slices.Values(lex.Reserved))
	}
	return errorAt(p.text, p.tok.Pos, ErrSyntax, "found %s, expected %s%s", p.found(), expected, hint)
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
func (p *parser) add(op op, pos int, args ...*node) (*node, error) {
	if p.nodes++; p.nodes > maxNodes {
		return nil, errorAt(p.text, pos, ErrLimit, "found more than %d names, literals, operators and functions", maxNodes)
	}
	if len(p.slab) == cap(p.slab) {
		p.slab = make([]node, 0, 16)
	}
	p.slab = append(p.slab, node{op: op, pos: int32(pos), args: args})
	return &p.slab[len(p.slab)-1], nil
}

// nested is expression one level further in.
func (p *parser) nested(level int) (*node, error) {
	if p.depth++; p.depth > maxDepth {
		return nil, errorAt(p.text, p.tok.Pos, ErrLimit, "found more than %d nested brackets, calls, signs, powers and nots", maxDepth)
	}
	defer func() { p.depth-- }()
	return p.expression(level)
}

// expression reads operators that bind at least as tightly as level, with their operands.
func (p *parser) expression(level int) (*node, error) {
	left, err := p.prefix(level)
	for compared := false; err == nil && p.tok.Kind == lex.Symbol; {
		at := slices.IndexFunc(operators, func(b operator) bool { return b.text == p.tok.Text })
		special := p.tok.Is("in") || p.tok.Is("not") || p.tok.Is("between") || p.tok.Is("is")
		if at < 0 && !special || special && level > levelCompare || at >= 0 && operators[at].level < level {
			return left, nil
		}
		if special || operators[at].level == levelCompare {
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
func (p *parser) infix(left *node, b *operator) (*node, error) {
	pos := p.tok.Pos
	if err := p.advance(); err != nil {
		return nil, err
	}
	read := p.expression
	if b.op == opPower {
		read = p.nested
	}
	right, err := read(b.right)
	if err != nil {
		return nil, err
	}
	return p.add(b.op, pos, left, right)
}

// special reads the comparisons that have a form of their own, behind their left operand.
func (p *parser) special(left *node) (*node, error) {
	pos := p.tok.Pos
	is, err := p.accept("is")
	if err != nil {
		return nil, err
	}
	not, err := p.accept("not")
	if err != nil {
		return nil, err
	}
	var n *node
	switch {
	case is:
		if err = p.expect("missing"); err == nil {
			n, err = p.add(opIsMissing, pos, left)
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
	return p.add(opNot, pos, n)
}

func (p *parser) in(left *node, pos int) (*node, error) {
	if err := p.advance(); err != nil {
		return nil, err
	}
	if p.tok.param != nil {
		list, err := p.literal()
		if err != nil {
			return nil, err
		}
		return p.add(opIn, pos, left, list)
	}
	if err := p.expect("("); err != nil {
		return nil, err
	}
	args := []*node{left}
	for {
		arg, err := p.nested(levelAdd)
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
	return p.add(opIn, pos, args...)
}

func (p *parser) between(left *node, pos int) (*node, error) {
	if err := p.advance(); err != nil {
		return nil, err
	}
	from, err := p.expression(levelAdd)
	if err != nil {
		return nil, err
	}
	if err := p.expect("and"); err != nil {
		return nil, err
	}
	to, err := p.expression(levelAdd)
	if err != nil {
		return nil, err
	}
	return p.add(opBetween, pos, left, from, to)
}

// prefix reads a value with the signs and nots in front of it.
func (p *parser) prefix(level int) (*node, error) {
	op, inner := opNegate, levelNegate
	switch {
	case p.tok.Is("-"):
	case p.tok.Is("not") && level <= levelNot:
		op, inner = opNot, levelNot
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
