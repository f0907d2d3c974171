package wire

import (
	"github.com/kamaitachi/kamaitachi/internal/net/sniff"
	"github.com/kamaitachi/kamaitachi/protocol"
)

// answerHello answers the first frame of a connection, which must be HELLO, and refuses a second
// HELLO. Any error here closes the connection.
func (l *Loop) answerHello(c *Conn, out []byte, h *protocol.RequestHeader, payload []byte) (_ []byte, hangup bool) {
	on := l.listener
	l.asked(h.Op)
	err, later := l.greet(c, h, payload), false
	if err == nil {
		on.negotiate(c, l.hello.Features)
		later, err = l.identify(c, h, payload)
	}
	if err != nil {
		return on.AppendError(out, &l.counters, h.ID, err), true
	}
	if later {
		return out, false
	}
	c.Greet()
	return on.welcome(c, out, &l.counters, &l.welcome, h.ID), false
}

// welcome appends the answer to an accepted HELLO, which it builds in w.
func (l *Listener) welcome(c *Conn, out []byte, cs *Counters, w *protocol.Welcome, id uint64) []byte {
	*w = protocol.Welcome{
		MaxRequest: uint32(l.limits.MaxRequest), MaxReply: uint32(l.limits.MaxReply), MaxInFlight: uint32(l.limits.MaxInFlight),
	}
	applied := l.service.Welcome(w)
	w.Version, w.Features = protocol.Version, FeaturesOf(c).Names()
	m, err := protocol.OpHello.Downgrade(w, FeaturesOf(c))
	if err != nil {
		return l.AppendError(out, cs, id, err)
	}
	out, _ = l.AppendReply(out, cs, id, applied, m)
	return out
}

// foreign returns the answer to a client of another protocol, in that protocol, or nil if the first
// bytes are of no known one.
func (l *Loop) foreign(c *Conn, input []byte) []byte {
	if c.Greeted() {
		return nil
	}
	kind := sniff.Of(input)
	if kind == sniff.None || kind == sniff.Native {
		return nil
	}
	text := l.listener.o.Ports.AtNative(kind)
	l.listener.lines.Warn("foreign "+kind.String(), "a client connected to the wrong port", "text", text, "client", c.Remote().String())
	return sniff.Answer(kind, text)
}

// greet returns an error if the connection cannot begin with this request.
func (l *Loop) greet(c *Conn, h *protocol.RequestHeader, payload []byte) error {
	hello, on := &l.hello, l.listener
	if h.Op != protocol.OpHello {
		return protocol.Errorf(protocol.CodeProtocol, "%s before HELLO; a connection begins with HELLO", h.Op)
	}
	if c.Greeted() || c.Identity() != nil {
		return protocol.Errorf(protocol.CodeProtocol, "a second HELLO; only one is allowed")
	}
	if on.Draining() {
		return ErrDraining
	}
	if err := hello.Decode(payload); err != nil {
		return err
	}
	if hello.MinVersion > protocol.Version || hello.MaxVersion < protocol.Version {
		return protocol.Errorf(protocol.CodeUnsupported, "protocol versions %d to %d are not supported by this %s; "+
			"it supports %d", hello.MinVersion, hello.MaxVersion, on.o.Who, protocol.Version)
	}
	clusterID, err := on.service.ClusterID()
	if err != nil {
		return err
	}
	if hello.ClusterID != "" && hello.ClusterID != clusterID {
		e := protocol.Errorf(protocol.CodeWrongCluster, "this %s belongs to cluster %s, not %.64q", on.o.Who, clusterID, hello.ClusterID)
		e.Detail = clusterID
		return e
	}
	return nil
}
