package watch

import (
	"hash/fnv"
	"sync"

	"github.com/kamaitachi/kamaitachi/protocol"
)

// Format is an encoding of events.
type Format uint8

// The formats.
const (
	Native Format = iota
	JSON
	Delta // JSON with only the changed values

	formats = iota
)

// Event is an event without its index, so that watchers at different indexes can share it.
type Event struct {
	message *protocol.WatchEvent
	encoded [formats]struct {
		once  sync.Once
		bytes []byte
	}
}

// Heartbeat is the event that changes nothing.
var Heartbeat = &Event{message: &protocol.WatchEvent{}}

// Kind returns the kind of the event.
func (e *Event) Kind() protocol.WatchKind { return e.message.Kind }

// Encoded returns the event in a format. Only the first call for each format runs encode; the
// result must not be changed.
func (e *Event) Encoded(f Format, encode func(m *protocol.WatchEvent, dst []byte) []byte) []byte {
	cached := &e.encoded[f]
	cached.once.Do(func() { cached.bytes = encode(e.message, nil) })
	return cached.bytes
}

// Update is an event for one watcher.
type Update struct {
	*Event        // nil = there is none
	Index  uint64 // at which the page that results from the event is the query's result
	page   *page
	// Old is the page to which a change applies. It is the same for all updates that share the
	// event.
	Old *protocol.ScreenResult
}

// Digest returns a hash of the page that results from the event. It is the same on all nodes.
func (u Update) Digest() uint64 { return u.page.digest() }

// page is one result of a feed.
type page struct {
	result   *protocol.ScreenResult
	number   uint64 // counts the pages of its feed
	bytes    int
	admitted int // bytes of the last page of the feed that was checked against the limits
	refs     int // guarded by the mutex of its feed
	digest   func() uint64
}

func newPage(result *protocol.ScreenResult, previous *page) *page {
	p := &page{result: result, bytes: pageFactor * sizeOf(result)}
	if previous != nil {
		p.number, p.admitted = previous.number+1, previous.admitted
	}
	p.digest = sync.OnceValue(func() uint64 {
		hash := fnv.New64a()
		hash.Write(result.AppendTo(nil))
		return hash.Sum64()
	})
	return p
}

// Estimates of memory.
const (
	feedBytes   = 8 << 10 // the goroutine and the timers of a feed
	queryFactor = 4       // a query is held as its key and decoded
	pageFactor  = 3       // a page is held decoded, and in events of each format
)

// sizeOf returns the approximate memory of a result, in bytes.
func sizeOf(r *protocol.ScreenResult) int {
	const row, column, number, text, set = 96, 96, 8, 16, 24
	size := row*len(r.Rows) + column*len(r.Columns)
	for i := range r.Rows {
		size += len(r.Rows[i].Subject) + len(r.Rows[i].Name)
	}
	texts := func(all []string) {
		for _, t := range all {
			size += text + len(t)
		}
	}
	for i := range r.Columns {
		c := &r.Columns[i]
		size += number*len(c.Numbers) + set*len(c.Sets)
		texts(c.Texts)
		for _, s := range c.Sets {
			texts(s.Texts)
		}
	}
	return size
}
