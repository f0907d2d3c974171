package screen

import (
	"slices"

	"github.com/kamaitachi/kamaitachi/internal/query/expr"
)

// formatsOf returns the display format of each output column, which tells a client how to show the
// column's numbers. Only a column that consists of the bare name of an indicator or a formula has a
// format, which comes from the catalog. Other columns get "". The result is nil if no column has a
// format.
func formatsOf(columns []expr.Item, names screenCatalog) (formats []string) {
	for i := range columns {
		table, name := columns[i].Tree.Indicator()
		if name == "" {
			// The column is not a bare name.
			continue
		}
		// A name without a table may refer to an earlier column instead of an indicator.
		hasName := func(c expr.Item) bool { return c.As == name }
		if table == "" && slices.ContainsFunc(columns[:i], hasName) {
			continue
		}
		if format := names.format(table, name); format != "" {
			if formats == nil {
				formats = make([]string, len(columns))
			}
			formats[i] = format
		}
	}
	return formats
}

// format returns the display format of an indicator or a formula, or "" if it has none.
func (s screenCatalog) format(table, name string) string {
	// The table exists, because the column has compiled.
	t, _ := s.Table(table)
	in, ok := s.Indicator(t.Slot, name)
	if !ok {
		return ""
	}
	definition := s.root.Catalog().Table(t.Slot)
	if in.Formula != nil {
		return definition.Formula(s.root.Catalog().ColumnID(t.Slot, in.Column)).Format
	}
	return definition.Indicators[in.Column].Format
}
