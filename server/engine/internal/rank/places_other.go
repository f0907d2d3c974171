//go:build !amd64

package rank

// place is placePortable.
func (r *rankMap) place(numbers []uint32, of *Ranks, turn uint32) (ok bool) {
	return r.placePortable(numbers, of, turn)
}
