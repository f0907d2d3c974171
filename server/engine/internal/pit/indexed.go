package pit

import (
	"github.com/kamaitachi/kamaitachi/internal/query/expr"
	"github.com/kamaitachi/kamaitachi/protocol"
	"github.com/kamaitachi/kamaitachi/server/engine/internal/model"
	"github.com/kamaitachi/kamaitachi/server/engine/internal/series"
	"github.com/kamaitachi/kamaitachi/server/engine/internal/timeindex"
)

// This file connects a Reader to the time index. The index orders the reports of a chunk by date,
// so that a query at a past date finds the current reports of all subjects of the chunk without a
// search in each series. See package timeindex.
//
// A lookup fills a timeindex.Section, which is unrelated to cross-sections. Section.Reported is the
// set of rows whose current reports the index has. Section.Changed is the set of rows for which the
// index is out of date, and whose series must therefore be searched.

// UseIndex lets the reader use and fill a cache of time indexes until End. It must follow Start.
func (r *Reader) UseIndex(c *timeindex.Cache, budget timeindex.Budget, admission timeindex.Admission) {
	r.index.Start(c, r.Root, r.history, budget, admission)
}

// Indexable reports whether the table's current reports must be searched for, and the time index
// can find them. The index is used only if its cache has room.
func (t *Table) Indexable() bool { return t.Past() && t.Covered() }

// Covered reports whether the time index supports the table and its limits. Unlike Indexable, it
// does not ask whether a search is needed at all. Daily tables are excluded, because the index
// has only the months of them that queries read, and no results of functions (see seekMonth).
func (t *Table) Covered() bool {
	return t.hasIndexableLimits() && !t.Rules().Daily && t.reader.index.Covers(t.Base)
}

func (t *Table) hasIndexableLimits() bool {
	// The index has one time of knowledge for each report, so it can only delay all reports alike.
	delaysSome := t.Filter.Unfinished.Given || t.Filter.Lagged && t.Base.HasDeclareDates()
	return t.From == series.Earliest && !t.Empty && !t.Filter.Superseded && !delaysSome && !t.Estimates.Given
}

// seekMonth implements seekIndex for a daily table.
func (t *Table) seekMonth(s *timeindex.Section, chunk int, build bool) bool {
	if !t.lastVisible.Given {
		t.lastVisible = protocol.At(t.Base.LastVisibleDay(&t.Filter, t.To))
	}
	// A report that was declared before its date can be visible while the others of its day are
	// not.
	last := t.lastVisible.Seconds
	seesWholeDay := last != model.NoDay && (!t.Filter.HasKnown || last <= t.Filter.Known)
	return seesWholeDay && t.hasIndexableLimits() && !t.Filter.Lagged && t.reader.err == nil &&
		t.reader.index.SeekDay(s, timeindex.DayQuery{Slot: t.Slot, Chunk: chunk, Day: DayOf(last), Filter: &t.Filter, Build: build})
}

// seekIndex sets s to the current reports of a chunk from the time index, and reports whether it
// succeeded. If build is true, it builds the chunk's index if necessary.
func (t *Table) seekIndex(s *timeindex.Section, chunk int, build bool) bool {
	if t.Rules().Daily {
		return t.seekMonth(s, chunk, build)
	}
	if !t.Covered() || t.reader.err != nil {
		return false
	}
	filter := t.Filter
	if filter.Lagged {
		filter.Known, filter.Lagged = filter.Known-series.FilingLag, false
	}
	return t.reader.index.Seek(s, timeindex.Query{Slot: t.Slot, Chunk: chunk, To: t.To, Filter: &filter, Build: build})
}

// These constants are the values of the argument build of seekIndex.
const (
	buildIfMissing = true
	onlyIfBuilt    = false
)

// minIndexedRun is the minimum number of subjects of one chunk for which the time index is cheaper
// than separate searches.
const minIndexedRun = 8

// appendIndexed implements AppendCurrent with the time index. It uses the index for each long run
// of subjects of one chunk, but does not build an index that is missing.
func (t *Table) appendIndexed(dst []Current, numbers []uint32) []Current {
	var section timeindex.Section
	for len(numbers) > 0 {
		chunk, length := numbers[0]>>model.ChunkBits, 1
		for length < len(numbers) && numbers[length]>>model.ChunkBits == chunk {
			length++
		}
		run := numbers[:length]
		numbers = numbers[length:]
		indexed := length >= minIndexedRun && t.seekIndex(&section, int(chunk), onlyIfBuilt)
		if !indexed {
			dst = t.appendWithoutIndex(dst, run)
			continue
		}
		for i, n := range run {
			switch row := int(n & model.ChunkMask); {
			case section.Reported.Has(row):
				dst = append(dst, Current{n, section.Report(row)})
			case section.Changed.Has(row):
				dst = t.appendWithoutIndex(dst, run[i:i+1])
			}
		}
	}
	return dst
}

// Indexed reports whether the time index has the block's current reports in a table.
func (b *Block) Indexed(slot int) bool { return b.indexSection(slot).Valid() }

// indexSection returns the block's current reports in the time index. The section is invalid if the
// index lacks them.
func (b *Block) indexSection(slot int) *timeindex.Section {
	return &b.reportsWithoutSearch(expr.Place{Table: slot}).section
}

// Reported implements expr.CurrentSource.
func (b *Block) Reported(slot int) (rows expr.Bits, ok bool) {
	if b.reader.Table(slot).Shown != nil {
		return b.shownMembers(slot), true
	}
	if !b.Indexed(slot) {
		return rows, false
	}
	current := b.Current(slot)
	return b.Members.And(current.indexed.Or(current.searched)), true
}

// indexedDays implements Heads for the report dates of a chunk in the time index.
func (b *Block) indexedDays(reports *Reports, dst []float64) []float64 {
	reports.section.Days(dst)
	for i := range reports.searched.Rows {
		dst[i] = float64(DayOf(reports.found[i].Date))
	}
	others := new(expr.FirstBits(b.Len)).AndNot(b.Members)
	for i := range others.Rows {
		dst[i] = protocol.Missing
	}
	return dst
}

// IndexedNumbers fills dst with a stored column of the current reports. It returns false if the
// time index lacks the column.
func (b *Block) IndexedNumbers(slot, column int, dst []float64) bool {
	section := b.indexSection(slot)
	readFromIndex := section.Valid() && section.Column(column, b.Members, dst)
	if !readFromIndex {
		return false
	}
	b.readSearched(b.Current(slot), column, dst)
	return true
}

// PerReport reports whether a derived column with the given inputs depends only on the subject's
// own reports in one table. The time index can cache such a column for each report, as a
// timeindex.Function.
func PerReport(in *expr.Inputs) bool {
	return len(in.Tables) == 1 && len(in.Subjects)+len(in.Ages) == 0 &&
		!in.Dated && !in.Sections && !in.Attributes && !in.Formula
}

// Recall looks up the results that the time index has cached for a PerReport column, and reports
// whether the index can serve the column. The argument function identifies the column, and inputs
// lists what the column reads. timeindex.Section.Recall describes the other arguments.
//
// A cached result is valid only for the splits that adjusted it, so Recall adds the source and the
// limits of the splits to the column's identity. Unlike other reads, it also uses the index if the
// current reports are the newest reports.
func (b *Block) Recall(
	call *timeindex.Recall, function timeindex.Function, inputs *expr.Inputs, wanted expr.Bits, dst []float64,
) bool {
	section := b.indexSection(inputs.Tables[0])
	r := b.reader
	table := r.Table(inputs.Tables[0])
	if !section.Valid() {
		readsNewest := table.Shown == table.Base
		indexed := readsNewest && !b.Sparse && table.seekIndex(section, b.Chunk, buildIfMissing)
		if !indexed {
			return false
		}
	}
	for _, c := range inputs.Columns {
		adjustment, adjusted := r.SplitsOf(c.Table, c.Column)
		if !adjusted {
			continue
		}
		// Moment.Shares may require undoing later splits, which the cached results do not do.
		if r.Shares().Given {
			return false
		}
		function.Adjusted = true
		limits := r.SplitsIn(r.Root, adjustment.Slot)
		function.Splits = timeindex.Splits{
			Slot:   adjustment.Slot,
			Column: adjustment.Column,
			To:     EndOfDay(limits.Day),
			Known:  series.Latest,
		}
		if limits.Known.Given {
			function.Splits.Known = limits.Known.Seconds
		}
	}
	return section.Recall(call, &function, wanted, dst)
}
