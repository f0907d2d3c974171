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

// A derived column belongs to the first table that it reads. Its other inputs are tracked in two
// ways.
//
// Inputs that all subjects share are part of the column's key. These are the reports that the query
// selects in each table, the versions of other subjects, the last days of tables, and the query's
// day.
//
// A subject's own series are tracked by version, in the first table and in all others, so that a
// write makes only that subject's value pending.

// inputTable is a table that a derived column reads.
type inputTable struct {
	*model.Table
	// newest is set if the column reads the newest report, so that ticks change it. Otherwise only
	// the history version counts.
	newest bool
}

// resolveInputs sets c.tables, c.subjects and c.live. It returns the encoding of the inputs that
// all subjects share, which is valid until the next call.
func (cl *columnLookup) resolveInputs(c *derivedUse, table *pit.Table, in *expr.Inputs) (shared string) {
	text := appendTypes(cl.inputs[:0], table)
	first := len(cl.inputTables)
	c.live = in != nil
	if in == nil {
		cl.inputTables = append(cl.inputTables, inputTable{table.Base, true})
	} else {
		var few [8]int
		slots, adjusted := cl.appendTables(few[:0], in)
		for i, slot := range slots {
			t := cl.reader.Table(slot)
			cl.inputTables = append(cl.inputTables, inputTable{t.Base, slices.Contains(in.Newest, slot)})
			c.live = c.live && t.From == series.Earliest && t.To == series.Latest && !t.Filter.HasKnown
			if i > 0 {
				text = appendSelection(text, t)
			}
			for _, key := range in.Subjects {
				text = cl.appendSubject(text, t, key, in.Summary && i == 0)
			}
		}
		// Computed keys imply in.Formula, and a formula is cached only if it is live.
		if len(in.Keys) > 0 && c.live {
			text, c.live = appendKeyed(text, cl.reader.Root, in.Keys, slots)
		}
		for _, slot := range in.Ends {
			text = binary.AppendVarint(text, cl.reader.Ends.LastDay(cl.reader, slot))
		}
		if in.Attributes {
			c.subjects = cl.reader.Root
			c.live = c.live && !cl.reader.PastAttributes()
		}
		// The value depends on the query's day, either directly or because splits apply up to that
		// day.
		if in.Dated || adjusted {
			text = appendShares(binary.AppendVarint(text, cl.reader.Day), cl.reader.Shares)
		}
	}
	cl.inputs = text
	c.tables = cl.inputTables[first:]
	return unsafe.String(unsafe.SliceData(text), len(text))
}

// appendSubject appends the version of another subject's series in a table. The subject need not
// exist if a formula names it. If summary is set, the column summarizes only the history, so the
// subject's ticks do not count.
func (cl *columnLookup) appendSubject(text []byte, t *pit.Table, key string, summary bool) []byte {
	number, exists := cl.reader.Root.Find(key)
	if !exists {
		return append(text, 0)
	}
	version := seriesVersion(cl.reader.Root, t.Slot, number)
	if summary {
		version = t.Base.Summary(number).History
	}
	return binary.AppendUvarint(binary.AppendUvarint(text, uint64(number)+1), version)
}

// allReportLastDay reports whether each subject in keys has a report on a table's last day, on this
// node. That is never true of a series from another shard, which has no history version.
func allReportLastDay(rt *model.Root, t *model.Table, keys []string) bool {
	return !slices.ContainsFunc(keys, func(key string) bool {
		number, exists := rt.Find(key)
		if !exists {
			return true
		}
		sum := t.Summary(number)
		return sum.Reports == 0 || pit.DayOf(sum.Newest.Date) < NewestDay(t)
	})
}

// seriesVersion returns a number that changes whenever a subject's series changes. For a series
// that is borrowed from another shard, it returns the checksum.
func seriesVersion(rt *model.Root, slot int, number uint32) uint64 {
	if b := rt.Borrowed(slot, number); b != nil {
		return b.Sum
	}
	return rt.Table(slot).Summary(number).Version
}

// appendTables appends the slots of the tables that a derived column reads, including the tables of
// the split ratios that adjust its inputs. It also reports whether any input is adjusted.
func (cl *columnLookup) appendTables(slots []int, in *expr.Inputs) (_ []int, adjusted bool) {
	slots = append(slots, in.Tables...)
	for _, c := range in.Columns {
		from, ok := cl.reader.SplitsOf(c.Table, c.Column)
		adjusted = adjusted || ok
		if ok && !slices.Contains(slots, from.Slot) {
			slots = append(slots, from.Slot)
		}
	}
	return slots, adjusted
}

// appendSelection appends an encoding of which reports of a table the query sees.
func appendSelection(text []byte, table *pit.Table) []byte {
	fields := [...]int64{
		int64(table.Slot), table.From, table.To,
		boolToInt(table.Filter.HasKnown), table.Filter.Known, int64(len(table.Filter.Types)),
	}
	for _, n := range fields {
		text = binary.AppendVarint(text, n)
	}
	return appendTypes(text, table)
}

// appendTypes appends the report types that the query selects in a table. It appends nothing if the
// query selects all types.
func appendTypes(text []byte, table *pit.Table) []byte {
	if table.Filter.Types == nil && !table.Filter.NoTypes {
		return text
	}
	text = binary.AppendVarint(append(text, byte(boolToInt(table.Filter.Ranked))), int64(len(table.Filter.Types)))
	for _, typ := range table.Filter.Types {
		text = binary.AppendUvarint(text, uint64(typ))
	}
	return text
}

// appendShares appends the share basis of a split-adjusted history. It appends nothing for other
// queries.
func appendShares(text []byte, shares model.ShareBasis) []byte {
	if !shares.Given {
		return text
	}
	return binary.AppendVarint(binary.AppendVarint(text, shares.Day), limitOf(shares.Known))
}

func boolToInt(b bool) int64 {
	if b {
		return 1
	}
	return 0
}

// inputState identifies the series from which a chunk of a derived column is computed.
type inputState struct {
	// version is the index of the last change in any input table.
	version uint64
	// present is a hash of which subjects have a series in the other tables. It is needed because a
	// deleted series leaves no version behind. It includes the version of the attributes, if the
	// column reads them.
	present uint64
}

var presenceSeed = maphash.MakeSeed()

// version returns the index of the last change to a chunk that affects the column, or 0 if the
// table has no such chunk.
func (i inputTable) version(chunk int) uint64 {
	switch c := i.Chunk(chunk); {
	case c == nil:
		return 0
	case i.newest:
		return c.Version()
	default:
		return c.HistoryVersion()
	}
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
			rows = *reportedRows(c)
		}
		s.present = maphash.Comparable(presenceSeed, struct {
			before uint64
			rows   expr.Bits
		}{s.present, rows})
	}
	return s
}

// addChanged returns rows together with the rows of a chunk whose inputs have changed since a
// version.
func (d *derivedUse) addChanged(rows expr.Bits, chunk int, since uint64) expr.Bits {
	for _, t := range d.tables {
		if t.version(chunk) > since {
			t.Chunk(chunk).AddChanged((*[model.ChunkRows / 64]uint64)(&rows), since, t.newest)
		}
	}
	return rows
}
