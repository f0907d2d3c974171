package pit

import (
	"github.com/kamaitachi/kamaitachi/internal/query/expr"
	"github.com/kamaitachi/kamaitachi/server/engine/internal/model"
	"github.com/kamaitachi/kamaitachi/server/engine/internal/series"
	"github.com/kamaitachi/kamaitachi/server/engine/internal/timeindex"
)

// This file finds the report from which each row of a Block reads. The result is a Reports, which
// the block keeps for each place, so that all columns share one lookup. The lookup has two phases:
// reportsWithoutSearch takes what Table.Shown or the time index has, and searchMembers searches the
// series of the remaining members.

// Reports holds one report for each subject of a block: the current report in a table, or the
// report of an earlier period. An expr.Place says which.
//
// If the field shown is not nil, all reports are read from its chunks, and the fields below it are
// unused. Otherwise each report comes from the time index or from a search in the subject's series.
type Reports struct {
	place expr.Place
	table *Table
	// shown is table.Shown for the current reports, and nil for those of an earlier period.
	shown *model.Table

	// searchDone is true once searchMembers has run.
	searchDone bool
	// indexed is the set of rows whose reports the time index has found.
	indexed expr.Bits
	// searched is the set of rows whose reports were found in their series.
	searched expr.Bits
	// unbatched holds the searched rows that could not be added to the batch. These rows are read
	// one at a time.
	unbatched expr.Bits

	// section holds the reports that the time index has found.
	section timeindex.Section
	// For each searched row, positions holds the position of its report, and found holds the
	// report.
	positions [expr.BlockSize]int32
	found     [expr.BlockSize]series.Report
	// batch reads a column of the searched reports without opening their series again.
	batch series.Batch
}

// reset releases the data of the previous place.
func (r *Reports) reset() {
	r.table, r.shown = nil, nil
	r.dropFound()
}

// dropFound forgets the reports that the time index and the search have found.
func (r *Reports) dropFound() {
	r.searchDone = false
	r.indexed, r.searched, r.unbatched = expr.Bits{}, expr.Bits{}, expr.Bits{}
	r.section.Reset()
	r.batch.Reset()
}

// Current returns the current reports in a table. They are valid until the next call of Begin.
func (b *Block) Current(slot int) *Reports { return b.reportsAt(expr.Place{Table: slot}) }

// Sought iterates over the tables whose current reports the block has had to look up, because
// Table.Shown is nil.
func (b *Block) Sought(yield func(*Table) bool) {
	for _, reports := range b.reports[:b.used] {
		if reports.place.Earlier == 0 && reports.shown == nil && !yield(reports.table) {
			return
		}
	}
}

// AppendCurrent appends the current reports of the members. It requires a table whose Shown is nil.
func (b *Block) AppendCurrent(dst []Current, slot int) []Current {
	reports := b.Current(slot)
	rows := b.Members.And(reports.indexed.Or(reports.searched))
	for i := range rows.Rows {
		dst = append(dst, Current{b.Number(i), reports.foundReport(i)})
	}
	return dst
}

// reportsAt returns the reports at a place, and searches for them at the first call. It ignores
// at.Within.
func (b *Block) reportsAt(at expr.Place) *Reports {
	reports := b.reportsWithoutSearch(at)
	if reports.shown == nil && !reports.searchDone {
		b.searchMembers(reports)
	}
	return reports
}

// reportsWithoutSearch returns the reports at a place as far as Table.Shown or the time index has
// them. It does not search any series.
func (b *Block) reportsWithoutSearch(at expr.Place) *Reports {
	// The other fields of a place do not affect which reports are found.
	at = expr.Place{Table: at.Table, Earlier: at.Earlier}
	for _, reports := range b.reports[:b.used] {
		if reports.place == at {
			return reports
		}
	}
	if b.used == len(b.reports) {
		b.reports = append(b.reports, new(Reports))
	}
	reports := b.reports[b.used]
	b.used++
	reports.reset()
	reports.place, reports.table = at, b.reader.Table(at.Table)
	if at.Earlier == 0 {
		reports.shown = reports.table.Shown
	}
	mayUseIndex := at.Earlier == 0 && b.Chunk >= 0 && !b.Sparse && reports.table.Past()
	indexed := mayUseIndex && reports.table.seekIndex(&reports.section, b.Chunk, buildIfMissing)
	if indexed {
		reports.indexed = reports.section.Reported
	}
	return reports
}

// has reports whether row i of the block has a report.
func (r *Reports) has(b *Block, i int) bool {
	if r.shown == nil {
		return r.indexed.Has(i) || r.searched.Has(i)
	}
	c, row := r.shown.ChunkOf(b.Number(i))
	return c != nil && c.Date(row) != series.NoDate
}

// Report returns the report of row i of the block, if it has one.
func (r *Reports) Report(b *Block, i int) (_ series.Report, ok bool) {
	if r.shown == nil {
		return r.foundReport(i), r.has(b, i)
	}
	c, row := r.shown.ChunkOf(b.Number(i))
	if c == nil || c.Date(row) == series.NoDate {
		return series.Report{}, false
	}
	return c.Summary(row).Newest, true
}

// foundReport returns the report of row i. It requires that the row has a report and that r.shown
// is nil.
func (r *Reports) foundReport(i int) series.Report {
	if r.indexed.Has(i) {
		return r.section.Report(i)
	}
	return r.found[i]
}

// position returns the position of row i's report in its series. It returns noReport if the row has
// no report, or if the reports come from r.shown.
func (r *Reports) position(i int) int {
	switch {
	case r.indexed.Has(i):
		return r.section.Position(i)
	case r.searched.Has(i):
		return int(r.positions[i])
	}
	return noReport
}

// searchMembers searches the series of the members whose reports the time index lacks.
func (b *Block) searchMembers(reports *Reports) {
	// For a place in an earlier period, current holds the reports from which the months are
	// counted.
	var current *Reports
	if at := reports.place; at.Earlier != 0 {
		at.Earlier = 0
		current = b.reportsAt(at)
	}
	reports.searchDone = true
	// The batched search runs at most once, and finds only current reports.
	mayBatch := current == nil && !reports.table.Estimates.Given
	rows := b.Members
	// With the time index, only the rows for which it is out of date need a search.
	if reports.section.Valid() {
		rows = rows.And(reports.section.Changed)
	}
	for i := range rows.Rows {
		if reports.searched.Has(i) {
			// The batched search has found this row.
			continue
		}
		cursor := reports.table.open(b.Number(i))
		if !cursor.Exists() {
			continue
		}
		position := b.searchSeries(cursor, reports, current, i)
		if position != noReport {
			reports.set(i, position, cursor.Report(position))
			added := reports.batch.Add(i, cursor, position)
			if !added {
				reports.unbatched.Set(i)
			}
		}
		cursor.Release()
		// The batched search needs a hint of where the reports lie, and this result provides it.
		// Position 0 is a poor hint for a past date, because the subject may have been delisted
		// before that date.
		goodHint := position > 0 || reports.table.To == series.Latest
		if mayBatch && goodHint {
			b.searchBatch(reports, &rows, i)
			mayBatch = false
		}
	}
}

// set stores the report that was found for a row.
func (r *Reports) set(i, position int, report series.Report) {
	r.positions[i], r.found[i] = int32(position), report
	r.searched.Set(i)
}

// searchBatch finds the current reports of the rows that follow lastSearched, all in one batch. It
// handles only the usual case of a series in memory, and leaves the other rows to searchMembers.
func (b *Block) searchBatch(reports *Reports, rows *expr.Bits, lastSearched int) {
	var resident [expr.BlockSize]*series.Series
	var residentRows [expr.BlockSize]uint8
	table := reports.table
	n := 0
	for i := range rows.Rows {
		if inMemory, _ := table.Base.Resident(b.Number(i)); inMemory != nil && i > lastSearched {
			resident[n], residentRows[n] = inMemory, uint8(i)
			n++
		}
	}
	reports.batch.Find(&series.Search{
		Series: resident[:n],
		Rows:   residentRows[:n],
		From:   table.From,
		To:     table.searchLimit(),
		Filter: &table.Filter,
		Near:   b.near,
	}, reports.set)
}

// searchSeries returns the position of row i's report at reports.place, or noReport. For a place in
// an earlier period, current holds the current reports. Otherwise current is nil.
func (b *Block) searchSeries(cursor series.Cursor, reports, current *Reports, i int) int {
	table, at := reports.table, &reports.place
	if current == nil {
		return table.searchCurrent(cursor, b.Number(i), &b.near)
	}
	r, ok := current.Report(b, i)
	if !ok {
		return noReport
	}
	return b.reader.calendars.findEarlier(table, cursor, b.Number(i), r, at.Earlier)
}

// Positions implements expr.Source. It returns the position of each row's report in its series, or
// a missing value if the row has no report.
func (b *Block) Positions(at expr.Place, dst []float64) []float64 {
	reports := b.reportsAt(at)
	for i := range dst {
		position := noReport
		if reports.shown == nil {
			position = reports.position(i)
		} else if b.Members.Has(i) && reports.has(b, i) {
			if cursor := reports.table.open(b.Number(i)); cursor.Exists() {
				position = b.searchSeries(cursor, reports, nil, i)
				cursor.Release()
			}
		}
		dst[i] = positionValue(position)
	}
	if at.Within.N > 0 || at.Age.Limited {
		b.DropAbsent(at, dst)
	}
	return dst
}
