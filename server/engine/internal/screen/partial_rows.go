package screen

import (
	"github.com/kamaitachi/kamaitachi/internal/query/expr"
	"github.com/kamaitachi/kamaitachi/protocol"
	"github.com/kamaitachi/kamaitachi/server/engine/internal/buffers"
	"github.com/kamaitachi/kamaitachi/server/engine/internal/partial"
	"github.com/kamaitachi/kamaitachi/server/engine/internal/rank"
)

// On shards, the page of a screen is assembled in two rounds (see Plan.mergePage). First each shard
// sends the sort keys of its best candidates, and the coordinator merges them into a partial.Page.
// Then each shard sends the output columns of its candidates, and the coordinator copies them into
// the result. A shard's message is called a part. Part 0 is the coordinator's own.

// shardCandidates ranks this shard's candidates, and returns the candidates that could be on the
// merged page of all shards. It leaves the same candidates in s.onPage. The parameter group is the
// key of top_per, or nil. r supplies this shard's counts.
func (s *screenPage) shardCandidates(top *protocol.TopPer, group *expr.GroupKey, r *protocol.ScreenResult) partial.Page {
	// The offset applies only to the merged order, so the shard sends the rows before the page too.
	sendCount := min(s.cut.Offset, len(s.list)) + s.cut.Limit
	// With top_per, any candidate may be among the first of its group, and the result counts all
	// such rows.
	if group != nil {
		sendCount = len(s.list)
	}
	s.rank(rank.Page{Limit: sendCount}, top, r)
	page := partial.Page{Cut: s.cut, PerGroup: rank.Page{Limit: top.Limit}, Universe: r.Universe, Total: r.Total, LeftOut: r.LeftOut}
	page.Grow(len(s.onPage))
	for _, index := range s.onPage {
		for k, key := range s.sortKeys {
			i := int(index)*len(s.sortKeys) + k
			if key.typ == expr.Text {
				// The encoding of a text in s.keys is comparable only within this shard.
				page.TextKey(s.texts[i], key.direction)
			} else {
				page.Key(s.keys[i])
			}
		}
		c := &s.list[index]
		name := ""
		if group != nil {
			name = s.groups.byKey(*group).name(c.group)
		}
		page.Add(s.reader.Root.KeyToCompare(c.number), name)
	}
	return page
}

// fillMerged fills in the coordinator's result from a merged page. ownColumns holds the
// coordinator's columns. The parts from index 1 on hold the encoded columns of the other shards.
func (s *screenPage) fillMerged(page *partial.Page, ownColumns []protocol.ScreenValues, parts [][]byte,
	r *protocol.ScreenResult) error {
	r.Universe = page.Universe
	r.LeftOut = page.LeftOut
	r.Total = page.Total
	r.Kept = page.Total
	if page.PerGroup.Limit > 0 {
		r.Kept = page.Kept
	}
	r.Rows = buffers.Sized(r.Rows, len(page.Rows))
	r.Columns = buffers.Sized(r.Columns, len(ownColumns))
	for i := range ownColumns {
		r.Columns[i].Name = ownColumns[i].Name
		r.Columns[i].Type = ownColumns[i].Type
		sizeColumn(&r.Columns[i], len(page.Rows))
	}
	readers := make([]partial.Reader, len(parts))
	// decoded[i] counts the rows that have been read from parts[i].
	decoded := make([]int, len(parts))
	for i, part := range parts {
		readers[i] = *partial.NewReader(part)
	}
	for row, origin := range page.Rows {
		// The row is candidate number origin.Index of part number origin.Part.
		if origin.Part == 0 {
			for i := range ownColumns {
				copyValue(&r.Columns[i], row, &ownColumns[i], origin.Index)
			}
		} else {
			// A shard may also send rows that precede the page. They are decoded into the same row
			// and overwritten.
			for decoded[origin.Part] <= origin.Index {
				decodeRow(&readers[origin.Part], r.Columns, row)
				decoded[origin.Part]++
			}
		}
		number, ok := s.reader.Root.Find(string(origin.Subject))
		if !ok || readers[origin.Part].Failed() {
			return partial.ErrMalformed
		}
		r.Rows[row] = s.rowOf(number)
		r.Rows[row].Group = string(origin.Group)
	}
	return nil
}

// valueBytes is the size of a number in a message.
const valueBytes = 8

// encodeRows encodes the rows [from, end) of result columns.
func encodeRows(columns []protocol.ScreenValues, from, end int) []byte {
	w := make(partial.Writer, 0, valueBytes*(end-from)*len(columns))
	for row := from; row < end; row++ {
		encodeRow(&w, columns, row)
	}
	return w
}

// encodeRow writes the value that each column has in one row.
func encodeRow(w *partial.Writer, columns []protocol.ScreenValues, row int) {
	for i := range columns {
		switch c := &columns[i]; c.Type {
		case protocol.ValueText:
			w.String(c.Texts[row])
		case protocol.ValueSet:
			w.Strings(c.Sets[row].Texts)
		default:
			w.Float(c.Numbers[row])
		}
	}
}

// decodeRow reads the next row that encodeRow has written, and stores it in a row of the columns.
func decodeRow(in *partial.Reader, columns []protocol.ScreenValues, row int) {
	for i := range columns {
		switch c := &columns[i]; c.Type {
		case protocol.ValueText:
			c.Texts[row] = in.String()
		case protocol.ValueSet:
			c.Sets[row].Texts = in.Strings()
		default:
			c.Numbers[row] = in.Float()
		}
	}
}

// copyValue copies one value between two columns of the same type. The copy of a set shares its
// memory with the original.
func copyValue(to *protocol.ScreenValues, toRow int, from *protocol.ScreenValues, fromRow int) {
	switch to.Type {
	case protocol.ValueText:
		to.Texts[toRow] = from.Texts[fromRow]
	case protocol.ValueSet:
		to.Sets[toRow] = from.Sets[fromRow]
	default:
		to.Numbers[toRow] = from.Numbers[fromRow]
	}
}
