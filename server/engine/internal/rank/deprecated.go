package rank

import (
	"sync/atomic"
	"unsafe"

	"github.com/kamaitachi/kamaitachi/internal/sys/prefetch"
)

// Values holds the bits of each subject's value in one column, by subject number:
// protocol.MissingBits if its report has no value, and NoReport if it has no report. They are read
// atomically.
//
// Deprecated: Only ByValue reads Values.
type Values []uint64

// NoReport is a NaN that differs from every stored value.
//
// Deprecated: Only ByValue interprets it.
const NoReport = 0x7ffc << 48

// Prefetch prefetches the values of some subjects, which need not have an entry.
func (v Values) Prefetch(numbers []uint32) {
	prefetch.Indexed(unsafe.Pointer(unsafe.SliceData(v)), 8, numbers)
}

// ByValue returns the page of at most MaxList subjects, in the memory of dst, and how many have a
// report. key returns the subject key of a number. ok is false if a subject has no entry or would
// be on the page twice.
//
// Deprecated: Use Put and List.
func (s *Sorter) ByValue(dst, numbers []uint32, v Values, d Direction, p Page,
	key func(number uint32) string) (page []uint32, n int, ok bool) {
	for _, number := range numbers {
		if int(number) >= len(v) || n == MaxList {
			return nil, 0, false
		}
		if bits := atomic.LoadUint64(&v[number]); bits != NoReport {
			s.Put(n, number, d.OfBits(bits))
			n++
		}
	}
	page, ok = s.List(dst, n, p, key)
	return page, n, ok
}

// Words returns how many words the ranks of all subjects take.
//
// Deprecated: It is only needed for MoveTo.
func (r *Ranks) Words() int { return len(r.words) }

// MoveTo copies the ranks to other memory of Words words, and uses that from then on. They must not
// be read meanwhile.
//
// Deprecated: Ranks need no special memory.
func (r *Ranks) MoveTo(memory []uint32) { r.words = memory[:copy(memory, r.words)] }
