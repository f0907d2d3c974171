package expr

import (
	"fmt"
	"slices"

	"github.com/kamaitachi/kamaitachi/internal/base/lex"
	"github.com/kamaitachi/kamaitachi/internal/base/suggest"
	"github.com/kamaitachi/kamaitachi/internal/data/jsonscan"
)

// Params are the values of the parameters of a query. They are immutable.
type Params []parameter

// parameter is a literal with a name. Its op and type are part of a Shape, and its value is a
// constant.
type parameter struct {
	Constant
	name string
	op   op   // opNumber, opText, opDate, opTruth, opMissing or opList
	typ  Type // of the value, or of the items of a list that has some
}

// Limits of the parameters of a query.
const maxParams, maxParamsBytes = 256, 256 << 10

// ParseParams reads the JSON object of a query, to which the result refers.
func ParseParams(object string) (params Params, err error) {
	if object == "" {
		return nil, nil
	}
	if len(object) > maxParamsBytes {
		return nil, fmt.Errorf("params: found %d bytes, expected at most %d", len(object), maxParamsBytes)
	}
	var s jsonscan.Scanner
	s.Reset([]byte(object))
	s.Name, s.Field, s.Strict = "params", "params", true
	for first := s.Open('{', "an object"); s.Next('}', &first); {
		name := s.Key()
		switch s.Field = "params." + name; {
		case name == "" || lex.NameLength(name) < len(name):
			s.Fail("expected a name of letters, digits and underscores, without the $")
		case params.find(name) != nil:
			s.Fail("it appears twice")
		case len(params) == maxParams:
			s.Fail("more than %d parameters", maxParams)
		}
		p := readParam(&s)
		p.name, p.Bound = name, true
		params = append(params, p)
	}
	return params, s.End()
}

func readParam(s *jsonscan.Scanner) parameter {
	if s.Peek() != '[' {
		return readScalar(s)
	}
	list := parameter{op: opList}
	var items []string
	for first := s.Open('[', "a list"); s.Next(']', &first); {
		item := readScalar(s)
		if item.op == opMissing || item.op == opTruth || len(items) > 0 && item.typ != list.typ {
			s.Fail("item %d: expected a list of only numbers, only dates, or only texts that are not empty", len(items)+1)
		}
		if list.typ = item.typ; item.op != opText {
			key := numberKey(item.Number)
			item.Text = string(key[:])
		}
		items = append(items, item.Text)
	}
	list.Text = string(packList(items))
	return list
}

func readScalar(s *jsonscan.Scanner) (p parameter) {
	switch c := s.Peek(); {
	case s.Null():
		p.op = opMissing
	case s.AtNumber():
		p.Number = s.Float()
	case c == 't' || c == 'f':
		p.op, p.typ, p.Number = opTruth, Condition, float64(bit(s.OptionalBool()))
	case c == '"':
		if p.op, p.typ, p.Text = opText, Text, s.Text(); p.Text == "" {
			p.op = opMissing
		} else if len(p.Text) > MaxBytes {
			s.Fail("found a text of %d bytes, expected at most %d", len(p.Text), MaxBytes)
		}
	case c == '{':
		p.op, p.typ, p.Number = opDate, Date, readDate(s)
	default:
		s.Expected("a number, a text, true, false, null or a date")
	}
	return p
}

func readDate(s *jsonscan.Scanner) float64 {
	if first := s.Open('{', "an object"); s.Next('}', &first) && s.Key() == "date" {
		if day, err := dayOf("", 0, s.Text()); err == nil && !s.Next('}', &first) {
			return day
		}
	}
	s.Fail(`expected a single day, such as {"date": "2023-12-31"}`)
	return 0
}

// Placeholders returns parameters with which an expression parses, for callers that do not run it.
func Placeholders(text string) (params Params) {
	for _, name := range lex.UsesOf(text).Params {
		params = append(params, parameter{name: name, Constant: Constant{Number: 1}})
	}
	return params
}

func (p Params) find(name string) *parameter {
	for i := range p {
		if p[i].name == name {
			return &p[i]
		}
	}
	return nil
}

func (p Params) names(yield func(string) bool) {
	for i := 0; i < len(p) && yield(p[i].name); {
		i++
	}
}

// CheckUsed rejects a parameter that no expression has. A syntax error or a missing parameter is
// left to the parser, which knows its column.
func (p Params) CheckUsed(expressions []string) error {
	uses := lex.UsesOf(expressions...)
	if uses.Invalid || slices.ContainsFunc(uses.Params, func(name string) bool { return p.find(name) == nil }) {
		return nil
	}
	for name := range p.names {
		if !slices.Contains(uses.Params, name) {
			return fmt.Errorf("params.%.80s: no expression uses this parameter%s", name, suggest.Hint(name, slices.Values(uses.Params)))
		}
	}
	return nil
}
