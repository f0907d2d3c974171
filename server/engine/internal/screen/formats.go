package screen

import (
	"slices"

	"github.com/kamaitachi/kamaitachi/internal/query/expr"
)

// formatsOf returns the display format of each column that is an indicator or a formula, or nil if
// no column has a format.
func formatsOf(columns []expr.Item, names screenCatalog) (formats []string) {
	for i := range columns {
		table, name := columns[i].Tree.Indicator()
		if name == "" || table == "" && slices.ContainsFunc(columns[:i], func(c expr.Item) bool { return c.As == name }) {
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

func (s screenCatalog) format(table, name string) string {
	t, _ := s.Table(table) // the column has compiled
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
