package screen

import (
	"encoding/binary"
	"hash/maphash"
	"slices"
	"unsafe"

	"github.com/kamaitachi/kamaitachi/internal/query/expr"
	"github.com/kamaitachi/kamaitachi/server/engine/internal/model"
	"github.com/kamaitachi/kamaitachi/server/engine/internal/pit"
	"github.com/kamaitachi/kamaitachi/server/engine/internal/series"
)

// Writes never invalidate a derived column, so a query must check that cached values are still
// valid. This file describes the inputs of a column for that purpose, in two ways:
//
//   - An input that all subjects share is encoded into the column's cache key. If it changes, the
//     query looks up a different column. Such inputs are the reports that the query selects in each
//     table, the series that of() reads, the last days of tables (ends.go), and the query's day.
//   - A subject's own series are tracked by their versions, in an inputState for each chunk. After
//     a write, only the values of the changed subjects are computed again.
//
// For example, if a column divides each subject's price by the price of an index, a write to the
// index changes the cache key. A write to any other subject outdates only that subject's value.
//
// A column belongs to the first table that it reads, and may read other tables too.

// inputTable is a table that a derived column reads.
type inputTable struct {
	*model.Table
	// lastTick is the log index of the last tick that may have changed the column. It is 0 if the
	// column reads no newest report, or only indicators that have had no tick. The column then
	// depends only on the history version, which every write but a tick raises.
	lastTick uint64
}

// inputTableOf describes how a derived column with the given inputs reads a table.
func inputTableOf(t *pit.Table, inputs *expr.Inputs) inputTable {
	in := inputTable{Table: t.Base}
	if slices.Contains(inputs.Newest, t.Slot) {
		for _, c := range inputs.Columns {
			if c.Table == t.Slot {
				in.lastTick = max(in.lastTick, t.Base.LastTickOf(c.Column))
			}
		}
	}
	return in
}

// resolveInputs works out what a derived column of a table depends on. It sets use.tables,
// use.subjects and use.live, which says that the column follows the newest data. The inputs are nil
// if the column is a stored column or an attribute of that table's reports.
//
// It returns the part of the cache key that encodes the inputs that all subjects share. The string
// points into a scratch buffer, and is valid until the next call.
func (cl *columnLookup) resolveInputs(use *derivedUse, table *pit.Table, inputs *expr.Inputs) (shared string) {
	cacheKey := table.AppendKey(cl.inputs[:0])
	firstTable := len(cl.inputTables)
	// A column of an expression is live unless one of the checks below finds otherwise.
	use.live = inputs != nil
	if inputs == nil {
		cl.inputTables = append(cl.inputTables, inputTable{Table: table.Base, lastTick: table.Base.LastTick()})
		cl.addPricesOf(table)
	} else {
		var slotBuffer [8]int
		slots, adjusted := cl.appendTables(slotBuffer[:0], inputs)
		for i, slot := range slots {
			t := cl.reader.Table(slot)
			cl.inputTables = append(cl.inputTables, inputTableOf(t, inputs))
			cl.addPricesOf(t)
			// Without "at", only reports of the future are cut off, and the column still follows
			// the newest data.
			seesAllDates := t.From == series.Earliest && (t.To == series.Latest || !cl.reader.At().Given) && !t.Filter.HasKnown
			use.live = use.live && seesAllDates
			// The first table is the column's own, and is in the key already.
			if i > 0 {
				cacheKey = t.AppendKey(cacheKey)
			}
			if adjusted {
				cacheKey = cl.reader.SplitsIn(cl.reader.Root, slot).AppendKey(cacheKey)
			}
			// A summary of a window's older steps never reads the newest reports of the first
			// table.
			historyOnly := inputs.Summary && i == 0
			for _, subjectKey := range inputs.Subjects {
				cacheKey = cl.appendSubject(cacheKey, t, subjectKey, historyOnly)
			}
		}
		// A call such as of(tag("fund"), close) computes the keys of the subjects that it reads
		// (keys.go), so the cache key must cover all subjects that the call can name. Such a column
		// is cached only while it is live. If there are too many subjects to cover, use.live is
		// cleared, which prevents caching.
		if len(inputs.Keys) > 0 && use.live {
			cacheKey, use.live = appendKeyed(cacheKey, cl.reader.Root, inputs.Keys, slots)
		}
		// The function ahead() depends on the last day for which a table has reports.
		for _, slot := range inputs.Ends {
			cacheKey = binary.AppendVarint(cacheKey, cl.reader.Ends.LastDay(cl.reader, slot))
		}
		cacheKey = appendAges(cacheKey, cl.reader, inputs.Ages...)
		if inputs.Attributes {
			use.subjects = cl.reader.Root
			use.live = use.live && !cl.reader.PastAttributes()
		}
		// The value depends on the query's day, either directly, or because stock splits apply up
		// to that day, or because ages count from it.
		if inputs.Dated || adjusted || len(inputs.Ages) > 0 {
			cacheKey = cl.reader.AppendDayKey(cacheKey)
		}
	}
	cl.inputs = cacheKey
	use.tables = cl.inputTables[firstTable:]
	return unsafe.String(unsafe.SliceData(cacheKey), len(cacheKey))
}

// addPricesOf adds to the inputs the table whose report dates may choose the current estimates of
// t. No tick changes these dates.
func (cl *columnLookup) addPricesOf(t *pit.Table) {
	if t.Estimates.HasPrices {
		cl.inputTables = append(cl.inputTables, inputTable{Table: cl.reader.Root.Table(int(t.Estimates.Prices))})
	}
}

// appendSubject appends the number and the series version of a subject that of() names. The number
// is increased by 1, because 0 stands for a key that names no subject, which is allowed in a
// formula. If historyOnly is set, the column does not read the newest report, so the version
// ignores ticks.
func (cl *columnLookup) appendSubject(cacheKey []byte, t *pit.Table, subjectKey string, historyOnly bool) []byte {
	number, exists := cl.reader.Root.Resolve(subjectKey)
	if !exists {
		return append(cacheKey, 0)
	}
	version := seriesVersion(cl.reader.Root, t.Slot, number)
	if historyOnly {
		version = t.Base.Summary(number).History
	}
	return binary.AppendUvarint(binary.AppendUvarint(cacheKey, uint64(number)+1), version)
}

// allReportLastDay reports whether every listed subject has a report on a table's last day, on this
// node. A tick of such a subject then cannot change the older steps of any window, so these steps
// may be cached (see expr.Block.Ticking).
//
// It returns false for a subject whose series is on another shard, because this node cannot tell a
// tick of that series from other writes.
func allReportLastDay(rt *model.Root, t *model.Table, keys []string) bool {
	return !slices.ContainsFunc(keys, func(key string) bool {
		number, exists := rt.Resolve(key)
		if !exists {
			return true
		}
		summary := t.Summary(number)
		return summary.Reports == 0 || pit.DayOf(summary.Newest.Date) < NewestDay(t)
	})
}

// seriesVersion returns a number that changes whenever a subject's series changes. A borrowed
// series is a copy from another shard and has no version here, so its checksum is used instead.
func seriesVersion(rt *model.Root, slot int, number uint32) uint64 {
	if b := rt.Borrowed(slot, number); b != nil {
		return b.Sum
	}
	return rt.Table(slot).Summary(number).Version
}

// appendTables appends the slots of the tables that a derived column reads. If stock splits adjust
// any of its indicators, the result adjusted is true, and the slots include the tables of the split
// ratios.
func (cl *columnLookup) appendTables(slots []int, in *expr.Inputs) (_ []int, adjusted bool) {
	slots = append(slots, in.Tables...)
	for _, c := range in.Columns {
		ratios, ok := cl.reader.SplitsOf(c.Table, c.Column)
		adjusted = adjusted || ok
		if ok && !slices.Contains(slots, ratios.Slot) {
			slots = append(slots, ratios.Slot)
		}
	}
	return slots, adjusted
}

func boolToInt(b bool) int64 {
	if b {
		return 1
	}
	return 0
}

// inputState identifies the series from which a chunk of a derived column is computed.
type inputState struct {
	// version is the index of the last write that changed the chunk in any input table.
	version uint64
	// present is a hash of which subjects have a series in the tables after the first. It is needed
	// because a deleted series leaves no version behind. If the column reads attributes of
	// subjects, their version is included too.
	present uint64
}

var presenceSeed = maphash.MakeSeed()

// version returns a log index after which no write has changed the column in a chunk, or 0 if the
// table has no such chunk. Every write that does change the column raises the result.
func (i inputTable) version(chunk int) uint64 {
	c := i.Chunk(chunk)
	if c == nil {
		return 0
	}
	return min(c.Version(), max(c.HistoryVersion(), i.lastTick))
}

// state returns the current state of the column's inputs in a chunk.
func (d *derivedUse) state(chunk int) inputState {
	s := inputState{version: d.tables[0].version(chunk)}
	if d.subjects != nil {
		s.present = d.subjects.AttributeVersion(chunk)
	}
	for _, t := range d.tables[1:] {
		var rows expr.Bits
		if c := t.Chunk(chunk); c != nil {
			s.version = max(s.version, t.version(chunk))
			rows = *c.Reported()
		}
		// Chain the hash so far with the rows that have a series in this table.
		s.present = maphash.Comparable(presenceSeed, struct {
			before uint64
			rows   expr.Bits
		}{s.present, rows})
	}
	return s
}

// addChanged extends a set of rows by the rows of a chunk whose inputs were written after
// sinceVersion, and returns the new set.
func (d *derivedUse) addChanged(rows expr.Bits, chunk int, sinceVersion uint64) expr.Bits {
	for _, t := range d.tables {
		if t.version(chunk) > sinceVersion {
			rows = rows.Or(t.Chunk(chunk).ChangedSince(sinceVersion, t.lastTick > sinceVersion))
		}
	}
	return rows
}
