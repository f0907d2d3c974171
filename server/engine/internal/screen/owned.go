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
	of      []uint32 // an immutable list of a root
	members []uint32
	masks   []expr.Bits
	chunks  []int32
	chunked bool
}

const maxOwnedSets = 64

// dealOwned is deal for those of some subjects that this shard owns; without a Share, for all.
func (u *universe) dealOwned(subjects []uint32, topic string) {
	if u.Share == nil {
		u.deal(subjects)
		return
	}
	stable := u.Root.AllSubjects()
	if topic != "" {
		stable = u.Root.TopicMembers(topic)
	}
	if !sameList(subjects, stable) {
		u.deal(u.Root.AppendOwned(nil, subjects))
		return
	}
	cache := &u.service.owned
	cache.mu.Lock()
	defer cache.mu.Unlock()
	if set := cache.byTopic[topic]; set != nil && sameList(set.of, subjects) {
		u.members, u.chunked, u.paged, u.memberGroups = set.members, set.chunked, false, nil
		u.masks, u.chunks = append(u.masks[:0], set.masks...), append(u.chunks[:0], set.chunks...)
		return
	}
	if u.deal(u.Root.AppendOwned(nil, subjects)); u.chunked && len(u.masks) == 0 {
		return // it stands for all chunks, which may come to have foreign subjects
	}
	if cache.byTopic == nil || len(cache.byTopic) >= maxOwnedSets {
		cache.byTopic = map[string]*ownedSet{}
	}
	cache.byTopic[string([]byte(topic))] = &ownedSet{subjects, u.members, slices.Clone(u.masks), slices.Clone(u.chunks), u.chunked}
}

func sameList(a, b []uint32) bool { return len(a) == len(b) && len(a) > 0 && &a[0] == &b[0] }
