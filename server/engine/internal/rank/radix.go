package rank

// Sort orders all candidates by sort key, stably, so that those which come in the order of their
// subject keys are ranked. It returns them in items or in the Sorter's memory.
//
// It is for many: up to MaxList items sortSmall is faster. It is a radix sort: it deals the items
// out by each byte of their keys, the lowest first, and no branch depends on a comparison. A merge
// sort without such branches took 2.4 times as long for 5,000 items (BenchmarkSort).
func (s *Sorter) Sort(items []Item) []Item {
	if cap(s.spare) < len(items) {
		s.spare = make([]Item, len(items)+len(items)/4)
	}
	var counts [8][256]uint32 // of items, by each byte
	for i := range items {
		key := items[i].Key
		for b := range counts {
			counts[b][byte(key>>(8*b))]++
		}
	}
	src, dst := items, s.spare[:len(items)]
	for b := range counts {
		places, shift := &counts[b], 8*b
		if len(src) == 0 || int(places[byte(src[0].Key>>shift)]) == len(src) {
			continue // all have the same byte
		}
		next := uint32(0)
		for i, n := range places {
			places[i] = next
			next += n
		}
		for i := range src {
			place := &places[byte(src[i].Key>>shift)]
			dst[*place] = src[i]
			*place++
		}
		src, dst = dst, src
	}
	return src
}
