package render

import (
	"math"
	"math/bits"
	"slices"
	"sync/atomic"
	"unsafe"

	"github.com/kamaitachi/kamaitachi/internal/sys/prefetch"
	"github.com/kamaitachi/kamaitachi/protocol"
)

// figureMemo caches, for each subject that rankings show repeatedly, the JSON with which its entry
// begins and the decimals of its figures. They lie together in memory and are fetched together; a
// cache of single numbers waits for the memory once for each number.
//
// The key of a decimal is the bits of its number, so writes need not invalidate anything. Like the
// memo of subjects it is a table of fixed size without chains, and a subject gets a place when two
// consecutive look-ups ask for it. With 6 figures a subject takes about 400 bytes: 10 for the
// place, 16 for keptFigures, 256 for the figures, and its attributes; with 24 figures, the maximum,
// the figures take 1 KB.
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

// prefetch asks memory for the places of a result's subjects, if it has their ordinals.
func (f *figureMemo) prefetch(r *protocol.Result) {
	var pairs [mostPrefetched]uint32
	n := min(len(r.Ordinals), len(pairs))
	for row := range n {
		pairs[row] = uint32(f.pairOf(r, row))
	}
	prefetch.Indexed(unsafe.Pointer(&f.pairs[0]), unsafe.Sizeof(f.pairs[0]), pairs[:n])
}

// guess fills found with what the first place of each row's subject has, and asks memory for its
// head, and for so many cache lines in the first rows; confirm must follow. It does not read what a
// place points to, so that the processor waits for the cache lines of all subjects at once.
func (f *figureMemo) guess(found []*keptFigures, r *protocol.Result, lines int) []*keptFigures {
	found = slices.Grow(found[:0], len(r.Subjects))[:len(r.Subjects)]
	for row := range found {
		found[row] = f.pair(r, row).kept[0].Load()
	}
	prefetch.Each(found[:min(len(found), mostPrefetched)])
	prefetch.Lines(found[:min(len(found), rowsAhead)], min(lines, mostLines))
	return found
}

// prefetchRest prefetches the cache lines of a row that guess left out. They arrive in about the
// time that printing one row takes; prefetching all rows at once would stall the processor.
func prefetchRest(found []*keptFigures, row, lines int) {
	if row < len(found) && found[row] != nil {
		prefetch.Strided((*uint64)(found[row].at(lineBytes)), lineBytes/8, min(lines, mostLines)-1)
	}
}

// Bounds of what is asked for at once.
const (
	mostPrefetched = 64 // rows
	rowsAhead      = 6  // of the one that is printed
	mostLines      = 12 // cache lines of each
)

// confirm replaces the wrong guesses by the cached data of their subjects; nil = none. It returns
// how many cache lines these have on average.
func (f *figureMemo) confirm(found []*keptFigures, r *protocol.Result) (lines int) {
	bytes := 0
	for row, k := range found {
		if s := r.Subjects[row]; k != nil && k.subject != s {
			if k = f.pair(r, row).kept[1].Load(); k != nil && k.subject != s {
				k = nil
			}
			found[row] = k
		}
		if k != nil {
			bytes += k.size()
		}
	}
	return (bytes/max(len(found), 1) + lineBytes/2) / lineBytes
}

// spanBytes is the size of the pieces of memory that Go's allocator fills with subjects.
const spanBytes = 8 << 10

// pairOf returns the index of the pair of a row's subject. By their ordinals subjects collide only
// in a market that is larger than the table. Without them, subjects that are neighbours in memory
// get neighbouring pairs: scattered one by one, each took a cache line of its own.
func (f *figureMemo) pairOf(r *protocol.Result, row int) uint64 {
	if row < len(r.Ordinals) {
		return uint64(r.Ordinals[row]) & uint64(len(f.pairs)-1)
	}
	return f.pairByAddress(r.Subjects[row])
}

func (f *figureMemo) pairByAddress(s *protocol.Subject) uint64 {
	at := uintptr(unsafe.Pointer(s))
	return (scatter(uint64(at/spanBytes)) + uint64(at%spanBytes/unsafe.Sizeof(*s))) & uint64(len(f.pairs)-1)
}

func (f *figureMemo) pair(r *protocol.Result, row int) *figurePair { return &f.pairs[f.pairOf(r, row)] }

// admit gives a place to the subject of a row if two consecutive look-ups ask for it. It returns
// nil for others.
func (f *figureMemo) admit(r *protocol.Result, row int) *keptFigures {
	s, at := r.Subjects[row], f.pairOf(r, row)
	hash := subjectHash(s)
	pair := &f.pairs[at]
	if sign := uint32(hash) | 1; f.asked[at].Swap(sign) != sign {
		return nil
	}
	attributes := appendSubject(nil, s)[len(subjectStart):]
	if len(attributes) > maxAttributes {
		return nil
	}
	k := newKeptFigures(s, attributes, nil, false)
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
func (f *figurePair) replace(k, next *keptFigures) {
	for i := range f.kept {
		if f.kept[i].CompareAndSwap(k, next) {
			return
		}
	}
}

// with returns k with the figures of a row of its subject added. printed has those that k lacks.
// Of a row with more than maxFigures it adds the first columns. It returns k itself if that has all
// of them.
func (k *keptFigures) with(r *protocol.Result, row, columns int, printed []figure) *keptFigures {
	var room [2 * maxFigures]figure
	all, added := room[:0], 0
	for c := 0; c < columns && len(all) < maxFigures; c++ {
		v := r.Value(row, c)
		number := math.Float64bits(v)
		if v != v || figureIn(all, number) != nil {
			continue
		}
		if f := figureIn(printed, number); f != nil {
			all, added = append(all, *f), added+1
		} else if f := k.find(number); f != nil {
			all = append(all, *f)
		}
	}
	if added == 0 {
		return k
	}
	asked, old := all, k.figures()
	for i := range old {
		if number := old[i].number; number != noFigure && figureIn(asked, number) == nil {
			all = append(all, old[i])
		}
	}
	if len(all) > maxFigures {
		return newKeptFigures(k.subject, k.attributes(), asked, true)
	}
	return newKeptFigures(k.subject, k.attributes(), all, k.overflowed)
}

// figureIn returns the figure of a number in a list, or nil.
func figureIn(list []figure, number uint64) *figure {
	for i := range list {
		if list[i].number == number {
			return &list[i]
		}
	}
	return nil
}

// appendFigure adds a number with its text to a list, unless the list has it or is full, or the
// text does not fit.
func appendFigure(list []figure, v float64, text []byte) []figure {
	f := figure{number: math.Float64bits(v), length: uint8(len(text))}
	if len(list) == maxFigures || figureIn(list, f.number) != nil || copy(f.text[:], text) < len(text) {
		return list
	}
	return append(list, f)
}

// appendOpening appends the beginning of an entry of a ranking.
func appendOpening(dst []byte, s *protocol.Subject) []byte {
	return append(appendSubject(append(dst, entryStart...), s), dataStart+"{"...)
}

// Texts that all entries of a ranking have.
const (
	entryStart   = `{"subject":`  // before the subject
	subjectStart = `{"subject":"` // of appendSubject
	dataStart    = `,"data":`     // behind the subject
)
