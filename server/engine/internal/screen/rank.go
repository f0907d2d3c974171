package screen

import (
	"cmp"
	"math/bits"

	"github.com/kamaitachi/kamaitachi/internal/query/expr"
	"github.com/kamaitachi/kamaitachi/server/engine/internal/buffers"
	"github.com/kamaitachi/kamaitachi/server/engine/internal/model"
	"github.com/kamaitachi/kamaitachi/server/engine/rank"
)

// candidateSet is the subjects that satisfy the condition of a screen.
type candidateSet struct {
	list     []candidate
	keys     []uint64 // of each candidate, one for each key of the order
	texts    []string // the same, of the keys that are texts; they get their sort keys from rankTexts
	sortKeys []candidateKey
	order    []int32 // candidates, by place in list

	need  int      // so many of them are shown; 0 = all may be
	best  []uint64 // the first sort keys of the best so far, the last one on top: a heap
	taken []int32  // of each group

	sorter rank.Sorter
	byKey  []rank.Item // of firstByOneKey

	items     []rank.Item // of rankTexts
	itemTexts []string
}

// candidate is one of them.
type candidate struct {
	number uint32
	place  int32 // among all subjects of the universe, block by block
	group  int32 // negative = none
}

// candidateKey is a key by which a screen is sorted.
type candidateKey struct {
	item      int // of the program
	typ       expr.Type
	direction rank.Direction
}

// maxBest is the greatest number of shown candidates for which others are dropped at once that
// certainly come behind them.
const maxBest = 1024

// begin begins to gather candidates for an order, whose keys are items of the program from first
// on. Only the first need of them are shown; 0 = all may be.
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

// add adds the subjects of a block that passed.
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

// filterContenders returns those of passed that may be shown: whose first sort key is not behind
// that of as many others as are shown.
//
// Once there are so many, the values of a block are compared with the last of theirs before any
// becomes a key: of 5,000 subjects a hundred do. With that, and without the candidates that were
// overtaken later, a screen of them takes a fifth less (BenchmarkScreen).
func (c *candidateSet) filterContenders(passed *expr.Bits, numbers []float64) (left expr.Bits) {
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
			left.Set(i)
			c.best = rank.Keep(c.best, c.need, key)
		}
	}
	return left
}

// threshold returns the value of the last candidate that may be shown; ok is false while there is
// room for others, or it has none.
func (c *candidateSet) threshold() (value float64, ok bool) {
	if len(c.best) < c.need || c.best[0] == rank.Last {
		return 0, false
	}
	return c.sortKeys[0].direction.Value(c.best[0]), true
}

// contenders returns how many candidates the first sort key does not rule out.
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

// addKeys adds the sort keys of candidates, key after key: those of one key lie len(c.sorted)
// apart.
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

// rankTexts gives the candidates their sort keys by texts, which depend on those of all others.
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

// firstCandidates returns the first n candidates in the order of the screen, by their places in the
// list.
func (c *candidateSet) firstCandidates(n int, rt *model.Root) []int32 {
	step := len(c.sortKeys)
	last := uint64(rank.Last)
	if c.need > 0 && len(c.best) == c.need {
		last = c.best[0] // what is behind it was ahead when it came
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

// firstOfGroups keeps the first candidates of each group, in their order; those without a group are
// dropped.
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
