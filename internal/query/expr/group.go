package expr

import (
	"encoding/binary"
	"math"
	"strings"

	"github.com/kamaitachi/kamaitachi/internal/base/lex"
)

// ParseGroup reads what groups a universe, if that is a kind of tag, category or status.
// Its errors are of type *Error.
func ParseGroup(catalog Catalog, text string, params Params) (GroupKey, error) {
	p := parser{lexer: newLexer(text, params)}
	if err := p.advance(); err != nil {
		return GroupKey{}, err
	}
	key, err := p.group()
	if err == nil && p.tok.Kind != lex.End {
		err = p.unexpected("the end")
	}
	if err != nil {
		return GroupKey{}, err
	}
	c := compiler{catalog: catalog, items: []Item{{Tree: &Tree{text: text}}}}
	return c.groupKey(key)
}

// group reads a GroupKey.
func (p *parser) group() (*node, error) {
	pos := p.tok.Pos
	if p.tok.Kind == lex.Name {
		key, err := p.name()
		if err != nil {
			return nil, err
		}
		if key.isGroupKey() {
			return key, nil
		}
	}
	return nil, errorAt(p.text, pos, ErrSyntax, `expected tag("industry"), category or status`)
}

// isGroupKey reports whether the Source numbers the groups by an expression.
func (n *node) isGroupKey() bool {
	return n.op == opTag || n.op == opName && isAttribute(n) && (n.name == "category" || n.name == "status")
}

// groupKey resolves what group has read.
func (c *compiler) groupKey(n *node) (GroupKey, error) {
	if n.op != opTag {
		by, _ := attributeOf(n.name)
		return GroupKey{By: by}, nil
	}
	return GroupKey{By: Topics, Kind: strings.Clone(n.name)}, c.checkTagKind(n)
}

// checkTagKind refuses a kind of tag that no subject can have.
func (c *compiler) checkTagKind(n *node) error {
	if n.home != nil || c.catalog.HasTagKind(n.name) {
		return nil
	}
	return c.fail(n, ErrName, "found %q, expected a tag kind%s", n.name, c.like(n.name, c.catalog.TagKinds()))
}

// valueGroups numbers the groups of "by = expression", in the order in which they are met.
type valueGroups struct {
	numbers map[uint64]int32 // by the bits of the key
	names   []string         // see Sample.Names
}

// of returns the group of a key, or -1 if that is missing. texts is nil unless it has packed the
// key.
func (v *valueGroups) of(key float64, texts *packed) int32 {
	if key != key {
		return -1
	}
	word := math.Float64bits(key + 0) // a negative zero equals zero
	n, ok := v.numbers[word]
	if ok {
		return n
	}
	if n = int32(len(v.names)); n == 0 {
		v.numbers = map[uint64]int32{}
	}
	if v.numbers[word] = n; texts != nil {
		v.names = append(v.names, texts.sets[int(key)][0])
	} else {
		v.names = append(v.names, string(binary.LittleEndian.AppendUint64(nil, word)))
	}
	return n
}
