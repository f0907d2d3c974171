package protocol

import "golang.org/x/sys/cpu"

// transpose does the same as transposeRows, in assembly if it can. The assembly checks no bounds,
// so it runs only for at least two complete reports that have every column.
func (p *PackedReports) transpose(values []byte, heads []uint64, columnLen int) (rows int) {
	hasAllColumns := p.Width >= HeadWords && len(p.Places) > 0
	for _, offset := range p.Places {
		// The unsigned comparison tests that offset is in [1, p.Width).
		hasAllColumns = hasAllColumns && uint(offset-1) < uint(p.Width-1)
	}
	if hasAllColumns {
		// A 64-bit division would be slower.
		rows = int(uint32(len(p.Words)) / uint32(p.Width))
	}
	if rows < 2 || rows*p.Width != len(p.Words) {
		return p.transposeRows(values, heads, columnLen)
	}
	// These reads check the bounds on behalf of the assembly.
	_, _ = values[8*(columnLen*(len(p.Places)-1)+rows)-1], heads[2*columnLen+rows-1]
	transposePairs(&values[0], &heads[0], columnLen, p, rows)
	return rows
}

// markMissing does the same as markMissingPortable, with AVX2 if the processor has it.
func markMissing(bitmap, values []byte) (anyMissing bool) {
	if !cpu.X86.HasAVX2 || len(bitmap) == 0 {
		return markMissingPortable(bitmap, values)
	}
	// This read checks the bounds on behalf of the assembly.
	_ = values[64*len(bitmap)-1]
	return markEights(&bitmap[0], len(bitmap), &values[0], MissingBits)
}

// put does the same as putPortable, with AVX2 if the processor has it and the words are
// consecutive. n must be at least 1.
func (i *integerForm) put(dst []byte, words []uint64, stride, n int) int {
	if !cpu.X86.HasAVX2 || stride != 1 || len(words) < n+spareWords {
		return i.putPortable(dst, words, stride, n)
	}
	// This read checks the bounds on behalf of the assembly.
	_ = dst[n*i.size+spareBytes-1]
	return min(n, putFours(i, &dst[0], &words[0], n))
}

// transposePairs implements transposeRows in assembly, for at least two reports that have every
// column. The argument apart is the columnLen of transposeRows.
//
//go:noescape
func transposePairs(values *byte, heads *uint64, apart int, p *PackedReports, rows int)

// markEights implements markMissingPortable in assembly, for a bitmap of n bytes. n must be at
// least 1.
//
//go:noescape
func markEights(set *byte, n int, values *byte, missing uint64) (some bool)

// putFours implements putPortable in assembly, for consecutive words. It rounds n up to a multiple
// of 4.
//
//go:noescape
func putFours(f *integerForm, dst *byte, words *uint64, n int) int
