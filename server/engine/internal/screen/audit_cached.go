package screen

import (
	"github.com/kamaitachi/kamaitachi/protocol"
	"github.com/kamaitachi/kamaitachi/server/engine/internal/model"
	"github.com/kamaitachi/kamaitachi/server/engine/internal/pit"
	"github.com/kamaitachi/kamaitachi/server/engine/internal/series"
)

// A screen at a past date searches no series if its columns are cached, and its audit should not
// search either. The audit therefore has its own derived column. Each value packs three facts about
// a subject's current report into one integer: the day, the report type, and whether the report has
// a declare date.

// auditColumn identifies the audit's derived column. It cannot collide with an expression, whose id
// is longer.
var auditColumn = derivedID{id: "audit"}

// firstDay is the earliest day that a report can have.
const firstDay = protocol.MinTime / protocol.SecondsPerDay

// packReport encodes a report as a value of the audit's column. The integer has 48 bits, so a
// float64 holds it exactly.
func packReport(r series.Report) float64 {
	dayAndType := (pit.DayOf(r.Date)-firstDay)<<protocol.HeadNameBits | int64(r.Type())
	return float64(dayAndType<<1 | boolToInt(r.Declare != series.NoDate))
}

// unpackReport decodes a value of packReport. The report is dated at the start of its day. If the
// original had a declare date, the result's declare date equals its report date.
func unpackReport(value float64) series.Report {
	packed := int64(value)
	id := series.ID{Date: (packed>>(protocol.HeadNameBits+1) + firstDay) * protocol.SecondsPerDay, Declare: series.NoDate,
		Type: uint32(packed>>1) & series.MaxNames}
	if packed&1 != 0 {
		id.Declare = id.Date
	}
	return id.Report()
}

// AppendCurrent implements notices.Cache for a universe of chunks. It appends the current report of
// each subject, from the time index or from the audit's derived column.
func (u *universe) AppendCurrent(dst []pit.Current, table *pit.Table, numbers []uint32) []pit.Current {
	if u.derived.admission.bypassesCache(table) && table.Indexable() {
		return table.AppendCurrent(dst, numbers)
	}
	// Computing the page has turned the universe into a list, but only a universe of chunks creates
	// columns.
	u.members.chunked = true
	var values []float64
	for i, n := range numbers {
		if chunk := n >> model.ChunkBits; i == 0 || chunk != numbers[i-1]>>model.ChunkBits {
			u.block.begin(u, int(chunk), nil)
			values = u.block.packedReports(table)
		}
		if values != nil && !protocol.IsMissing(values[n&model.ChunkMask]) {
			dst = append(dst, pit.Current{Number: n, Report: unpackReport(values[n&model.ChunkMask])})
		}
	}
	return dst
}

// packedReports returns the audit's column for the block's chunk, or nil if the chunk has no
// reports.
func (s *subjectBlock) packedReports(table *pit.Table) []float64 {
	values, from := s.lookupDerived(table, auditColumn, nil, nil)
	if from == nil {
		return values
	}
	dst := &s.derivation.values
	p := from.Current(table.Slot)
	for i := range dst {
		dst[i] = protocol.Missing
		if r, ok := p.Report(&from.Block, i); ok {
			dst[i] = packReport(r)
		}
	}
	return s.StoreDerived(dst[:])
}

// NewestDay implements notices.Cache.
func (u *universe) NewestDay(slot int) int64 { return NewestDay(u.Root.Table(slot)) }
