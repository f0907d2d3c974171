package screen

import (
	"slices"
	"sync"

	"github.com/kamaitachi/kamaitachi/internal/query/expr"
)

// ownedSets caches which subjects of each topic a shard owns, already partitioned into blocks. The
// empty topic stands for all subjects.
type ownedSets struct {
	mu      sync.Mutex
	byTopic map[string]*ownedSet
}

// ownedSet is the cached partition of one topic. It is immutable.
type ownedSet struct {
	// source is the root's immutable list from which the members were taken. The set is valid while
	// the root has this same slice.
	source  []uint32
	members []uint32
	masks   []expr.Bits
	chunks  []int32
	chunked bool
}

const maxOwnedSets = 64

// partitionOwned is like partition, but keeps only the subjects that this shard owns. A query on a
// single node keeps all subjects.
func (m *memberSet) partitionOwned(subjects []uint32, topic string) {
	if m.owned == nil {
		m.partition(subjects)
		return
	}
	stable := m.root.VisibleSubjects()
	if topic != "" {
		stable = m.root.TopicMembers(topic)
	}
	if !sameList(subjects, stable) {
		m.partition(m.root.AppendOwned(nil, subjects))
		return
	}
	cache := m.owned
	cache.mu.Lock()
	defer cache.mu.Unlock()
	if set := cache.byTopic[topic]; set != nil && sameList(set.source, subjects) {
		m.setList(set.members)
		m.chunked = set.chunked
		m.paged = false
		m.groups = nil
		m.masks = append(m.masks[:0], set.masks...)
		m.chunks = append(m.chunks[:0], set.chunks...)
		return
	}
	m.partition(m.root.AppendOwned(nil, subjects))
	if m.chunked && len(m.masks) == 0 {
		// Do not cache a partition without masks. It stands for all chunks, which may later gain
		// subjects of other shards.
		return
	}
	if cache.byTopic == nil || len(cache.byTopic) >= maxOwnedSets {
		cache.byTopic = map[string]*ownedSet{}
	}
	cache.byTopic[string([]byte(topic))] = &ownedSet{
		source:  subjects,
		members: m.list,
		masks:   slices.Clone(m.masks),
		chunks:  slices.Clone(m.chunks),
		chunked: m.chunked,
	}
}

// sameList reports whether a and b are the same non-empty slice in memory.
func sameList(a, b []uint32) bool { return len(a) == len(b) && len(a) > 0 && &a[0] == &b[0] }
