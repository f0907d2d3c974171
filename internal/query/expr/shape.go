package expr

import (
	"encoding/binary"
	"math"
	"strings"
	"unicode/utf8"

	"github.com/kamaitachi/kamaitachi/internal/base/lex"
	"github.com/kamaitachi/kamaitachi/internal/base/syntax"
)

// This file computes the key under which a compiled Program is cached. The key consists of the
// tokens of the expressions, without the values of most literals: "pe < 15" and "pe < 20" have the
// same key, and the constants 15 and 20. A literal that affects compilation is fixed, which means
// that its value stays in the key. For example, round(pe, 1) and round(pe, 2) have different keys.

// Shape is everything about the expressions of a query except the values of their constants.
// Queries with the same shape can share one Program, and the queries of an application mostly
// differ only in constants and dates. A shape is computed from tokens, which is much faster than
// parsing.
type Shape struct {
	// Key is equal for equal shapes.
	Key []byte
	// Constants holds the values of the literals, in order of appearance. They share memory with
	// the expression texts.
	Constants []Constant
	// Params holds the parameters for the expressions that are added.
	Params Params
}

// In a key, each token begins with the byte keyMark + its kind. Valid UTF-8 never contains such a
// byte, so it cannot be mistaken for the text of a token.
const keyMark = 0xf8

// Reset empties the shape for another query.
func (s *Shape) Reset() {
	clear(s.Constants)
	s.Key, s.Constants, s.Params = s.Key[:0], s.Constants[:0], nil
}

// AddNumber adds a number that distinguishes queries, such as the number of their columns.
func (s *Shape) AddNumber(n int) { s.Key = binary.AppendUvarint(s.Key, uint64(n)) }

// AddName adds a name, which may contain any characters.
func (s *Shape) AddName(name string) {
	s.AddNumber(len(name))
	s.Key = append(s.Key, name...)
}

// Add adds an expression. An error means that the expression cannot be parsed. Call Parse for a
// more precise message.
func (s *Shape) Add(text string) error {
	if len(text) > MaxBytes {
		return syntax.ErrorAt(text, 0, ErrLimit, "found %d bytes, expected at most %d", len(text), MaxBytes)
	}
	if i := strings.IndexRune(text, utf8.RuneError); i >= 0 {
		return syntax.ErrorAt(text, i, ErrSyntax, "found invalid UTF-8")
	}
	tracker := literalTracker{lexer: newLexer(text, s.Params)}
	for {
		t, err := tracker.next()
		if err != nil {
			return err
		}
		s.Key = append(s.Key, keyMark+byte(t.Kind))
		bound := t.param != nil
		switch {
		case t.Kind == lex.End:
			return nil
		case t.Kind == lex.Text && tracker.called == "date":
			day, err := dayOf(text, t.Pos, t.Text)
			if err != nil {
				return err
			}
			s.Constants = append(s.Constants, Constant{Number: day, Bound: bound})
		case t.Kind == lex.Text && tracker.called != "tag" && tracker.called != syntax.OfName:
			s.Constants = append(s.Constants, Constant{Text: t.Text, Bound: bound})
		case t.Kind == lex.Number && !tracker.numberIsFixed:
			s.Constants = append(s.Constants, Constant{Number: t.Number, Bound: bound})
		case t.Kind == lex.Number, t.Kind == lex.Span:
			// A fixed number or a span belongs to the key.
			s.Key = append(binary.LittleEndian.AppendUint64(s.Key, math.Float64bits(t.Number)), t.Unit)
		case t.Kind == lex.Param:
			// The lexer turns a number or text parameter into a literal token, so this is a list, a
			// date, a truth value or null. The key holds its kind, its type, and whether it has no
			// text, as an empty list has none. The value is a constant.
			s.Key = append(s.Key, byte(t.param.op), byte(t.param.typ), byte(bit(t.Text == "")))
			if t.param.op != opMissing {
				s.Constants = append(s.Constants, t.param.Constant)
			}
		default:
			// This is a name, an operator or a fixed text.
			s.Key = append(s.Key, t.Text...)
		}
		// "x in $p" parses even if p is a number, but "x in 5" does not, so their keys must differ.
		if t.param != nil && tracker.last.Is("in") {
			s.Key = append(s.Key, keyMark+byte(lex.Param), '$')
		}
		if err := tracker.advance(&t); err != nil {
			return err
		}
	}
}

// literalTracker follows the tokens of an expression, to tell which literals are fixed. These are
// the kind of a tag, the subject in of(), the decimals of round, a numeric parameter such as the
// fraction of quantile (see syntax.HasParam), and the minimum number of values of a window.
type literalTracker struct {
	lexer
	// The field last is the previous token.
	last token
	// called is the name of the function if the previous token was its opening bracket, and is
	// empty otherwise.
	called string
	// afterWindowSpan is true if the previous token was the span of a window. A number that follows
	// is the minimum number of values, as in mean(x, 8q, 6).
	afterWindowSpan bool
	// numberIsFixed is true if a number at this point belongs to the shape.
	numberIsFixed bool
	// fixedArguments is a stack with one bit for each open bracket. The bit is set if the numbers
	// after a comma belong to the shape.
	fixedArguments uint64
	// depth is the number of open brackets.
	depth int
}

// advance updates the state with the next token.
func (l *literalTracker) advance(t *token) error {
	var fixed, isWindowSpan bool
	var called string
	switch {
	case t.Is("("):
		l.depth++
		if l.depth > syntax.MaxDepth+1 {
			return syntax.ErrorAt(l.text, t.Pos, ErrLimit, "found more than %d nested brackets", syntax.MaxDepth)
		}
		if l.last.Kind == lex.Name {
			called = l.last.Text
		}
		hasFixedArguments := called == "round" || syntax.HasParam(called)
		l.fixedArguments = l.fixedArguments<<1 | bit(hasFixedArguments)
	case t.Is(")"):
		l.depth--
		l.fixedArguments >>= 1
	case t.Is(","):
		fixed = l.afterWindowSpan || l.fixedArguments&1 != 0
	case t.Is("-"):
		// A sign passes the state on to its number, as in round(x, -2).
		fixed = l.numberIsFixed
	case t.Kind == lex.Span:
		isWindowSpan = !l.last.Is("within")
	}
	l.last = *t
	l.numberIsFixed, l.afterWindowSpan, l.called = fixed, isWindowSpan, called
	return nil
}

// ConstantCount returns how many constants the expression has.
func (t *Tree) ConstantCount() int { return len(t.constants) }

// AppendConstants appends the constants of the items, in the order that their Program expects.
func AppendConstants(dst []Constant, items []Item) []Constant {
	for i := range items {
		dst = append(dst, items[i].Tree.constants...)
	}
	return dst
}
