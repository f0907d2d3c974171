package screen

import (
	"slices"

	"github.com/kamaitachi/kamaitachi/internal/query/expr"
)

// formatsOf returns the display format of each column that is a plain indicator or formula. It
// returns nil if no column has a format.
func formatsOf(columns []expr.Item, names screenCatalog) (formats []string) {
	for i := range columns {
		table, name := columns[i].Tree.Indicator()
		// An unqualified name may refer to an earlier column instead of an indicator.
		hasName := func(c expr.Item) bool { return c.As == name }
		if name == "" || table == "" && slices.ContainsFunc(columns[:i], hasName) {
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
	described := s.root.Catalog().Table(t.Slot)
	if in.Formula != nil {
		return described.Formula(s.root.Catalog().ColumnID(t.Slot, in.Column)).Format
	}
	return described.Indicators[in.Column].Format
}
