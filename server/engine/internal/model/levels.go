package model

import (
	"iter"
	"maps"
	"strconv"

	"github.com/kamaitachi/kamaitachi/internal/base/language"
	"github.com/kamaitachi/kamaitachi/internal/query/expr"
	"github.com/kamaitachi/kamaitachi/protocol"
)

// RaisedLevel returns the highest level among the formulas and saved screens that need a later
// release than in an earlier catalog, and the name of such a definition. If there is none, the
// level is language.Base.
func (c *Catalog) RaisedLevel(earlier *Catalog) (name string, highest language.Level) {
	before := maps.Collect(earlier.levels())
	for defined, level := range c.levels() {
		if level > max(highest, before[defined]) {
			name, highest = defined, level
		}
	}
	return name, highest
}

// levels iterates over the formulas and saved screens, by their names in error messages.
func (c *Catalog) levels() iter.Seq2[string, language.Level] {
	return func(yield func(string, language.Level) bool) {
		for slot, t := range c.tables {
			for i := range t.Formulas {
				if f := c.Formula(slot, len(t.Indicators)+i); f.Err == nil && !yield("formula "+f.name, f.Level()) {
					return
				}
			}
			for i := range t.Screens {
				s := &t.Screens[i]
				if !yield("saved screen "+strconv.Quote(s.Name), c.screenLevel(slot, &s.Screen)) {
					return
				}
			}
		}
	}
}

// screenLevel returns the oldest release that compiles a screen of a table. It skips what does not
// parse: such an expression is empty, or Engine.Check rejects it.
func (c *Catalog) screenLevel(slot int, q *protocol.Screen) language.Level {
	c.formulas.once.Do(c.compileFormulas)
	params, _ := expr.ParseParams(string(q.Params))
	levels := expr.Levels{Catalog: &definition{Formula: &Formula{Slot: slot}, catalog: c}, Params: params}
	_ = levels.Add(q.Among, "") // before the columns, which could hide a formula from it
	for _, column := range q.Columns {
		if _, isID := c.readable[slot].Column(column.Of); column.As != "" || !isID { // an ID such as 10k is no expression
			_ = levels.Add(column.Of, column.As)
		}
	}
	rest := *q
	rest.Columns = nil
	for _, text := range protocol.Expressions(&rest) {
		_ = levels.Add(text, "")
	}
	return levels.Highest
}
