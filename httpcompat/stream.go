package httpcompat

import (
	"bytes"
	"context"
	"errors"
	"io"
	"net"
	"sync"
	"time"

	"github.com/valyala/fasthttp"
)

const (
	// pieceBytes is how much of a stream a client must take within Options.WriteTimeout.
	pieceBytes = 64 << 10
	// pieceTime is how long a shorter piece waits for more data.
	pieceTime = 100 * time.Millisecond
	// drainWrite is how long a drain waits for a client to take the rest of an endless stream.
	drainWrite = time.Second
	// untilClose is fasthttp's length of a body that ends with the connection.
	untilClose = -2
)

// source produces the body of a stream: an export, a panel, watches or a screen at many dates.
type source interface {
	// next returns a piece, which is valid until the next call, or io.EOF after the last piece. It
	// may pass earlier pieces to send, unless send is nil.
	next(send func([]byte) error) ([]byte, error)
	io.Closer
}

// stream sends the pieces of a source, each when the client has taken the previous one. It has all
// that depends on the connection: framing, deadlines, compression and memory accounting.
type stream struct {
	env        *environment
	conn       *conn // nil = another server has the connection, and sets its deadlines
	source     source
	piece      []byte // is sent before the source is called
	length     int    // of the body in HTTP/1.0
	endless    bool   // a drain does not wait for its end, and it is never compressed
	compressed bool
	// probe makes the source send a piece that clients ignore. Only an endless stream has it.
	probe func()

	deadline sync.Mutex // a write must not extend the deadline that a drain has set
	closed   sync.Once
}

var _ fasthttp.BodyWriterTo = (*stream)(nil)

// newStream returns the stream of a request. An endpoint computes the first piece itself, so that
// most errors have a status.
func newStream(r *request, first []byte, rest source) *stream {
	return &stream{env: r.env, conn: connOf(r.http), source: rest, piece: first, length: untilClose}
}

// streamed reports whether a request may get a stream, which event loops do not send.
func streamed(r *fasthttp.Request) bool {
	has := func(path string) bool { return bytes.Contains(r.Header.RequestURI(), []byte(path)) }
	if r.Header.IsGet() || r.Header.IsHead() {
		return has("v2/export")
	}
	return has("v2/watch") || has("v2/panel") || has("v2/screen"+datesSuffix)
}

// send gives the stream to the server. HTTP/1.0, which nginx uses by default, has no chunks, so
// there the body ends with the connection.
func (s *stream) send(to *fasthttp.RequestCtx) {
	if to.Request.Header.IsHTTP11() || to.IsHead() {
		to.Response.SetBodyStream(s, -1)
		return
	}
	to.Response.Header.SetContentLength(s.length)
	to.Response.Header.SetConnectionClose()
	head := to.Response.Header.AppendBytes(nil)
	if s.conn != nil {
		s.conn.stream = s // fasthttp does not call the handler if the connection fails first
	}
	to.HijackSetNoResponse(true)
	to.Hijack(func(c net.Conn) {
		defer func() {
			if p := recover(); p != nil {
				s.env.lines.Panic("http stream", p)
			}
		}()
		defer s.Close()
		s.conn.resetOnClose(true) // or the client would take a part for the whole, also if this process is killed
		err := c.SetWriteDeadline(time.Now().Add(s.env.options.WriteTimeout))
		if err == nil {
			_, err = c.Write(head)
		}
		if err == nil {
			_, err = s.WriteTo(c)
		}
		s.conn.resetOnClose(err != nil)
	})
}

// SupportsBodyWriteTo implements fasthttp.BodyWriterTo.
func (s *stream) SupportsBodyWriteTo() bool { return true }

// WriteTo writes the whole body. After an error the connection closes without the end of the body,
// so that no client takes a part for the whole.
func (s *stream) WriteTo(w io.Writer) (int64, error) {
	if s.endless {
		defer context.AfterFunc(s.env.streams, func() { _ = s.setDeadline() })() // the write fails too
		defer s.conn.probeAfterHangUp(s.probe)()
	}
	if s.compressed {
		return writeGzip(w, s.writePieces)
	}
	return s.writePieces(w)
}

func (s *stream) writePieces(w io.Writer) (total int64, err error) {
	var failed error // of a write; no other may follow it
	send := func(piece []byte) error {
		s.conn.holdPiece(len(piece))
		defer s.conn.holdPiece(0)
		for len(piece) > 0 && failed == nil {
			var n int
			if failed = s.setDeadline(); failed == nil {
				n, failed = w.Write(piece[:min(len(piece), pieceBytes)])
			}
			total, piece = total+int64(n), piece[n:]
		}
		return failed
	}
	for err == nil && send(s.piece) == nil {
		s.piece = nil // an idle stream holds no buffer
		s.piece, err = s.source.next(send)
	}
	if err == nil || err == io.EOF { // the error of a lost connection to a node may wrap io.EOF
		return total, failed
	}
	return total, err
}

// setDeadline bounds the next write, or the write in progress.
func (s *stream) setDeadline() error {
	if s.conn == nil {
		return nil
	}
	s.deadline.Lock()
	defer s.deadline.Unlock()
	limit := s.env.options.WriteTimeout
	if s.endless && s.env.streams.Err() != nil {
		limit = min(limit, drainWrite)
	}
	return s.conn.SetWriteDeadline(time.Now().Add(limit))
}

// Read is for servers that do not call WriteTo.
func (s *stream) Read(b []byte) (n int, err error) {
	if s.compressed {
		return 0, errors.New("a compressed stream needs a server that calls WriteTo")
	}
	for len(s.piece) == 0 {
		if s.piece, err = s.source.next(nil); err != nil {
			return 0, err
		}
	}
	n = copy(b, s.piece)
	s.piece = s.piece[n:]
	return n, nil
}

// Close closes the source. It may be called again.
func (s *stream) Close() (err error) {
	s.closed.Do(func() { err = s.source.Close() })
	return err
}

func (c *conn) resetOnClose(reset bool) {
	if c == nil {
		return
	}
	if r, ok := c.Conn.(interface{ ResetOnClose(bool) }); ok {
		r.ResetOnClose(reset)
	}
}
