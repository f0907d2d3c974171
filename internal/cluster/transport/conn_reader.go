package transport

import (
	"errors"
	"fmt"
	"io"
	"math"

	"github.com/kamaitachi/kamaitachi/internal/net/bufpool"
	"github.com/kamaitachi/kamaitachi/protocol"
)

const (
	readChunk  = 64 << 10 // bytes of a connection's read buffer
	growChunk  = 1 << 20  // bytes by which the memory of a greater reply grows, as they come
	replyBatch = 128      // replies that are looked up under one lock
	maxHeader  = 32       // bytes that hold the ID of a reply, and more

	// readMost is how many bytes are read at a time. Until a system call ends, nobody else can have
	// the processor.
	readMost = 128 << 10
)

// arrival is a reply in the read buffer.
type arrival struct {
	header  protocol.ReplyHeader
	payload []byte
	call    *call             // nil: it was abandoned
	parts   *partialResponses // takes the reply, which is not the last one of its request
}

// codec cuts what a connection receives into replies and hands them over, whoever reads.
type codec struct {
	conn  *conn
	batch []arrival
	skip  int  // bytes still to come of a reply that was refused
	own   bool // nobody else uses the memory of the input
	given bool // a call has taken that memory
}

func newCodec(c *conn) codec { return codec{conn: c, batch: make([]arrival, 0, replyBatch)} }

// take serves the whole frames at the front of in. It returns their length, and how many bytes
// there must be to go on.
func (c *codec) take(in []byte) (used, need int, err error) {
	for used < len(in) {
		frame, more, err := c.next(in[used:])
		if err != nil {
			return used, 0, err
		}
		if frame == nil {
			need = more
			break
		}
		used += len(frame)
		if err := c.serve(frame); err != nil {
			return used, 0, err
		}
	}
	return used, need, c.deliver()
}

// next returns the frame at the front of in, or nil and how many bytes there must be. Of a reply
// greater than MaxReply it returns the head, and the rest as further frames.
func (c *codec) next(in []byte) (frame []byte, need int, err error) {
	switch {
	case c.skip > 0:
		return in[:min(len(in), c.skip)], 0, nil
	case len(in) < protocol.FramePrefix:
		return nil, protocol.FramePrefix, nil
	}
	size, err := protocol.FrameSize(in, math.MaxInt32)
	if err != nil {
		return nil, 0, malformed(err)
	}
	if size > c.conn.maxReply {
		size = maxHeader
	}
	if need = protocol.FramePrefix + size; len(in) < need {
		return nil, need, nil
	}
	return in[:need], 0, nil
}

// serve takes a frame of next.
func (c *codec) serve(frame []byte) (err error) {
	if c.skip > 0 {
		c.skip -= len(frame)
		return nil
	}
	size, err := protocol.FrameSize(frame, math.MaxInt32)
	if err != nil {
		return malformed(err)
	}
	body := frame[protocol.FramePrefix:]
	if size > c.conn.maxReply {
		c.skip = size - len(body)
		return errors.Join(c.deliver(), c.conn.refuse(size, body))
	}
	a := arrival{}
	if a.header, a.payload, err = protocol.DecodeReply(body); err != nil {
		return malformed(err)
	}
	if c.batch = append(c.batch, a); len(c.batch) == cap(c.batch) {
		return c.deliver()
	}
	return nil
}

// deliver ends the calls of the replies that were taken.
func (c *codec) deliver() error {
	batch := c.batch
	c.batch = batch[:0]
	given, err := c.conn.deliver(batch, c.own)
	c.given = c.given || given
	return err
}

// read takes replies from the connection until it breaks, and returns why it did.
func (c *conn) read() error {
	codec := newCodec(c)
	chunk := make([]byte, readChunk)
	buf, have := chunk, 0
	for {
		n, err := c.nc.Read(buf[have:min(len(buf), have+readMost)])
		if n > 0 {
			c.reads.Add(1)
			have += n
			used, need, fault := codec.take(buf[:have])
			if fault != nil {
				return fault
			}
			if used > 0 && codec.own { // the buffer was of that reply alone
				if !codec.given {
					bufpool.Put(buf)
				}
				buf, have, codec.own, codec.given = chunk, 0, false, false
			} else {
				have = copy(buf, buf[used:have])
			}
			if need > len(buf) {
				buf, codec.own = grown(buf, have, need), true
			}
		}
		if err != nil {
			return readFault(err, have)
		}
	}
}

// grown returns a buffer for a reply of need bytes that does not fit buf, of which have have come.
// The length is believed only as far as bytes have come.
func grown(buf []byte, have, need int) []byte {
	if len(buf) > readChunk && have < len(buf) {
		return buf
	}
	size := growChunk
	if len(buf) > readChunk {
		size = 2 * len(buf)
	}
	greater := bufpool.Get(min(need, size))
	greater = greater[:min(need, cap(greater))]
	copy(greater, buf[:have])
	if len(buf) > readChunk {
		bufpool.Put(buf)
	}
	return greater
}

// readFault names the end of the stream, after have bytes of a reply.
func readFault(err error, have int) error {
	switch {
	case errors.Is(err, io.EOF) && have > 0:
		return fmt.Errorf("the node closed the connection in the middle of a response: %w", io.ErrUnexpectedEOF)
	case errors.Is(err, io.EOF):
		return fmt.Errorf("the node closed the connection: %w", err)
	}
	return fmt.Errorf("reading: %w", err)
}

// deliver ends the calls of the replies. The payloads are copied unless own says that nobody else
// uses their memory; given reports that one of the calls has it now.
func (c *conn) deliver(batch []arrival, own bool) (given bool, err error) {
	if len(batch) == 0 {
		return false, nil
	}
	applied := newest(batch)
	raise(&c.shown, applied)
	if c.node != nil {
		c.node.noteAnswer(applied)
	}
	batch, err = c.lookUp(batch)
	now := int64(0) // when the replies came
	for i := 0; i < len(batch); i++ {
		switch call := batch[i].call; {
		case batch[i].parts != nil:
			batch[i].parts.add(batch[i].header, batch[i].payload)
		case call == nil:
		case call.noCaller && c.node != nil:
			c.node.notePong(&batch[i])
		case call.async != nil:
			if own {
				call.async.payloadOwner = c
			}
			if c.loop != nil {
				call.async.Loop = c.loop.Loop()
			}
			if now == 0 {
				now = call.async.client.now()
			}
			n, w := c.repliedAll(batch[i:], now)
			i, c.wakers = i+n-1, append(c.wakers, w)
			given, c.payloadKept = c.payloadKept, false
		default:
			call.finish(batch[i].header, batch[i].payload, own)
			given = own
		}
	}
	clear(batch)
	c.wakeAll()
	return given, err
}

// lookUp finds the calls of the replies, up to a reply that belongs to none.
func (c *conn) lookUp(batch []arrival) (_ []arrival, err error) {
	c.mu.Lock()
	defer c.unlockAndWake()
	for i := range batch {
		var more bool
		if batch[i].parts, more = c.table.takePart(&batch[i].header); more {
			continue
		}
		known := false
		if batch[i].call, known = c.table.take(batch[i].header.ID); !known {
			err = unasked(&batch[i])
			batch = batch[:i]
			break
		}
	}
	c.sendWaiting()
	return batch, err
}

// wakeAll wakes the receivers of asynchronous replies, once for all replies that came together.
func (c *conn) wakeAll() {
	for _, w := range c.wakers {
		if w != nil {
			w.Wake()
		}
	}
	clear(c.wakers)
	c.wakers = c.wakers[:0]
}

// newest returns the highest applied index of the replies.
func newest(batch []arrival) (applied uint64) {
	for i := range batch {
		applied = max(applied, batch[i].header.Applied)
	}
	return applied
}

// unasked returns the meaning of a reply that belongs to no request: the node's reason to close, or
// a fault of the node.
func unasked(a *arrival) error {
	if a.header.ID == 0 && a.header.Code != protocol.CodeOK {
		return fmt.Errorf("the node is closing the connection: %w", serverError(a.header.Code, a.payload))
	}
	return malformed(protocol.Errorf(protocol.CodeProtocol, "response to request %d, which is not in flight", a.header.ID))
}

// malformed returns the error of a node that does not speak the protocol.
func malformed(err error) error { return fmt.Errorf("malformed response: %w", err) }

// serverError returns the error that a reply of the code carries.
func serverError(code protocol.Code, payload []byte) error {
	e := &protocol.Error{}
	if err := e.Decode(payload); err != nil {
		return malformed(err)
	}
	e.Code = code
	return e
}

// errMaxReply returns the error of a reply of size bytes, which exceeds MaxReply.
func (c *conn) errMaxReply(size int) error {
	return protocol.Errorf(protocol.CodeTooLarge, "response of %d bytes exceeds Pool.MaxReply %d; request less "+
		"data, or raise it", size, c.maxReply)
}

// refuse ends the call of a reply of size bytes that is greater than MaxReply, of which head has
// come. A reply that belongs to no call breaks the connection.
func (c *conn) refuse(size int, head []byte) error {
	limit := c.errMaxReply(size)
	id, err := protocol.ReplyID(head)
	if err != nil {
		return malformed(errors.Join(err, limit))
	}
	c.mu.Lock()
	call, known := c.table.take(id)
	c.sendWaiting()
	c.unlockAndWake()
	if call != nil {
		call.fail(StageRead, limit, false)
	}
	if !known {
		return malformed(limit)
	}
	return nil
}
