package screen

import (
	"crypto/sha256"
	"sync"

	"github.com/kamaitachi/kamaitachi/internal/query/caches"
)

// maxMemoEntries is the maximum number of entries in a memoCache. A value is at most a part of a
// notice's message, which typically has about 200 bytes.
const maxMemoEntries = 512

// memoCache caches values that queries need rarely, but that are expensive to compute. A key must
// include the versions of all inputs, because nothing is invalidated. When the cache is full, all
// entries are dropped. It is safe for concurrent use.
type memoCache[V any] struct {
	switches *caches.Switches
	// kind is the switch of this cache.
	kind caches.Set

	mu sync.Mutex
	// values is indexed by the hash of a key, so that long keys take no extra memory.
	values map[[sha256.Size]byte]V
}

func (m *memoCache[V]) init(switches *caches.Switches, kind caches.Set) {
	m.switches = switches
	m.kind = kind
}

// get returns the cached value of a key, or else calls compute and caches the result unless it is
// an error. compute runs without the lock, so concurrent callers may compute the same value.
func (m *memoCache[V]) get(key []byte, compute func() (V, error)) (V, error) {
	sum := sha256.Sum256(key)
	m.mu.Lock()
	v, ok := m.values[sum]
	m.mu.Unlock()
	if ok {
		m.switches.NoteUse(m.kind)
		return v, nil
	}
	v, err := compute()
	if err != nil || !m.switches.On(m.kind) {
		return v, err
	}
	m.mu.Lock()
	defer m.mu.Unlock()
	if m.values == nil || len(m.values) == maxMemoEntries {
		m.values = map[[sha256.Size]byte]V{}
	}
	m.values[sum] = v
	return v, nil
}
