package protocol

import (
	"bytes"
	"cmp"
	"encoding/json"
	"reflect"
	"time"

	"github.com/kamaitachi/kamaitachi/internal/base/lex"
)

// FeatureParams is the feature of HELLO for Screen.Params and Screen.Permitted.
const FeatureParams = "params"

// Params are the values of the parameters ($name) of a screen's expressions, as a JSON object; "" =
// none. A value is a number, a text, a boolean, null, a day as {"date": "2023-12-31"}, or a list.
// It is never parsed as an expression. Build the object with NewParams, not by joining strings.
type Params string

// NewParams returns parameters from numbers, strings, booleans, nil, times and slices of one of
// them. A time.Time stands for its UTC day.
func NewParams(values map[string]any) (Params, error) {
	if len(values) == 0 {
		return "", nil
	}
	plain := make(map[string]any, len(values))
	for name, v := range values {
		plain[name] = paramValue(v)
	}
	text, err := json.Marshal(plain)
	if err != nil {
		return "", Errorf(CodeBadRequest, "params: %v", err)
	}
	return Params(text), nil
}

func paramValue(v any) any {
	switch v := v.(type) {
	case time.Time:
		return map[string]string{"date": v.In(time.UTC).Format(time.DateOnly)}
	case json.RawMessage:
		return v
	}
	list := reflect.ValueOf(v)
	if list.Kind() != reflect.Slice {
		return v
	}
	items := make([]any, list.Len()) // a nil slice is an empty list
	for i := range items {
		items[i] = paramValue(list.Index(i).Interface())
	}
	return items
}

// MarshalJSON returns the object.
func (p Params) MarshalJSON() ([]byte, error) { return []byte(cmp.Or(p, "null")), nil }

// UnmarshalJSON keeps the object without its white space. A node checks the values.
func (p *Params) UnmarshalJSON(text []byte) error {
	var compact bytes.Buffer
	err := json.Compact(&compact, text)
	if *p = Params(compact.String()); *p == "null" || *p == "{}" {
		*p = ""
	}
	return err
}

// withDefaults sets the parameters of a screen: those that are given, and else its own.
func (s *Screen) withDefaults(given Params) {
	s.Params = Params(lex.MergeParams(string(s.Params), string(given), Expressions(s)))
}

// Expressions returns all expressions of a screen, of a request that embeds one, or of a ranking.
// Some may be empty.
func Expressions(request Message) (all []string) {
	if q, ok := request.(Query); ok && Condition(q) != "" {
		return []string{Condition(q)}
	}
	if m, ok := request.(Screening); ok {
		q := m.Question()
		all = append(make([]string, 0, 4+len(q.Sort)+len(q.Columns)), q.Where, q.Among, q.TopPer.By)
		for _, key := range q.Sort {
			all = append(all, key.Of)
		}
		for _, c := range q.Columns {
			all = append(all, c.Of)
		}
	}
	if g, ok := request.(*Groups); ok {
		all = append(all, g.By)
	}
	if r, ok := request.(*Returns); ok {
		all = append(all, r.Weight)
	}
	return all
}

// Only returns a list for the Subjects of a read that selects exactly these keys, and so none if
// there are none. A plain empty list means all subjects in a screen.
func Only(keys []string) []string {
	if len(keys) == 0 {
		return []string{""} // no subject has this key
	}
	return keys
}
