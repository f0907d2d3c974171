package netloop

import (
	"time"

	"github.com/panjf2000/gnet/v2"

	"github.com/kamaitachi/kamaitachi/internal/base/invariants"
	"github.com/kamaitachi/kamaitachi/internal/net/bufpool"
)

// Loop is the state that the connections of one event loop share. Only that loop uses it.
type Loop struct {
	// Began is the start of the wake-up or batch, in nanoseconds since the start of the server.
	Began int64

	s        *Server
	on       any // of gnet
	codec    Codec
	out      []byte // replies
	text     []byte // a buffer for what is received over TLS; nil = a connection has it
	admitted uncounted
	yielder  *yielder

	items  []item // the batch
	input  []byte // requests of the batch
	single int    // wake-ups that are served singly before the next batch

	index int // among the loops of the engine
}

// newLoop returns the state of one event loop; on identifies it.
func (s *Server) newLoop(on any) *Loop {
	lo := &Loop{s: s, on: on, yielder: s.engine.yielders.of(on)}
	lo.codec = s.protocol.NewCodec(lo)
	return lo
}

// Codec returns what Protocol.NewCodec returned.
func (l *Loop) Codec() Codec { return l.codec }

// On identifies the event loop, as LoopConn.Loop does.
func (l *Loop) On() any { return l.on }

// On identifies the event loop of a connection, as LoopConn.Loop does.
func (c *Conn) On() any { return c.loop.on }

// renew resets a loop's codec after a panic.
func (s *Server) renew(lo *Loop) {
	defer s.rescue("renewing a codec")
	lo.codec.Renew()
}

// traffic handles one wake-up: it writes the pending replies and those to new input with one write,
// at once or in a batch with those of other connections.
func (c *Conn) traffic() gnet.Action {
	lo := c.loop
	if c.batched { // it was woken to flush, or has sent more
		if lo.flush(); c.gone {
			return gnet.None
		}
	}
	if c.handOffLong() {
		return gnet.Close
	}
	if lo.batch(c) {
		return gnet.None
	}
	lo.Began = c.s.Now()
	invariants.Poison(lo.out[:cap(lo.out)])
	out, v := c.replies(lo.out[:0])
	lo.codec.Writes(len(out))
	action := c.send(out, nil, v)
	lo.finish(out)
	return action
}

// finish ends a wake-up or batch whose replies are written.
func (l *Loop) finish(out []byte) {
	l.keep(out)
	l.codec.Flush()
	l.yielder.add(time.Duration(l.s.Now() - l.Began))
}

// keep stores the buffer of a wake-up, whose replies are written, for the next one.
func (l *Loop) keep(out []byte) {
	if cap(out) > maxKept {
		bufpool.Put(out)
		return
	}
	l.out = out[:0]
}

// replies collects the pending replies of the connection, and appends the replies to its input.
func (c *Conn) replies(out []byte) (_ []byte, v Verdict) {
	for {
		if out, v = c.collect(out); v != Answered {
			return out, v
		}
		if out, v = c.frames(out); v != Taken || c.busy() {
			return out, v
		} // otherwise the request that was taken has its reply already
	}
}

// collect writes or appends the pending replies. The verdict is Answered if the input of the
// connection can be served.
func (c *Conn) collect(out []byte) (_ []byte, v Verdict) {
	if c.busy() { // checked before take: a reply is pending before its request leaves the in-flight count
		return out, Taken
	}
	p := c.take()
	switch {
	case c.closing:
		c.wrote()
		_, _ = c.gc.Discard(0) // everything
		return out, ignore
	case p.slow:
		return out, drop
	case p.hangup && p.behind:
		_, _ = c.gc.Discard(0)
		return out, ignore
	}
	out, open := c.emit(out, &p)
	if !open {
		return out, ignore
	}
	if p.hangup {
		return out, Close
	}
	if late := c.late.Load(); late != 0 {
		return c.loop.codec.Fault(c, out, nil, timeouts[late])
	}
	return out, Answered
}

// emit writes the pending replies from where they are. It leaves them in out instead where they may
// share a write with other replies, or the server has a fallback; large ones never. open is false
// if a write has closed the connection.
func (c *Conn) emit(out []byte, p *pending) (_ []byte, open bool) {
	for _, reply := range p.large {
		c.loop.codec.Writes(len(reply))
		if !c.write(reply) {
			return out, false
		}
		bufpool.Put(reply)
	}
	switch {
	case len(p.replies) == 0:
		return out, true
	case len(out) == 0 && cap(p.replies) > maxKept:
		return p.replies, true // nobody else uses so large a buffer any more
	case len(out) == 0 && c.s.fallback == nil && c.gc.InboundBuffered() == 0:
		c.loop.codec.Writes(len(p.replies))
		open = c.write(p.replies)
	default:
		out, open = append(out, p.replies...), true
	}
	if p.spent && open {
		bufpool.Put(p.replies)
	}
	return out, open
}

// frames serves the complete frames of the input, until one after which the connection does not
// continue.
func (c *Conn) frames(out []byte) (_ []byte, v Verdict) {
	served, exact := false, !c.s.o.Ordered && c.Greeted()
	for input := c.s.peek(c.gc, c.need, exact); input != nil; input = c.s.peek(c.gc, c.need, exact) {
		var used int
		if out, used, v = c.cut(out, input); used > 0 {
			served = true
			invariants.Poison(input[:used])
			_, _ = c.gc.Discard(used) // never 0, which would discard everything
		}
		if v == Close {
			_, _ = c.gc.Discard(0)
		}
		if v != Answered {
			break
		}
	}
	rest := c.gc.InboundBuffered()
	c.noteInput(served, rest > 0)
	if err := c.hold(rest); err != nil && v == Answered {
		out, v = c.loop.codec.Fault(c, out, nil, err)
		_, _ = c.gc.Discard(0) // everything
	}
	return out, v
}

// peek returns the next piece of input that may have a frame of at least need bytes, or nil if too
// little has arrived. exact says that frames begin with their length. One that has come in two
// reads is then a piece of its own: gnet copies a piece that begins in an earlier read, and would
// copy all frames behind it too. For the same reason other pieces are at most as long as a read,
// unless the frame needs more.
func (s *Server) peek(gc gnet.Conn, need int, exact bool) []byte {
	have := gc.InboundBuffered()
	if have == 0 || have < need {
		return nil
	}
	if !exact || need == 0 {
		need = min(have, max(need, s.o.ReadBytes))
	}
	in, err := gc.Peek(need)
	if err != nil {
		return nil // cannot happen: the input is buffered
	}
	return in
}

// cut serves the complete frames at the head of input and returns their size. It stores in c.need
// what the frame behind them needs.
func (c *Conn) cut(out, input []byte) (_ []byte, used int, v Verdict) {
	defer c.countAdmitted()
	codec := c.loop.codec
	for c.need = 0; used < len(input); {
		frame, need, err := codec.Next(c, input[used:])
		if err != nil {
			out, v = codec.Fault(c, out, input[used:], err)
			return out, used, v
		}
		if frame == nil {
			c.need = need
			break
		}
		if out, v = codec.Serve(c, out, frame); v == HandOff {
			return out, used, v
		}
		used += len(frame)
		if v == Close || v == Taken && c.s.o.Ordered {
			return out, used, v
		}
	}
	return out, used, Answered
}

// noteInput updates the times that the sweep reads, no more precisely than that needs them. served
// reports whether a frame was served, rest whether an incomplete one remains.
func (c *Conn) noteInput(served, rest bool) {
	began, partial := c.loop.Began, c.partial.Load()
	if served && began > c.asked.Load() {
		c.asked.Store(began + int64(c.s.every))
	}
	rest = rest && !c.busy()
	switch {
	case rest && (served || partial == 0):
		c.partial.Store(max(began, 1))
	case !rest && partial != 0:
		c.partial.Store(0)
	}
}

// send writes the replies of a wake-up and continues the connection as the verdict says. rest is
// input that was read already, for the fallback.
func (c *Conn) send(out, rest []byte, v Verdict) gnet.Action {
	switch {
	case v == ignore:
		return gnet.None
	case v == drop:
		return c.dropSlow()
	case v == abort:
		return gnet.Close
	case c.s.fallback != nil:
		return c.sendOrHandOff(out, rest, v)
	case len(out) > 0 && !c.write(out):
		return gnet.None
	}
	if most := c.s.o.Limits.MaxQueuedBytes; most > 0 && c.queued.Load() > int64(most) {
		return c.dropSlow()
	}
	if v != Close {
		c.lend()
	} else if !c.closesLater() {
		c.linger()
	}
	return gnet.None
}

// sendOrHandOff is send for a server with a fallback, to which it hands off replies that the peer
// does not receive at once.
func (c *Conn) sendOrHandOff(out, rest []byte, v Verdict) gnet.Action {
	n, err := offer(c.gc, out)
	behind := n < len(out) || owes(c.gc)
	switch {
	case err != nil:
		c.closing = true // the peer is gone
		return gnet.Close
	case v == Close && !behind:
		c.linger()
	case behind, v == HandOff, len(rest) > 0, c.gc.InboundBuffered() > c.s.o.MaxBehind && c.busy():
		c.closing = v == Close
		c.handOff(out[n:], rest)
		return gnet.Close
	case v == Taken:
		c.settle()
	}
	return gnet.None
}

// dropSlow closes a connection whose peer does not read.
func (c *Conn) dropSlow() gnet.Action {
	c.s.slow.Add(1)
	c.s.o.Logger.Debug("closing a connection whose peer is not reading", "peer", c.Remote().String())
	return gnet.Close
}

// write sends out to the peer. gnet copies what cannot be sent at once. If write returns false, the
// connection is closed, OnClose was called, and the caller must not use the connection.
func (c *Conn) write(out []byte) bool {
	if c.lent && !c.reclaim(out, false) {
		return true // a worker writes
	}
	if _, err := writeAll(c.gc, out); err != nil {
		return false
	}
	c.wrote()
	return true
}

// offer writes to a connection of a server with a fallback, as write does. Records of TLS that the
// peer does not take at once count as written (owes).
func offer(c gnet.Conn, b []byte) (n int, err error) {
	if s, ok := c.(*secureConn); ok {
		return s.Write(b)
	}
	return write(c, b)
}

// writeAll writes to a connection on its loop. n bytes were sent at once; gnet copies the others
// and sends them as soon as it can. After an error the connection is closed, OnClose was called,
// and the caller must not use the connection.
func writeAll(c gnet.Conn, b []byte) (n int, err error) {
	if s, ok := c.(*secureConn); ok {
		return s.writeAll(b)
	}
	if c.OutboundBuffered() == 0 {
		n, _ = write(c, b) // gnet meets an error again and closes the connection
	}
	for rest := b[n:]; len(rest) > 0 && err == nil; {
		part := rest[:min(len(rest), maxPiece)]
		_, err = c.Write(part)
		rest = rest[len(part):]
	}
	return n, err
}

// maxPiece is the size of the pieces in which gnet keeps what a peer has not received, in bytes.
// gnet rounds each up to a power of two, which would double the memory of a large reply.
const maxPiece = 1 << 20
