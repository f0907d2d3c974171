package timeindex

import (
	"hash/maphash"
	"math"
	"slices"
	"unsafe"

	"github.com/kamaitachi/kamaitachi/internal/query/expr"
	"github.com/kamaitachi/kamaitachi/protocol"
	"github.com/kamaitachi/kamaitachi/server/engine/internal/model"
	"github.com/kamaitachi/kamaitachi/server/engine/internal/series"
)

// Splits is a column of split ratios, and what a query sees of it.
type Splits struct {
	Slot, Column int
	To, Known    int64 // the latest report date and declare date
}

// splitList has the reports that decide the splits of a chunk's subjects. A cached result records
// their fingerprint, and not the version of their table, so it outlives each day's new prices.
type splitList struct {
	version  uint64 // see model.Chunk.HistoryVersion
	reports  []splitReport
	unlisted expr.Bits // the subjects with evicted history, or with too many such reports
}

// splitReport is a report of a day on which its subject has a split.
type splitReport struct {
	date, known int64
	hash        uint64 // of its identity and its ratio
	row         int
}

// maxSplitReports limits the length of a splitList, all of which each query reads.
const maxSplitReports = 16 * model.ChunkRows

const splitBytes = int(unsafe.Sizeof(splitReport{}))

var splitSeed = maphash.MakeSeed()

// fingerprint fills dst with a hash of each subject's splits and of which of them a query sees, and
// adds the subjects that have none to unlisted. It reports false if the cache lacks the splits.
func (r *Reader) fingerprint(of *Splits, chunk int, dst *[model.ChunkRows]uint64, unlisted *expr.Bits) bool {
	clear(dst[:])
	c := r.root.Table(of.Slot).Chunk(chunk)
	if c == nil {
		return true
	}
	set := r.set(name{kind: splitsKind, slot: of.Slot, column: of.Column}, true)
	list := load[splitList](set, chunk)
	if list == nil || list.version < c.HistoryVersion() {
		list = r.listSplits(set, of, chunk, list)
	}
	if list == nil || list.version != c.HistoryVersion() {
		return false
	}
	for _, report := range list.reports {
		weight := uint64(1) // the function ahead depends on later splits too
		if report.date <= of.To {
			weight += 2
		}
		if report.known <= of.Known {
			weight += 4
		}
		dst[report.row] += weight * report.hash
	}
	for row := range list.unlisted.Rows {
		unlisted.Set(row)
	}
	return true
}

// listSplits builds and caches the list of a chunk, or returns nil if it may not. It scans only the
// series that have changed since an earlier list, which may be nil.
func (r *Reader) listSplits(set *partSet, of *Splits, chunk int, earlier *splitList) *splitList {
	expected := maxSplitReports
	if earlier != nil {
		expected = len(earlier.reports)
	}
	if !r.mayBuild(set, chunk, expected*splitBytes) {
		return nil
	}
	c := r.root.Table(of.Slot).Chunk(chunk)
	list := &splitList{version: c.HistoryVersion()}
	unchanged := func(row int) bool {
		summary := c.Summary(row)
		return earlier != nil && summary.Reports > 0 && summary.History <= earlier.version && !earlier.unlisted.Has(row)
	}
	if earlier != nil {
		list.reports = slices.DeleteFunc(slices.Clone(earlier.reports), func(s splitReport) bool { return !unchanged(s.row) })
	}
	for row := range model.ChunkRows {
		if c.Summary(row).Reports == 0 || unchanged(row) {
			continue
		}
		// The query itself reads only recent ratios, so it does not load a whole series for this.
		if s := c.Resident(row); !s.Whole() || !list.add(r.history.Open(s), of.Column, row) {
			list.unlisted.Set(row)
		}
	}
	list.reports = slices.Clone(list.reports)
	r.cache.put(set, chunk, list, len(list.reports)*splitBytes)
	return list
}

// add appends the reports of a subject, and reports whether they fit.
func (s *splitList) add(of series.Cursor, column, row int) bool {
	before := len(s.reports)
	for position := range of.SplitReports(column, 0) {
		if len(s.reports) == maxSplitReports {
			s.reports = s.reports[:before]
			return false
		}
		report := of.Report(position)
		hash := maphash.Comparable(splitSeed, struct {
			id    series.ID
			ratio uint64
		}{report.ID(), math.Float64bits(of.Value(position, column))})
		s.reports = append(s.reports, splitReport{protocol.DayStart(report.Date), report.KnownFrom(), hash, row})
	}
	return true
}
