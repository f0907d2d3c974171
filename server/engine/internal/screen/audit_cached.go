package screen

import (
	"github.com/kamaitachi/kamaitachi/protocol"
	"github.com/kamaitachi/kamaitachi/server/engine/internal/model"
	"github.com/kamaitachi/kamaitachi/server/engine/internal/pit"
	"github.com/kamaitachi/kamaitachi/server/engine/internal/series"
)

// The rules of the audit need the day and the type of each subject's current report. A screen at a
// past date searches no series if its columns are cached, and its audit should not search either.
// The audit therefore has its own derived column.
//
// A derived column holds one float64 for each subject, so each value packs what the rules need into
// one integer. From the highest bits to the lowest, these are the day of the report and its
// report type.

// auditColumn identifies the audit's derived column. The ids of expressions are longer than this
// id, so they cannot collide with it.
var auditColumn = derivedID{id: "audit"}

// earliestReportDay is the earliest day that a report can have. Packed days are counted from it, so
// that they are never negative.
const earliestReportDay = protocol.MinTime / protocol.SecondsPerDay

// packReport encodes a report as a value of the audit's column. The integer has 47 bits, so a
// float64 holds it exactly.
func packReport(r series.Report) float64 {
	day := pit.DayOf(r.Date) - earliestReportDay
	return float64(day<<protocol.HeadNameBits | int64(r.Type()))
}

// unpackReport decodes a value of packReport. Packing loses the time of day, so the report is dated
// at the start of its day. It also loses the declare date.
func unpackReport(value float64) series.Report {
	dayAndType := int64(value)
	day := dayAndType>>protocol.HeadNameBits + earliestReportDay
	id := series.ID{
		Date:    day * protocol.SecondsPerDay,
		Declare: series.NoDate,
		Type:    uint32(dayAndType) & series.MaxNames,
	}
	return id.Report()
}

// AppendCurrent implements notices.Cache for a universe of chunks. It appends the current report of
// each subject, from the time index or from the audit's derived column.
func (u *universe) AppendCurrent(dst []pit.Current, table *pit.Table, numbers []uint32) []pit.Current {
	if u.derived.admission.bypassesCache(table) && table.Indexable() {
		return table.AppendCurrent(dst, numbers)
	}
	// To compute its output columns, the screen has made the universe a list of the subjects on its
	// page. Switch back to chunks, because a list creates no derived columns at a past date.
	u.members.chunked = true
	var values []float64
	for i, n := range numbers {
		chunk := n >> model.ChunkBits
		if startsChunk := i == 0 || chunk != numbers[i-1]>>model.ChunkBits; startsChunk {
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
	values, pending := s.lookupDerived(table, auditColumn, nil, nil)
	if pending == nil {
		return values
	}
	// The block named pending has the subjects that are not cached yet. Find their reports.
	dst := &s.derivation.values
	current := pending.Current(table.Slot)
	for i := range dst {
		dst[i] = protocol.Missing
		if r, ok := current.Report(&pending.Block, i); ok {
			dst[i] = packReport(r)
		}
	}
	return s.StoreDerived(dst[:])
}

// NewestDay implements notices.Cache.
func (u *universe) NewestDay(slot int) int64 { return NewestDay(u.Root.Table(slot)) }
