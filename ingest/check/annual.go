package check

import (
	"context"
	"slices"

	"github.com/kamaitachi/kamaitachi/protocol"
)

// minAnnualGapDays is the least distance between two annual reports. A year of 52 weeks is longer,
// and three quarters are shorter.
const minAnnualGapDays = 330

// AnnualTypes returns the report types of a quarterly table that has only annual reports, and nil
// for any other table. The reports are annual if the table's series says so, or if the table has no
// series and no subject has two reports within a year. ids are the indicators to read.
func AnnualTypes(ctx context.Context, source Source, table *protocol.Table, ids []string) ([]string, error) {
	series, err := protocol.ParseSeries(table.Series)
	if err != nil {
		return nil, err
	}
	var types []string
	hasYears, hasShorter := false, false
	i := inquiry{source: source, table: table, sample: &sample{wholeTable: true}}
	err = i.scan(ctx, i.query(ids), pick{search: true}, func(h *history) error {
		for row := range h.len {
			if typ := h.head(row).Type; !slices.Contains(types, typ) {
				types = append(types, typ)
			}
			if row == 0 || h.day(row) == h.day(row-1) {
				continue
			}
			if h.day(row)-h.day(row-1) < minAnnualGapDays {
				hasShorter = true
				return errEnough
			}
			hasYears = true
		}
		return nil
	})
	declared := !slices.ContainsFunc(types, func(typ string) bool { return series.Months(typ) != 12 })
	if err != nil || hasShorter || !declared && (len(series) > 0 || !hasYears) {
		return nil, err
	}
	slices.Sort(types)
	return types, nil
}
