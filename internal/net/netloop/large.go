package netloop

import (
	"slices"

	"github.com/kamaitachi/kamaitachi/internal/net/bufpool"
)

// Whoever leaves a large reply writes it too. Writing a megabyte takes a loop as long as answering
// thirty rankings, which would wait meanwhile; workers have a lower priority. A loop lends the
// connection for that when it has written everything and requests are in flight. What the loop has
// for the peer while a worker writes joins the pending replies, and follows after the large one.

// lend lets workers write large replies to the connection, unless the loop has more to write.
func (c *Conn) lend() {
	if c.lent || c.s.o.Ordered || c.closing || c.gone || c.inFlight.Load() == 0 {
		return
	}
	if _, secure := c.gc.(*secureConn); secure || c.gc.OutboundBuffered() > 0 {
		return
	}
	c.mu.Lock()
	defer c.mu.Unlock()
	c.lent = c.mu.waiting == 0 && !c.over()
	c.mu.quiet = c.lent
}

// reclaim takes back a connection that the loop has lent, and reports whether it could. It cannot
// while a worker writes, or has left the rest of a reply that the loop has not taken yet. Then out
// waits behind that reply, and if over is set the connection closes after out.
func (c *Conn) reclaim(out []byte, over bool) bool {
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.mu.writing == 0 && !c.mu.torn {
		c.lent, c.mu.quiet = false, false
		return true
	}
	c.mu.pending = append(c.mu.pending, out...)
	c.mu.waiting += len(out)
	c.mu.hangup = c.mu.hangup || over
	c.count()
	return false
}

// borrow begins to write a large reply of so many bytes, if the loop has lent the connection; c.mu
// is held. The descriptor is the caller's, so that the loop need not wait when it closes its own.
func (c *Conn) borrow(bytes int) (fd int, ok bool) {
	if most := c.s.o.Limits.MaxQueuedBytes; !c.mu.quiet || c.mu.waiting > 0 || most > 0 && bytes > most {
		return 0, false
	}
	fd, err := c.gc.Dup()
	if err != nil {
		return 0, false // the loop writes it
	}
	c.mu.quiet, c.mu.writing = false, bytes
	c.count()
	return fd, true
}

// writeLarge writes a reply to a borrowed connection, and then what others have left for it
// meanwhile, so that the loop need not. What the peer does not take at once is left to the loop, as
// Leave has it.
func (c *Conn) writeLarge(fd int, out []byte) (kept, wake bool) {
	defer closeFD(fd)
	rest := c.writePieces(fd, out)
	kept = len(rest) > 0
	next, wake := c.wroteLarge(rest)
	for len(next) > 0 {
		written := next
		if rest = c.writePieces(fd, next); len(rest) > 0 {
			written = nil // the connection keeps it
		}
		next, wake = c.wroteLarge(rest)
		bufpool.Put(written)
	}
	return kept, wake
}

// writePieces writes to the descriptor of the connection, and returns what the peer does not take
// at once.
func (c *Conn) writePieces(fd int, b []byte) (rest []byte) {
	for len(b) > 0 && c.ctx.Err() == nil {
		sent, err := writeTo(fd, b[:min(len(b), maxWrite)])
		if b = b[sent:]; err != nil || sent == 0 {
			break // the loop meets an error again
		}
	}
	return b
}

// wroteLarge notes that a worker has written a reply. The connection keeps rest, which the peer has
// not taken. next is what the worker is to write now. If there is nothing, wake reports whether the
// loop must be woken.
func (c *Conn) wroteLarge(rest []byte) (next []byte, wake bool) {
	c.mu.Lock()
	defer c.mu.Unlock()
	defer c.count()
	c.mu.writing = 0
	c.mu.torn = len(rest) > 0
	switch {
	case c.gone || c.mu.slow:
		return nil, c.mu.slow && !c.gone && !c.woken.Swap(true)
	case len(rest) > 0:
		c.mu.large = slices.Insert(c.mu.large, 0, rest)
		c.mu.waiting += len(rest)
	case c.mu.waiting > 0 && !c.mu.hangup:
		if next = c.mu.pending; len(next) > 0 { // short ones, which wait for less
			c.mu.pending = nil
		} else {
			next = c.mu.large[0]
			c.mu.large = slices.Delete(c.mu.large, 0, 1) // keeps no reference to it
		}
		c.mu.waiting -= len(next)
		c.mu.writing = len(next)
		return next, false
	}
	c.mu.quiet = c.mu.waiting == 0 && !c.mu.hangup
	return nil, !c.mu.quiet && !c.woken.Swap(true)
}

// closesLater reports whether a worker writes to the connection, which then closes after that.
func (c *Conn) closesLater() bool { return c.lent && !c.reclaim(nil, true) }
