package history

import (
	"cmp"
	"slices"

	"github.com/kamaitachi/kamaitachi/internal/query/expr"
	"github.com/kamaitachi/kamaitachi/protocol"
)

// column is a column of a screen that has a history: the plain name of an indicator or a formula.
type column struct {
	name       string // in responses
	otherTable string // "" = the screen's table
	id         string
	isFormula  bool
}

// columnsOf returns the columns of a screen that have a history.
func columnsOf(screen *protocol.Screen, tables []*protocol.Table) (columns []column) {
	for i, c := range screen.Columns {
		table, id := "", c.Of // an unnamed column may be an ID such as P/E, which is not parsed
		if isID, _ := lookUp(tables, screen.Table, id); !isID || c.As != "" {
			tree, err := expr.Parse(c.Of)
			if err != nil { // it has a parameter, and so is no plain name
				continue
			}
			table, id = tree.Indicator()
		}
		// A column hides the formula of its name, whose values the screen then does not show.
		if id == "" || table == "" && slices.ContainsFunc(screen.Columns[:i], func(earlier protocol.ScreenColumn) bool { return earlier.As == id }) {
			continue
		}
		if table == screen.Table {
			table = ""
		}
		if found, isFormula := lookUp(tables, cmp.Or(table, screen.Table), id); found {
			columns = append(columns, column{name: cmp.Or(c.As, c.Of), otherTable: table, id: id, isFormula: isFormula})
		}
	}
	return columns
}

func lookUp(tables []*protocol.Table, table, id string) (found, isFormula bool) {
	at := slices.IndexFunc(tables, func(t *protocol.Table) bool { return t.Name == table })
	if at < 0 {
		return false, false
	}
	if tables[at].Formula(id) != nil {
		return true, true
	}
	return slices.ContainsFunc(tables[at].Indicators, func(in protocol.Indicator) bool { return !in.Retired && (in.ID == id || in.Code == id) }), false
}

// choose returns the named columns, or those of the screen's table. There is at least one, and all
// have the same table, since the rows are its reports.
func choose(all []column, names []string) (chosen []column, err error) {
	if len(names) == 0 {
		if chosen = slices.DeleteFunc(all, func(c column) bool { return c.otherTable != "" }); len(chosen) == 0 {
			return nil, publicError(protocol.CodeBadRequest, "select: no column of the screen is the plain name of an indicator or formula of its table")
		}
		return chosen, nil
	}
	for _, name := range names {
		switch at := slices.IndexFunc(all, func(c column) bool { return c.name == name }); {
		case at < 0:
			return nil, publicError(protocol.CodeBadRequest,
				"select: %.80q has no history; expected a column of the screen that is the plain name of an indicator or formula", name)
		case len(chosen) > 0 && all[at].otherTable != chosen[0].otherTable:
			return nil, publicError(protocol.CodeBadRequest, "select: %.80q and %.80q are from different tables; request them separately", chosen[0].name, name)
		case !slices.Contains(chosen, all[at]):
			chosen = append(chosen, all[at])
		}
	}
	return chosen, nil
}
