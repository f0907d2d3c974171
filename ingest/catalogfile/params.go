package catalogfile

import (
	"encoding/json"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"

	"go.yaml.in/yaml/v3"

	"github.com/kamaitachi/kamaitachi/protocol"
)

// params reads the defaults of a screen's parameters. Only here do the types of YAML count.
func (r *reader) params(n *yaml.Node, into *protocol.Params) error {
	values := map[string]any{}
	err := r.entries(n, func(name, value *yaml.Node) (err error) {
		if value.Kind != yaml.SequenceNode {
			values[name.Value], err = r.param(value)
			return err
		}
		nodes, err := r.children(value)
		list := make([]any, len(nodes))
		for i := 0; i < len(nodes) && err == nil; i++ {
			list[i], err = r.param(nodes[i])
		}
		values[name.Value] = list
		return err
	})
	if err == nil {
		*into, err = protocol.NewParams(values)
	}
	return err
}

func (r *reader) param(n *yaml.Node) (any, error) {
	switch n.Tag {
	case "!!str":
		return n.Value, nil
	case "!!null":
		return json.RawMessage("null"), nil
	case "!!bool":
		return strings.EqualFold(n.Value, "true"), nil
	case "!!int", "!!float":
		if !json.Valid([]byte(n.Value)) {
			return nil, fmt.Errorf("%.40s is ambiguous; write a plain number such as 0.5, or put a text in quotes", n.Value)
		}
		return json.Number(n.Value), nil
	case "!!timestamp":
		return map[string]string{"date": n.Value}, nil
	case "!!map":
		var day string
		err := r.fields(n, []field{{Key: "date", Value: &day}})
		return map[string]string{"date": day}, err
	}
	return nil, errors.New("a list cannot contain another list")
}

// paramsNode returns stored parameters, sorted by name, or nil if there are none.
func paramsNode(p protocol.Params) *yaml.Node {
	var values map[string]any
	decoder := json.NewDecoder(strings.NewReader(string(p)))
	decoder.UseNumber()
	if decoder.Decode(&values) != nil { // empty, or a value that the reader will reject
		return optionalText(string(p))
	}
	return unlessEmpty(jsonNode(values))
}

func jsonNode(value any) *yaml.Node {
	switch v := value.(type) {
	case nil:
		return literal("null")
	case string:
		return text(v)
	case []any:
		return list(v, yaml.FlowStyle, jsonNode)
	case map[string]any:
		n := mapping(nil, yaml.FlowStyle)
		for _, name := range slices.Sorted(maps.Keys(v)) {
			add(n, name, jsonNode(v[name]))
		}
		return n
	}
	return literal(value)
}
