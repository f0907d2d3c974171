package render

import (
	"math/bits"
	"unsafe"

	"github.com/kamaitachi/kamaitachi/protocol"
)

// keptFigures is the head of a subject's cached data, which are immutable and lie in one
// allocation:
//
//	keptFigures | attributes, to a multiple of step | figures
//
// The attributes are the JSON of the subject behind subjectStart. The figures are a hash table with
// linear probing; its length is a power of two, and it is never full.
//
// The system's work between two requests evicts the memo from the processor's caches, so a row
// costs as much as it has cache lines: 6 with 6 figures and the usual attributes. With slices in
// the head and the texts that all entries share it had 9.
type keptFigures struct {
	subject *protocol.Subject // the address of a published Subject identifies it
	seed    uint32            // of factor
	length  uint16            // of the attributes, in bytes
	bits    uint8             // of an index of figures
	// overflowed says that the subject has had more than maxFigures. Its values probably keep
	// changing, as prices do, so its table is replaced before a search for a factor would pay.
	overflowed bool
}

// Sizes in bytes.
const (
	headBytes     = int(unsafe.Sizeof(keptFigures{}))
	lineBytes     = 64      // of a cache line
	maxAttributes = 4 << 10 // of a subject that is cached
)

// at returns the address of a byte of the allocation.
func (k *keptFigures) at(offset int) unsafe.Pointer { return unsafe.Add(unsafe.Pointer(k), offset) }

// attributes returns the JSON of the subject behind subjectStart. At least a step follows it.
func (k *keptFigures) attributes() []byte { return unsafe.Slice((*byte)(k.at(headBytes)), k.length) }

// figuresOffset returns where the figures begin behind attributes of a length.
func figuresOffset(length int) int { return (headBytes + length + step - 1) &^ (step - 1) }

// figures returns the table of figures.
func (k *keptFigures) figures() []figure {
	return unsafe.Slice((*figure)(k.at(figuresOffset(int(k.length)))), 1<<(k.bits&7))
}

// size returns the number of bytes that are in use.
func (k *keptFigures) size() int { return figuresOffset(int(k.length)) + step<<(k.bits&7) }

// factor returns the factor of home; its low 6 bits are the shift of the product.
func (k *keptFigures) factor() uint64 {
	return uint64(k.seed)*0x9e3779b97f4a7c15&^63 | uint64(64-k.bits)&63
}

// home returns the first place of a number among the figures.
func home(number, factor uint64) uint64 { return number * factor >> (factor & 63) }

// find returns the figure of a number, or nil.
func (k *keptFigures) find(number uint64) *figure {
	figures := k.figures()
	for i := home(number, k.factor()); ; i++ {
		f := &figures[i&uint64(len(figures)-1)]
		if f.number == number {
			return f
		}
		if f.number == noFigure {
			return nil
		}
	}
}

// newKeptFigures returns the cached data of a subject, with copies of attributes of at most
// maxAttributes bytes and of at most maxFigures figures.
func newKeptFigures(s *protocol.Subject, attributes []byte, all []figure, overflowed bool) *keptFigures {
	head := keptFigures{subject: s, length: uint16(len(attributes)), bits: uint8(bits.Len(uint(len(all) + len(all)/4))), overflowed: overflowed}
	k := allocateSteps(head.size() / step)
	*k = head
	copy(k.attributes(), attributes)
	k.arrange(all)
	return k
}

// arrange fills the table of figures. Of a few factors it takes the first one without collisions,
// or else the one with the fewest: a second probe costs a mispredicted branch.
func (k *keptFigures) arrange(all []figure) {
	attempts := uint64(64)
	if k.overflowed {
		attempts = 1
	}
	fewest, try := len(all)+1, *k
	for i := uint64(0); i < attempts && fewest > 0; i++ {
		try.seed = uint32(scatter(i + 1))
		var taken uint64 // there are 32 places at most
		for j := range all {
			taken |= 1 << home(all[j].number, try.factor())
		}
		if displaced := len(all) - bits.OnesCount64(taken); displaced < fewest {
			fewest, k.seed = displaced, try.seed
		}
	}
	figures := k.figures()
	for i := range figures {
		figures[i].number = noFigure
	}
	for _, f := range all {
		i := home(f.number, k.factor())
		for figures[i].number != noFigure {
			i = (i + 1) % uint64(len(figures))
		}
		figures[i] = f
	}
}

// mostSteps is the size of the data of maxAttributes and of a table for maxFigures.
const mostSteps = 1 + maxAttributes/step + 32

// allocateSteps returns keptFigures at the head of at least n steps. All sizes but the last are
// classes of Go's allocator. That puts 8 bytes before objects of more than 512; padded, their steps
// still begin at multiples of 32.
func allocateSteps(n int) *keptFigures {
	type padded = [step - 8]byte
	switch {
	case n <= 12:
		return allocate[struct{}, [12*step - headBytes]byte]()
	case n <= 14:
		return allocate[struct{}, [14*step - headBytes]byte]()
	case n <= 16:
		return allocate[struct{}, [16*step - headBytes]byte]()
	case n <= 23:
		return allocate[padded, [23*step - headBytes]byte]()
	case n <= 39:
		return allocate[padded, [39*step - headBytes]byte]()
	case n <= 83:
		return allocate[padded, [83*step - headBytes]byte]()
	}
	return allocate[padded, [mostSteps*step - headBytes]byte]()
}

// allocate returns keptFigures between two arrays of bytes.
func allocate[Before, Behind any]() *keptFigures {
	return &new(struct {
		_    Before
		head keptFigures
		_    Behind
	}).head
}
