package display

import (
	"cmp"
	"strings"

	"github.com/kamaitachi/kamaitachi/internal/data/tableref"
	"github.com/kamaitachi/kamaitachi/internal/query/expr"
	"github.com/kamaitachi/kamaitachi/protocol"
)

// Scope finds the unit and format of the columns of one query. What it cannot resolve has neither.
// It is not safe for concurrent use.
type Scope struct {
	Tables  []*protocol.Table
	Table   string                  // of the query, by name or number; "" = table 1
	Columns []protocol.ScreenColumn // of a screen

	// resolved keeps the work linear in the number of definitions, and ends cycles among them.
	resolved map[definition]expr.Display
}

// definition is a formula of a table, or a column of the query if table is nil.
type definition struct {
	table *protocol.Table
	name  string
}

// Column returns the display of a column of the result. Its name may be that of one of Columns, an
// id or code, TABLE.ID, or an expression.
func (s *Scope) Column(name string) expr.Display {
	if d, ok := s.queryName(name); ok {
		return d
	}
	if table, id, qualified := strings.Cut(name, "."); qualified {
		if d, ok := s.tableName(tableref.Find(s.Tables, table), id); ok {
			return d
		}
	}
	return s.Expression(name)
}

// Expression returns the display of an expression of the query.
func (s *Scope) Expression(text string) expr.Display { return s.parsed(text, s.queryName) }

// parsed returns the display of an expression. unqualified resolves its names without a table.
func (s *Scope) parsed(text string, unqualified func(name string) (expr.Display, bool)) expr.Display {
	tree, err := expr.Bind(text, expr.Placeholders(text))
	if err != nil {
		return expr.Display{}
	}
	return tree.Display(func(table, name string) (d expr.Display) {
		if table == "" {
			d, _ = unqualified(name)
		} else {
			d, _ = s.tableName(tableref.Find(s.Tables, table), name)
		}
		return d
	})
}

// queryName resolves a name of the query's table, or else of one of its columns.
func (s *Scope) queryName(name string) (expr.Display, bool) {
	if d, ok := s.tableName(tableref.Find(s.Tables, cmp.Or(s.Table, "1")), name); ok {
		return d, true
	}
	for _, c := range s.Columns {
		if c.As == name {
			return s.once(definition{name: name}, func() expr.Display { return s.Expression(c.Of) }), true
		}
	}
	if name == protocol.YearField {
		return expr.Display{Format: "0"}, true
	}
	return expr.Display{}, false
}

// tableName resolves an indicator or a formula. t may be nil.
func (s *Scope) tableName(t *protocol.Table, name string) (expr.Display, bool) {
	if t == nil {
		return expr.Display{}, false
	}
	for i := range t.Indicators {
		if in := &t.Indicators[i]; !in.Retired && (in.ID == name || in.Code == name) {
			return expr.Display{Unit: in.Unit, Format: in.Format}, true
		}
	}
	f := t.Formula(name)
	switch {
	case f == nil:
		return expr.Display{}, false
	case f.Unit != "" || f.Format != "":
		return expr.Display{Unit: f.Unit, Format: f.Format}, true
	}
	return s.once(definition{t, name}, func() expr.Display {
		return s.parsed(f.Expression, func(name string) (expr.Display, bool) { return s.tableName(t, name) })
	}), true
}

func (s *Scope) once(key definition, resolve func() expr.Display) expr.Display {
	d, ok := s.resolved[key]
	if !ok {
		if s.resolved == nil {
			s.resolved = map[definition]expr.Display{}
		}
		s.resolved[key] = expr.Display{}
		d = resolve()
		s.resolved[key] = d
	}
	return d
}
