package httpcompat

import (
	"context"
	"time"

	"github.com/kamaitachi/kamaitachi/internal/base/pause"
)

// probePauses precede the writes to a client whose input has ended. A client that has closed its
// socket answers the first write with a reset, and the first write after that round trip fails. A
// client that has only stopped sending takes them all, and keeps its stream.
var probePauses = [...]time.Duration{0, 10 * time.Millisecond, 100 * time.Millisecond, time.Second}

// probeAfterHangUp reads the connection in the background until stop returns, and calls probe a few
// times when the input ends. Without it, the watches of a client that has gone would be evaluated
// until they had two events. Nothing else may read the connection meanwhile, and it may be nil.
func (c *conn) probeAfterHangUp(probe func()) (stop func()) {
	// The deadline of the request no longer applies. If it cannot be cleared, writes fail too.
	if c == nil || c.Conn.SetReadDeadline(time.Time{}) != nil {
		return func() {}
	}
	ctx, cancel := context.WithCancel(context.Background())
	done := make(chan struct{})
	go func() {
		defer close(done)
		if !c.awaitEndOfInput() {
			return
		}
		for _, d := range probePauses {
			if pause.For(ctx, d) != nil {
				return
			}
			probe()
		}
	}()
	return func() {
		cancel()
		_ = c.Conn.SetReadDeadline(time.Now()) // it fails only on a closed connection, whose read has ended
		<-done
		_ = c.Conn.SetReadDeadline(time.Time{})
	}
}

// maxEarlyInput bounds the bytes of pipelined requests that are kept during a stream.
const maxEarlyInput = 4 << 10

// awaitEndOfInput reads until that fails. It reports false if the client has sent too much to keep.
// The end of such a connection is noticed only by the writes of its events.
func (c *conn) awaitEndOfInput() bool {
	buffer := make([]byte, 64)
	for len(c.early) < maxEarlyInput {
		n, err := c.Conn.Read(buffer)
		c.early = append(c.early, buffer[:n]...)
		if err != nil {
			return true
		}
	}
	return false
}

// readInput returns the input that awaitEndOfInput has kept, and then that of the connection.
func (c *conn) readInput(b []byte) (int, error) {
	if len(c.early) == 0 {
		return c.Conn.Read(b)
	}
	n := copy(b, c.early)
	c.early = c.early[n:]
	return n, nil
}
