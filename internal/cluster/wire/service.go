package wire

import "github.com/kamaitachi/kamaitachi/protocol"

// Service answers the requests of a listener: a node, or a gateway. Methods with a Conn or a Loop
// are called on its event loop and must not block.
type Service interface {
	// Start starts the workers of the service. Stop is called when no loop runs and the contexts of
	// all connections have ended; it must return only when nothing uses the listener.
	Start()
	Stop()

	// ClusterID returns the id of the cluster, or an error if no connection can be accepted now.
	ClusterID() (string, error)
	// Welcome fills in the identity of the service, and returns its applied index. The listener
	// sets limits, version and features.
	Welcome(w *protocol.Welcome) (applied uint64)
	// Applied returns the applied index for error replies.
	Applied() uint64

	// NewLoop returns the state that the connections of an event loop share, for Loop.State. It is
	// called again after a panic.
	NewLoop() any
	// Opened and Closed are called once for each connection. Opened returns its state, for
	// Conn.State.
	Opened(c *Conn) any
	Closed(c *Conn)

	// Speaks reports whether the service supports the operation.
	Speaks(op protocol.Op) bool
	// Answer answers one request: it appends the reply to out, or copies what it needs and delivers
	// the reply later. h, payload and body, which has both, are valid until it returns. hangup
	// makes the connection close after the reply.
	Answer(c *Conn, out []byte, h *protocol.RequestHeader, payload, body []byte) (_ []byte, hangup bool)
	// Flush is called after all frames of a wake-up or batch were answered.
	Flush(lo *Loop)
}
