package expr

import (
	"strings"

	"github.com/kamaitachi/kamaitachi/internal/base/lex"
)

// ParseGroup reads what groups a universe, in the form that stands behind "by =": a kind of tag,
// category or status. Its errors are of type *Error.
func ParseGroup(catalog Catalog, text string, params Params) (GroupKey, error) {
	p := parser{lexer: newLexer(text, params)}
	if err := p.advance(); err != nil {
		return GroupKey{}, err
	}
	key, err := p.group("")
	if err == nil && p.tok.Kind != lex.End {
		err = p.unexpected("the end")
	}
	if err != nil {
		return GroupKey{}, err
	}
	c := compiler{catalog: catalog, items: []Item{{Tree: &Tree{text: text}}}}
	return c.groupKey(key)
}

// group reads what groups the universe; behind says where it stands.
func (p *parser) group(behind string) (*node, error) {
	pos := p.tok.Pos
	if p.tok.Kind == lex.Name {
		key, err := p.name()
		if err != nil {
			return nil, err
		}
		if key.op == opTag || key.op == opName && key.table == "" && (key.name == "category" || key.name == "status") {
			return key, nil
		}
	}
	return nil, errorAt(p.text, pos, ErrSyntax, `expected tag("industry"), category or status%s`, behind)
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
