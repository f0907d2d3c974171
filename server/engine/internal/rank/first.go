package rank

import (
	"math/bits"
	"slices"
)

// Keep adds a sort key to a heap of the n least, whose first is the greatest of them.
func Keep(heap []uint64, n int, key uint64) []uint64 {
	if len(heap) == n {
		if n > 0 && key < heap[0] {
			i := 0
			for c := 1; c < n; i, c = c, 2*c+1 { // as sinkBy, without calls or a branch for the child
				_, right := bits.Sub64(heap[c], heap[min(c+1, n-1)], 0)
				if c += int(right); key >= heap[c] {
					break
				}
				heap[i] = heap[c]
			}
			heap[i] = key
		}
		return heap
	}
	heap = append(heap, key)
	for i := len(heap) - 1; i > 0 && heap[(i-1)/2] < heap[i]; i = (i - 1) / 2 {
		heap[i], heap[(i-1)/2] = heap[(i-1)/2], heap[i]
	}
	return heap
}

// First returns the first n items in the order of compare, sorted. It changes the order of items.
// Where n is few of them the others are not sorted: a heap keeps the best n, and most items lose
// the comparison with the last of these.
func First[T any](items []T, n int, compare func(a, b T) int) []T {
	if n >= len(items)/4 {
		slices.SortFunc(items, compare)
		return items[:min(n, len(items))]
	}
	heap := items[:n]
	for i := n/2 - 1; i >= 0; i-- {
		sinkBy(heap, i, compare)
	}
	for i := n; n > 0 && i < len(items); i++ {
		if compare(items[i], heap[0]) < 0 {
			items[i], heap[0] = heap[0], items[i]
			sinkBy(heap, 0, compare)
		}
	}
	slices.SortFunc(heap, compare)
	return heap
}

// sinkBy is sink in any order.
func sinkBy[T any](heap []T, i int, compare func(a, b T) int) {
	for c := 2*i + 1; c < len(heap); c = 2*i + 1 {
		if c+1 < len(heap) && compare(heap[c], heap[c+1]) < 0 {
			c++
		}
		if compare(heap[i], heap[c]) >= 0 {
			return
		}
		heap[i], heap[c] = heap[c], heap[i]
		i = c
	}
}
