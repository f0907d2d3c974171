package expr

// aheadRule explains, in error messages, why an item without Item.Future cannot use ahead.
const aheadRule = "it reads the future, so it is allowed only in output columns, " +
	"and not in a condition, a sort key or a grouping"

// checkAhead returns an error if the current item uses ahead, directly or through a named column,
// unless the item may read the future.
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

// findAhead returns the first call to ahead under n, or the first name of a column that uses ahead.
// It returns nil if there is neither. clean records the items that are known not to use ahead.
func (c *compiler) findAhead(n *node, clean map[int]bool) *node {
	if n.op == opCall && n.fn.id == fnAhead {
		return n
	}
	if n.op == opName {
		if i := c.namedItem(n); i >= 0 && !clean[i] {
			before := c.item
			c.item = i
			clean[i] = c.findAhead(c.items[i].Tree.root, clean) == nil
			c.item = before
			if !clean[i] {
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
