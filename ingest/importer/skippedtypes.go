package importer

import (
	"errors"

	"github.com/kamaitachi/kamaitachi/ingest/dataset"
)

// skippedTypes counts the rows that the mapping skips for their report types.
type skippedTypes struct {
	rows    int
	example string
}

// add notes a skipped row.
func (s *skippedTypes) add(row *dataset.RowError) {
	if errors.Is(row.Reason, dataset.ErrUnmapped) {
		s.rows++
		s.example = row.Value
	}
}

// checkSkippedTypes rejects a file that has been read to its end, if the mapping has skipped all
// its rows for their report types.
func (i *importer) checkSkippedTypes() error {
	if i.judge == nil || i.skipped.rows == 0 || i.skipped.rows < i.sum.Rows {
		return nil
	}
	return ambiguous("the mapping skips all %d rows for their report types, such as %q, because its kinds do not hold for them; "+
		"for single quarters, use a copy of the mapping that lists their type in [report_type.values] and has the kind flow in place of ytd",
		i.sum.Rows, i.skipped.example)
}
