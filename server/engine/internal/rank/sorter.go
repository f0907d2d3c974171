package rank

import (
	"cmp"
	"math"
	"slices"
)

// Item is a candidate of a ranking.
type Item struct {
	Key    uint64 // its sort key
	Number uint32 // of the subject
	Place  uint32 // among the candidates
}

// Page is the part of a ranking that an answer shows.
type Page struct {
	Offset, Limit int // both at least 0
}

// Cut returns the part of what is in order that the page shows.
func Cut[T any](p Page, all []T) []T {
	all = all[min(p.Offset, len(all)):]
	return all[:min(p.Limit, len(all))]
}

// Sorter ranks candidates in working memory that it uses again. What its methods return is valid
// until the next call. The zero value is ready for use; it is not safe for concurrent use.
type Sorter struct {
	spare   []Item
	list    list
	rankMap rankMap
	settled bool // the last ByRank compared subjects with the same rank
}

// Sorted returns the page of candidates that come in the order of their subject keys, so that
// places settle ties. It may change the order of items. A short page of many candidates is found by
// a bounded heap instead of sorting them all.
func (s *Sorter) Sorted(items []Item, p Page) []Item {
	if p.Offset >= len(items) {
		return nil
	}
	if need := p.Offset + p.Limit; need < len(items)/4 {
		items = smallest(items, need)
		slices.SortFunc(items, compareItems)
		return Cut(p, items)
	}
	if len(items) > MaxList {
		return Cut(p, s.Sort(items))
	}
	items = s.sortSmall(items, p.Offset+p.Limit)
	settle(items, compareItems)
	return Cut(p, items)
}

// Unsorted returns the page of candidates that come in any order. key returns the subject key of a
// number.
func (s *Sorter) Unsorted(items []Item, p Page, key func(number uint32) string) []Item {
	if p.Offset >= len(items) {
		return nil
	}
	if len(items) > MaxList {
		items = s.Sort(items)
	} else {
		items = s.sortSmall(items, p.Offset+p.Limit)
	}
	settle(items, func(a, b Item) int {
		if a.Key != b.Key {
			return cmp.Compare(a.Key, b.Key)
		}
		return CompareKeys(key(a.Number), key(b.Number))
	})
	return Cut(p, items)
}

// settle sorts each run of items whose sort keys are equal but for the place bits, which sortSmall
// leaves in any order.
func settle(items []Item, compare func(a, b Item) int) {
	for i := 0; i+1 < len(items); i++ {
		run := items[i].Key &^ placeMask
		if run != items[i+1].Key&^placeMask {
			continue
		}
		end := i + 2
		for end < len(items) && items[end].Key&^placeMask == run {
			end++
		}
		slices.SortFunc(items[i:end], compare)
		i = end - 1
	}
}

func compareItems(a, b Item) int {
	if before(a, b) {
		return -1
	}
	return 1
}

func before(a, b Item) bool { return a.Key < b.Key || a.Key == b.Key && a.Place < b.Place }

// smallest moves the n smallest items to the front, in no order, and returns them: a max-heap of n
// whose root is compared with every other item. Most items lose that comparison, which the
// processor soon predicts.
func smallest(items []Item, n int) []Item {
	heap := items[:n]
	for i := n/2 - 1; i >= 0; i-- {
		sink(heap, i)
	}
	for i := n; i < len(items); i++ {
		if before(items[i], heap[0]) {
			heap[0] = items[i]
			sink(heap, 0)
		}
	}
	return heap
}

func sink(heap []Item, i int) {
	for {
		c := 2*i + 1
		if c >= len(heap) {
			return
		}
		if c+1 < len(heap) && before(heap[c], heap[c+1]) {
			c++
		}
		if !before(heap[i], heap[c]) {
			return
		}
		heap[i], heap[c] = heap[c], heap[i]
		i = c
	}
}

// Texts gives items the sort keys of texts, of which each has one: the place of its text among all
// of them, compared as bytes (docs/internals/spec/semantics.md, rule 9). An empty text is missing.
func (d Direction) Texts(items []Item, texts []string) {
	order := make([]int32, len(items))
	for i := range order {
		order[i] = int32(i)
	}
	slices.SortFunc(order, func(a, b int32) int { return cmp.Compare(texts[a], texts[b]) })
	const step = 1 << 16           // so that the places of items fit below
	rank := uint64(math.MaxUint32) // neither direction comes to Last
	for i, at := range order {
		if i > 0 && texts[at] != texts[order[i-1]] {
			rank++
		}
		items[at].Key = rank*step ^ uint64(d)
		if texts[at] == "" {
			items[at].Key = Last
		}
	}
}
