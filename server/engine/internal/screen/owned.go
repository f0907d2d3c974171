package screen

import (
	"fmt"
	"slices"
	"strings"
	"sync"

	"github.com/kamaitachi/kamaitachi/internal/query/caches"
	"github.com/kamaitachi/kamaitachi/internal/query/expr"
)

// ownedSets caches which subjects of each topic a shard owns, already partitioned into blocks.
// Every shard knows all subjects, so each query would otherwise have to filter the whole topic. The
// empty topic stands for all visible subjects.
type ownedSets struct {
	mu      sync.Mutex
	byTopic map[string]*ownedSet
}

// ownedSet is the cached partition of one topic. It is immutable.
type ownedSet struct {
	// source is the root's immutable list of the topic's subjects on all shards. A change of the
	// topic replaces that list, so the set is valid while the root has this same slice.
	source []uint32
	// The remaining fields are copies of list, masks, chunks and chunked of a memberSet.
	members []uint32
	masks   []expr.Bits
	chunks  []int32
	chunked bool
}

// maxOwnedSets is the maximum number of cached topics. When it is reached, all sets are dropped.
const maxOwnedSets = 64

// partitionOwned is like partition, but keeps only the subjects that this shard owns. A query on a
// single node keeps all subjects.
//
// Every list of the subjects of all shards must pass through here. The absence of reports does not
// exclude a subject of another shard, because the query may have borrowed its series for of().
func (m *memberSet) partitionOwned(subjects []uint32, topic string) {
	if m.owned == nil {
		m.partition(subjects)
		return
	}
	rootList := m.root.VisibleSubjects()
	if topic != "" {
		rootList = m.root.TopicMembers(topic)
	}
	if !sameList(subjects, rootList) || !m.root.Switches().On(caches.OwnedSets) {
		// A later query could not recognize a list that was built for this query.
		m.partition(m.root.AppendOwned(nil, subjects))
		return
	}
	cache := m.owned
	cache.mu.Lock()
	defer cache.mu.Unlock()
	if set := cache.byTopic[topic]; set != nil && sameList(set.source, subjects) {
		m.root.Switches().NoteUse(caches.OwnedSets)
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
	// The topic is cloned so that the cache does not point into the request's memory.
	cache.byTopic[strings.Clone(topic)] = &ownedSet{
		source:  subjects,
		members: m.list,
		masks:   slices.Clone(m.masks),
		chunks:  slices.Clone(m.chunks),
		chunked: m.chunked,
	}
}

// mustBeOwned panics if a query on several shards has a member that belongs to another shard.
func (s *subjectBlock) mustBeOwned() {
	u := s.universe
	if u.Share == nil {
		return
	}
	for row := range s.Members.Rows {
		// A chunk without a mask also has rows of no subject, whose key is empty.
		number := s.Number(row)
		if key := u.Root.Key(number); key != "" && !u.Root.Owns(number) {
			panic(fmt.Sprintf("screen: the member %q belongs to another shard", key))
		}
	}
}

// sameList reports whether a and b are the same non-empty slice in memory.
func sameList(a, b []uint32) bool { return len(a) == len(b) && len(a) > 0 && &a[0] == &b[0] }
