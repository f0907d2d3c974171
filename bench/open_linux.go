package bench

import (
	"time"

	"golang.org/x/sys/unix"
)

// This file has what a poller does in an open loop.

// punctual makes the thread of an open loop wake when it should, until usual is called. A client on
// another machine would not wait for the server's processors either. So the thread asks for short
// time slices: since Linux 6.12 it then takes the processor from threads that ask for longer ones,
// at once unless it has just run itself. And it sleeps 50 us longer than it wants unless its slack
// says that this matters. With priority it also asks for a high one, which root gets.
func punctual(priority bool) (usual func()) {
	_ = unix.Prctl(unix.PR_SET_TIMERSLACK, 1, 0, 0, 0)
	before, err := unix.SchedGetAttr(0, 0)
	if err != nil {
		return func() {}
	}
	a := *before
	a.Runtime = uint64(100 * time.Microsecond)
	if priority {
		a.Nice = max(before.Nice-10, -20)
	}
	if unix.SchedSetAttr(0, &a, 0) != nil {
		a.Nice = before.Nice
		_ = unix.SchedSetAttr(0, &a, 0) // a system that refuses has its reasons
	}
	return func() {
		_ = unix.SchedSetAttr(0, before, 0)
		_ = unix.Prctl(unix.PR_SET_TIMERSLACK, 0, 0, 0, 0)
	}
}

// pause returns how long nothing has to be sent.
func (p *poller) pause() time.Duration {
	if p.step == 0 || p.over {
		return time.Second
	}
	return min(max(0, p.at(p.sent)-time.Since(p.start)), time.Second)
}

// at returns when a burst is to be sent.
func (p *poller) at(burst int64) time.Duration { return time.Duration(burst) * p.step }

// sendDue sends all that is due, with one write for each connection.
func (p *poller) sendDue() {
	if p.over {
		return
	}
	now := time.Since(p.start)
	for from := p.sent; p.at(p.sent) <= now && p.sent < from+maxBurst; p.sent++ {
		n := p.run.claim(p.burst)
		if p.over = n == 0; p.over {
			break
		}
		p.record.late = max(p.record.late, now-p.at(p.sent))
		if c := p.sender(); !c.ended {
			c.add(n, int64(p.at(p.sent)))
		}
	}
	for _, c := range p.due {
		c.sendDue()
	}
	p.due = p.due[:0]
	if p.over {
		for _, c := range p.conns {
			if c.inFlight == 0 {
				c.end(nil)
			}
		}
	}
}

// sender returns the connection that sends the next burst. They take turns, but of a sequential
// dialect those first that wait for no reply.
func (p *poller) sender() *clientConn {
	if len(p.idle) > 0 {
		c := p.idle[0]
		p.idle = p.idle[1:]
		return c
	}
	c := p.conns[p.turn]
	p.turn = (p.turn + 1) % len(p.conns)
	return c
}

// rests notes that a connection waits for no reply.
func (c *clientConn) rests() {
	if _, alone := c.dialect.(sequential); alone {
		c.poller.idle = append(c.poller.idle, c)
	}
}

// add adds n requests to those that are due. Their latency counts from since on.
func (c *clientConn) add(n int, since int64) {
	if c.due == 0 {
		c.poller.due = append(c.poller.due, c)
	}
	for range n {
		*c.at(c.source.next + uint64(c.due)) = since
		c.due++
	}
	c.inFlight += n
}

// sendDue writes the requests that are due, from where the source has them.
func (c *clientConn) sendDue() {
	requests := c.source.batch(c.due)
	c.due = 0
	if _, err := c.Write(requests); err != nil {
		c.end(err)
	}
}
