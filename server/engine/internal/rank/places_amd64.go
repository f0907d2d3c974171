package rank

import (
	"unsafe"

	"golang.org/x/sys/cpu"
)

// place is placePortable. To compare every rank with every other takes 2,500 comparisons for a list
// of 50, and AVX2 makes 16 at a time.
func (r *rankMap) place(numbers []uint32, of *Ranks, turn uint32) (ok bool) {
	if !cpu.X86.HasAVX2 || len(numbers) == 0 {
		return r.placePortable(numbers, of, turn)
	}
	if !gather(&r.ranks[0], unsafe.SliceData(of.words), unsafe.SliceData(numbers), len(numbers), of.subjects, turn) {
		return false
	}
	countBelow(&r.places[0], &r.ranks[0], len(numbers))
	return true
}

// gather copies the ranks of n subjects, of which there must be one, less 2^15: AVX2 compares
// signed numbers only. Those before turn are counted from its end. It overwrites 16 ranks more, and
// returns false if a subject has no entry or no rank.
//
//go:noescape
func gather(ranks *uint16, halves, numbers *uint32, n int, subjects, turn uint32) (ok bool)

// countBelow counts for each of the first n signed ranks, of which there must be one, how many of
// them are less. It reads whole blocks of 64.
//
//go:noescape
func countBelow(places *uint16, ranks *uint16, n int)
