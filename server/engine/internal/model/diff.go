package model

import "iter"

// ReplacedSubjects yields the subjects that were added or removed between two roots of one epoch,
// or whose current attributes may differ.
func ReplacedSubjects(from, to *Root) iter.Seq[uint32] {
	return func(yield func(uint32) bool) {
		for i, c := range to.subjects {
			if i < len(from.subjects) && from.subjects[i] == c {
				continue
			}
			for row, s := range &c.all {
				if n := uint32(i)<<ChunkBits | uint32(row); from.LookupSubject(n) != s && !yield(n) {
					return
				}
			}
		}
	}
}

// ReplacedSeries yields the subjects whose reports may differ between two states of a table.
func ReplacedSeries(from, to *Table) iter.Seq[uint32] {
	return func(yield func(uint32) bool) {
		for i := 0; from != to && i < max(len(from.chunks), len(to.chunks)); i++ {
			if from.Chunk(i) == to.Chunk(i) {
				continue
			}
			for row := range uint32(ChunkRows) {
				if n := uint32(i)<<ChunkBits | row; to.Summary(n).Version != from.Summary(n).Version && !yield(n) {
					return
				}
			}
		}
	}
}
