package protocol

import (
	"cmp"
	"slices"

	"github.com/kamaitachi/kamaitachi/internal/base/lex"
)

// neededColumns returns the columns that a screen selects, filters or uses in another expression,
// in their order. It does not read the expressions of the others. If a name is unknown it returns
// all columns, so that the node's error can suggest any of them.
func (s *Screen) neededColumns() []ScreenColumn {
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
	kept := make([]ScreenColumn, 0, n.count)
	for i, c := range s.Columns {
		if n.needed[i] {
			kept = append(kept, c)
		}
	}
	return kept
}

// columnNeeds is a set of columns that includes all columns which its members use.
type columnNeeds struct {
	columns []ScreenColumn
	needed  []bool
	count   int
}

// addNamed adds the column that has a name in results, and reports whether it exists.
func (c *columnNeeds) addNamed(name string) bool {
	i := slices.IndexFunc(c.columns, func(column ScreenColumn) bool { return cmp.Or(column.As, column.Of) == name })
	if i >= 0 {
		c.add(i)
	}
	return i >= 0
}

func (c *columnNeeds) add(i int) {
	if c.needed[i] {
		return
	}
	c.needed[i] = true
	c.count++
	visible := c.columns
	if c.columns[i].As != "" {
		visible = visible[:i] // the name of a later column means a formula here
	}
	c.addUsed(c.columns[i].Of, visible)
}

// addUsed adds the columns that an expression names. visible is a prefix of the columns.
func (c *columnNeeds) addUsed(expression string, visible []ScreenColumn) {
	lex.EachPlainName(expression, func(name string) {
		if i := slices.IndexFunc(visible, func(column ScreenColumn) bool { return column.As == name }); i >= 0 {
			c.add(i)
		}
	})
}
