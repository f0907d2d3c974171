package wire

import (
	"math/rand/v2"
	"sync"
	"sync/atomic"

	"github.com/kamaitachi/kamaitachi/protocol"
)

// Handles numbers and counts the prepared queries of all connections of a listener.
type Handles struct {
	limits *Limits
	last   atomic.Uint64 // starts at a random number (SPEC.md, 4.6)
	count  atomic.Int64
	bytes  atomic.Int64
}

// NewHandles returns the handles of a listener with these limits.
func NewHandles(limits *Limits) *Handles {
	h := &Handles{limits: limits}
	h.last.Store(uint64(rand.Uint32()))
	return h
}

// hold counts the memory of queries.
func (h *Handles) hold(bytes int) {
	h.bytes.Add(int64(bytes))
	h.limits.Memory.Add(int64(bytes))
}

// Prepared holds the prepared queries of one connection by handle. The connection's loop and
// workers share it: the cost of an EXECUTE decides where it runs, and an expensive PREPARE runs on
// a worker. An uncontended lock costs less than moving both to one goroutine. Queries are safe for
// concurrent use, so an EXECUTE holds the lock only to read the map, and FORGET or the end of the
// connection does not disturb a running one.
type Prepared[Q any] struct {
	all *Handles
	mu  sync.Mutex
	by  map[uint64]preparedQuery[Q]

	bytes int
	gone  bool // the connection is closed
}

// preparedQuery is the query of one handle.
type preparedQuery[Q any] struct {
	query Q
	bytes int
}

// NewPrepared returns the empty set of a new connection.
func NewPrepared[Q any](all *Handles) *Prepared[Q] { return &Prepared[Q]{all: all} }

// Find returns the query of a handle.
func (p *Prepared[Q]) Find(handle uint64) (query Q, ok bool) {
	p.mu.Lock()
	defer p.mu.Unlock()
	q, ok := p.by[handle]
	return q.query, ok
}

// query returns what was prepared under a handle, if Q tells; nil = it is not known.
func (p *Prepared[Q]) query(handle uint64) protocol.Message {
	q, known := p.Find(handle)
	if has, ok := any(q).(interface{ Prepared() protocol.Message }); ok && known {
		return has.Prepared()
	}
	return nil
}

// Room returns an error that names the limit that another query of this size would exceed, or nil.
func (p *Prepared[Q]) Room(bytes int) error {
	p.mu.Lock()
	defer p.mu.Unlock()
	limits := p.all.limits
	switch {
	case bytes > limits.MaxPreparedBytes:
		return protocol.Errorf(protocol.CodeTooLarge, "the prepared query would use %d bytes, the limit per connection is %d; send it "+
			"unprepared, or prepare it in parts", bytes, limits.MaxPreparedBytes)
	case len(p.by) >= limits.MaxPrepared:
		return protocol.Errorf(protocol.CodeOverloaded, "%d queries are prepared on this connection, the limit is %d; FORGET one",
			len(p.by), limits.MaxPrepared)
	case p.bytes+bytes > limits.MaxPreparedBytes:
		return protocol.Errorf(protocol.CodeOverloaded, "prepared queries of this connection use %d bytes, %d more would exceed the "+
			"limit of %d; FORGET some", p.bytes, bytes, limits.MaxPreparedBytes)
	case p.all.bytes.Load()+int64(bytes) > int64(limits.MaxPreparedTotal):
		return protocol.Errorf(protocol.CodeOverloaded, "prepared queries of all connections use %d bytes, the limit is %d",
			p.all.bytes.Load(), limits.MaxPreparedTotal)
	}
	if err := limits.Memory.Room(bytes); err != nil {
		return overloaded(err)
	}
	return nil
}

// Hold stores a query and returns its handle. held is false if the connection is closed.
func (p *Prepared[Q]) Hold(q Q, bytes int) (handle uint64, held bool, err error) {
	if err := p.Room(bytes); err != nil {
		return 0, false, err
	}
	handle = p.all.last.Add(1)
	p.mu.Lock()
	defer p.mu.Unlock()
	if p.gone {
		return handle, false, nil
	}
	if p.by == nil {
		p.by = map[uint64]preparedQuery[Q]{}
	}
	p.by[handle] = preparedQuery[Q]{q, bytes}
	p.bytes += bytes
	p.all.count.Add(1)
	p.all.hold(bytes)
	return handle, true, nil
}

// Forget removes a handle, if it is known, and returns its query.
func (p *Prepared[Q]) Forget(handle uint64) (query Q, ok bool) {
	p.mu.Lock()
	defer p.mu.Unlock()
	q, ok := p.by[handle]
	if !ok {
		return q.query, false
	}
	delete(p.by, handle)
	p.bytes -= q.bytes
	p.all.count.Add(-1)
	p.all.hold(-q.bytes)
	return q.query, true
}

// Close removes all handles of a closed connection, and returns their queries.
func (p *Prepared[Q]) Close() (queries []Q) {
	p.mu.Lock()
	defer p.mu.Unlock()
	for _, q := range p.by {
		queries = append(queries, q.query)
	}
	p.all.count.Add(-int64(len(p.by)))
	p.all.hold(-p.bytes)
	p.by, p.bytes, p.gone = nil, 0, true
	return queries
}

// UnknownHandle returns the error of an EXECUTE whose handle is not known on its connection.
func UnknownHandle(handle uint64) error {
	return protocol.Errorf(protocol.CodeUnknownHandle, "no query is prepared under handle %d on this connection; handles are valid only "+
		"on their own connection: PREPARE the query again", handle)
}
