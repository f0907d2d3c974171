package rank

import "math/bits"

// Ranks of 16 bits are in groups of 64, as many as a word has bits.
const (
	groupBits  = 6
	groupMask  = 1<<groupBits - 1
	groupWords = 1 << (halfBits - 2*groupBits) // of a bit set of all groups
)

// rankMap is the working memory of ByRank.
type rankMap struct {
	ranks  [MaxList + 16]uint16 // of the subjects of the list, and room for a vector behind them
	places [MaxList]uint16      // of these among them, in the order of the page
	words  [MaxList]uint64      // bit sets of the ranks in each group that has any
	before [MaxList]uint16      // how many ranks are in the words before
}

// placePortable fills in the place of each subject of a list among them. It returns false if one
// has no entry or no rank. Ranks before turn are counted from its end.
//
// The ranks go into a bit set, and the place of each is the number of bits before its own. The set
// has only the words that are not zero, which a bit set of the groups finds in the same way.
func (r *rankMap) placePortable(numbers []uint32, of *Ranks, turn uint32) (ok bool) {
	var groups [groupWords]uint64
	ranks := r.ranks[:len(numbers)]
	for i, number := range numbers {
		if number >= of.subjects {
			return false
		}
		rank := of.half(number)
		if rank >= halfMaxRank {
			return false
		}
		if rank < turn {
			rank = turn - 1 - rank
		}
		ranks[i] = uint16(rank)
		groups[rank>>(2*groupBits)%groupWords] |= 1 << (rank >> groupBits & groupMask)
	}
	var groupsBefore [groupWords]uint16
	words := r.words[:countBefore(groupsBefore[:], groups[:])]
	clear(words)
	for i, rank := range ranks {
		at := rank >> (2 * groupBits)
		word := groupsBefore[at] + bitsBelow(groups[at], rank>>groupBits)
		r.places[i&placeMask] = word
		r.words[word&placeMask] |= 1 << (rank & groupMask)
	}
	different := int(countBefore(r.before[:], words))
	for i, rank := range ranks {
		word := r.places[i&placeMask] & placeMask
		r.places[i&placeMask] = r.before[word] + bitsBelow(r.words[word], rank)
	}
	if different < len(ranks) {
		r.spreadTies(r.places[:len(ranks)], different)
	}
	return true
}

// spreadTies turns places among the different ranks into places among all subjects: 0, 0, 1 becomes
// 0, 0, 2. Subjects with equal ranks need that room, or they are taken for equal to the next ones.
func (r *rankMap) spreadTies(places []uint16, different int) {
	counts := r.before[:different]
	clear(counts)
	for _, place := range places {
		counts[place]++
	}
	var before uint16
	for place, count := range counts {
		counts[place] = before
		before += count
	}
	for i, place := range places {
		places[i] = counts[place]
	}
}

// countBefore fills in how many bits are set before each word, and returns how many are in all.
func countBefore(before []uint16, words []uint64) (all uint16) {
	for i, w := range words {
		before[i] = all
		all += uint16(bits.OnesCount64(w))
	}
	return all
}

// bitsBelow counts the bits of a word below the one that the last six bits of at name.
func bitsBelow(word uint64, at uint16) uint16 {
	return uint16(bits.OnesCount64(word & (1<<(at&groupMask) - 1)))
}
