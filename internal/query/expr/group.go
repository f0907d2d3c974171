package expr

import (
	"encoding/binary"
	"math"
	"strings"

	"github.com/kamaitachi/kamaitachi/internal/base/syntax"
)

// A function of the universe can be computed separately for groups of subjects, in two ways. In
// rank(pe, by = category), the Source knows the groups, and a GroupKey asks for them. In rank(pe,
// by = pe > 0), the groups are the distinct values of an expression, and valueGroups numbers them
// during the run.

// ParseGroup parses the key that groups a universe. The key must be a tag kind, "category" or
// "status". Errors are of type *Error.
func ParseGroup(catalog Catalog, text string, params Params) (GroupKey, error) {
	parsed, err := syntax.ParseGroup(text, params.binder(text))
	if err != nil {
		return GroupKey{}, err
	}
	c := compiler{catalog: catalog, items: []Item{{Tree: &Tree{text: text}}}}
	return c.groupKey(&node{op: parsed.Root.Op, pos: parsed.Root.Pos, name: parsed.Root.Name})
}

// groupKey converts the node of a tag kind, "category" or "status" to a GroupKey.
func (c *compiler) groupKey(n *node) (GroupKey, error) {
	if n.op != opTag {
		by, _ := attributeOf(n.name)
		return GroupKey{By: by}, nil
	}
	// Topics stands for tags in general, and Kind selects the kind of tag.
	return GroupKey{By: Topics, Kind: strings.Clone(n.name)}, c.checkTagKind(n)
}

// checkTagKind rejects a tag kind that no subject can have. It accepts any kind inside a formula,
// because a formula may be defined before the tags exist.
func (c *compiler) checkTagKind(n *node) error {
	if n.formulaTable != nil || c.catalog.HasTagKind(n.name) {
		return nil
	}
	return c.fail(n, ErrName, "found %q, expected a tag kind%s", n.name, c.spellingHint(n.name, c.catalog.TagKinds()))
}

// valueGroups numbers the groups of "by = expression" in order of first appearance.
type valueGroups struct {
	// numbers maps the bits of a key to the number of its group.
	numbers map[uint64]int32
	// names holds a name for each group, by which shards match their groups (Sample.Names). The
	// name is the text of the key, or the eight bytes of its number.
	names []string
}

// groupOf returns the group of a key, or -1 if the key is missing. If the key is a number that
// stands for a text, the parameter texts translates it back. Otherwise that parameter is nil.
func (v *valueGroups) groupOf(key float64, texts *textInterner) int32 {
	if math.IsNaN(key) {
		return -1
	}
	keyBits := math.Float64bits(key + 0) // Adding 0 turns a negative zero into zero.
	n, ok := v.numbers[keyBits]
	if ok {
		return n
	}
	n = int32(len(v.names))
	if n == 0 {
		// This is the first group.
		v.numbers = map[uint64]int32{}
	}
	v.numbers[keyBits] = n
	if texts != nil {
		v.names = append(v.names, texts.sets[int(key)][0])
	} else {
		v.names = append(v.names, string(binary.LittleEndian.AppendUint64(nil, keyBits)))
	}
	return n
}
