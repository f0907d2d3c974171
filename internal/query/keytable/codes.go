package keytable

import (
	"cmp"
	"maps"
	"math/bits"
	"slices"
	"sync/atomic"
	"unsafe"

	"github.com/kamaitachi/kamaitachi/internal/sys/prefetch"
)

// codes finds keys that are a prefix and a decimal number of a fixed length without hashing them:
// 33:600519 is entry 600519 of the form "33:". In most markets all keys are of a few such forms. 50
// keys take 0.3 of the time that they take by their hashes, and 0.45 with ranges like those of
// exchanges (BenchmarkFindAll), and the entries of 5,000 keys fill 20 KB of cache instead of 256.
//
// A key that is not found here may still be in the table. The writer adds keys while readers look
// up, as in Table; the forms themselves never change.
type codes struct {
	lengths    [codedKey + 1]codeLength // by length of the key
	multiplier uint64                   // leads from a prefix to its form
	forms      [codeForms]codeForm
	refs       []atomic.Uint32 // number + 1 of each key, form after form by its code; 0 = it is not here. The first is of no key
	others     int             // keys that are not here; writer only
	made       int             // others when the codes were made
}

// codeLength says where the code of a key of some length is. The last two are zero if such keys
// have none.
type codeLength struct {
	prefix uint64 // mask over the first 8 bytes of a key
	code   uint64 // mask over the last 8 bytes
	zeros  uint64 // the digit 0 in the other ones of these
}

// codeForm is the keys with one prefix and length.
type codeForm struct {
	prefix  uint64 // see codes.entry
	first   uint64 // code of the first entry
	entries uint64
	start   uint32 // of them among codes.refs
}

const (
	codedKey    = 15 // greatest length in bytes of a key with a code
	mostDigits  = 8
	leastDigits = 4 // with fewer, most digits of a longer number would be in the prefix
	codeForms   = 16
	mostForms   = 6 // so that a multiplier is soon found which keeps them apart
	mostPrefix  = 64

	leastCoded = 512 // keys of a table that has codes
	entryShare = 256 // there are at most so many entries for each key; between the codes of an exchange are some 100
	// Where more than one key in otherShare is not here, codes are given up. They are made anew
	// where more than one in newShare is not, and twice as many as when they were made.
	otherShare = 8
	newShare   = 64
)

// nearKeys is the greatest number of keys whose entries stay in a cache near the processor.
const nearKeys = 1 << 15

const asciiZeros = 0x3030303030303030

// decimal returns the number of 8 digits, the first in the lowest byte. bad is not 0 if one of them
// is none.
func decimal(w uint64) (n, bad uint64) {
	w -= asciiZeros
	bad = (w + 0x7676767676767676 | w) & 0x8080808080808080
	w = w*10 + w>>8 // four numbers of two digits, in every other byte
	const pairs = 0x000000ff000000ff
	return (w&pairs*(100+1000000<<32) + w>>16&pairs*(1+10000<<32)) >> 32, bad
}

// entry returns where the ref of a key of n bytes is; 0 = it has no place. first and last are its
// first and last 8 bytes.
func (c *codes) entry(first, last uint64, n int) (at uint32) {
	l := &c.lengths[n&codedKey]
	prefix := first&l.prefix | uint64(n)<<56
	f := &c.forms[prefix*c.multiplier>>60%codeForms]
	code, bad := decimal(last&l.code | l.zeros)
	if code -= f.first; bad|(f.prefix^prefix) == 0 && code < f.entries {
		at = f.start + uint32(code)
	}
	return at
}

// add adds a key, if there is an entry for it.
func (c *codes) add(k *slotKey) bool {
	at := c.entry(k.first, k.last, k.length)
	if at > 0 {
		c.refs[at].Store(k.ref)
	}
	return at > 0
}

// slotKey is a key of 8 to codedKey bytes, as its slot has it.
type slotKey struct {
	first, last uint64 // its first and last 8 bytes
	length      int
	ref         uint32
}

// keyOf returns the key in a slot; ok is false if there is none, or one that is shorter or longer.
func (t *Table) keyOf(slot uint64) (k slotKey, ok bool) {
	s := &t.slots[slot]
	k = slotKey{first: s.a, length: int(s.b >> 24), ref: s.ref.Load()}
	if k.ref == 0 || k.length < 8 || k.length > codedKey {
		return k, false
	}
	tail := uint64(s.b & (1<<24 - 1))
	if k.length > wholeKey {
		tail = t.tails[slot]
	}
	k.last = k.first>>(8*(k.length-8)) | tail<<(8*(16-k.length))
	return k, true
}

// each calls f with all keys that may have a code.
func (t *Table) each(f func(k *slotKey)) {
	for i := range t.slots {
		if k, ok := t.keyOf(uint64(i)); ok {
			f(&k)
		}
	}
}

// coded returns the codes of all keys, or nil if too many keys have none.
func (t *Table) coded() *codes {
	if t.used < leastCoded {
		return nil
	}
	c := new(codes)
	c.measure(t)
	c.arrange(t)
	c.others = t.used
	t.each(func(k *slotKey) {
		if c.add(k) {
			c.others--
		}
	})
	if c.others*otherShare > t.used {
		return nil
	}
	c.made = c.others
	return c
}

// measure finds out how many digits the keys of each length end with.
func (c *codes) measure(t *Table) {
	var ends [codedKey + 1][mostDigits + 1]int
	t.each(func(k *slotKey) { ends[k.length][bits.LeadingZeros64(notDigits(k.last))/8]++ })
	for n := 8; n <= codedKey; n++ {
		digits := leastDigits
		for d := range ends[n] {
			if ends[n][d] > ends[n][digits] {
				digits = d
			}
		}
		if prefix := n - digits; digits >= leastDigits && ends[n][digits] > 0 && prefix < 8 {
			code := ^uint64(0) << (8 * (mostDigits - digits))
			c.lengths[n] = codeLength{prefix: 1<<(8*prefix) - 1, code: code, zeros: asciiZeros &^ code}
		}
	}
}

// notDigits returns a word with the upper bit set of each byte that is no digit.
func notDigits(w uint64) (set uint64) {
	for at := 0; at < 64; at += 8 {
		if digit := byte(w>>at) - '0'; digit > 9 {
			set |= 0x80 << at
		}
	}
	return set
}

// arrange makes the forms of the most frequent prefixes.
func (c *codes) arrange(t *Table) {
	type seen struct{ keys, least, most uint64 }
	found := map[uint64]seen{}
	t.each(func(k *slotKey) {
		l := &c.lengths[k.length]
		code, bad := decimal(k.last&l.code | l.zeros)
		prefix := k.first&l.prefix | uint64(k.length)<<56
		s, known := found[prefix]
		if bad != 0 || !known && len(found) == mostPrefix {
			return
		}
		if !known {
			s.least = code
		}
		found[prefix] = seen{s.keys + 1, min(s.least, code), max(s.most, code)}
	})
	order := slices.SortedFunc(maps.Keys(found), func(a, b uint64) int {
		return cmp.Or(cmp.Compare(found[b].keys, found[a].keys), cmp.Compare(a, b))
	})
	order = order[:min(len(order), mostForms)]
	for apart := false; !apart; {
		c.multiplier, apart = randomSeed(), true
		taken := [codeForms]bool{}
		for _, prefix := range order {
			at := prefix * c.multiplier >> 60 % codeForms
			apart = apart && !taken[at]
			taken[at] = true
		}
	}
	all := uint64(1)
	for _, prefix := range order {
		s := found[prefix]
		room := min(2*(s.most-s.least+1), entryShare*s.keys) // keys that come later tend to have greater codes
		c.forms[prefix*c.multiplier>>60%codeForms] = codeForm{prefix, s.least, room, uint32(all)}
		all += room
	}
	c.refs = make([]atomic.Uint32, all)
}

// findCoded is FindAll of a table that has codes. It goes through the keys twice: between two
// entries there are so many instructions that the processor would have no more than five on their
// way from memory, and half of the time would pass waiting for them.
func (t *Table) findCoded(numbers []uint32, keys []string, below uint32, full func(number uint32) string) int {
	places := numbers[:len(keys)]
	if !t.codes.alike(places, keys) {
		t.codes.entries(places, keys)
	}
	found, refs := 0, t.codes.refs
	if len(t.slots) > 2*nearKeys { // half of them are in use at most
		prefetch.Indexed(unsafe.Pointer(&refs[0]), unsafe.Sizeof(refs[0]), places)
	}
	// Nearly always every key has a number, and this loop, which has no call, finds them all.
	for _, at := range places {
		number := refs[at].Load() - 1 // The ref 0 wraps around.
		if number >= below {
			break
		}
		places[found] = number
		found++
	}
	for i := found; i < len(places); i++ {
		ref := refs[places[i]].Load()
		if ref == 0 {
			number, ok := t.Find(keys[i], full)
			if !ok {
				continue
			}
			ref = number + 1
		}
		numbers[found] = ref - 1
		if ref <= below {
			found++
		}
	}
	return found
}

// entries fills in the entry of each key; 0 = it has none. It is codes.entry, written out: a call
// for each key takes as long as all the rest.
func (c *codes) entries(places []uint32, keys []string) {
	multiplier := c.multiplier
	for i, key := range keys {
		at := uint32(0)
		if n := len(key); uint(n-8) <= codedKey-8 {
			p := unsafe.Pointer(unsafe.StringData(key))
			l := &c.lengths[n&codedKey]
			prefix := *(*uint64)(p)&l.prefix | uint64(n)<<56
			f := &c.forms[prefix*multiplier>>60%codeForms]
			code, bad := decimal(*(*uint64)(unsafe.Add(p, n-8))&l.code | l.zeros)
			if code -= f.first; bad|(f.prefix^prefix) == 0 && code < f.entries {
				at = f.start + uint32(code)
			}
		}
		places[i] = at
	}
}
