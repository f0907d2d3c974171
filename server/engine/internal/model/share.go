package model

import (
	"maps"
	"slices"

	"github.com/kamaitachi/kamaitachi/protocol"
)

// A root of a shard has all subjects, but of a split table only the reports of those that it owns.
//
// A screen pays for every chunk that has a member, so own and foreign subjects get chunks of their
// own. Each kind fills one open chunk. If that is not the last chunk, its unused numbers are a gap
// below the root's count. Roots share the table of keys, so a key that a later root has put into
// the gap must not be found.

// sharding is the part of a root that is zero in a full copy.
type sharding struct {
	share     *protocol.Share
	hashSlots map[string]uint16 // of keys, where protocol.SlotOf gives another one
	open      [2]uint32         // next number for an own and a foreign subject; no row = no open chunk
}

// gap is a range of numbers that no subject has had yet.
type gap struct{ first, size uint32 }

func (g gap) has(number uint32) bool { return number-g.first < g.size }

// Share returns which part of the split tables the root has; nil = it is a full copy.
func (r *Root) Share() *protocol.Share { return r.sharding.share }

// Shard returns the root's shard and the number of shards. A full copy is the only shard.
func (r *Root) Shard() (own, count int) {
	if s := r.sharding.share; s != nil {
		return s.Shard, s.Shards
	}
	return 0, 1
}

// Partial reports whether other shards have reports of the table in a slot.
func (r *Root) Partial(table int) bool {
	return r.sharding.share != nil && r.catalog.tables[table].Placement == protocol.PlacementSplit
}

// HasPartial reports whether any table is Partial.
func (r *Root) HasPartial() bool {
	return r.sharding.share != nil && slices.ContainsFunc(r.catalog.tables, func(t *protocol.Table) bool {
		return t.Placement == protocol.PlacementSplit
	})
}

// ShardOf returns the shard that owns a subject.
func (r *Root) ShardOf(subject uint32) int {
	if r.sharding.share == nil {
		return 0
	}
	return int(r.sharding.share.Owners[r.subjects[subject>>ChunkBits].hashSlots[subject&ChunkMask]])
}

// Owns reports whether the root has a subject's reports in split tables.
func (r *Root) Owns(subject uint32) bool {
	return r.sharding.share == nil || r.ShardOf(subject) == r.sharding.share.Shard
}

// HashSlot returns the slot of a key, which need not be that of a subject.
func (r *Root) HashSlot(key string) uint16 {
	if slot, ok := r.sharding.hashSlots[key]; ok {
		return slot
	}
	return protocol.SlotOf(key)
}

// OwnsKey is Owns for a key, which need not be that of a subject.
func (r *Root) OwnsKey(key string) bool {
	s := r.sharding.share
	return s == nil || s.Owner(r.HashSlot(key)) == s.Shard
}

// Arrivals returns the number of subjects that there are or were. Unlike SubjectLimit, it grows
// with each new one.
func (r *Root) Arrivals() uint32 { return r.count - r.gap.size }

// SetHashSlot gives a slot to a key that no subject has, and keeps the key. It reports whether the
// slot has changed.
func (b *Builder) SetHashSlot(key string, slot uint16) bool {
	s := &b.next.sharding
	if b.next.HashSlot(key) == slot {
		return false
	}
	if !b.ownHashSlots {
		b.ownHashSlots, s.hashSlots = true, maps.Clone(s.hashSlots)
	}
	if s.hashSlots[key] = slot; slot == protocol.SlotOf(key) {
		delete(s.hashSlots, key)
	}
	return true
}

// loadShare reads the share of a store. It precedes the subjects.
func (r *Root) loadShare(st rootStore) (err error) {
	if share := st.Share(); share.Split() {
		r.sharding.share = &share
		r.sharding.hashSlots, err = st.Slots()
	}
	return err
}

// allot returns the number of a new subject, and its slot in a share. The caller must add the chunk
// if the number is the first one in it.
func (r *Root) allot(key string) (number uint32, hashSlot uint16) {
	s := &r.sharding
	if s.share == nil {
		r.count++
		return r.count - 1, 0
	}
	next := &s.open[0]
	if hashSlot = r.HashSlot(key); s.share.Owner(hashSlot) != s.share.Shard {
		next = &s.open[1]
	}
	if *next&ChunkMask == 0 {
		*next = uint32(len(r.subjects)) << ChunkBits
	}
	number = *next
	*next++
	r.count, r.gap = max(r.count, *next), gap{}
	for _, first := range s.open {
		if first&ChunkMask != 0 && first < r.count {
			r.gap = gap{first, ChunkRows - first&ChunkMask}
		}
	}
	return number, hashSlot
}
