package netloop

// Protocol makes the codecs of a server's event loops and follows the life of its connections.
type Protocol interface {
	// NewCodec returns what serves the connections of one event loop.
	NewCodec(lo *Loop) Codec
	// Opened returns what the protocol keeps of a new connection, for Conn.State. It is called on
	// the connection's loop.
	Opened(c *Conn) any
	// Closed is called on the loop, once for each connection that was opened, when the connection
	// leaves the loop.
	Closed(c *Conn)
}

// Codec serves the connections of one event loop. Only that loop calls it, and it must never block.
// It must not keep input after Serve or Fault returns. After a panic of Next, Serve or Fault the
// engine closes the connection concerned and calls Renew.
type Codec interface {
	// Next finds the frame at the head of in, which is not empty. It returns the frame, which is a
	// prefix of in; or nil and the number of bytes that the frame needs at least, which is greater
	// than len(in); or an error, which Fault then answers.
	Next(c *Conn, in []byte) (frame []byte, need int, err error)
	// Serve answers the frame that Next has just returned: it appends the reply to out.
	Serve(c *Conn, out, frame []byte) ([]byte, Verdict)
	// Fault answers, in place of Serve, an error of Next about in, or with nil in a LimitError of
	// the connection's limits, ErrDraining of a new connection, ErrHelloTimeout and
	// ErrFrameTimeout. Its verdict is Close or HandOff.
	Fault(c *Conn, out, in []byte, err error) ([]byte, Verdict)
	// Single reports whether in looks like exactly one frame, so that it can wait for a batch. It
	// may be a guess only where the protocol has a fallback.
	Single(c *Conn, in []byte) bool
	// Writes is called before n bytes of replies are written.
	Writes(n int)
	// Flush is called after the frames of a wake-up or batch were served and their replies written.
	Flush()
	// Renew resets the state after a panic.
	Renew()
}

// Verdict says how a connection continues after Serve or Fault.
type Verdict uint8

// Verdicts.
const (
	Answered Verdict = iota // the reply, if any, is appended; the next frame can be served
	Taken                   // the reply follows later, under a Token
	Close                   // the connection closes after its replies are written; further input is discarded
	HandOff                 // the fallback continues the connection, beginning with this frame

	// Of the engine itself.
	drop   // it closes at once, because its peer does not read
	abort  // it closes at once, after a panic
	ignore // it is closed or closing: nothing is written
)
