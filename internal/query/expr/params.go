package expr

import (
	"fmt"
	"slices"

	"github.com/kamaitachi/kamaitachi/internal/base/lex"
	"github.com/kamaitachi/kamaitachi/internal/base/suggest"
	"github.com/kamaitachi/kamaitachi/internal/data/jsonscan"
)

// A query may pass values separately from its expressions, as a JSON object. For example, the
// condition "pe < $limit and category in $sectors" takes its values from {"limit": 15, "sectors":
// ["bank", "energy"]}. This file parses that object. The lexer then treats each $name as a literal.

// Params are the values of the parameters of a query. They are immutable.
type Params []parameter

// parameter is a named literal. The fields op and typ belong to the Shape of the query. Its value
// is a Constant, so queries that differ only in that value can share a Program.
type parameter struct {
	Constant
	name string
	// op is opNumber, opText, opDate, opTruth, opMissing or opList.
	op op
	// typ is the type of the value or, for a list that is not empty, the type of its items.
	typ Type
}

// These constants limit the number of parameters in a query, and the size of their JSON object.
const maxParams, maxParamsBytes = 256, 256 << 10

// ParseParams parses the JSON object that holds the parameters of a query. The result may share
// memory with object.
func ParseParams(object string) (params Params, err error) {
	if object == "" {
		return nil, nil
	}
	if len(object) > maxParamsBytes {
		return nil, fmt.Errorf("params: found %d bytes, expected at most %d", len(object), maxParamsBytes)
	}
	var s jsonscan.Scanner
	s.Reset([]byte(object))
	s.Name, s.Field = "params", "params"
	s.Strict = true
	for first := s.Open('{', "an object"); s.Next('}', &first); {
		name := s.Key()
		s.Field = "params." + name
		switch {
		case name == "" || lex.NameLength(name) < len(name):
			s.Fail("expected a name of letters, digits and underscores, without the $")
		case params.find(name) != nil:
			s.Fail("it appears twice")
		case len(params) == maxParams:
			s.Fail("more than %d parameters", maxParams)
		}
		p := readParam(&s)
		p.name = name
		p.Bound = true
		params = append(params, p)
	}
	return params, s.End()
}

// readParam reads the value of one parameter, which is a scalar or a list of scalars.
func readParam(s *jsonscan.Scanner) parameter {
	if s.Peek() != '[' {
		return readScalar(s)
	}
	list := parameter{op: opList}
	var items []string
	for first := s.Open('[', "a list"); s.Next(']', &first); {
		item := readScalar(s)
		mixesTypes := len(items) > 0 && item.typ != list.typ
		if item.op == opMissing || item.op == opTruth || mixesTypes {
			s.Fail("item %d: expected a list of only numbers, only dates, or only texts that are not empty", len(items)+1)
		}
		list.typ = item.typ
		if item.op != opText {
			// A packed list holds only texts, so a number or a date is encoded as a text.
			key := numberKey(item.Number)
			item.Text = string(key[:])
		}
		items = append(items, item.Text)
	}
	list.Text = string(packList(items))
	return list
}

// readScalar reads a value that is not a list. Both null and the empty text are missing.
func readScalar(s *jsonscan.Scanner) (p parameter) {
	switch c := s.Peek(); {
	case s.Null():
		p.op = opMissing
	case s.AtNumber():
		// The zero values of op and typ are opNumber and Number.
		p.Number = s.Float()
	case c == 't' || c == 'f':
		p.op, p.typ = opTruth, Condition
		p.Number = float64(bit(s.OptionalBool()))
	case c == '"':
		p.op, p.typ = opText, Text
		p.Text = s.Text()
		if p.Text == "" {
			p.op = opMissing
		} else if len(p.Text) > MaxBytes {
			s.Fail("found a text of %d bytes, expected at most %d", len(p.Text), MaxBytes)
		}
	case c == '{':
		p.op, p.typ = opDate, Date
		p.Number = readDate(s)
	default:
		s.Expected("a number, a text, true, false, null or a date")
	}
	return p
}

// readDate reads an object such as {"date": "2023-12-31"}, and returns the date as days since
// 1970-01-01.
func readDate(s *jsonscan.Scanner) float64 {
	first := s.Open('{', "an object")
	if s.Next('}', &first) && s.Key() == "date" {
		day, err := dayOf("", 0, s.Text())
		if err == nil && !s.Next('}', &first) {
			return day
		}
	}
	s.Fail(`expected a single day, such as {"date": "2023-12-31"}`)
	return 0
}

// Placeholders returns a dummy value for each parameter of an expression, for callers that parse
// the expression but do not run it.
func Placeholders(text string) (params Params) {
	for _, name := range lex.UsesOf(text).Params {
		params = append(params, parameter{name: name, Constant: Constant{Number: 1}})
	}
	return params
}

// find returns the parameter with the given name, or nil.
func (p Params) find(name string) *parameter {
	for i := range p {
		if p[i].name == name {
			return &p[i]
		}
	}
	return nil
}

// names iterates over the names of the parameters.
func (p Params) names(yield func(string) bool) {
	for i := range p {
		if !yield(p[i].name) {
			return
		}
	}
}

// CheckUsed rejects a parameter that no expression uses. If an expression has a syntax error or an
// undefined parameter, CheckUsed returns nil, because the parser reports those errors with their
// position.
func (p Params) CheckUsed(expressions []string) error {
	uses := lex.UsesOf(expressions...)
	isUndefined := func(name string) bool { return p.find(name) == nil }
	if uses.Invalid || slices.ContainsFunc(uses.Params, isUndefined) {
		return nil
	}
	for name := range p.names {
		if !slices.Contains(uses.Params, name) {
			hint := suggest.Hint(name, slices.Values(uses.Params))
			return fmt.Errorf("params.%.80s: no expression uses this parameter%s", name, hint)
		}
	}
	return nil
}
