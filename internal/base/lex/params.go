package lex

import (
	"encoding/json"
	"maps"
	"slices"
	"strings"
)

// MergeParams returns a JSON object of the given parameters, and of the other defaults that the
// expressions use. An argument that is malformed is returned as it is, for the parser to reject.
func MergeParams(defaults, given string, expressions []string) string {
	if defaults == "" {
		return given
	}
	var all map[string]json.RawMessage
	if json.Unmarshal([]byte(defaults), &all) != nil {
		return defaults
	}
	if used, ok := ParamsOf(expressions); ok {
		maps.DeleteFunc(all, func(name string, _ json.RawMessage) bool { return !slices.Contains(used, name) })
	}
	if given != "" && json.Unmarshal([]byte(given), &all) != nil || len(all) == 0 {
		return given
	}
	text, _ := json.Marshal(all) // it was decoded
	return string(text)
}

// ParamsOf returns the parameters of some expressions, with repetitions. It reads only expressions
// that have a $. ok is false if one of these is malformed.
func ParamsOf(expressions []string) (names []string, ok bool) {
	ok = true
	for _, text := range expressions {
		if strings.Contains(text, "$") {
			uses := UsesOf(text)
			names, ok = append(names, uses.Params...), ok && !uses.Invalid
		}
	}
	return names, ok
}

// WithoutUnused returns the given parameters without those that have a default and that no
// expression uses. Unknown names and malformed objects stay, for the parser to reject.
func WithoutUnused(given, defaults string, expressions []string) string {
	var values, known map[string]json.RawMessage
	if given == "" || json.Unmarshal([]byte(given), &values) != nil || json.Unmarshal([]byte(defaults), &known) != nil {
		return given
	}
	used, _ := ParamsOf(expressions)
	maps.DeleteFunc(values, func(name string, _ json.RawMessage) bool { return known[name] != nil && !slices.Contains(used, name) })
	if len(values) == 0 {
		return ""
	}
	text, _ := json.Marshal(values) // it was decoded
	return string(text)
}
