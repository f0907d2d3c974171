package protocol

import (
	"bytes"
	"cmp"
	"encoding/json"
	"reflect"
	"time"
)

// FeatureParams is the feature of HELLO for Screen.Params and Screen.Permitted.
const FeatureParams = "params"

// Params holds the values of the parameters ($name) in a screen's expressions, as a JSON object.
// The empty string means no parameters.
//
// A value is a number, a text, a boolean, null, a day such as {"date": "2023-12-31"}, or a list.
// Values are never parsed as expressions. Build the object with NewParams, not by joining strings.
type Params string

// NewParams encodes parameters. Each value is a number, a string, a boolean, nil, a time.Time, or a
// slice of one of these types. A time.Time stands for its day in UTC.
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

// paramValue converts a Go value into the form that json.Marshal encodes as a parameter.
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
	// A nil slice becomes an empty list instead of null.
	items := make([]any, list.Len())
	for i := range items {
		items[i] = paramValue(list.Index(i).Interface())
	}
	return items
}

// MarshalJSON returns the JSON object, or null if there are no parameters.
func (p Params) MarshalJSON() ([]byte, error) { return []byte(cmp.Or(p, "null")), nil }

// UnmarshalJSON stores the object without its white space. It leaves the validation of the values
// to the node.
func (p *Params) UnmarshalJSON(text []byte) error {
	var compact bytes.Buffer
	err := json.Compact(&compact, text)
	*p = Params(compact.String())
	if *p == "null" || *p == "{}" {
		*p = ""
	}
	return err
}

// Expressions returns all expressions of a screen, of a request that embeds a screen, or of a
// ranking. Some of the returned strings may be empty.
func Expressions(request Message) (all []string) {
	if q, ok := request.(Query); ok && Condition(q) != "" {
		return []string{Condition(q)}
	}
	if m, ok := request.(Screening); ok {
		q := m.Question()
		all = make([]string, 0, 4+len(q.Sort)+len(q.Columns))
		all = append(all, q.Where, q.Among, q.TopPer.By)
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
