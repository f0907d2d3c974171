package netloop

import "github.com/kamaitachi/kamaitachi/internal/net/bufpool"

// maxCopied is the size of the longest reply that a worker copies to a connection, in bytes. The
// loop waits during the copy.
const maxCopied = 64 << 10

// Leave adds a reply to the pending ones of the connection and releases the token of its request.
// It may be called from any goroutine. If hangup is set, the connection closes after the reply. A
// large reply is not copied: kept reports that out now belongs to the connection. wake reports that
// the caller must call Wake, once after leaving several replies.
func (c *Conn) Leave(t *Token, out []byte, hangup bool) (kept, wake bool) {
	dst, open := c.BeginReply(t)
	if !open {
		return false, false
	}
	if kept = len(out) > maxCopied && !c.s.o.Ordered; !kept {
		return false, c.EndReply(t, append(dst, out...), hangup)
	}
	if !hangup {
		if fd, ok := c.borrow(len(out)); ok {
			c.mu.Unlock()
			t.Release()
			return c.writeLarge(fd, out)
		}
	}
	defer c.mu.Unlock()
	defer t.Release()
	c.mu.large = append(c.mu.large, out)
	c.mu.hangup = hangup
	return true, c.left(len(out))
}

// WriteLast writes replies from where they are and releases the token of their requests, if the
// caller is on the connection's loop and no other reply could share the write. It reports whether
// it did. on identifies the caller's loop, as LoopConn.Loop does; nil = it is on none.
func (c *Conn) WriteLast(on any, t *Token, out []byte) (done bool) {
	if on == nil || on != c.loop.on || c.s.o.Ordered || c.gone || c.closing || len(out) > maxCopied ||
		int(c.inFlight.Load()) != t.requests || c.woken.Load() || c.queued.Load() > 0 {
		return false
	}
	t.Release() // a drain waits for this loop before it ends
	c.loop.codec.Writes(len(out))
	c.write(out)
	return true
}

// BeginReply locks the pending replies and returns them. The caller must append a reply and call
// EndReply. If the connection is closed, BeginReply releases the token and returns false, and the
// caller must do nothing more.
func (c *Conn) BeginReply(t *Token) (pending []byte, open bool) {
	c.mu.Lock()
	if c.over() && c.mu.away == nil {
		defer c.mu.Unlock()
		t.Release()
		return nil, false
	}
	return c.mu.pending, true
}

// EndReply stores the pending replies with the added one, and does the rest of Leave.
func (c *Conn) EndReply(t *Token, pending []byte, hangup bool) (wake bool) {
	defer c.mu.Unlock()
	defer t.Release()
	added := len(pending) - len(c.mu.pending)
	c.mu.pending = pending
	if h := c.mu.away; h != nil {
		c.mu.pending, c.mu.away = nil, nil
		go h.resume(pending, hangup)
		return false
	}
	c.mu.hangup = hangup
	return c.left(added)
}

// left counts bytes that wait for the loop, and reports whether the loop must be woken; c.mu is
// held.
func (c *Conn) left(bytes int) (wake bool) {
	c.mu.waiting += bytes
	if most := c.s.o.Limits.MaxQueuedBytes; most > 0 && c.mu.waiting > most { // workers are faster than the loop is woken
		c.mu.pending, c.mu.large, c.mu.waiting, c.mu.slow = nil, nil, 0, true
	}
	c.count()
	return c.mu.writing == 0 && !c.woken.Swap(true) // whoever writes wakes the loop afterwards
}

// count updates the number of queued bytes of the connection and the server; c.mu is held.
func (c *Conn) count() {
	now := int64(c.mu.waiting + c.mu.unsent + c.mu.writing)
	c.s.queue(now - c.queued.Swap(now))
}

// queue counts bytes of replies that peers have not received.
func (s *Server) queue(bytes int64) {
	s.queued.Add(bytes)
	s.o.Limits.Memory.Add(bytes)
}

// Wake makes the connection write the replies that were left, on its loop if that has other work
// for it.
func (c *Conn) Wake() {
	if !c.s.o.Ordered || !c.writeQuietly() {
		c.s.engine.wake(c.gc)
	}
}

// writeQuietly writes a reply that was left, provided that the loop has no other work for the
// connection, and reports whether nothing remains. It saves the wake-up of the loop, a system call
// and a thread switch: rankings through a gateway take 27 us of CPU instead of 30 (medians of three
// runs each). The descriptor stays open meanwhile, since closed waits for the lock.
func (c *Conn) writeQuietly() (done bool) {
	c.mu.Lock()
	defer c.mu.Unlock()
	if len(c.mu.pending) == 0 || c.gone {
		return true // the loop has taken it
	}
	if !c.mu.quiet || c.mu.hangup {
		return false
	}
	n, err := write(c.gc, c.mu.pending)
	c.mu.waiting -= n
	if c.mu.pending = append(c.mu.pending[:0], c.mu.pending[n:]...); cap(c.mu.pending) > maxKept && len(c.mu.pending) == 0 {
		bufpool.Put(c.mu.pending)
		c.mu.pending = nil
	}
	c.count()
	if done = err == nil && len(c.mu.pending) == 0; done {
		c.mu.quiet = false
		c.woken.Store(false) // the loop has nothing to take
	}
	return done
}

// settle records whether any goroutine may write the reply to the request in flight. With TLS only
// the loop may. If the reply was left since the loop found the request in flight, its writer may
// not have known of the input behind it, and settle wakes the connection for that.
func (c *Conn) settle() {
	_, secure := c.gc.(*secureConn)
	behind := c.gc.InboundBuffered() > 0
	c.mu.Lock()
	busy := c.busy()
	c.mu.quiet = busy && !secure && !behind
	c.mu.Unlock()
	if behind && !busy {
		c.s.engine.wake(c.gc)
	}
}

// pending holds the replies that were left.
type pending struct {
	replies []byte   // valid until the next take
	large   [][]byte // further replies
	spent   bool     // the connection does not keep the buffer of replies
	hangup  bool     // to close after them
	slow    bool     // to close at once
	behind  bool     // there are none yet, since a worker writes
}

// take returns the replies that were left. They count as queued until wrote is called.
func (c *Conn) take() pending {
	if !c.woken.Load() && c.queued.Load() == 0 {
		return pending{} // a later reply wakes the loop again, and gnet holds nothing new
	}
	unsent := c.gc.OutboundBuffered()
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.mu.writing > 0 {
		return pending{hangup: c.mu.hangup, behind: true}
	}
	p := pending{replies: c.mu.pending, large: c.mu.large, hangup: c.mu.hangup, slow: c.mu.slow}
	c.woken.Store(p.hangup || p.slow) // the connection remains to be closed
	c.mu.quiet, c.lent = false, false
	c.mu.unsent = unsent + c.mu.waiting
	c.mu.waiting = 0
	c.mu.large = nil
	c.mu.torn = false
	if len(p.replies) > 0 {
		c.mu.pending, c.mu.spare = c.mu.spare[:0], nil
		if size := cap(p.replies); size <= maxKeptByStream || size <= maxKept && c.streams.Load() == 0 {
			c.mu.spare = p.replies
		}
		p.spent = c.mu.spare == nil
	}
	c.count()
	return p
}

// wrote records how many bytes gnet holds after a write.
func (c *Conn) wrote() {
	unsent := c.gc.OutboundBuffered()
	if unsent == 0 && c.queued.Load() == 0 {
		return // unchanged; a worker that leaves a reply now counts it
	}
	c.mu.Lock()
	defer c.mu.Unlock()
	c.mu.unsent = unsent
	c.count()
}
