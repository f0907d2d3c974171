package httpcompat

import (
	"sync/atomic"

	"github.com/kamaitachi/kamaitachi/internal/net/bufpool"
	"github.com/kamaitachi/kamaitachi/internal/net/netloop"
	"github.com/kamaitachi/kamaitachi/internal/query/running"
	"github.com/kamaitachi/kamaitachi/protocol"
)

// responseMemory bounds the responses that clients have not received. Its zero value has no bound.
type responseMemory struct {
	crowded func(more int) error // returns an error if there is no room for more bytes
}

// room returns an error if there is no room for a response of that size.
func (r responseMemory) room(size int) error {
	if r.crowded == nil {
		return nil
	}
	if err := r.crowded(size); netloop.NeverFits(err) {
		return protocol.Errorf(protocol.CodeTooLarge, "%v", err)
	} else if err != nil {
		return protocol.Errorf(protocol.CodeOverloaded, "%v", err)
	}
	return nil
}

// roomFor is room for the minimum size of a result when it is rendered.
func (r responseMemory) roomFor(result protocol.Message, f form) error {
	size := running.SizeOf(result)
	size.Values /= 8 // a number may be a single digit
	return r.room(size.Bytes(f.labeled()))
}

// expect rejects a result that would not fit into memory, before it is rendered. q may be nil.
func (r responseMemory) expect(q *running.Query, result protocol.Message, f form) error {
	if q == nil || q.Limited() {
		return q.HoldResponse(result, f.labeled())
	}
	return r.roomFor(result, f)
}

// leastText returns how many bytes the rows of a result take at least when they are printed.
func leastText(r *protocol.Result) int {
	const row, value = 64, 8 // with names, dates and labels
	return row*r.Rows() + value*len(r.Values)
}

// usualSize is the size of an endpoint's recent long responses, in bytes; 0 = there were none. It
// lets them use pooled buffers. Growing a new buffer would make garbage of twice their length,
// whose collection delays cheap requests.
type usualSize struct{ atomic.Int64 }

// grow returns an empty buffer of at least that size, which may be the given one.
func (u *usualSize) grow(buffer []byte) []byte {
	if size := int(u.Load()); size > cap(buffer) {
		return bufpool.Get(size)
	}
	return buffer[:0]
}

// observe notes the length of a response, and a little more. The size shrinks only slowly.
func (u *usualSize) observe(length int) {
	last := u.Load()
	if size := max(int64(length*9/8), last-last/16); size != last && size >= bufpool.Least {
		u.Store(size)
	}
}
