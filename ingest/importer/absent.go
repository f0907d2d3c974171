package importer

import (
	"cmp"
	"slices"

	"github.com/kamaitachi/kamaitachi/ingest/dataset"
	"github.com/kamaitachi/kamaitachi/protocol"
)

// A line of JSON that lacks a key keeps the stored value. A write sets each of its columns in each
// of its reports, so such rows are written in parts that have only their own columns.

// maxParts is the number of parts of a batch beyond which only the rows that have something to keep
// are written apart. A sparse file could otherwise need a write for each row.
const maxParts = 16

// isAbsent reports whether a row lacks a column. A source appends columns as it finds them.
func isAbsent(r *protocol.Report, column int) bool {
	return column >= len(r.Values) || dataset.IsAbsent(r.Values[column])
}

// isSparse reports whether a write has rows that lack some of its columns, and keep their values.
func isSparse(put *protocol.Put) bool {
	return put.Keep&protocol.KeepColumns != 0 && slices.ContainsFunc(put.Reports, func(r protocol.Report) bool {
		return len(r.Values) < len(put.IDs) || slices.ContainsFunc(r.Values, dataset.IsAbsent)
	})
}

// joinRows gives each row of a sparse batch what it lacks of the earlier rows of its report, so
// that only the last row of a report needs to be written.
func (i *importer) joinRows(b *batch) {
	last := make(map[uint64]*protocol.Report, len(b.put.Reports))
	for n := range b.put.Reports {
		r := &b.put.Reports[n]
		identity := i.identity(r)
		if earlier := last[identity]; earlier != nil {
			r.Period, r.Year = cmp.Or(r.Period, earlier.Period), cmp.Or(r.Year, earlier.Year)
			for column := range r.Values {
				if isAbsent(r, column) && !isAbsent(earlier, column) {
					r.Values[column] = earlier.Values[column]
				}
			}
		}
		last[identity] = r
	}
}

// parts divides a sparse batch by the columns of its rows. c is its comparison with the stored
// reports, or nil.
func (i *importer) parts(b *batch, c *comparison) []*protocol.Put {
	parts := i.divide(b, func(int) bool { return true })
	if len(parts) <= maxParts || c == nil {
		return parts
	}
	return i.divide(b, func(n int) bool {
		stored := c.rows[i.identity(&b.put.Reports[n])]
		return b.flags[n]&rowOrdered != 0 || stored != nil && stored.now.stored
	})
}

// divide groups the last rows of a batch's reports by their columns. A row for which keeps is false
// counts as having all columns.
func (i *importer) divide(b *batch, keeps func(row int) bool) (parts []*protocol.Put) {
	last := i.lastRows(b.put.Reports)
	byColumns := map[string]*protocol.Put{}
	present := make([]byte, len(b.put.IDs))
	for n, r := range b.put.Reports {
		if last[i.identity(&r)] != n {
			continue
		}
		values, keepsAbsent := make([]float64, 0, len(present)), keeps(n)
		for column := range present {
			present[column] = 1
			switch {
			case !isAbsent(&r, column):
				values = append(values, r.Values[column])
			case keepsAbsent:
				present[column] = 0
			default:
				values = append(values, protocol.Missing)
			}
		}
		part := byColumns[string(present)]
		if part == nil {
			part = &protocol.Put{Table: b.put.Table, Keep: b.put.Keep}
			for column, id := range b.put.IDs {
				if present[column] == 1 {
					part.IDs = append(part.IDs, id)
				}
			}
			byColumns[string(present)], parts = part, append(parts, part)
		}
		r.Values = values
		part.Reports = append(part.Reports, r)
	}
	return parts
}
