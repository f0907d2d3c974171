package screen

import (
	"crypto/sha256"
	"sync"
)

// maxMemoEntries is the maximum size of a memoCache. Its values are parts of messages, typically
// of about 200 bytes.
const maxMemoEntries = 512

// memoCache caches values that notices need rarely, but that are expensive to compute. A key must
// include the versions of all inputs, because nothing is invalidated. A full memo is emptied. It is
// safe for concurrent use.
type memoCache[V any] struct {
	mu     sync.Mutex
	values map[[sha256.Size]byte]V
}

// get returns the value of a key, and computes it if necessary. It caches no error.
func (m *memoCache[V]) get(key []byte, compute func() (V, error)) (V, error) {
	sum := sha256.Sum256(key)
	m.mu.Lock()
	v, ok := m.values[sum]
	m.mu.Unlock()
	if ok {
		return v, nil
	}
	v, err := compute()
	if err != nil {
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
