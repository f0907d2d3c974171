//go:build !amd64

package series

// decodeVectors leaves all words to the portable loop.
func (*packed) decodeVectors([]uint64, int) int { return 0 }
