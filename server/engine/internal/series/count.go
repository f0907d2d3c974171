package series

import "github.com/kamaitachi/kamaitachi/protocol"

// CountValues returns the number of values at the positions [from, end) that are not missing. It
// decodes at most the first and the last block.
func (c Cursor) CountValues(from, end int) (n int) {
	var stop int
	for ; from < end; from = stop {
		if stop = c.pieceEnd(from, end); c.inHead(from) {
			n += c.s.present(from, stop)
		} else if v, _ := c.locate(from); stop-from == int(v.count) {
			n += int(v.values)
		} else {
			for _, column := range v.shape.columns {
				n += c.countPiece(int(column), from, stop)
			}
		}
	}
	return n
}

// CountColumn returns the number of values of a column that are not missing.
func (c Cursor) CountColumn(column int) (n int) {
	if c.s.shape.Index(column) < 0 {
		return 0
	}
	for from, stop := 0, 0; from < c.Len(); from = stop {
		stop = c.pieceEnd(from, min(c.Len(), from+maxBlockRows))
		n += c.countPiece(column, from, stop)
	}
	return n
}

// countPiece is CountColumn for up to maxBlockRows positions of the head or of one block. It does
// not load a block that has no missing value.
func (c Cursor) countPiece(column, from, end int) (n int) {
	if !c.inHead(from) {
		if v, _ := c.locate(from); v.shape.Index(column) >= 0 && int(v.values) == int(v.count)*v.shape.Width() {
			return end - from
		}
	}
	var words [maxBlockRows]uint64
	c.gather(words[:], 1, column, from, end)
	for _, bits := range words[:end-from] {
		if bits != protocol.MissingBits {
			n++
		}
	}
	return n
}
