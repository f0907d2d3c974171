package render

import (
	"bytes"
	"math/bits"
	"sync/atomic"
	"unsafe"

	"github.com/kamaitachi/kamaitachi/protocol"
)

// Memo caches the JSON of subjects, which saves the search for escapes in their five texts.
// Rankings have a cache of their own, which also has their numbers (figureMemo). It is safe for
// concurrent use.
//
// The table has a fixed size and no chains: each subject has one place, and a newer subject
// replaces an older one. A text is cached when two consecutive look-ups of its place ask for it, so
// that subjects that never repeat take no memory. Places are atomic pointers to immutable data. A
// published Subject is immutable, so its address identifies it. A place keeps the memory of an old
// subject alive until another replaces it.
type Memo struct {
	subjects []memoPlace // their number is a power of two
	figures  *figureMemo
}

type memoPlace struct {
	kept  atomic.Pointer[subjectText]
	asked atomic.Uint32 // part of the hash of the last subject that was not found
}

type subjectText struct {
	subject *protocol.Subject
	text    []byte
}

// NewMemo returns a memo of about n subjects, or nil for 0.
func NewMemo(n int) *Memo {
	if n == 0 {
		return nil
	}
	return &Memo{subjects: make([]memoPlace, 1<<bits.Len(uint(n-1))), figures: newFigureMemo(n)}
}

// scatter spreads the bits of a key. One multiplication alone keeps evenly spaced addresses evenly
// spaced, so that they share few places, depending on the position of the heap: up to 9 % of 5,000
// subjects collided in 65,536 places in one process, none in the next.
func scatter(x uint64) uint64 {
	x ^= x >> 32
	x *= 0xff51afd7ed558ccd
	x ^= x >> 32
	x *= 0xc4ceb9fe1a85ec53
	return x ^ x>>32
}

// subjectHash returns the hash of a published Subject, whose address identifies it.
func subjectHash(s *protocol.Subject) uint64 { return scatter(uint64(uintptr(unsafe.Pointer(s)))) }

// appendSubject is the function appendSubject with a cache.
func (m *Memo) appendSubject(dst []byte, s *protocol.Subject) []byte {
	if m == nil {
		return appendSubject(dst, s)
	}
	hash := subjectHash(s)
	place := &m.subjects[hash>>32&uint64(len(m.subjects)-1)]
	if kept := place.kept.Load(); kept != nil && kept.subject == s {
		return append(dst, kept.text...)
	}
	start := len(dst)
	dst = appendSubject(dst, s)
	if sign := uint32(hash) | 1; place.asked.Swap(sign) == sign {
		place.kept.Store(&subjectText{s, bytes.Clone(dst[start:])})
	}
	return dst
}
