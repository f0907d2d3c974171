package expr

import (
	"encoding/binary"
	"math"
	"strings"
	"unicode/utf8"

	"github.com/kamaitachi/kamaitachi/internal/base/lex"
	"github.com/kamaitachi/kamaitachi/internal/base/syntax"
)

// Shape is what a question's expressions have in common with those that one program serves: all but
// their constants. It is found by their tokens, in a tenth of the time in which they are parsed:
// the questions of an application mostly differ in constants and dates only.
type Shape struct {
	// Key is equal for equal shapes.
	Key []byte
	// Constants are the values of the literals, in the order of the texts. They borrow from these.
	Constants []Constant
	// Params are those of the expressions that are added.
	Params Params
}

// keyMark and the kind of a token stand in front of its text in a key. No text in UTF-8 has such a
// byte.
const keyMark = 0xf8

// Reset begins the shape of another question.
func (s *Shape) Reset() {
	clear(s.Constants)
	s.Key, s.Constants, s.Params = s.Key[:0], s.Constants[:0], nil
}

// AddNumber adds what else tells questions apart.
func (s *Shape) AddNumber(n int) { s.Key = binary.AppendUvarint(s.Key, uint64(n)) }

// AddName adds a name, whatever characters it has.
func (s *Shape) AddName(name string) {
	s.AddNumber(len(name))
	s.Key = append(s.Key, name...)
}

// Add adds an expression. An error says that it cannot be parsed; Parse has a better one.
func (s *Shape) Add(text string) error {
	if len(text) > MaxBytes {
		return syntax.ErrorAt(text, 0, ErrLimit, "found %d bytes, expected at most %d", len(text), MaxBytes)
	}
	if i := strings.IndexRune(text, utf8.RuneError); i >= 0 {
		return syntax.ErrorAt(text, i, ErrSyntax, "found invalid UTF-8")
	}
	p := surroundings{lexer: newLexer(text, s.Params)}
	for {
		t, err := p.next()
		if err != nil {
			return err
		}
		s.Key = append(s.Key, keyMark+byte(t.Kind))
		switch bound := t.param != nil; {
		case t.Kind == lex.End:
			return nil
		case t.Kind == lex.Text && p.called == "date":
			day, err := dayOf(text, t.Pos, t.Text)
			if err != nil {
				return err
			}
			s.Constants = append(s.Constants, Constant{Number: day, Bound: bound})
		case t.Kind == lex.Text && p.called != "tag" && p.called != syntax.OfName:
			s.Constants = append(s.Constants, Constant{Text: t.Text, Bound: bound})
		case t.Kind == lex.Number && !p.fixed:
			s.Constants = append(s.Constants, Constant{Number: t.Number, Bound: bound})
		case t.Kind == lex.Number, t.Kind == lex.Span:
			s.Key = append(binary.LittleEndian.AppendUint64(s.Key, math.Float64bits(t.Number)), t.Unit)
		case t.Kind == lex.Param:
			if s.Key = append(s.Key, byte(t.param.op), byte(t.param.typ), byte(bit(t.Text == ""))); t.param.op != opMissing {
				s.Constants = append(s.Constants, t.param.Constant)
			}
		default:
			s.Key = append(s.Key, t.Text...)
		}
		if t.param != nil && p.last.Is("in") { // a literal there is an error
			s.Key = append(s.Key, keyMark+byte(lex.Param), '$')
		}
		if err := p.pass(&t); err != nil {
			return err
		}
	}
}

// surroundings tell which literals are parts of functions, and so of the shape: the kind of a tag,
// the subject of of, the decimals of round, a param, and how many values of a window must exist.
type surroundings struct {
	lexer
	last   token
	called string // the name in front of the bracket that was opened last, with nothing behind it yet
	window bool   // the last token is the span of a window
	fixed  bool   // a number here is part of a function
	rounds uint64 // a bit for each open bracket: that of round, or of a function with a param
	depth  int
}

// pass notes a token, which is the last one from then on.
func (s *surroundings) pass(t *token) error {
	fixed, window, called := false, false, ""
	switch {
	case t.Is("("):
		if s.depth++; s.depth > syntax.MaxDepth+1 {
			return syntax.ErrorAt(s.text, t.Pos, ErrLimit, "found more than %d nested brackets", syntax.MaxDepth)
		}
		if s.last.Kind == lex.Name {
			called = s.last.Text
		}
		s.rounds = s.rounds<<1 | bit(called == "round" || syntax.HasParam(called))
	case t.Is(")"):
		s.depth, s.rounds = s.depth-1, s.rounds>>1
	case t.Is(","):
		fixed = s.window || s.rounds&1 != 0
	case t.Is("-"):
		fixed = s.fixed
	case t.Kind == lex.Span:
		window = !s.last.Is("within")
	}
	s.last, s.fixed, s.window, s.called = *t, fixed, window, called
	return nil
}

// ConstantCount returns how many constants the expression has.
func (t *Tree) ConstantCount() int { return len(t.constants) }

// AppendConstants appends the constants of expressions in the order in which programs have them.
func AppendConstants(dst []Constant, items []Item) []Constant {
	for i := range items {
		dst = append(dst, items[i].Tree.constants...)
	}
	return dst
}
