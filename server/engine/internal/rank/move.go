package rank

import (
	"slices"
	"sync/atomic"

	"github.com/kamaitachi/kamaitachi/internal/sys/prefetch"
)

// Moved is what a subject's new sort key is in a column, in the direction in which all were ranked.
type Moved struct {
	Ranks    *Ranks
	Key      uint64
	Reported bool // otherwise the subject has no report any more
}

// atOnce is how many columns Move searches together.
const atOnce = 64

// Move gives a subject the ranks of its new values.
//
// The ranks of the others stay. The subject gets one between those of its neighbours, or that of
// the one behind it where there is none between, and where two subjects of a list have the same
// rank ByRank compares them. It is marked as Unknown where its place is not clear: among several
// with equal values, where subject keys decide.
func Move(number uint32, columns []Moved) {
	for some := range slices.Chunk(columns, atOnce) {
		var words [atOnce]*uint32
		for i := range some {
			if r := some[i].Ranks; number < r.subjects {
				words[i] = r.wordOf(number)
			}
		}
		prefetch.Each(words[:len(some)])
		less := search(some)
		for i := range some {
			if words[i] == nil {
				continue
			}
			m, rank := &some[i], uint32(Unranked)
			if m.Reported {
				rank = m.Ranks.rankAt(less[i], m.Key)
			}
			atomic.StoreUint32(words[i], m.Ranks.with(number, rank))
		}
	}
}

// search returns how many values of each column are less than the new one. Tables have hundreds of
// ranked columns, in more memory than the caches next to a processor hold. So the searches of
// several columns go down their levels together, and ask memory for all blocks of a level before
// they read the first.
func search(columns []Moved) (less [atOnce]uint32) {
	most := uint32(0)
	for i := range columns {
		most = max(most, columns[i].Ranks.ranked)
	}
	var blocks [atOnce]*block
	for level := depthOf(most) - 1; level >= 0; level-- {
		for i := range columns {
			blocks[i] = columns[i].Ranks.values.block(level, less[i])
		}
		prefetch.Each(blocks[:len(columns)])
		for i := range columns {
			less[i] = fanout*less[i] + blocks[i].countLess(uint32(columns[i].Key>>32))
		}
	}
	return less
}

// rankAt returns the rank of a new value, than which so many are less.
//
// Of two values the greater one never gets the lower rank: between two neighbours the rank grows
// with the value.
func (r *Ranks) rankAt(less uint32, key uint64) uint32 {
	upper, values := uint32(key>>32), &r.values
	switch {
	case key == Last || r.ranked == 0:
		return Unknown
	case less == r.ranked && r.room == 1:
		return r.rankOf(less - 1) // behind all, but not behind those without a value
	case less == r.ranked:
		return r.rankOf(less-1) + 1
	case values.at(less) == upper && less+1 < r.ranked && values.at(less+1) == upper:
		return Unknown
	case values.at(less) == upper || r.room == 1:
		return r.rankOf(less)
	}
	before := uint32(0)
	if less > 0 {
		before = values.at(less - 1)
	}
	between := uint64(upper-before) * uint64(r.room-1) / uint64(values.at(less)-before)
	return less*r.room + uint32(between)
}
