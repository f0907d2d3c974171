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
// ways. Those that all subjects share are part of its key: the reports that the query selects in
// each table, the versions of other subjects, the ends of tables, and the day. A subject's own
// series in other tables are tracked by version, like that in the first table, so that a write
// recomputes only that subject.

// inputTable is a table that a derived column reads.
type inputTable struct {
	*model.Table
	newest bool // ticks change the column; otherwise only the history version counts
}

// resolveInputs sets the tables of a derived column and whether it is live. It returns the text of
// its shared inputs, which is valid until the next call.
func (cl *columnLookup) resolveInputs(c *derivedUse, d *pit.Table, in *expr.Inputs) (shared string) {
	text := appendTypes(cl.inputs[:0], d)
	first := len(cl.inputTables)
	c.live = in != nil
	if in == nil {
		cl.inputTables = append(cl.inputTables, inputTable{d.Base, true})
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
		if len(in.Keys) > 0 && c.live { // keys imply Formula, which is cached only if live
			text, c.live = appendKeyed(text, cl.reader.Root, in.Keys, slots)
		}
		for _, slot := range in.Ends {
			text = binary.AppendVarint(text, cl.reader.Ends.LastDay(cl.reader, slot))
		}
		if in.Attributes {
			c.subjects = cl.reader.Root
			c.live = c.live && !cl.reader.PastAttributes()
		}
		if in.Dated || adjusted { // splits apply up to the day of the query
			text = appendShares(binary.AppendVarint(text, cl.reader.Day), cl.reader.Shares)
		}
	}
	cl.inputs = text
	c.tables = cl.inputTables[first:]
	return unsafe.String(unsafe.SliceData(text), len(text))
}

// appendSubject appends the version of another subject in a table. That of a formula need not
// exist. Its ticks do not count for a summary.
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

// allReportLastDay reports whether some subjects all have a report of a table's last day on this
// node. A series of another shard never has, and it lacks a history version.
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

// seriesVersion identifies the series of a subject, which may be borrowed from another shard.
func seriesVersion(rt *model.Root, slot int, number uint32) uint64 {
	if b := rt.Borrowed(slot, number); b != nil {
		return b.Sum
	}
	return rt.Table(slot).Summary(number).Version
}

// appendTables appends the tables that a derived column reads, and those of the split ratios that
// apply to its values. It reports whether any do.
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

// appendSelection appends which reports of a table the query sees.
func appendSelection(text []byte, d *pit.Table) []byte {
	for _, n := range [...]int64{int64(d.Slot), d.From, d.To, boolToInt(d.Filter.HasKnown), d.Filter.Known, int64(len(d.Filter.Types))} {
		text = binary.AppendVarint(text, n)
	}
	return appendTypes(text, d)
}

// appendTypes appends the report types that the query selects in a table; nothing for all.
func appendTypes(text []byte, d *pit.Table) []byte {
	if d.Filter.Types == nil && !d.Filter.NoTypes {
		return text
	}
	text = binary.AppendVarint(append(text, byte(boolToInt(d.Filter.Ranked))), int64(len(d.Filter.Types)))
	for _, typ := range d.Filter.Types {
		text = binary.AppendUvarint(text, uint64(typ))
	}
	return text
}

// appendShares appends the shares of an adjusted history; nothing for other queries.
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
	version uint64 // of the last change in any table
	// present is a hash of which subjects have a series in the other tables. A deleted series
	// leaves no version behind. It includes the version of the attributes, if they are read.
	present uint64
}

var presenceSeed = maphash.MakeSeed()

// version returns the index of the last change of a chunk that counts; 0 if there is no chunk.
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

// state returns the state of a chunk.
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

// addChanged adds the rows of a chunk with an input that has changed since a version.
func (d *derivedUse) addChanged(rows expr.Bits, chunk int, since uint64) expr.Bits {
	for _, t := range d.tables {
		if t.version(chunk) > since {
			t.Chunk(chunk).AddChanged((*[model.ChunkRows / 64]uint64)(&rows), since, t.newest)
		}
	}
	return rows
}
