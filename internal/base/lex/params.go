package lex

import (
	"encoding/json"
	"maps"
	"slices"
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
	if uses := UsesOf(expressions...); !uses.Invalid {
		maps.DeleteFunc(all, func(name string, _ json.RawMessage) bool { return !slices.Contains(uses.Params, name) })
	}
	if given != "" && json.Unmarshal([]byte(given), &all) != nil || len(all) == 0 {
		return given
	}
	text, _ := json.Marshal(all) // it was decoded
	return string(text)
}
