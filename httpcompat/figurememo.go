package httpcompat

import (
	"math"
	"math/bits"
	"slices"
	"sync/atomic"
	"unsafe"

	"github.com/kamaitachi/kamaitachi/internal/prefetch"
	"github.com/kamaitachi/kamaitachi/protocol"
)

// figureMemo caches, for each subject that rankings show repeatedly, the JSON with which its entry
// begins and the decimals of its figures. They lie together in memory and are fetched together; a
// cache of single numbers waits for the memory once for each number.
//
// The key of a decimal is the bits of its number, so writes need not invalidate anything. Like the
// other memos it is a table of fixed size without chains, and a subject gets a place when two
// consecutive look-ups ask for it. With 6 figures a subject takes about 600 bytes: 10 for the
// place, 96 for keptFigures, 256 for the figures, and the beginning of its entry; with 24 figures,
// the maximum, the figures take 1 KB.
type figureMemo struct {
	pairs []figurePair    // their number is a power of two
	asked []atomic.Uint32 // of each pair: part of the hash of the last subject that was not found
}

// figurePair has the two places of a subject, in a quarter of a cache line. With one, subjects
// that collided were printed anew each time and allocated: 0 to 9 % of 5,000 subjects in 65,536
// places, depending on the position of the heap. Of random addresses 7 % share a place with
// another, and 0.3 % a pair with two others.
type figurePair struct {
	kept [2]atomic.Pointer[keptFigures]
}

// maxFigures is the maximum number of figures of a subject. Beyond it the table starts again with
// the latest ones.
const maxFigures = 24

// maxOpening is the maximum length of a cached beginning of an entry, in bytes.
const maxOpening = 4 << 10

// keptFigures is the cached data of a subject. It is immutable. The address of a published Subject
// identifies it.
type keptFigures struct {
	subject *protocol.Subject
	factor  uint64       // spreads numbers over figures; its low 6 bits are the shift of the product
	figures []figure     // a hash table with linear probing; its length is a power of two, and it is never full
	opening [][step]byte // a comma and the beginning of the entry up to the brace of its data
	length  int          // of the opening
}

// step is the size of most copies, in bytes: two moves of the processor, without a call or a look
// at the length. The next copy overwrites the excess.
const step = 32

// A figure is a number and its decimal in half a cache line, so that one line has both the key and
// the text. Longer texts are not cached: 17 digits below 1e-5 or above 1e21.
type figure struct {
	number uint64 // its bits; noFigure = an empty entry
	length uint8
	text   [step - 9]byte
}

// noFigure is a NaN, which is never looked up.
const noFigure = math.MaxUint64

func newFigureMemo(n int) *figureMemo {
	pairs := max(1, 1<<bits.Len(uint(n-1))/2)
	return &figureMemo{pairs: make([]figurePair, pairs), asked: make([]atomic.Uint32, pairs)}
}

// guess fills found with what the first place of each subject has, and asks memory for it; confirm
// must follow. It does not read what a place points to, so that the processor waits for the cache
// lines of all subjects at once.
func (f *figureMemo) guess(found []*keptFigures, subjects []*protocol.Subject) []*keptFigures {
	found = slices.Grow(found[:0], len(subjects))[:len(subjects)]
	for i, s := range subjects {
		found[i] = f.pair(s).kept[0].Load()
	}
	prefetch.Lines(found[:min(len(found), mostPrefetched)], leastLines)
	return found
}

// mostPrefetched is of how many rows the cached data are asked for at once.
const mostPrefetched = 64

// confirm replaces the wrong guesses by the cached data of their subjects; nil = none.
func (f *figureMemo) confirm(found []*keptFigures, subjects []*protocol.Subject) {
	for i, k := range found {
		if k != nil && k.subject != subjects[i] {
			if k = f.pair(subjects[i]).kept[1].Load(); k != nil && k.subject != subjects[i] {
				k = nil
			}
			found[i] = k
		}
	}
}

// spanBytes is the size of the pieces of memory that Go's allocator fills with subjects.
const spanBytes = 8 << 10

// pairOf returns the index of a subject's pair. Subjects that are neighbours in memory, as those of
// a market are, get neighbouring pairs: scattered one by one, each took a cache line of its own.
// With that and the hints of guess, a node takes 0.96 of the CPU time for new rankings.
func (f *figureMemo) pairOf(s *protocol.Subject) uint64 {
	at := uintptr(unsafe.Pointer(s))
	return (scatter(uint64(at/spanBytes)) + uint64(at%spanBytes/unsafe.Sizeof(*s))) & uint64(len(f.pairs)-1)
}

func (f *figureMemo) pair(s *protocol.Subject) *figurePair { return &f.pairs[f.pairOf(s)] }

// home returns the first place of a number among n figures.
func home(number, factor uint64) uint64 { return number * factor >> (factor & 63) }

// find returns the figure of a number, or nil.
func (k *keptFigures) find(number uint64) *figure {
	mask := uint64(len(k.figures) - 1)
	for i := home(number, k.factor); ; i++ {
		f := &k.figures[i&mask]
		if f.number == number {
			return f
		}
		if f.number == noFigure {
			return nil
		}
	}
}

// admit gives a place to a subject that two consecutive look-ups ask for. It returns nil for
// others.
func (f *figureMemo) admit(s *protocol.Subject) *keptFigures {
	hash, at := subjectHash(s), f.pairOf(s)
	pair := &f.pairs[at]
	if sign := uint32(hash) | 1; f.asked[at].Swap(sign) != sign {
		return nil
	}
	opening := appendOpening([]byte{','}, s)
	if len(opening) > maxOpening {
		return nil
	}
	n := len(opening) - 1 // without the brace, which replaces the comma of the first label
	k := newKeptFigures(s, opening[:n], nil)
	place := &pair.kept[hash>>1&1]
	for i := range pair.kept { // the first place must be filled first
		if pair.kept[i].Load() == nil {
			place = &pair.kept[i]
			break
		}
	}
	place.Store(k)
	return k
}

// replace replaces k by next, if k still has its place.
func (f *figureMemo) replace(k, next *keptFigures) {
	pair := f.pair(k.subject)
	for i := range pair.kept {
		if pair.kept[i].CompareAndSwap(k, next) {
			return
		}
	}
}

// with returns k with the figures of a row of its subject added. Of a row with more than maxFigures
// it adds the first columns. It returns k itself if that has all of them.
func (k *keptFigures) with(r *protocol.Result, row, columns int) *keptFigures {
	var room [maxFigures]figure
	asked, fresh := room[:0], false
	for c := 0; c < columns && len(asked) < maxFigures; c++ {
		v := r.Value(row, c)
		if v != v {
			continue
		}
		f := k.find(math.Float64bits(v))
		if f == nil {
			if f = newFigure(v); f == nil {
				continue
			}
			fresh = true
		}
		if !slices.Contains(asked, *f) {
			asked = append(asked, *f)
		}
	}
	if !fresh {
		return k
	}
	all := slices.Clone(asked)
	for _, f := range k.figures {
		if f.number != noFigure && !slices.Contains(asked, f) {
			all = append(all, f)
		}
	}
	if len(all) > maxFigures {
		all = asked
	}
	return newKeptFigures(k.subject, unsafe.Slice(&k.opening[0][0], k.length), all)
}

// newFigure returns the figure of a number, or nil if its text does not fit.
func newFigure(v float64) *figure {
	var room [2 * step]byte
	text := appendNumber(room[:0], v)
	f := &figure{number: math.Float64bits(v), length: uint8(len(text))}
	if copy(f.text[:], text) < len(text) {
		return nil
	}
	return f
}

// arrange fills the table of figures. Of a few factors it takes the first one without collisions,
// or else the one with the fewest: a second probe costs a mispredicted branch.
func (k *keptFigures) arrange(all []figure) {
	size := len(k.figures)
	shift := uint64(64 - bits.Len(uint(size-1)))
	const attempts = 64
	fewest := len(all) + 1
	for i := range uint64(attempts) {
		factor := scatter(i)&^63 | shift
		var taken uint64 // size is 32 at most
		for j := range all {
			taken |= 1 << home(all[j].number, factor)
		}
		if displaced := len(all) - bits.OnesCount64(taken); displaced < fewest {
			fewest, k.factor = displaced, factor
		}
		if fewest == 0 {
			break
		}
	}
	for i := range k.figures {
		k.figures[i].number = noFigure
	}
	for _, f := range all {
		i := home(f.number, k.factor)
		for k.figures[i].number != noFigure {
			i = (i + 1) % uint64(size)
		}
		k.figures[i] = f
	}
}

// appendOpening appends the beginning of an entry of a ranking.
func appendOpening(dst []byte, s *protocol.Subject) []byte {
	dst = appendSubject(append(dst, `{"subject":`...), s)
	return append(dst, `,"data":{`...)
}
