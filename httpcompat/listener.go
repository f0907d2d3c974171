package httpcompat

import (
	"io"
	"net"
	"sync"
	"time"

	"github.com/valyala/fasthttp"

	"github.com/kamaitachi/kamaitachi/internal/net/bufpool"
	"github.com/kamaitachi/kamaitachi/internal/net/netloop"
	"github.com/kamaitachi/kamaitachi/internal/net/sniff"
	"github.com/kamaitachi/kamaitachi/internal/security/tlsconn"
)

// listener tracks its open connections, so that a shutdown can close them. A connection whose
// request was refused before it was read lingers when it is closed.
type listener struct {
	net.Listener
	ports *sniff.Ports // told to clients of other protocols
	mu    sync.Mutex
	open  map[*conn]struct{}
}

func newListener(l net.Listener, o *Options) *listener {
	return &listener{Listener: l, ports: o.Ports, open: map[*conn]struct{}{}}
}

// Accept waits for the next connection.
func (l *listener) Accept() (net.Conn, error) {
	c, err := l.Listener.Accept()
	if err != nil {
		return nil, err
	}
	wrapped := &conn{Conn: c, listener: l}
	wrapped.local = localAddr{netloop.LocalOf(c), wrapped}
	l.mu.Lock()
	defer l.mu.Unlock()
	l.open[wrapped] = struct{}{}
	return wrapped, nil
}

// linger lets the connection of a request linger when it is closed.
func (l *listener) linger(r *fasthttp.RequestCtx) {
	if c := connOf(r); c != nil {
		l.mu.Lock()
		defer l.mu.Unlock()
		c.lingers = true
	}
}

// closeAll closes every connection at once.
func (l *listener) closeAll() {
	l.mu.Lock()
	defer l.mu.Unlock()
	for c := range l.open {
		c.Conn.Close()
	}
}

// forget removes a connection from the list and reports whether it must linger. A second call does
// nothing.
func (l *listener) forget(c *conn) (lingers bool) {
	l.mu.Lock()
	defer l.mu.Unlock()
	delete(l.open, c)
	lingers, c.lingers = c.lingers, false
	return lingers
}

// conn is an accepted connection.
type conn struct {
	net.Conn
	listener  *listener
	local     localAddr
	lingers   bool      // guarded by listener.mu
	unflushed bool      // see Write
	looked    bool      // its first bytes were checked
	answer    []byte    // a long answer that is being written, whose memory is used again
	piece     int       // bytes of a stream that are in memory until the client has taken them
	stream    io.Closer // of a response in HTTP/1.0
	early     []byte    // input that arrived during an endless stream, for the next Read
}

// RemoteAddr returns the client's address; it is never nil.
func (c *conn) RemoteAddr() net.Addr { return netloop.RemoteOf(c.Conn) }

// localAddr is the local address of a connection. It leads back to the connection: fasthttp wraps
// connections and hides the wrapped one, but passes the address on.
type localAddr struct {
	net.Addr
	conn *conn
}

// connOf returns the connection of a request, or nil if it did not come from a listener of this
// package.
func connOf(c *fasthttp.RequestCtx) *conn {
	if a, ok := c.LocalAddr().(*localAddr); ok {
		return a.conn
	}
	return nil
}

// LocalAddr returns the address of this end, a *localAddr.
func (c *conn) LocalAddr() net.Addr { return &c.local }

// SetReadDeadline sets the deadline. fasthttp calls it when it waits for a request, after it has
// written the answer to the last one.
func (c *conn) SetReadDeadline(t time.Time) error {
	bufpool.Put(c.answer)
	c.answer = nil
	return c.Conn.SetReadDeadline(t)
}

// Read reads, and refuses a client that does not speak HTTP.
func (c *conn) Read(b []byte) (int, error) {
	n, err := c.readInput(b)
	if _, plain := tlsconn.Plain(err); plain != nil { // only while the program starts: an event loop sees it later
		_, _ = plain.Write(sniff.Refusal(sniff.NeedsTLS)) // the connection is closed in any case
		return 0, io.EOF
	}
	if !c.looked && n > 0 {
		c.looked = true
		if kind := sniff.NotHTTP(b[:n]); kind != sniff.None {
			_, _ = c.Conn.Write(sniff.AnswerAtHTTP(kind, c.listener.ports.AtHTTP(kind))) // the connection is closed in any case
			return 0, io.EOF
		}
	}
	return n, err
}

// Bounds of a lingering connection.
const (
	lingerTime  = time.Second
	lingerBytes = 8 << 20
)

// hold counts the bytes of an answer until the client has received it.
func (c *conn) hold(bytes int) {
	if h, ok := c.Conn.(interface{ Hold(bytes int) }); ok {
		h.Hold(bytes)
	}
}

// holdPiece counts the piece of a stream that is being written, in place of the one before. Without
// it clients that read slowly could fill the memory with pieces.
func (c *conn) holdPiece(bytes int) {
	if c != nil && bytes != c.piece {
		c.hold(bytes - c.piece)
		c.piece = bytes
	}
}

// Close closes the connection. A lingering one first closes its sending side and discards further
// input: closing with unread bytes would reset the connection, and a client that has not read the
// answer yet would lose it.
func (c *conn) Close() error {
	if c.stream != nil {
		defer c.stream.Close()
	}
	if w, ok := c.Conn.(interface{ CloseWrite() error }); c.listener.forget(c) && ok && w.CloseWrite() == nil {
		if c.Conn.SetReadDeadline(time.Now().Add(lingerTime)) == nil {
			_, _ = io.CopyN(io.Discard, c.Conn, lingerBytes) // its error is that of a connection that is over
		}
	}
	return c.Conn.Close()
}
