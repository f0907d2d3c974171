package httpcompat

import (
	"github.com/valyala/fasthttp"

	"github.com/kamaitachi/kamaitachi/httpcompat/internal/http1"
)

// peer is the client of a request.
type peer struct {
	http  *fasthttp.RequestCtx
	plain *http1.Request // nil = fasthttp serves the connection
}

// responsePrefix begins every response.
const responsePrefix = "HTTP/"

// Gone reports whether the client has disconnected. The response must not have begun.
func (p *peer) Gone() bool {
	if p.plain != nil {
		return p.plain.Probe(responsePrefix)
	}
	return connOf(p.http).probe(responsePrefix)
}

// Gone is peer.Gone once the response has begun.
func (c *conn) Gone() bool { return c.probe("") }

// hungUp reports whether the client has closed at least its sending side. Any goroutine may call
// it.
func (c *conn) hungUp() bool {
	if c == nil {
		return false
	}
	h, ok := c.Conn.(interface{ HungUp() bool })
	return ok && h.HungUp()
}

// probe is netloop's Probe. It sends nothing if fasthttp may still have the rest of the previous
// response in its buffer, which it does not flush between pipelined requests.
func (c *conn) probe(prefix string) (gone bool) {
	if c == nil {
		return false
	}
	if prefix != "" && c.unflushed {
		prefix = ""
	}
	p, ok := c.Conn.(interface{ Probe(prefix string) bool })
	return ok && p.Probe(prefix)
}

// Write notes whether more of the response may follow: after a full buffer, and within a stream.
func (c *conn) Write(b []byte) (int, error) {
	c.unflushed = len(b) == writeBuffer || c.piece > 0
	return c.Conn.Write(b)
}
