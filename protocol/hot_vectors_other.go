//go:build !amd64

package protocol

// Only amd64 has vector versions of the loops in hot_vectors.go. Other architectures call the
// portable versions.

func (p *PackedReports) transpose(values []byte, heads []uint64, columnLen int) (rows int) {
	return p.transposeRows(values, heads, columnLen)
}

func markMissing(bitmap, values []byte) (anyMissing bool) { return markMissingPortable(bitmap, values) }

func (i *integerForm) put(dst []byte, words []uint64, stride, n int) int {
	return i.putPortable(dst, words, stride, n)
}
