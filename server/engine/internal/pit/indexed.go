package pit

import (
	"github.com/kamaitachi/kamaitachi/internal/query/expr"
	"github.com/kamaitachi/kamaitachi/server/engine/internal/model"
	"github.com/kamaitachi/kamaitachi/server/engine/internal/series"
	"github.com/kamaitachi/kamaitachi/server/engine/internal/timeindex"
)

// UseIndex lets the reader use and fill a cache of time indexes until End. It must follow Start.
func (r *Reader) UseIndex(c *timeindex.Cache, budget timeindex.Budget) {
	r.index.Start(c, r.Root, r.history, budget)
}

// Indexable reports whether chunks of the table are read through the time index, if that has room.
// An index of a daily table would be several times as large as its encoded history.
func (t *Table) Indexable() bool { return t.Past() && t.Covered() }

// Covered is Indexable, except that the current reports may be the newest.
func (t *Table) Covered() bool {
	return t.From == series.Earliest && !t.Empty && !t.Filter.Superseded && t.reader.index.Covers(t.Base) && !t.Rules().Daily
}

// seek finds the current reports of a chunk in the time index, and reports whether that has them.
func (t *Table) seek(s *timeindex.Section, chunk int, build bool) bool {
	return t.Covered() && t.reader.err == nil &&
		t.reader.index.Seek(s, timeindex.Query{Slot: t.Slot, Chunk: chunk, To: t.To, Filter: &t.Filter, Build: build})
}

// minIndexedRun is how many subjects of one chunk cost as much to search as the chunk's index.
const minIndexedRun = 8

// appendIndexed is AppendCurrent with the indexes that exist, for runs of subjects of one chunk.
func (t *Table) appendIndexed(dst []Current, numbers []uint32) []Current {
	var section timeindex.Section
	for len(numbers) > 0 {
		chunk, length := numbers[0]>>model.ChunkBits, 1
		for length < len(numbers) && numbers[length]>>model.ChunkBits == chunk {
			length++
		}
		run := numbers[:length]
		numbers = numbers[length:]
		if length < minIndexedRun || !t.seek(&section, int(chunk), false) {
			dst = t.appendEach(dst, run)
			continue
		}
		for i, n := range run {
			switch row := int(n & model.ChunkMask); {
			case section.Reported.Has(row):
				dst = append(dst, Current{n, section.Report(row)})
			case section.Changed.Has(row):
				dst = t.appendEach(dst, run[i:i+1])
			}
		}
	}
	return dst
}

// Indexed reports whether the time index has the block's current reports in the table of a slot.
func (b *Block) Indexed(slot int) bool { return b.section(slot).Valid() }

func (b *Block) section(slot int) *timeindex.Section { return &b.seek(expr.Place{Table: slot}).section }

// IndexedNumbers fills dst with a stored column of the current reports, if the time index has it.
func (b *Block) IndexedNumbers(slot, column int, dst []float64) bool {
	if s := b.section(slot); !s.Valid() || !s.Column(column, dst) {
		return false
	}
	b.readSearched(b.Current(slot), column, dst)
	return true
}

// PerReport reports whether a derived column is a timeindex.Function of its first table.
func PerReport(in *expr.Inputs) bool {
	return len(in.Tables) == 1 && len(in.Subjects) == 0 && !in.Dated && !in.Sections && !in.Attributes && !in.Formula
}

// Recall is timeindex.Section.Recall for a column that is PerReport. It sets the splits of f.
// It also uses the index for the newest reports, which the block otherwise reads without it.
func (b *Block) Recall(call *timeindex.Recall, f timeindex.Function, in *expr.Inputs, wanted expr.Bits, dst []float64) bool {
	s, r := b.section(in.Tables[0]), b.reader
	if t := r.Table(in.Tables[0]); !s.Valid() && (t.Shown != t.Base || b.Sparse || !t.seek(s, b.Chunk, true)) {
		return false
	}
	for _, c := range in.Columns {
		from, adjusted := r.SplitsOf(c.Table, c.Column)
		if !adjusted {
			continue
		}
		if r.Shares.Given { // the results in the index undo no splits
			return false
		}
		f.Adjusted, f.Splits = true, timeindex.Splits{Slot: from.Slot, Column: from.Column, To: EndOfDay(r.Day), Known: series.Latest}
		if known := r.KnownIn(from.Slot); known.Given {
			f.Splits.Known = known.Seconds
		}
	}
	return s.Recall(call, &f, wanted, dst)
}
