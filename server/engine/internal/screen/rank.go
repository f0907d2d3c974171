package screen

import (
	"cmp"
	"math/bits"

	"github.com/kamaitachi/kamaitachi/internal/query/expr"
	"github.com/kamaitachi/kamaitachi/server/engine/internal/buffers"
	"github.com/kamaitachi/kamaitachi/server/engine/internal/model"
	"github.com/kamaitachi/kamaitachi/server/engine/internal/rank"
)

// This file sorts the matches of a screen. A match that may end up on the requested page is a
// candidate.
//
// Each sort value is encoded as a uint64 key, such that a smaller key is better, that is, comes
// earlier in the result, whether the order is ascending or descending. A missing value has the
// largest key, rank.Last.
//
// Most screens request a short page of many matches. For the top 20, say, the candidateSet tracks
// the 20 best first sort keys so far. The worst of these is the threshold, and a match that is
// worse than the threshold is dropped at once. A match that ties with the threshold is kept,
// because later sort keys may decide in its favor.

// candidateSet collects the subjects that satisfy the condition of a screen, and sorts them.
type candidateSet struct {
	list []candidate
	// keys holds the encoded sort keys. Sort key k of candidate i is at i*len(sortKeys)+k.
	keys []uint64
	// texts holds the sort values that are texts, in the same layout as the field keys. rankTexts
	// encodes them into that field.
	texts    []string
	sortKeys []candidateKey
	// order holds indexes into the list of candidates, in sort order.
	order []int32

	// need is the number of best candidates that the page requires, or keepAllCandidates.
	need int
	// best is a heap of the first sort keys of the best candidates so far, with at most need
	// entries. The worst of these keys is best[0].
	best []uint64
	// taken counts the candidates of each group for firstOfGroups.
	taken []int32

	sorter rank.Sorter
	// byKey is a scratch buffer of firstByOneKey.
	byKey []rank.Item

	// items and itemTexts are scratch buffers of rankTexts.
	items     []rank.Item
	itemTexts []string
}

// candidate is a subject that satisfies the condition.
type candidate struct {
	number uint32
	// place is the subject's position in the universe: its block times expr.BlockSize, plus its
	// row.
	place int32
	// group is the subject's group for top_per. It is negative if the subject has no group.
	group int32
}

// candidateKey is a key by which a screen is sorted.
type candidateKey struct {
	// item is the index of the key among the program's results.
	item      int
	typ       expr.Type
	direction rank.Direction
}

const (
	// keepAllCandidates is the value of candidateSet.need with which no match is dropped early.
	keepAllCandidates = 0
	// maxBest is the maximum value of candidateSet.need. If a page needs more candidates, all are
	// kept.
	maxBest = 1024
	// ungroupedCandidate is the group of a candidate in a screen without top_per.
	ungroupedCandidate = -1
)

// sortTypes gives the types of sort keys, and sortValues gives their values in one block. These are
// a program and its results, or the columns of a sheet.
type (
	sortTypes  interface{ Type(item int) expr.Type }
	sortValues interface {
		Numbers(item int) []float64
		Texts(item int) []string
	}
)

// begin starts an empty set. The sort keys are the results of p from index firstKey on, one for
// each direction. need is the number of best candidates that the page requires, or
// keepAllCandidates.
func (c *candidateSet) begin(p sortTypes, firstKey int, directions []rank.Direction, need int) {
	c.list = c.list[:0]
	c.keys = c.keys[:0]
	c.texts = c.texts[:0]
	c.sortKeys = c.sortKeys[:0]
	for i, d := range directions {
		c.sortKeys = append(c.sortKeys, candidateKey{item: firstKey + i, typ: p.Type(firstKey + i), direction: d})
	}
	c.need = need
	c.best = c.best[:0]
	// A threshold needs a first sort key that can be encoded at once, which a text cannot.
	if need > maxBest || len(c.sortKeys) == 0 || c.sortKeys[0].typ == expr.Text {
		c.need = keepAllCandidates
	}
}

// end drops the references to the texts of the last screen.
func (c *candidateSet) end() { clear(c.texts) }

// bytes returns the memory of the candidates.
func (c *candidateSet) bytes() int {
	return buffers.Bytes(c.list) + buffers.Bytes(c.keys) + buffers.Bytes(c.texts)
}

// dropsEarly reports whether the set drops the matches that cannot reach the page.
func (c *candidateSet) dropsEarly() bool { return c.need > keepAllCandidates }

// hasThreshold reports whether the set drops matches early, and has seen enough matches to fill the
// page. c.best[0] is then the worst first sort key that may still reach the page.
func (c *candidateSet) hasThreshold() bool { return c.dropsEarly() && len(c.best) == c.need }

// add adds the matches of one block, except those that cannot reach the page. blockIndex is the
// block's index in the universe, passed marks its matching rows, and results holds its sort values.
// group is nil without top_per.
func (c *candidateSet) add(blockIndex int, passed *expr.Bits, block *subjectBlock, results sortValues,
	group *expr.GroupKey) {
	first := len(c.list)
	if c.dropsEarly() {
		contenders := c.filterContenders(passed, results.Numbers(c.sortKeys[0].item))
		passed = &contenders
	}
	for word, bitsLeft := range passed {
		for ; bitsLeft != 0; bitsLeft &= bitsLeft - 1 {
			i := word*64 + bits.TrailingZeros64(bitsLeft)
			place := int32(blockIndex*expr.BlockSize + i)
			c.list = append(c.list, candidate{number: block.Number(i), place: place, group: ungroupedCandidate})
		}
	}
	added := c.list[first:]
	if group != nil && len(added) > 0 {
		var buffer [expr.BlockSize]int32
		groupOfRow := block.Groups(*group, buffer[:block.Len])
		for i := range added {
			added[i].group = groupOfRow[added[i].place%expr.BlockSize]
		}
	}
	c.addKeys(added, results)
}

// filterContenders returns the matching rows that may still reach the page, and adds their first
// sort keys to c.best. passed marks the block's matches, and values holds the first sort value of
// each row. A row cannot reach the page if c.need other rows have a better first sort key.
//
// Once there is a threshold, the whole block is compared with it before any value is encoded as a
// key. Only about a hundred of 5,000 subjects then have to be encoded.
func (c *candidateSet) filterContenders(passed *expr.Bits, values []float64) (contenders expr.Bits) {
	direction := c.sortKeys[0].direction
	if threshold, ok := c.threshold(); ok {
		goodEnough := expr.AtLeast(values, threshold)
		if direction == rank.Ascending {
			goodEnough = expr.AtMost(values, threshold)
		}
		for i := range passed {
			goodEnough[i] &= passed[i]
		}
		passed = &goodEnough
	}
	for word, bitsLeft := range passed {
		for ; bitsLeft != 0; bitsLeft &= bitsLeft - 1 {
			i := word*64 + bits.TrailingZeros64(bitsLeft)
			key := direction.OfValue(values[i])
			if len(c.best) == c.need && key > c.best[0] {
				continue
			}
			contenders.Set(i)
			c.best = rank.Keep(c.best, c.need, key)
		}
	}
	return contenders
}

// threshold returns the first sort value of the worst candidate that may reach the page. ok is
// false if the heap is not full yet, or if that candidate's value is missing.
func (c *candidateSet) threshold() (value float64, ok bool) {
	if len(c.best) < c.need || c.best[0] == rank.Last {
		return 0, false
	}
	return c.sortKeys[0].direction.Value(c.best[0]), true
}

// addKeys appends the sort keys of newly added candidates. It fills in one sort key at a time,
// whose entries are len(c.sortKeys) apart.
func (c *candidateSet) addKeys(added []candidate, results sortValues) {
	stride := len(c.sortKeys)
	start := len(c.keys)
	if stride == 0 || len(added) == 0 {
		return
	}
	c.keys = buffers.Grown(c.keys, stride*len(added))
	for k, key := range c.sortKeys {
		if key.typ == expr.Text {
			// Grow c.texts to the length of c.keys. A screen without text keys leaves it empty.
			c.texts = buffers.Grown(c.texts, start+stride*len(added)-len(c.texts))
			texts := results.Texts(key.item)
			for i := range added {
				c.texts[start+i*stride+k] = texts[added[i].place%expr.BlockSize]
			}
			continue
		}
		numbers := results.Numbers(key.item)
		keys := c.keys[start+k:]
		for i := range added {
			keys[i*stride] = key.direction.OfValue(numbers[added[i].place%expr.BlockSize])
		}
	}
}

// rankTexts encodes the sort keys that are texts. It must run after all candidates have been added,
// because the encoding of a text depends on all other texts.
func (c *candidateSet) rankTexts() {
	for k, key := range c.sortKeys {
		if key.typ != expr.Text {
			continue
		}
		items, texts := c.items[:0], c.itemTexts[:0]
		for i := range c.list {
			items = append(items, rank.Item{Place: uint32(i)})
			texts = append(texts, c.texts[i*len(c.sortKeys)+k])
		}
		// Direction.Texts sets the Key of each item, such that the keys sort as the texts do.
		key.direction.Texts(items, texts)
		for i := range items {
			c.keys[i*len(c.sortKeys)+k] = items[i].Key
		}
		clear(texts)
		c.items, c.itemTexts = items, texts[:0]
	}
}

// firstCandidates returns the first n candidates in sort order, as indexes into c.list. Subject
// keys break ties.
func (c *candidateSet) firstCandidates(n int, rt *model.Root) []int32 {
	stride := len(c.sortKeys)
	worstKey := uint64(rank.Last)
	if c.hasThreshold() {
		// Skip the candidates that better candidates have overtaken since they were added.
		worstKey = c.best[0]
	}
	c.order = c.order[:0]
	for i := range c.list {
		if stride == 0 || c.keys[i*stride] <= worstKey {
			c.order = append(c.order, int32(i))
		}
	}
	if stride == 1 && len(c.order) <= rank.MaxList {
		return c.firstByOneKey(n, rt)
	}
	return rank.First(c.order, n, func(a, b int32) int {
		x := c.keys[int(a)*stride:][:stride]
		y := c.keys[int(b)*stride:][:stride]
		for i := range x {
			if x[i] != y[i] {
				return cmp.Compare(x[i], y[i])
			}
		}
		return rank.CompareKeys(rt.KeyToCompare(c.list[a].number), rt.KeyToCompare(c.list[b].number))
	})
}

// firstByOneKey does the sorting of firstCandidates if there is only one sort key. It sorts the
// candidates in c.order with the faster sorter that rankings use, and returns the first n.
func (c *candidateSet) firstByOneKey(n int, rt *model.Root) []int32 {
	c.byKey = c.byKey[:0]
	for _, i := range c.order {
		c.byKey = append(c.byKey, rank.Item{Key: c.keys[i], Number: c.list[i].number, Place: uint32(i)})
	}
	c.order = c.order[:0]
	for _, item := range c.sorter.Unsorted(c.byKey, rank.Page{Limit: n}, rt.KeyToCompare) {
		c.order = append(c.order, int32(item.Place))
	}
	return c.order
}

// firstOfGroups applies top_per to the candidates, which are given as indexes into c.list in sort
// order. It keeps at most perGroup candidates from the start of each group, and drops candidates
// without a group. The result overwrites the argument.
func (c *candidateSet) firstOfGroups(ordered []int32, perGroup int) []int32 {
	c.taken = c.taken[:0]
	kept := ordered[:0]
	for _, index := range ordered {
		group := int(c.list[index].group)
		if group < 0 {
			continue
		}
		if group >= len(c.taken) {
			c.taken = buffers.Grown(c.taken, group+1-len(c.taken))
		}
		c.taken[group]++
		if int(c.taken[group]) <= perGroup {
			kept = append(kept, index)
		}
	}
	return kept
}
