package screen

import (
	"slices"
	"sync"

	"github.com/kamaitachi/kamaitachi/internal/query/expr"
)

// ownedSets caches the subjects that a shard owns of all subjects and of topics, dealt into blocks.
type ownedSets struct {
	mu      sync.Mutex
	byTopic map[string]*ownedSet
}

// ownedSet is immutable.
type ownedSet struct {
	source  []uint32 // an immutable list of a root
	members []uint32
	masks   []expr.Bits
	chunks  []int32
	chunked bool
}

const maxOwnedSets = 64

// partitionOwned is deal for those of some subjects that this shard owns; on a single node, for
// all.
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
		return // it stands for all chunks, which may come to have foreign subjects
	}
	if cache.byTopic == nil || len(cache.byTopic) >= maxOwnedSets {
		cache.byTopic = map[string]*ownedSet{}
	}
	cache.byTopic[string([]byte(topic))] = &ownedSet{subjects, m.list, slices.Clone(m.masks), slices.Clone(m.chunks), m.chunked}
}

func sameList(a, b []uint32) bool { return len(a) == len(b) && len(a) > 0 && &a[0] == &b[0] }
