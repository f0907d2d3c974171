package screen

import (
	"cmp"
	"math/bits"

	"github.com/kamaitachi/kamaitachi/internal/query/expr"
	"github.com/kamaitachi/kamaitachi/server/engine/internal/buffers"
	"github.com/kamaitachi/kamaitachi/server/engine/internal/model"
	"github.com/kamaitachi/kamaitachi/server/engine/rank"
)

// candidateSet collects the subjects that satisfy the condition of a screen, and sorts them.
type candidateSet struct {
	list []candidate
	// keys holds len(sortKeys) encoded sort keys for each candidate.
	keys []uint64
	// texts has the same layout as keys, and holds the sort keys that are texts. rankTexts encodes
	// them into keys.
	texts    []string
	sortKeys []candidateKey
	// order holds indexes into list, in sort order.
	order []int32

	// need is the number of best candidates that the page requires. Zero means that all candidates
	// are kept.
	need int
	// best is a heap of the first sort keys of the best candidates so far. The worst of these keys
	// is at the top.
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

// maxBest is the maximum value of need. For a longer page, no candidates are dropped early.
const maxBest = 1024

// begin starts an empty set. The sort keys are the program's items from index first on. need is the
// number of best candidates that the page requires, or 0 to keep all candidates.
func (c *candidateSet) begin(p *expr.Program, first int, directions []rank.Direction, need int) {
	c.list = c.list[:0]
	c.keys = c.keys[:0]
	c.texts = c.texts[:0]
	c.sortKeys = c.sortKeys[:0]
	for i, d := range directions {
		c.sortKeys = append(c.sortKeys, candidateKey{first + i, p.Type(first + i), d})
	}
	c.need, c.best = need, c.best[:0]
	if need > maxBest || len(c.sortKeys) == 0 || c.sortKeys[0].typ == expr.Text {
		c.need = 0
	}
}

func (c *candidateSet) end() { clear(c.texts) }

// add adds the subjects of a block that satisfy the condition, unless they cannot reach the page.
func (c *candidateSet) add(block int, passed *expr.Bits, s *subjectBlock, r *expr.Results, group *expr.GroupKey) {
	first := len(c.list)
	if c.need > 0 {
		better := c.filterContenders(passed, r.Numbers(c.sortKeys[0].item))
		passed = &better
	}
	for word, left := range passed {
		for ; left != 0; left &= left - 1 {
			i := word*64 + bits.TrailingZeros64(left)
			c.list = append(c.list, candidate{number: s.Number(i), place: int32(block*expr.BlockSize + i), group: -1})
		}
	}
	added := c.list[first:]
	if group != nil && len(added) > 0 {
		var groups [expr.BlockSize]int32
		numbers := s.Groups(*group, groups[:s.Len])
		for i := range added {
			added[i].group = numbers[added[i].place%expr.BlockSize]
		}
	}
	c.addKeys(added, r)
}

// filterContenders returns the rows of passed that may still reach the page, and adds their first
// sort keys to c.best. A row cannot reach the page if c.need other rows have a better first sort
// key.
//
// Once the heap is full, the whole block is compared with the threshold before any value is encoded
// as a key. Only about a hundred of 5,000 subjects then have to be encoded.
func (c *candidateSet) filterContenders(passed *expr.Bits, numbers []float64) (contenders expr.Bits) {
	direction := c.sortKeys[0].direction
	if last, ok := c.threshold(); ok {
		ahead := expr.AtLeast(numbers, last)
		if direction == rank.Ascending {
			ahead = expr.AtMost(numbers, last)
		}
		for i := range passed {
			ahead[i] &= passed[i]
		}
		passed = &ahead
	}
	for word, bitsLeft := range passed {
		for ; bitsLeft != 0; bitsLeft &= bitsLeft - 1 {
			i := word*64 + bits.TrailingZeros64(bitsLeft)
			key := direction.OfValue(numbers[i])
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

// contenders returns how many candidates may be on the page, judging by the first sort key alone.
func (c *candidateSet) contenders() (n int) {
	if c.need == 0 || len(c.best) < c.need {
		return len(c.list)
	}
	for i := range c.list {
		if c.keys[i*len(c.sortKeys)] <= c.best[0] {
			n++
		}
	}
	return n
}

// addKeys appends the sort keys of newly added candidates. It fills in one sort key at a time,
// whose entries are len(c.sortKeys) apart.
func (c *candidateSet) addKeys(added []candidate, r *expr.Results) {
	step := len(c.sortKeys)
	from := len(c.keys)
	if step == 0 || len(added) == 0 {
		return
	}
	c.keys = buffers.Grown(c.keys, step*len(added))
	for k, key := range c.sortKeys {
		if key.typ == expr.Text {
			c.texts = buffers.Grown(c.texts, from+step*len(added)-len(c.texts))
			texts := r.Texts(key.item)
			for i := range added {
				c.texts[from+i*step+k] = texts[added[i].place%expr.BlockSize]
			}
			continue
		}
		numbers := r.Numbers(key.item)
		keys := c.keys[from+k:]
		for i := range added {
			keys[i*step] = key.direction.OfValue(numbers[added[i].place%expr.BlockSize])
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
	step := len(c.sortKeys)
	last := uint64(rank.Last)
	if c.need > 0 && len(c.best) == c.need {
		// Skip the candidates that better candidates have overtaken since they were added.
		last = c.best[0]
	}
	c.order = c.order[:0]
	for i := range c.list {
		if step == 0 || c.keys[i*step] <= last {
			c.order = append(c.order, int32(i))
		}
	}
	if step == 1 && len(c.order) <= rank.MaxList {
		return c.firstByOneKey(n, rt)
	}
	return rank.First(c.order, n, func(a, b int32) int {
		x := c.keys[int(a)*step:][:step]
		y := c.keys[int(b)*step:][:step]
		for i := range x {
			if x[i] != y[i] {
				return cmp.Compare(x[i], y[i])
			}
		}
		return rank.CompareKeys(rt.KeyToCompare(c.list[a].number), rt.KeyToCompare(c.list[b].number))
	})
}

// firstByOneKey sorts c.order with the sorting network of rankings, and returns the first n.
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

// firstOfGroups keeps the first limit candidates of each group, in their order. It drops candidates
// without a group, and reuses the memory of ordered.
func (c *candidateSet) firstOfGroups(ordered []int32, limit int) []int32 {
	c.taken = c.taken[:0]
	kept := ordered[:0]
	for _, at := range ordered {
		group := int(c.list[at].group)
		if group < 0 {
			continue
		}
		if group >= len(c.taken) {
			c.taken = buffers.Grown(c.taken, group+1-len(c.taken))
		}
		c.taken[group]++
		if int(c.taken[group]) <= limit {
			kept = append(kept, at)
		}
	}
	return kept
}
