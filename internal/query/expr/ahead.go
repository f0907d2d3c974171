package expr

// The function ahead reads a report after the date of the query: ahead(close, 1m) is the price one
// month later. That is useful in an output column, which shows what became of a selected subject.
// In a condition or a ranking, it would let a backtest select subjects with knowledge of the
// future. This file finds and rejects such uses.

// aheadRule explains, in error messages, why an item without Item.Future cannot use ahead.
const aheadRule = "it reads the future, so it is allowed only in output columns, " +
	"and not in a condition, a sort key or a grouping"

// checkAhead returns an error if the current item uses ahead, directly or through a named column,
// unless the item may read the future.
func (c *compiler) checkAhead() error {
	if c.items[c.item].Future {
		return nil
	}
	n := c.findAhead(c.items[c.item].Tree.root, map[int]bool{})
	switch {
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
// It returns nil if there is neither. The map withoutAhead records the indexes of the items that
// are known not to use ahead, so that each item is searched only once.
func (c *compiler) findAhead(n *node, withoutAhead map[int]bool) *node {
	if n.callsFunction(fnAhead) {
		return n
	}
	if n.op == opName {
		if i := c.namedItem(n); i >= 0 && !withoutAhead[i] {
			outerItem := c.item
			c.item = i
			withoutAhead[i] = c.findAhead(c.items[i].Tree.root, withoutAhead) == nil
			c.item = outerItem
			if !withoutAhead[i] {
				return n
			}
		}
	}
	for _, arg := range n.args {
		if found := c.findAhead(arg, withoutAhead); found != nil {
			return found
		}
	}
	return nil
}
