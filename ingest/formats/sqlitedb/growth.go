package sqlitedb

import (
	"errors"
	"io"
	"math"
	"slices"
	"strings"

	"github.com/kamaitachi/kamaitachi/ingest/dataset"
)

// quarterOf has the fiscal quarter in which each period of the legacy server ends.
var quarterOf = map[string]int{"596004": 1, "596003": 2, "596002": 3, "596001": 4}

const secondsPerMonth = 365.2425 / 12 * 24 * 60 * 60

// readGrowth reads the operating income of all rows. It ignores bad rows. The profit comes from the
// same statement, but changes its sign too often to be evidence.
func (s *Source) readGrowth() (g dataset.Growth, err error) {
	type fiscalYear struct {
		subject string
		month   int // in which it begins, counted from 1970
	}
	years, column := map[fiscalYear][4]float64{}, slices.Index(s.Columns(), "operating_income")
	var rec dataset.Record
	for column >= 0 {
		err := s.Next(&rec)
		if errors.Is(err, io.EOF) {
			break
		}
		if _, bad := errors.AsType[*dataset.RowError](err); err != nil && !bad {
			return g, err
		}
		r := &rec.Report
		if quarter := quarterOf[r.Period]; err == nil && !rec.NoReport && quarter != 0 && r.Values[column] > 0 {
			month := int(math.Round(float64(r.ReportDate) / secondsPerMonth)) // the nearest end of a month, in any time zone
			key := fiscalYear{strings.Clone(r.Subject), month - 3*quarter}    // the next row overwrites its text
			incomes := years[key]
			incomes[quarter-1] = r.Values[column]
			years[key] = incomes
		}
	}
	for _, incomes := range years {
		g.Add(incomes)
	}
	return g, nil
}
