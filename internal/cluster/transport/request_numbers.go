package transport

import (
	"errors"
	"slices"
	"strings"
	"sync"
	"sync/atomic"

	"github.com/kamaitachi/kamaitachi/internal/query/keytable"
	"github.com/kamaitachi/kamaitachi/protocol"
)

// A cluster gives each subject a number (protocol.Numbers), which takes 4 bytes and spares the node
// a string lookup. The first query that lists a subject sends its key and asks for its number.
// Later queries send the number instead. Numbers are valid within one epoch, and a restore starts a
// new epoch. All of this is invisible to callers.

const (
	// minNumberedSubjects is the smallest list that is sent as numbers. Fewer keys are shorter than
	// an epoch plus their numbers.
	minNumberedSubjects = 3
	// maxKnownNumbers limits how many subjects' numbers a client caches.
	maxKnownNumbers = 1 << 20
)

// numberableKeys returns the query's subject keys if they may be sent as numbers. It returns nil
// for a short list, and for a query whose caller deals with numbers itself.
func numberableKeys(q protocol.Query) []string {
	v := q.Asked()
	if v == nil || len(v.Numbers) > 0 || v.With&protocol.WithNumbers != 0 {
		return nil
	}
	if _, keys := q.Scope(); len(keys) >= minNumberedSubjects {
		return keys
	}
	return nil
}

// subjectNumbers is the client's cache of subject numbers. Lookups take no lock.
type subjectNumbers struct {
	// known is nil until the first numbers have been learned.
	known atomic.Pointer[knownNumbers]
	// writeMu serializes changes to the cache.
	writeMu sync.Mutex
}

// knownNumbers is a snapshot of the cached numbers of one epoch. Successive snapshots share their
// table and arrays: learn appends beyond the length that older snapshots see, so their readers can
// continue.
type knownNumbers struct {
	epoch uint64
	// places maps a key to its index in keys and numbers.
	places *keytable.Table
	keys   []string
	// The elements of numbers are accessed atomically. A forgotten number is 0.
	numbers []uint32
}

func (k *knownNumbers) keyOf(place uint32) string {
	if place >= uint32(len(k.keys)) {
		return "" // The key was added after this snapshot.
	}
	return k.keys[place]
}

// numberFinder is the reusable scratch memory of knownNumbers.find.
type numberFinder struct {
	places []uint32
	probes keytable.Probes
	packed protocol.Numbers
}

var numberFinders = sync.Pool{New: func() any { return new(numberFinder) }}

// find fills f.packed with the numbers of keys, and reports whether all of them are known.
func (k *knownNumbers) find(f *numberFinder, keys []string) bool {
	f.places = slices.Grow(f.places[:0], len(keys))[:len(keys)]
	if k.places.FindAll(f.places, keys, uint32(len(k.keys)), &f.probes, k.keyOf) < len(keys) {
		return false
	}
	f.packed = protocol.AppendEpoch(f.packed[:0], k.epoch)
	for _, place := range f.places {
		number := atomic.LoadUint32(&k.numbers[place])
		if number == 0 {
			return false
		}
		f.packed = protocol.AppendNumber(f.packed, number)
	}
	return true
}

// learn caches the numbers that a node has reported for keys. A new epoch discards all earlier
// numbers.
func (s *subjectNumbers) learn(keys []string, reported protocol.Numbers) {
	s.writeMu.Lock()
	defer s.writeMu.Unlock()
	next := knownNumbers{epoch: reported.Epoch()}
	if k := s.known.Load(); k != nil && k.epoch == next.epoch {
		next = *k
	} else {
		next.places = keytable.New(minKnownSlots)
	}
	for i, key := range keys {
		number := reported.At(i)
		place, ok := next.places.Find(key, next.keyOf)
		switch {
		case ok:
			atomic.StoreUint32(&next.numbers[place], number)
		case number != 0 && len(next.keys) < maxKnownNumbers:
			key = strings.Clone(key)
			next.places = next.places.Insert(key, uint32(len(next.keys)))
			next.keys, next.numbers = append(next.keys, key), append(next.numbers, number)
		}
	}
	s.known.Store(&next)
}

// minKnownSlots is the initial number of slots in the table of keys.
const minKnownSlots = 256

// forget invalidates the cached numbers of keys.
func (s *subjectNumbers) forget(keys []string) {
	s.writeMu.Lock()
	defer s.writeMu.Unlock()
	k := s.known.Load()
	if k == nil {
		return
	}
	for _, key := range keys {
		if place, ok := k.places.Find(key, k.keyOf); ok && place < uint32(len(k.numbers)) {
			atomic.StoreUint32(&k.numbers[place], 0)
		}
	}
}

// encodeList appends the encoding of a query that lists subjects. It sends their numbers if all of
// them are cached for the connection's epoch. Otherwise it sends the keys, and asks for the numbers
// if the node has any.
func (c *Client) encodeList(r *request, conn *conn, dst []byte) []byte {
	r.sentNumbers = false
	epoch := conn.epoch.Load()
	if epoch == 0 {
		return r.in.AppendTo(dst)
	}
	if k := c.numbers.known.Load(); !r.forceKeys && k != nil && k.epoch == epoch {
		f := numberFinders.Get().(*numberFinder)
		defer numberFinders.Put(f)
		r.sentNumbers = k.find(f, r.subjectKeys)
		if r.sentNumbers {
			return appendList(dst, r.in, f.packed)
		}
	}
	return appendList(dst, r.in, nil)
}

// appendList appends the encoding of a query with numbers in place of its subject keys. If numbers
// is nil, the query keeps its keys and asks for their numbers. m is not modified.
func appendList(dst []byte, m protocol.Message, numbers protocol.Numbers) []byte {
	setNumbers := func(v *protocol.View, keys *[]string) {
		v.Numbers = numbers
		if numbers == nil {
			v.With |= protocol.WithNumbers
		} else {
			*keys = nil
		}
	}
	switch q := m.(type) {
	case *protocol.Snapshot:
		clone := *q
		setNumbers(&clone.View, &clone.Subjects)
		return clone.AppendTo(dst)
	case *protocol.Period:
		clone := *q
		setNumbers(&clone.View, &clone.Subjects)
		return clone.AppendTo(dst)
	case *protocol.Recent:
		clone := *q
		setNumbers(&clone.View, &clone.Subjects)
		return clone.AppendTo(dst)
	}
	return m.AppendTo(dst)
}

// learnNumbers caches the subject numbers in a response, if it has any, and removes them from the
// caller's result.
func (c *Client) learnNumbers(r *request, conn *conn) {
	result, ok := r.out.(*protocol.Result)
	if !ok || result.With&protocol.WithNumbers == 0 {
		return
	}
	result.With &^= protocol.WithNumbers
	conn.epoch.Store(result.Numbers.Epoch())
	if result.Numbers.Epoch() != 0 {
		c.numbers.learn(r.subjectKeys, result.Numbers)
	}
	result.Numbers = result.Numbers[:0]
}

// fallBackToKeys reports whether the node rejected the request with "unknown number". If so, it
// makes the next attempt send subject keys.
func (c *Client) fallBackToKeys(r *request, conn *conn, fault *Error) bool {
	var rejection *protocol.Error
	if !errors.As(fault.Err, &rejection) || rejection.Code != protocol.CodeUnknownNumber {
		return false
	}
	conn.epoch.Store(protocol.ParseEpoch(rejection.Detail))
	c.numbers.forget(r.subjectKeys)
	r.forceKeys = true
	return true
}

// noteEpoch records the node's current epoch if the node rejected a forwarded request with "unknown
// number".
func (c *Client) noteEpoch(fault *Error) {
	var rejection *protocol.Error
	if errors.As(fault.Err, &rejection) && rejection.Code == protocol.CodeUnknownNumber {
		c.epoch.Store(protocol.ParseEpoch(rejection.Detail))
	}
}

// Epoch returns the epoch of subject numbers that a node reported last, or 0 if none has.
func (c *Client) Epoch() uint64 { return c.epoch.Load() }
