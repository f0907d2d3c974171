package screen

import (
	"github.com/kamaitachi/kamaitachi/internal/query/expr"
	"github.com/kamaitachi/kamaitachi/server/engine/internal/buffers"
	"github.com/kamaitachi/kamaitachi/server/engine/internal/model"
	"github.com/kamaitachi/kamaitachi/server/engine/internal/notices"
)

// subjectBits is a set of subject numbers, stored as one bitmap for each chunk of a root. The high
// bits of a number select the chunk, and the low bits select the row in that chunk.
type subjectBits []expr.Bits

// cleared returns an empty set that is sized for a root. It reuses the memory of s.
func (s subjectBits) cleared(rt *model.Root) subjectBits {
	s = buffers.Sized(s, rt.ChunkCount())
	clear(s)
	return s
}

// has reports whether the subject with number n is in the set.
func (s subjectBits) has(n uint32) bool { return s[n>>model.ChunkBits].Has(int(n & model.ChunkMask)) }

func (s subjectBits) add(n uint32) { s[n>>model.ChunkBits].Set(int(n & model.ChunkMask)) }

func (s subjectBits) addAll(numbers []uint32) {
	for _, n := range numbers {
		s.add(n)
	}
}

// addSet adds the subjects of another set of the same root, which may have no chunks.
func (s subjectBits) addSet(other subjectBits) {
	for chunk := range other {
		s[chunk] = s[chunk].Or(other[chunk])
	}
}

// addRows adds the subjects in the given rows of a block.
func (s subjectBits) addRows(b *subjectBlock, rows expr.Bits) {
	if b.readsChunk() {
		s[b.Chunk] = rows.Or(s[b.Chunk])
		return
	}
	for i := range rows.Rows {
		s.add(b.Number(i))
	}
}

// with sets the rows of some chunks, and returns s.
func (s subjectBits) with(chunks []notices.ChunkRows) subjectBits {
	for _, c := range chunks {
		s[c.Chunk] = c.Rows
	}
	return s
}

// appendRows appends the chunks that have subjects in the set.
func (s subjectBits) appendRows(dst []notices.ChunkRows) []notices.ChunkRows {
	for chunk := range s {
		dst = appendChunk(dst, chunk, s[chunk])
	}
	return dst
}

// remove removes the subjects of another set of the same root.
func (s subjectBits) remove(other subjectBits) {
	for chunk := range other {
		for i, word := range other[chunk] {
			s[chunk][i] &^= word
		}
	}
}

// count returns the number of subjects in the set.
func (s subjectBits) count() (n int) {
	for chunk := range s {
		n += countBits(&s[chunk])
	}
	return n
}
