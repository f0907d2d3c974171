package history

import (
	"cmp"
	"slices"

	"github.com/kamaitachi/kamaitachi/internal/data/tableref"
	"github.com/kamaitachi/kamaitachi/internal/query/expr"
	"github.com/kamaitachi/kamaitachi/protocol"
)

// column is a column of a screen that has a history: the plain name of an indicator or a formula.
type column struct {
	name      string // in responses
	table     string
	id        string
	isFormula bool
}

// columnsOf returns the columns of a screen that have a history.
func columnsOf(screen *protocol.Screen, tables []*protocol.Table) (columns []column) {
	for i, c := range screen.Columns {
		table, id := "", c.Of // an unnamed column may be an ID such as P/E, which is not parsed
		if c.As != "" || tableWith(tables, screen.Table, id) == nil {
			tree, err := expr.Parse(c.Of)
			// A column with a parameter does not parse. within hides old values of its indicator,
			// which the history would reveal.
			if err != nil || tree.IsWithin() {
				continue
			}
			table, id = tree.Indicator()
		}
		// A column hides the formula of its name, whose values the screen then does not show.
		if id == "" || table == "" && slices.ContainsFunc(screen.Columns[:i], func(earlier protocol.ScreenColumn) bool { return earlier.As == id }) {
			continue
		}
		if t := tableWith(tables, cmp.Or(table, screen.Table), id); t != nil {
			columns = append(columns, column{name: cmp.Or(c.As, c.Of), table: t.Name, id: id, isFormula: t.Formula(id) != nil})
		}
	}
	return columns
}

// tableWith returns the table of a name or number if it has an indicator or formula, or else nil.
func tableWith(tables []*protocol.Table, table, id string) *protocol.Table {
	matches := func(in protocol.Indicator) bool { return !in.Retired && (in.ID == id || in.Code == id) }
	if t := tableref.Find(tables, table); t != nil && (t.Formula(id) != nil || slices.ContainsFunc(t.Indicators, matches)) {
		return t
	}
	return nil
}

// choose returns the named columns, or those of the screen's table. There is at least one, and all
// have the same table, since the rows are its reports.
func choose(all []column, names []string, screenTable string) (chosen []column, err error) {
	if len(names) == 0 {
		if chosen = slices.DeleteFunc(all, func(c column) bool { return c.table != screenTable }); len(chosen) == 0 {
			return nil, publicError(protocol.CodeBadRequest,
				"select: no column is the plain name of an indicator or formula of the screen's table; columns of other tables must be selected")
		}
		return chosen, nil
	}
	for _, name := range names {
		switch at := slices.IndexFunc(all, func(c column) bool { return c.name == name }); {
		case at < 0:
			return nil, publicError(protocol.CodeBadRequest,
				"select: %.80q is not a column of the screen, or is not the plain name of an indicator or formula", name)
		case len(chosen) > 0 && all[at].table != chosen[0].table:
			return nil, publicError(protocol.CodeBadRequest, "select: %.80q and %.80q are from different tables; request them separately", chosen[0].name, name)
		case !slices.Contains(chosen, all[at]):
			chosen = append(chosen, all[at])
		}
	}
	return chosen, nil
}
