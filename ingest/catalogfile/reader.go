package catalogfile

import (
	"errors"
	"fmt"
	"slices"
	"strings"

	"go.yaml.in/yaml/v3"

	"github.com/kamaitachi/kamaitachi/internal/base/suggest"
	"github.com/kamaitachi/kamaitachi/internal/schema"
)

// reader walks the nodes of a document. It takes scalars as they are written, so that the format
// 0.00 and the subject 000001 do not become numbers.
type reader struct {
	file  *File
	bytes int // visited so far; aliases can make this exceed the size of the file
}

// entryReader reads one entry of a mapping.
type entryReader func(key, value *yaml.Node) error

// lineError is an error at a line of the file.
type lineError struct {
	line    int
	message string
}

func (l *lineError) Error() string { return fmt.Sprintf("line %d: %s", l.line, l.message) }

func errorAt(n *yaml.Node, format string, args ...any) error {
	return &lineError{n.Line, fmt.Sprintf(format, args...)}
}

func isEmpty(n *yaml.Node) bool { return n.Kind == yaml.ScalarNode && n.Tag == "!!null" }

func isText(n *yaml.Node) bool { return n.Kind == yaml.ScalarNode && !isEmpty(n) }

// children returns the content of a list or a mapping, with aliases resolved.
func (r *reader) children(parent *yaml.Node) ([]*yaml.Node, error) {
	const nodeBytes = 16
	nodes := slices.Clone(parent.Content)
	for i, n := range nodes {
		if n.Kind == yaml.AliasNode {
			nodes[i] = n.Alias
		}
		r.bytes += nodeBytes + len(nodes[i].Value)
		if r.bytes > 2*maxFileBytes {
			return nil, errorAt(n, "the file has too many values")
		}
	}
	return nodes, nil
}

// entries reads a mapping. An error without a line gets the line and the name of its key.
func (r *reader) entries(n *yaml.Node, read entryReader) error {
	if n.Kind != yaml.MappingNode && !isEmpty(n) {
		return errorAt(n, `expected entries of the form "name: value", without dashes`)
	}
	nodes, err := r.children(n)
	if err != nil {
		return err
	}
	lines := map[string]int{}
	for pair := range slices.Chunk(nodes, 2) {
		key := pair[0]
		if key.Kind != yaml.ScalarNode {
			return errorAt(key, "expected a name before the colon")
		}
		if line, ok := lines[key.Value]; ok {
			return errorAt(key, "%.80q is already defined in line %d", key.Value, line)
		}
		lines[key.Value] = key.Line
		if err := read(key, pair[1]); errors.As(err, new(*lineError)) {
			return err
		} else if err != nil {
			return errorAt(key, "%.80s: %v", key.Value, err)
		}
	}
	return nil
}

// fields reads a mapping whose keys are known.
func (r *reader) fields(n *yaml.Node, fields []field) error {
	return r.entries(n, func(key, value *yaml.Node) error {
		keys := schema.Keys(fields)
		if at := slices.Index(keys, key.Value); at >= 0 {
			return r.value(value, fields[at])
		}
		hint := suggest.Hint(key.Value, slices.Values(keys))
		if n.Style&yaml.FlowStyle != 0 && isEmpty(value) {
			hint = "; between { and }, put a space after each colon, and a value with a comma in quotes"
		} else if hint == "" {
			hint = "; expected one of " + strings.Join(keys, ", ")
		}
		return errorAt(key, "unknown key %.80q%s", key.Value, hint)
	})
}

// readList reads a list, or a single item in place of one. The result is not nil.
func readList[T any](r *reader, n *yaml.Node, list *[]T) (err error) {
	nodes := []*yaml.Node{n}
	if n.Kind == yaml.SequenceNode {
		nodes, err = r.children(n)
	}
	*list = make([]T, len(nodes))
	for i, item := range nodes {
		if n.Style&yaml.FlowStyle != 0 && item.Style == 0 && strings.Count(item.Value, "(") > strings.Count(item.Value, ")") {
			return errorAt(item, "%.80q lacks a closing parenthesis; between [ and ], put an expression with a comma in quotes", item.Value)
		}
		if err := r.value(item, field{Value: &(*list)[i]}); err != nil {
			return err
		}
	}
	return err
}
