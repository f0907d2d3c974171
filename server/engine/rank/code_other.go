//go:build !amd64

package rank

// sortCodes is sortCodesPortable.
func (s *Sorter) sortCodes(numbers []uint32, v Values, d Direction) (ties, ok bool) {
	return s.sortCodesPortable(numbers, v, d)
}
