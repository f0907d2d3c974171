package screen

import (
	"github.com/kamaitachi/kamaitachi/protocol"
	"github.com/kamaitachi/kamaitachi/server/engine/internal/model"
	"github.com/kamaitachi/kamaitachi/server/engine/internal/pit"
	"github.com/kamaitachi/kamaitachi/server/engine/internal/series"
)

// A screen of the past whose columns are cached searches no series, and its audit should not
// either. So the audit has a derived column of its own, which packs into one integer the day and
// the type of each subject's current report, and whether it has a declare date.

// auditColumn identifies that column. The id of an expression is longer.
var auditColumn = derivedID{id: "audit"}

// firstDay is the earliest day of a report.
const firstDay = protocol.MinTime / protocol.SecondsPerDay

// packReport returns the value of a report in the column. It has 48 bits, so it is exact.
func packReport(r series.Report) float64 {
	return float64(((pit.DayOf(r.Date)-firstDay)<<protocol.HeadNameBits|int64(r.Type()))<<1 | boolToInt(r.Declare != series.NoDate))
}

// unpackReport returns a report at the start of its day. Its declare date, if it has one, is that
// day.
func unpackReport(value float64) series.Report {
	packed := int64(value)
	id := series.ID{Date: (packed>>(protocol.HeadNameBits+1) + firstDay) * protocol.SecondsPerDay, Declare: series.NoDate,
		Type: uint32(packed>>1) & series.MaxNames}
	if packed&1 != 0 {
		id.Declare = id.Date
	}
	return id.Report()
}

// AppendCurrent implements notices.Cache with the derived column, for a universe of chunks.
func (u *universe) AppendCurrent(dst []pit.Current, d *pit.Table, numbers []uint32) []pit.Current {
	if u.derived.admission.bypassesCache(d) && d.Indexable() {
		return d.AppendCurrent(dst, numbers)
	}
	u.members.chunked = true // the page has been dealt as a list since, and only chunks create columns
	var values []float64
	for i, n := range numbers {
		if chunk := n >> model.ChunkBits; i == 0 || chunk != numbers[i-1]>>model.ChunkBits {
			u.block.begin(u, int(chunk), nil)
			values = u.block.packedReports(d)
		}
		if values != nil && !protocol.IsMissing(values[n&model.ChunkMask]) {
			dst = append(dst, pit.Current{Number: n, Report: unpackReport(values[n&model.ChunkMask])})
		}
	}
	return dst
}

// packedReports returns the chunk's part of the column; nil = the chunk has no reports.
func (s *subjectBlock) packedReports(d *pit.Table) []float64 {
	values, from := s.lookupDerived(d, auditColumn, nil, nil)
	if from == nil {
		return values
	}
	dst := &s.derivation.values
	p := from.Current(d.Slot)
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
