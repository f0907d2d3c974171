// Package versions remembers when what answers depend on has changed, so that a cached answer can
// be checked without computing it again.
//
// A version is the applied index of the newest change of a subject (its reports in any table, its
// attributes, that it came to exist), of a topic (its members and anything of theirs) or of the
// catalog. An answer that was computed at index A is still the answer while no version of what it
// depends on is above A.
//
// Versions are kept by hash in a table of fixed size. Two things that share a slot share their
// version, which makes an answer seem changed that is not, never the other way round: with 262,144
// slots a write touches a list of 50 other subjects once in 5,000 times.
package versions

import (
	"encoding/binary"
	"errors"
	"sync/atomic"

	"github.com/cespare/xxhash/v2"
)

const (
	slotBits = 18
	slots    = 1 << slotBits // 2 MiB
)

// Dependency is something that an answer depends on: the slot of its version.
type Dependency uint32

// Catalog is the dependency of every answer.
const Catalog = Dependency(0)

// The kinds of what has a version; they keep a subject apart from a topic of the same name.
const (
	subjectKind = 0x9e3779b97f4a7c15
	topicKind   = 0xc2b2ae3d27d4eb4f
	reportsKind = 0x165667b19e3779f9
)

// Subject returns the dependency on a subject, whether it exists or not.
func Subject(key string) Dependency { return slotOf(subjectKind, key) }

// Topic returns the dependency on a topic.
func Topic(name string) Dependency { return slotOf(topicKind, name) }

// Reports returns the dependency on which reports a table has. A tick does not change it.
func Reports(table string) Dependency { return slotOf(reportsKind, table) }

// slotOf returns the slot of a name's version. The hash is the same in every process, since stored
// replies refer to slots.
func slotOf(kind uint64, name string) Dependency {
	h := (xxhash.Sum64String(name) ^ kind) * 0xff51afd7ed558ccd
	return Dependency(h >> (64 - slotBits))
}

// Table holds the versions of a node. One writer at a time changes it while queries read it. The
// zero value is a table in which nothing has changed since index 0.
type Table struct {
	slots [slots]atomic.Uint64
	floor atomic.Uint64 // everything changed at this index at the latest
}

// Unchanged reports whether nothing of what is listed has changed after the applied index since.
func (t *Table) Unchanged(on []Dependency, since uint64) bool {
	newest := t.floor.Load()
	for _, d := range on {
		newest = max(newest, t.slots[d&(slots-1)].Load())
	}
	return newest <= since
}

// Set says that what is listed changed at an applied index. The caller publishes the state of that
// index afterwards.
func (t *Table) Set(index uint64, changed []Dependency) {
	for _, d := range changed {
		t.slots[d].Store(index)
	}
}

// SetAll says that everything changed at an applied index.
func (t *Table) SetAll(index uint64) { t.floor.Store(index) }

// EncodedLen is the length of what AppendTo appends, in bytes.
const EncodedLen = 8 * (slots + 1)

// AppendTo appends all versions.
func (t *Table) AppendTo(dst []byte) []byte {
	dst = binary.LittleEndian.AppendUint64(dst, t.floor.Load())
	for i := range t.slots {
		dst = binary.LittleEndian.AppendUint64(dst, t.slots[i].Load())
	}
	return dst
}

var errLength = errors.New("versions: invalid length")

// Decode replaces all versions by those that AppendTo appended. After an error nothing has changed.
func (t *Table) Decode(src []byte) error {
	if len(src) != EncodedLen {
		return errLength
	}
	t.floor.Store(binary.LittleEndian.Uint64(src))
	for i := range t.slots {
		t.slots[i].Store(binary.LittleEndian.Uint64(src[8+8*i:]))
	}
	return nil
}
