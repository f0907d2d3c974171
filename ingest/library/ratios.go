package library

import (
	"slices"

	"github.com/kamaitachi/kamaitachi/internal/data/tableref"
	"github.com/kamaitachi/kamaitachi/protocol"
)

// splitRatios returns the column of the role split: the one that the table of prices names as its
// splits, or else the first column with a name of the role. The column may have no values yet.
func (l *layout) splitRatios() (*column, error) {
	if holder, id := tableref.Ratios(l.catalog, l.prices.Splits); holder != nil {
		return &column{table: holder, indicator: indicatorIn(l.catalog, holder.Name, id)}, nil
	}
	factor := l.overrides[findRole("adj_factor")]
	for _, c := range l.ratioColumns() {
		if !l.isOtherMarket(c.table) && (factor == nil || factor.indicator != c.indicator) {
			return c, nil
		}
	}
	return nil, lack{"split"}
}

// ratioColumns returns the columns with a name of the role split, those of the prices first.
func (l *layout) ratioColumns() (found []*column) {
	for _, t := range l.tables {
		if t == l.prices {
			found = slices.Concat(findRole("split").matches(t), found)
		} else if t.Cadence == protocol.CadenceDay {
			found = append(found, findRole("split").matches(t)...)
		}
	}
	return found
}

// NamedRatios returns those of some columns of a table that the library would take for split ratios
// by their names. The table need not have them yet.
func NamedRatios(t *protocol.Table, columns []string) (ratios []string) {
	if t.Cadence != protocol.CadenceDay {
		return nil
	}
	planned := protocol.Table{Name: t.Name}
	for _, id := range columns {
		planned.Indicators = append(planned.Indicators, protocol.Indicator{ID: id})
	}
	for _, c := range findRole("split").matches(&planned) {
		ratios = append(ratios, c.indicator.ID)
	}
	return ratios
}

// isOtherMarket reports whether a table has other bars than those of the formulas, so that its
// split ratios may be those of other stocks.
func (l *layout) isOtherMarket(t *protocol.Table) bool {
	return l.prices != nil && t != l.prices && rolesIn(t, inPrices) > 1
}
