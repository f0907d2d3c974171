package importer

import (
	"hash/maphash"
	"math/bits"
	"unsafe"

	"github.com/kamaitachi/kamaitachi/internal/sys/prefetch"
	"github.com/kamaitachi/kamaitachi/protocol"
)

// identities computes hashes of the identities of reports in a table.
type identities struct {
	seed        maphash.Seed
	salt        [2]uint64
	defaultType string // of a report without one
}

func newIdentities(t *protocol.Table) identities {
	i := identities{seed: maphash.MakeSeed(), defaultType: t.DefaultReportType}
	i.salt = [2]uint64{i.text("0"), i.text("1")}
	if i.defaultType == "" {
		i.defaultType = protocol.DefaultReportType
	}
	return i
}

// text returns the hash of a text.
func (i *identities) text(text string) uint64 { return maphash.String(i.seed, text) }

// mix returns a hash of a hash and a number: the product of both, folded.
func (i *identities) mix(hash, n uint64) uint64 {
	high, low := bits.Mul64(hash^i.salt[0], n^i.salt[1])
	return high ^ low
}

// hash returns the hash of an identity, whose subject and report type are hashed.
func (i *identities) hash(subject, typ uint64, date int64, declared protocol.Instant) uint64 {
	hash := i.mix(i.mix(subject, typ), uint64(date))
	if declared.Given {
		hash = i.mix(hash, uint64(declared.Seconds))
	}
	return hash
}

// hashedText is the hash of a text, which rows beside each other mostly share.
type hashedText struct {
	text string
	hash uint64
}

// of returns the hash of a text, which is kept until the next call.
func (h *hashedText) of(i *identities, text string) uint64 {
	if text != h.text || h.hash == 0 {
		h.text, h.hash = text, i.text(text)
	}
	return h.hash
}

// hashSet is a set of 64-bit hashes: open addressing in one pointer-free slice, at most 3/4 full.
// An entry takes 11 to 21 bytes, and half as much again with marks. The probability that two of n
// rows share a hash is n*n/2^65: one in half a million at 8 million rows.
type hashSet struct {
	slots []uint64 // 0 = free
	marks []uint32 // the last mark of each slot; nil until put is called
	used  int
	limit int // maximum number of entries
}

// minSlots is the first size of a set; a power of two, as every size.
const minSlots = 1 << 12

// add adds a hash and reports whether the set had it. A full set stays as it is.
func (h *hashSet) add(hash uint64) (known bool) {
	if hash == 0 {
		hash = 1
	}
	if h.slots == nil {
		h.slots = make([]uint64, minSlots)
	}
	known, at := h.find(hash)
	if known || h.full() {
		return known
	}
	h.slots[at] = hash
	h.count()
	return false
}

// has reports whether the set has a hash.
func (h *hashSet) has(hash uint64) bool {
	if h.slots == nil {
		return false
	}
	known, _ := h.find(max(hash, 1))
	return known
}

// put adds a hash with a mark. It reports whether the set had the hash, and returns its old mark.
func (h *hashSet) put(hash uint64, mark uint32) (known bool, old uint32) {
	if hash == 0 {
		hash = 1
	}
	if h.slots == nil {
		h.slots = make([]uint64, minSlots)
	}
	if h.marks == nil {
		h.marks = make([]uint32, len(h.slots))
	}
	known, at := h.find(hash)
	if !known && h.full() {
		return false, 0
	}
	if known {
		old = h.marks[at]
	}
	h.slots[at], h.marks[at] = hash, mark
	if !known {
		h.count()
	}
	return known, old
}

// merge adds the hashes of another set, as far as its limit allows. Neither set may be used for
// marks afterwards, and the other set not at all.
func (h *hashSet) merge(other *hashSet) {
	small := *other
	if small.used > h.used { // A set that grows while it is filled in the order of slots is very slow.
		small, *h = *h, small
	}
	h.marks = nil
	for min(h.used+small.used, h.limit) > len(h.slots)/4*3 {
		h.grow()
	}
	for _, hash := range small.slots {
		if hash != 0 {
			h.add(hash)
		}
	}
}

// prefetch prefetches what put reads for up to examinedAtOnce hashes.
func (h *hashSet) prefetch(hashes []uint64) {
	if h.marks == nil {
		return
	}
	var at [examinedAtOnce]uint32
	for n, hash := range hashes {
		at[n] = uint32(hash & uint64(len(h.slots)-1))
	}
	prefetch.Indexed(unsafe.Pointer(&h.slots[0]), unsafe.Sizeof(h.slots[0]), at[:len(hashes)])
	prefetch.Indexed(unsafe.Pointer(&h.marks[0]), unsafe.Sizeof(h.marks[0]), at[:len(hashes)])
}

// count counts a new entry, and makes room for more.
func (h *hashSet) count() {
	h.used++
	if h.used > len(h.slots)/4*3 {
		h.grow()
	}
}

// mark returns the mark of a hash; ok is false if the set does not have it.
func (h *hashSet) mark(hash uint64) (mark uint32, ok bool) {
	if hash == 0 {
		hash = 1
	}
	if h.slots == nil || h.marks == nil {
		return 0, false
	}
	known, at := h.find(hash)
	if !known {
		return 0, false
	}
	return h.marks[at], true
}

// full reports whether the set takes no more entries.
func (h *hashSet) full() bool { return h.used >= h.limit }

// find reports whether the set has the hash, and returns its slot or the free slot for it.
func (h *hashSet) find(hash uint64) (known bool, at uint64) {
	mask := uint64(len(h.slots) - 1)
	for at = hash & mask; ; at = (at + 1) & mask {
		switch h.slots[at] {
		case hash:
			return true, at
		case 0:
			return false, at
		}
	}
}

func (h *hashSet) grow() {
	old, marks := h.slots, h.marks
	h.slots = make([]uint64, 2*len(old))
	if marks != nil {
		h.marks = make([]uint32, len(h.slots))
	}
	for i, hash := range old {
		if hash == 0 {
			continue
		}
		_, at := h.find(hash)
		h.slots[at] = hash
		if marks != nil {
			h.marks[at] = marks[i]
		}
	}
}
