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
	unsplit  expr.Bits // These subjects have a series, and no such report.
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
	list := r.splitsOf(of, chunk, true)
	if list == nil {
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

var noSplits splitList

// splitsOf returns the list of a chunk, or nil if the cache lacks it.
func (r *Reader) splitsOf(of *Splits, chunk int, build bool) *splitList {
	c := r.root.Table(of.Slot).Chunk(chunk)
	if c == nil {
		return &noSplits
	}
	set := r.set(name{kind: splitsKind, slot: of.Slot, column: of.Column}, build)
	list := load[splitList](set, chunk)
	if build && (list == nil || list.version < c.HistoryVersion()) {
		list = r.listSplits(set, of, chunk, list)
	}
	if list == nil || list.version != c.HistoryVersion() {
		return nil
	}
	return list
}

// SplitAfter returns the rows of Reported that may have a split after the day of their current
// report, and up to of.To. It ignores of.Known.
func (s *Section) SplitAfter(of *Splits) expr.Bits {
	list := s.reader.splitsOf(of, s.chunk, true)
	if list == nil {
		return s.Reported
	}
	rows := list.unlisted
	for _, split := range list.reports {
		if s.Reported.Has(split.row) && split.date <= of.To && split.date > s.Report(split.row).Date {
			rows.Set(split.row)
		}
	}
	return rows.And(s.Reported)
}

// Unsplit returns the subjects of a chunk whose series are known to have no split at all. It builds
// nothing.
func (r *Reader) Unsplit(of *Splits, chunk int) expr.Bits {
	if r.cache != nil {
		if list := r.splitsOf(of, chunk, false); list != nil {
			return list.unsplit
		}
	}
	return expr.Bits{}
}

// listSplits builds and caches the list of a chunk, or returns nil if it may not. It scans only the
// series and the days that have changed since an earlier list, which may be nil.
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
	// outdatedFrom returns the first date from which the earlier list does not hold for a row.
	outdatedFrom := func(row int) int64 {
		switch summary := c.Summary(row); {
		case earlier == nil || summary.Reports == 0 || earlier.unlisted.Has(row):
			return series.Earliest
		case summary.History <= earlier.version:
			return series.Latest
		}
		return c.EditedSince(earlier.version)
	}
	if earlier != nil {
		list.reports = slices.DeleteFunc(slices.Clone(earlier.reports), func(s splitReport) bool { return s.date >= outdatedFrom(s.row) })
	}
	for row := range model.ChunkRows {
		if c.Summary(row).Reports == 0 {
			continue
		}
		// The query itself reads only recent ratios, so it does not load a whole series for this.
		from, s := outdatedFrom(row), c.Resident(row)
		if from == series.Latest || s.Whole() && list.add(r.history.Open(s), of.Column, row, from) {
			list.unsplit.Set(row)
		} else {
			list.unlisted.Set(row)
		}
	}
	for _, split := range list.reports {
		list.unsplit[split.row/64] &^= 1 << (split.row % 64)
	}
	list.reports = slices.Clone(list.reports)
	r.cache.put(set, chunk, list, len(list.reports)*splitBytes)
	return list
}

// add appends the reports of a subject from the start of a day on, and reports whether they fit.
func (s *splitList) add(of series.Cursor, column, row int, from int64) bool {
	before := len(s.reports)
	_, end := of.Between(from, series.Latest)
	for position := range of.SplitReports(column, 0, int(end)) {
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
