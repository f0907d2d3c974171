package savedscreen

import (
	"cmp"
	"slices"

	"github.com/kamaitachi/kamaitachi/internal/base/lex"
	"github.com/kamaitachi/kamaitachi/protocol"
)

// neededColumns returns the columns that the screen selects, filters by, or uses in another needed
// expression, in their original order. It does not parse the expressions of the other columns. If
// Select or Filters has an unknown name, it returns all columns, so that the node's error message
// can suggest any of them.
func neededColumns(s *protocol.Screen) []protocol.ScreenColumn {
	n := columnNeeds{columns: s.Columns, needed: make([]bool, len(s.Columns))}
	for _, name := range s.Select {
		if !n.addNamed(name) {
			return s.Columns
		}
	}
	for i := range s.Filters {
		if !n.addNamed(s.Filters[i].Column) {
			return s.Columns
		}
	}
	n.addUsed(s.Where, s.Columns)
	n.addUsed(s.Among, s.Columns)
	for _, key := range s.Sort {
		n.addUsed(key.Of, s.Columns)
	}
	kept := make([]protocol.ScreenColumn, 0, n.count)
	for i, c := range s.Columns {
		if n.needed[i] {
			kept = append(kept, c)
		}
	}
	return kept
}

// columnNeeds collects the needed columns of a screen. Adding a column also adds every column that
// it uses.
type columnNeeds struct {
	columns []protocol.ScreenColumn
	needed  []bool
	count   int
}

// addNamed adds the column that results show under the given name, and reports whether there is
// such a column.
func (c *columnNeeds) addNamed(name string) bool {
	i := indexShownAs(c.columns, name)
	if i >= 0 {
		c.add(i)
	}
	return i >= 0
}

// add adds column i, and the columns that its expression uses.
func (c *columnNeeds) add(i int) {
	if c.needed[i] {
		return
	}
	c.needed[i] = true
	c.count++
	visible := c.columns
	if c.columns[i].As != "" {
		// A named column sees only earlier columns. In its expression, the name of a later column
		// refers to a formula.
		visible = visible[:i]
	}
	c.addUsed(c.columns[i].Of, visible)
}

// addUsed adds the columns that an expression refers to. visible is the prefix of the columns that
// the expression can see.
func (c *columnNeeds) addUsed(expression string, visible []protocol.ScreenColumn) {
	lex.EachPlainName(expression, func(name string) {
		if i := indexNamed(visible, name); i >= 0 {
			c.add(i)
		}
	})
}

// indexNamed returns the index of the column that has the given name in As, or -1.
func indexNamed(columns []protocol.ScreenColumn, name string) int {
	return slices.IndexFunc(columns, func(c protocol.ScreenColumn) bool { return c.As == name })
}

// indexShownAs returns the index of the column that results show under the given name, or -1. A
// column without a name is shown under its expression.
func indexShownAs(columns []protocol.ScreenColumn, name string) int {
	return slices.IndexFunc(columns, func(c protocol.ScreenColumn) bool { return cmp.Or(c.As, c.Of) == name })
}
