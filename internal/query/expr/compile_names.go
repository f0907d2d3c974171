package expr

import (
	"slices"

	"github.com/kamaitachi/kamaitachi/internal/base/suggest"
)

// name compiles an attribute, an indicator or a column of the request.
func (c *compiler) name(n *node, at context) (value, error) {
	if a, ok := attributeOf(n.name); ok && !n.quoted && n.table == "" {
		return c.attribute(a, c.ownOf(n), at), nil
	}
	if i := c.named(n); i >= 0 {
		item := c.item
		c.item = i
		v, err := c.root(i, at)
		c.item = item
		if err == nil && n.filter && v.typ == Condition {
			v.typ, v.id = Number, c.oneOrZero(v.id, at)
		}
		return v, err
	}
	if c.isAt(n) {
		return c.queryDate(at), nil
	}
	place, in, err := c.indicator(n)
	if err != nil {
		return value{}, err
	}
	place.SameSpan = in.Kind == Flow && at.steps.flows
	if in.Kind == Flow && at.steps.yearEnds {
		place.Flow = YearEnd
	}
	return value{typ: Number, varies: true, id: c.column(place, in, at)}, nil
}

func (c *compiler) column(place Place, in Indicator, at context) int32 {
	return c.read(instruction{code: codeColumn, place: place, operand: in.Column}, Number, at)
}

// attribute compiles what a report or a subject says of itself.
func (c *compiler) attribute(a Attribute, of Table, at context) value {
	typ := attributes[a].typ
	in := instruction{code: codeValue, bank: bankOf(typ), operand: int(a)}
	switch typ {
	case Text:
		in.code = codeText
	case Set:
		in.code = codeSet
	}
	if a.OfReport() {
		in.place.Table = of.Slot
		return value{typ: typ, id: c.read(in, typ, at), varies: true}
	}
	return value{typ: typ, id: c.add(at, in), varies: true}
}

// indicator resolves a name that must be an indicator.
func (c *compiler) indicator(n *node) (Place, Indicator, error) {
	table, ok := c.catalog.Table(n.table)
	if !ok {
		return Place{}, Indicator{}, c.fail(n, ErrName, "found %q, expected a table%s", n.table, suggest.Hint(n.table, c.catalog.Tables()))
	}
	in, ok := c.catalog.Indicator(table.Slot, n.name)
	if !ok {
		return Place{}, Indicator{}, c.unknown(n, table)
	}
	place := Place{Table: table.Slot, Within: n.span, Other: table.Slot != c.own.Slot || n.span.N > 0}
	return place, in, nil
}

// unknown returns the error of a name that means nothing, with one that it is like.
func (c *compiler) unknown(n *node, table Table) error {
	names := slices.Collect(c.catalog.Indicators(table.Slot))
	expected := "an indicator"
	if n.table == "" && !n.quoted {
		expected = "an indicator, an attribute or a column"
		for _, a := range attributes {
			names = append(names, a.name)
		}
		for _, item := range c.visible() {
			names = append(names, item.As)
		}
		if slices.ContainsFunc(c.items, func(item Item) bool { return item.As == n.name }) {
			return c.fail(n, ErrName, "found %q, expected %s before this one: a column cannot use itself or a later one", n.name, expected)
		}
	}
	return c.fail(n, ErrName, "found %q, expected %s%s", n.name, expected, suggest.Hint(n.name, slices.Values(names)))
}
