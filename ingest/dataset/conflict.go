package dataset

import (
	"cmp"
	"context"
	"io"
	"math"
	"slices"

	"github.com/kamaitachi/kamaitachi/protocol"
)

// ConflictingLines reads an unread source up to the first two rows that give different contents to
// a report, and returns their lines; zeros = there are none. A row without a type has defaultType.
func ConflictingLines(ctx context.Context, src Source, report *protocol.Report, defaultType string) (lines [2]int64, err error) {
	long, isLong := unwrap(src).(*pivot)
	if isLong {
		src = long.tableSource
	}
	earlier := map[int]Record{} // In long format, each indicator has its own rows.
	for ctx.Err() == nil {
		var rec Record
		err := src.Next(&rec)
		r, slot := &rec.Report, 0
		switch {
		case err == io.EOF:
			return lines, nil
		case err != nil && !isRowError(err):
			return lines, err
		case err != nil, rec.NoReport, r.Subject != report.Subject, r.ReportDate != report.ReportDate,
			cmp.Or(r.Type, defaultType) != cmp.Or(report.Type, defaultType), compareInstants(r.DeclareDate, report.DeclareDate) != 0,
			isLong && math.IsNaN(long.value):
			continue
		case isLong:
			if slot, err = long.slotOf(long.indicator); err != nil || slot < 0 {
				continue // The import has rejected or ignored the row.
			}
			*r = protocol.Report{Values: []float64{long.value}}
		}
		if before, ok := earlier[slot]; ok && !sameContents(&before.Report, r) {
			return [2]int64{before.Line, rec.Line}, nil
		}
		r.Values = slices.Clone(r.Values)
		earlier[slot] = rec
	}
	return lines, ctx.Err()
}

// sameContents reports whether a later row, which may have more columns, equals an earlier row.
func sameContents(earlier, later *protocol.Report) bool {
	for column, v := range later.Values {
		before := protocol.Missing
		if column < len(earlier.Values) {
			before = earlier.Values[column]
		}
		if cmp.Compare(before, v) != 0 {
			return false
		}
	}
	return earlier.Period == later.Period && earlier.Year == later.Year
}
