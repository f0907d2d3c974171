package pipeline

import (
	"cmp"
	"context"
	"errors"
	"slices"
	"strings"

	"github.com/kamaitachi/kamaitachi/internal/base/syntax"
	"github.com/kamaitachi/kamaitachi/internal/data/tableref"
	"github.com/kamaitachi/kamaitachi/protocol"
)

// dependency is a column that definitions in the catalog may read.
type dependency struct {
	table *protocol.Table // nil for an attribute, which all tables share
	names []string        // of an indicator, its ID and code
}

// readerOf describes a definition that reads a column of a table; "" if there is none.
func readerOf(catalog *protocol.Catalog, table *protocol.Table, column string) string {
	d := dependency{table: table, names: []string{column}}
	switch at := slices.IndexFunc(table.Indicators, func(in protocol.Indicator) bool { return in.ID == column }); {
	case at >= 0:
		d.names = append(d.names, cmp.Or(table.Indicators[at].Code, column))
	case column == "topics":
		d = dependency{names: []string{"topic"}}
	case reportFields[column] == nil:
		d.table = nil
	}
	for _, t := range catalog.Tables {
		if at := tableref.RatiosColumn(table, t.Splits); at >= 0 && table.Indicators[at].ID == column {
			return "the setting splits of the table " + t.Name
		}
		for _, f := range t.Formulas {
			if d.isIn(t, f.Expression) || column == "topics" && f.Topic != "" {
				return "the formula " + t.Name + "." + f.ID
			}
		}
		for i := range t.Screens {
			q := &t.Screens[i].Screen
			selects := column == "topics" && q.Topic+q.Selection.Topic != "" || column == protocol.TagPrefix+q.Selection.Kind
			if selects || slices.ContainsFunc(protocol.Expressions(q), func(text string) bool { return d.isIn(t, text) }) {
				return "the saved screen " + t.Screens[i].Name
			}
		}
	}
	return ""
}

// hiddenTable returns a table whose definitions the catalog may omit; "" if there is none. A
// catalog does not say that it is restricted, so a small query tests the access to each table.
func (l *losses) hiddenTable(ctx context.Context, catalog *protocol.Catalog) (hidden string, _ error) {
	for _, t := range catalog.Tables {
		err := l.record.Reports(ctx, &protocol.Period{View: protocol.View{Table: t.Name}, Subjects: []string{"_"}}, &protocol.Result{})
		switch {
		case err == nil, errors.Is(err, protocol.ErrNotFound), errors.Is(err, protocol.ErrBadRequest): // access is checked first
		case !errors.Is(err, protocol.ErrForbidden):
			return "", err
		case len(t.Formulas)+len(t.Screens) > 0: // only an admin sees these, and then sees all
			return "", nil
		default:
			hidden = cmp.Or(hidden, t.Name)
		}
	}
	return hidden, nil
}

// isIn reports whether an expression of a table reads the column.
func (d dependency) isIn(owner *protocol.Table, expression string) bool {
	tree, err := syntax.Parse(expression, nil)
	if err != nil { // it may have the syntax of a later release, or need its parameters
		return slices.ContainsFunc(d.names, func(name string) bool {
			return strings.Contains(expression, strings.TrimPrefix(name, protocol.TagPrefix))
		})
	}
	return d.isBelow(owner, tree.Root)
}

func (d dependency) isBelow(owner *protocol.Table, n *syntax.Node) bool {
	switch {
	case n == nil:
		return false
	case n.Op == syntax.OpTag:
		return slices.Contains(d.names, protocol.TagPrefix+n.Name)
	case n.Op == syntax.OpName && slices.Contains(d.names, n.Name):
		return d.table == nil || tableref.Is(cmp.Or(n.Table, owner.Name), d.table)
	}
	return d.isBelow(owner, n.By) || slices.ContainsFunc(n.Args, func(arg *syntax.Node) bool { return d.isBelow(owner, arg) })
}
