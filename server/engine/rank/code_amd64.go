package rank

import "golang.org/x/sys/cpu"

// blockCodes is how many codes are sorted in the registers of AVX2.
const blockCodes = 64

// codeBlock is so many codes.
type codeBlock = [blockCodes]code

// sortCodes is sortCodesPortable by a sorting network. Against counting for each value those before
// it, ByValue takes 0.74 of the time for 50 subjects and 0.57 for 256, but 20 to 25 ns more for 16
// and for 70 (BenchmarkByValue).
//
// Each block of a longer list sinks through those before it, as a number does in an insertion sort.
func (s *Sorter) sortCodes(numbers []uint32, v Values, d Direction) (ties, ok bool) {
	n := len(numbers)
	if !cpu.X86.HasAVX2 || n == 0 || len(v) == 0 {
		return s.sortCodesPortable(numbers, v, d)
	}
	_ = s.codes[n-1] // gatherCodes checks no bounds
	if !gatherCodes(&s.codes, &v[0], &numbers[0], n, uint32(len(v)-1), int32(d)&signBit) {
		return false, false
	}
	for from := 0; from < n; from += blockCodes {
		ties = sortBlock((*codeBlock)(s.codes[from:])) || ties
		for at := from; at > 0; at -= blockCodes {
			ties = mergeBlocks((*codeBlock)(s.codes[at-blockCodes:]), (*codeBlock)(s.codes[at:])) || ties
		}
	}
	for at := blockCodes; at < n; at += blockCodes {
		ties = ties || s.codes[at].ties(s.codes[at-1]) && s.codes[at] < missingCode
	}
	return ties, true
}

// mergeBlocks leaves the lesser half of two sorted blocks in low and the rest in high, both sorted.
// ties is as for sortBlock, in either.
func mergeBlocks(low, high *codeBlock) (ties bool) {
	for i := range low {
		a, b := low[i], high[blockCodes-1-i]
		low[i], high[blockCodes-1-i] = min(a, b), max(a, b)
	}
	ties = sortBlock(low)
	return sortBlock(high) || ties
}

// gatherCodes is codeOf for n subjects, of which there must be one. It fills the rest of the last
// block with codes that sort behind theirs. sign is signBit for the descending order, or else 0. It
// returns false if a number is above last, which must be below 2^31.
//
//go:noescape
func gatherCodes(dst *codes, values *uint64, numbers *uint32, n int, last uint32, sign int32) (ok bool)

// sortBlock sorts a block, and reports whether the codes of two values tie in it.
//
//go:noescape
func sortBlock(b *codeBlock) (ties bool)
