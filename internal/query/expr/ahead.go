package expr

// aheadRule is the reason why an item without Future cannot use ahead.
const aheadRule = "it reads the future, so it is allowed only in output columns, and not in a condition, a sort key or a grouping"

// checkAhead rejects ahead in the current item, also through the name of a column, unless the item
// may read the future.
func (c *compiler) checkAhead() error {
	if c.items[c.item].Future {
		return nil
	}
	switch n := c.findAhead(c.items[c.item].Tree.root, map[int]bool{}); {
	case n == nil:
		return nil
	case n.op == opName:
		return c.fail(n, ErrType, "found %q, a column that uses ahead: %s", n.name, aheadRule)
	default:
		return c.fail(n, ErrType, "found ahead: %s", aheadRule)
	}
}

// ReadsAhead reports whether an item uses ahead, directly or through other items.
func ReadsAhead(items []Item, item int) bool {
	c := compiler{items: items, item: item}
	return c.findAhead(items[item].Tree.root, map[int]bool{}) != nil
}

// findAhead returns the first call of ahead below a node, or the first name of a column that has
// one, or nil. clean has the items that are known to have none.
func (c *compiler) findAhead(n *node, clean map[int]bool) *node {
	if n.op == opCall && n.fn.id == fnAhead {
		return n
	}
	if n.op == opName {
		if i := c.named(n); i >= 0 && !clean[i] {
			before := c.item
			c.item = i
			clean[i] = c.findAhead(c.items[i].Tree.root, clean) == nil
			if c.item = before; !clean[i] {
				return n
			}
		}
	}
	for _, arg := range n.args {
		if found := c.findAhead(arg, clean); found != nil {
			return found
		}
	}
	return nil
}
