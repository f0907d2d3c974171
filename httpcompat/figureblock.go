package httpcompat

import (
	"math/bits"
	"unsafe"

	"github.com/kamaitachi/kamaitachi/protocol"
)

// figureBlock is keptFigures in one allocation with its figures and its opening. Room is an array
// of steps.
//
// The system's work between two requests evicts the memo from the processor's caches, and also the
// addresses of its memory pages. Three allocations for a subject would lie in three pages. With
// this and labels.touch a node takes 0.95 of the CPU time for new rankings over HTTP.
type figureBlock[Room any] struct {
	keptFigures
	_    [16]byte // with the 8 that Go's allocator puts before the object, steps begin at multiples of 32
	room Room
}

// allocate returns the parts of a new figureBlock.
func allocate[Room any]() (*keptFigures, [][step]byte) {
	b := new(figureBlock[Room])
	return &b.keptFigures, unsafe.Slice((*[step]byte)(unsafe.Pointer(&b.room)), unsafe.Sizeof(b.room)/step)
}

// Bounds of the room of a figureBlock.
const (
	leastSteps = 15                   // for 6 figures and the usual opening
	leastLines = 9                    // cache lines of a block of leastSteps
	mostSteps  = 32 + maxOpening/step // for maxFigures in a table, and for maxOpening
)

// allocateSteps returns keptFigures with room for at least so many steps. All sizes but the last
// are classes of Go's allocator.
func allocateSteps(n int) (*keptFigures, [][step]byte) {
	switch {
	case n <= leastSteps:
		return allocate[[leastSteps][step]byte]()
	case n <= 19:
		return allocate[[19][step]byte]()
	case n <= 29:
		return allocate[[29][step]byte]()
	case n <= 45:
		return allocate[[45][step]byte]()
	case n <= 81:
		return allocate[[81][step]byte]()
	}
	return allocate[[mostSteps][step]byte]()
}

// newKeptFigures returns the cached data of a subject, with copies of an opening of at most
// maxOpening bytes and of at most maxFigures figures.
func newKeptFigures(s *protocol.Subject, opening []byte, all []figure) *keptFigures {
	steps, size := (len(opening)+step-1)/step, 1<<bits.Len(uint(len(all)+len(all)/4))
	k, room := allocateSteps(steps + size)
	k.subject, k.length, k.opening = s, len(opening), room[:steps]
	k.figures = unsafe.Slice((*figure)(unsafe.Pointer(&room[steps : steps+size][0])), size)
	for i := range k.opening {
		copy(k.opening[i][:], opening[i*step:])
	}
	k.arrange(all)
	return k
}
