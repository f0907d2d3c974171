package wire

import (
	"bytes"
	"errors"

	"github.com/kamaitachi/kamaitachi/internal/net/netloop"
	"github.com/kamaitachi/kamaitachi/internal/telemetry/reqtrace"
	"github.com/kamaitachi/kamaitachi/protocol"
)

// Loop is the codec of one event loop's connections, with the state that they share. Only that loop
// uses it, except for the counters.
type Loop struct {
	*netloop.Loop
	listener *Listener
	// Budget is the cost that the current connection may still cause in this wake-up, in points of
	// the service. It starts at Options.LoopBudget.
	Budget int

	conn     *Conn // the connection of Budget
	tally    tally
	counters Counters
	state    any // of the service
	header   protocol.RequestHeader
	hello    protocol.Hello
	looked   [protocol.MaxOp + 1]protocol.Message // into which permit decodes each operation, made when first needed
	welcome  protocol.Welcome

	mark *reqtrace.Mark // of the current request; nil = it has none
	left bool           // the current request is answered later, or skipped

	bundled bool // the current request is part of a bundle
}

var _ netloop.Codec = (*Loop)(nil)

// LoopOf returns the state that the connections of c's event loop share.
func LoopOf(c *Conn) *Loop { return c.Loop().Codec().(*Loop) }

// State returns what Service.NewLoop returned.
func (l *Loop) State() any { return l.state }

// Counters returns the counters of the loop.
func (l *Loop) Counters() *Counters { return &l.counters }

// frameSize returns the size of the frame at the head of in, including its prefix, which must be
// complete.
func (l *Loop) frameSize(c *Conn, in []byte) (whole int, err error) {
	limit := l.listener.limits.MaxRequest
	if !c.Greeted() {
		limit = protocol.MaxHelloFrame
	}
	size, err := protocol.FrameSize(in[:protocol.FramePrefix], limit)
	return protocol.FramePrefix + size, err
}

// Next implements netloop.Codec.
func (l *Loop) Next(c *Conn, in []byte) (frame []byte, need int, err error) {
	if len(in) < protocol.FramePrefix {
		return nil, protocol.FramePrefix, nil
	}
	whole, err := l.frameSize(c, in)
	if err != nil {
		return nil, 0, err
	}
	if len(in) < whole {
		return nil, whole, nil
	}
	return in[:whole], 0, nil
}

// Single implements netloop.Codec.
func (l *Loop) Single(c *Conn, in []byte) bool {
	if len(in) < protocol.FramePrefix || !c.Greeted() {
		return false
	}
	whole, err := l.frameSize(c, in)
	return err == nil && whole == len(in)
}

// Serve implements netloop.Codec.
func (l *Loop) Serve(c *Conn, out, frame []byte) ([]byte, netloop.Verdict) {
	l.tally.bytesIn += uint64(len(frame))
	if c != l.conn {
		l.conn, l.Budget = c, l.listener.o.LoopBudget
	}
	out, hangup := l.frame(c, out, frame[protocol.FramePrefix:])
	if hangup {
		return out, netloop.Close
	}
	return out, netloop.Answered
}

// frame answers one frame, or lets the service answer it later.
func (l *Loop) frame(c *Conn, out, body []byte) (_ []byte, hangup bool) {
	h := &l.header // passing it to an interface would move it to the heap
	payload, err := h.Read(body)
	switch {
	case err != nil:
		e := ErrorOf(err)
		hangup = e.Code == protocol.CodeProtocol || !c.Greeted()
		return l.listener.AppendError(out, &l.counters, h.ID, e), hangup
	case h.ID == 0:
		return l.listener.AppendError(out, &l.counters, 0, protocol.Errorf(protocol.CodeProtocol,
			"request: id 0 is reserved for the connection; number requests from 1")), true
	case h.Op == protocol.OpHello || !c.Greeted():
		return l.answerHello(c, out, h, payload)
	case h.Flags&protocol.FlagBundle != 0:
		return l.answerBundle(c, out, h, payload)
	}
	return l.dispatch(c, out, h, payload, body)
}

// errJSON refuses a query in JSON, in which nobody looks for what the client may ask.
var errJSON = protocol.Errorf(protocol.CodeUnsupported, "flag JSON: send the query as a message")

// dispatch passes a request to the service, unless it must be refused.
func (l *Loop) dispatch(c *Conn, out []byte, h *protocol.RequestHeader, payload, body []byte) (_ []byte, hangup bool) {
	on := l.listener
	if !on.service.Speaks(h.Op) {
		return on.AppendError(out, &l.counters, h.ID, protocol.Errorf(protocol.CodeUnsupported,
			"%s is not supported by this %s", h.Op, on.o.Who)), false
	}
	l.asked(h.Op)
	if h.Flags&protocol.FlagJSON != 0 && !(on.o.JSON && (on.guard == nil || c.May(uint8(h.Op)))) {
		return on.AppendError(out, &l.counters, h.ID, errJSON), false
	}
	if on.guard != nil && !c.May(uint8(h.Op)) {
		changed, err := l.permit(c, h, payload)
		if err != nil {
			return on.AppendError(out, &l.counters, h.ID, err), endsConnection(err)
		}
		if changed != nil {
			header := len(body) - len(payload)
			body = changed.AppendTo(bytes.Clone(body[:header]))
			payload = body[header:]
		}
	}
	if err := l.refusal(c); err != nil {
		return on.AppendError(out, &l.counters, h.ID, err), false
	}
	return l.observed(c, out, h, payload, body)
}

// endsConnection reports whether a connection closes after a request is refused with err.
func endsConnection(err error) bool {
	code := ErrorOf(err).Code
	return code == protocol.CodeUnauthenticated || code == protocol.CodeProtocol
}

// refusal returns why no request of a connection is answered now, or nil.
func (l *Loop) refusal(c *Conn) error {
	if l.listener.Draining() {
		return ErrDraining
	}
	if err := c.Congested(); err != nil {
		return overloaded(err)
	}
	return nil
}

// Fault implements netloop.Codec: it tells the peer why the connection closes.
func (l *Loop) Fault(c *Conn, out, in []byte, err error) ([]byte, netloop.Verdict) {
	if answer := l.foreign(c, in); answer != nil {
		return append(out, answer...), netloop.Close
	}
	var limit *netloop.LimitError
	switch limits := &l.listener.limits; {
	case errors.Is(err, netloop.ErrPlain):
		l.listener.lines.Warn("plain", "a client connected without TLS to a TLS port", "client", c.Remote().String())
		err = protocol.Errorf(protocol.CodeProtocol, "this port requires TLS; connect to kamas://host:port")
	case errors.Is(err, netloop.ErrDraining):
		err = ErrDraining
	case errors.Is(err, netloop.ErrHelloTimeout):
		err = protocol.Errorf(protocol.CodeProtocol, "no HELLO received within %s", limits.HelloTimeout)
	case errors.Is(err, netloop.ErrFrameTimeout):
		err = protocol.Errorf(protocol.CodeProtocol, "the rest of a frame did not arrive within %s", limits.FrameTimeout)
	case errors.As(err, &limit):
		err = overloaded(limit)
	}
	return l.listener.AppendError(out, &l.counters, 0, err), netloop.Close
}

// Writes implements netloop.Codec. Requests are counted before their replies are written.
func (l *Loop) Writes(n int) { l.publish(n) }

// Flush implements netloop.Codec.
func (l *Loop) Flush() {
	l.conn = nil
	l.listener.service.Flush(l)
}

// Renew implements netloop.Codec. It flushes the service before it replaces the state.
func (l *Loop) Renew() {
	l.bundled = false
	defer func() {
		l.conn, l.state = nil, l.listener.service.NewLoop()
	}()
	l.publish(0)
	l.listener.service.Flush(l)
}
