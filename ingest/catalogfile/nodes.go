package catalogfile

import (
	"fmt"
	"strings"
	"unicode"

	"go.yaml.in/yaml/v3"

	"github.com/kamaitachi/kamaitachi/internal/data/screenoption"
	"github.com/kamaitachi/kamaitachi/internal/schema"
	"github.com/kamaitachi/kamaitachi/protocol"
)

// nodeOf returns the value of a field as YAML, or nil if it is the default.
func nodeOf(value any) *yaml.Node {
	switch v := value.(type) {
	case schema.Flag:
		return nodeOf(v.Set)
	case *bool:
		return onlyIf(*v, literal(true))
	case *int:
		return onlyIf(*v != 0, literal(*v))
	case *protocol.Params:
		return paramsNode(*v)
	case *protocol.Tag:
		return nodeOf([]field{{Key: v.Kind, Value: &v.Text}})
	case *[]protocol.ShortDay:
		days := mapping(nil, 0)
		for _, short := range *v {
			add(days, short.Day, text(short.Hours))
		}
		return unlessEmpty(days)
	case []field:
		return unlessEmpty(mapping(v, yaml.FlowStyle))
	case *[]string:
		return unlessEmpty(list(*v, yaml.FlowStyle, text))
	case *[]protocol.ScreenColumn:
		return unlessEmpty(list(*v, 0, columnNode))
	case *[]protocol.ScreenKey:
		return unlessEmpty(list(*v, 0, sortNode))
	case screenoption.At:
		if len(v.Dates) > 0 {
			return list(v.Texts(), yaml.FlowStyle, text)
		}
	}
	return optionalText(field{Value: value}.Text())
}

// columnNode uses the form of the flag -columns, unless that would be read as another column.
func columnNode(c protocol.ScreenColumn) *yaml.Node {
	if short := screenoption.ColumnsText(c); screenoption.Column(short) == c {
		return text(short)
	}
	return nodeOf(screenoption.ColumnFields(&c))
}

// sortNode uses the form of the flag -sort, unless that would be read as another key.
func sortNode(k protocol.ScreenKey) *yaml.Node {
	if short := screenoption.SortText(k); screenoption.SortKey(short) == k {
		return text(short)
	}
	return nodeOf(screenoption.SortFields(&k))
}

// text returns a string. Line breaks and invisible characters are escaped, so they read back
// exactly.
func text(value string) *yaml.Node {
	n := &yaml.Node{Kind: yaml.ScalarNode, Tag: "!!str", Value: value}
	if value == "<<" || strings.ContainsFunc(value, func(r rune) bool { return !unicode.IsPrint(r) }) {
		n.Style = yaml.DoubleQuotedStyle
	}
	return n
}

func literal(value any) *yaml.Node {
	return &yaml.Node{Kind: yaml.ScalarNode, Value: fmt.Sprint(value)}
}

func optionalText(value string) *yaml.Node { return onlyIf(value != "", text(value)) }

func unlessEmpty(n *yaml.Node) *yaml.Node { return onlyIf(len(n.Content) > 0, n) }

func onlyIf(condition bool, n *yaml.Node) *yaml.Node {
	if !condition {
		return nil
	}
	return n
}

func list[T any](items []T, style yaml.Style, node func(T) *yaml.Node) *yaml.Node {
	n := &yaml.Node{Kind: yaml.SequenceNode, Style: style}
	for _, item := range items {
		n.Content = append(n.Content, node(item))
	}
	return n
}

func mapping(fields []field, style yaml.Style) *yaml.Node {
	n := &yaml.Node{Kind: yaml.MappingNode, Style: style}
	for _, f := range fields {
		add(n, f.Key, nodeOf(f.Value))
	}
	return n
}

// add appends an entry to a mapping, unless the value is nil.
func add(to *yaml.Node, key string, value *yaml.Node) {
	if value != nil {
		to.Content = append(to.Content, text(key), value)
	}
}
