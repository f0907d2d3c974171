package netloop

import (
	"io"
	"slices"
	"time"
)

// maxAborted is how many aborted requests a connection remembers. An earlier one runs to its end.
const maxAborted = 256

// Abandon notes that the peer no longer waits for a request, whose id it does not use again.
func (c *Conn) Abandon(id uint64) {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.mu.aborted = append(c.mu.aborted[max(len(c.mu.aborted)+1-maxAborted, 0):], id)
}

// Abandoned reports whether the peer has aborted a request, or the connection is closed.
func (c *Conn) Abandoned(id uint64) bool {
	c.mu.Lock()
	defer c.mu.Unlock()
	return c.over() || slices.Contains(c.mu.aborted, id)
}

// Probe reports whether the peer of an ordered connection has gone while a request is in flight.
// Every response must begin with prefix; see handed.Probe.
func (c *Conn) Probe(prefix string) (gone bool) {
	c.mu.Lock()
	defer c.mu.Unlock()
	h := c.mu.away
	if h == nil {
		return c.over()
	}
	if len(h.owed) > 0 {
		prefix = ""
	}
	return h.Probe(prefix)
}

// Probe reports whether the peer has gone. With a prefix, it must not run during a write.
//
// A peer that has closed its socket looks like one that has only stopped sending and still waits.
// They differ in that the first resets the connection when data arrives. So Probe sends the first
// byte of prefix, with which the next write must begin, ahead of that write. A later call sees the
// reset. With an empty prefix nothing is sent.
func (h *handed) Probe(prefix string) (gone bool) {
	reset, ended := peerState(h.below)
	if reset || !ended || prefix == "" || h.ahead {
		return reset
	}
	_ = h.SetWriteDeadline(time.Time{}) // that of the previous response; the socket has room
	_, err := io.WriteString(h.Conn, prefix[:1])
	h.ahead = true
	return err != nil
}

// HungUp reports whether the peer has gone, or has stopped sending. It may run during a write.
func (h *handed) HungUp() bool {
	reset, ended := peerState(h.below)
	return reset || ended
}
