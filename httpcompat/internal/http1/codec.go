package http1

import (
	"bufio"
	"bytes"
	"errors"
	"fmt"

	"github.com/valyala/fasthttp"

	"github.com/kamaitachi/kamaitachi/internal/net/netloop"
	"github.com/kamaitachi/kamaitachi/internal/net/sniff"
)

// codec reads the plain requests of the connections of one event loop and passes them to its
// service.
type codec struct {
	v       *Server
	on      any // the event loop
	service Loop
	parse   *bufio.Reader // reads text; its buffer holds the longest head
	text    bytes.Reader
	next    *Request // the request that Next has read, or a free one; nil = none. See known
}

// errNotPlain is the error of a request that is not answered on a loop.
var errNotPlain = errors.New("the request is not simple enough for an event loop")

// headEnd ends the head of a request.
var headEnd = []byte("\r\n\r\n")

// Next implements netloop.Codec. The request is read into k.next; its body stays part of in.
func (c *codec) Next(conn *netloop.Conn, in []byte) (frame []byte, need int, err error) {
	size := c.again(in)
	if size == 0 {
		if size, need, err = c.parsed(conn, in); size == 0 {
			return nil, need, err
		}
	}
	if size <= len(in) {
		if c.v.streamed == nil || !c.v.streamed(&c.next.Request) {
			return in[:size], 0, nil
		}
		err = errNotPlain // the answer is sent piece by piece, which fasthttp does
	}
	c.next.reset()
	return nil, size, err
}

// known returns the request that is read next. It may have the head of an earlier one.
func (c *codec) known() *Request {
	if c.next == nil {
		c.next = c.v.requests.Get().(*Request)
	}
	return c.next
}

// again reads a request that has the head of an earlier one. It returns the size of the whole
// request, of which a part may not have arrived; 0 = the head must be parsed.
func (c *codec) again(in []byte) (size int) {
	r := &c.known().Request
	head, body := c.next.head.repeats(in, max(r.Header.ContentLength(), 0))
	if size = head + body; head == 0 || size > MaxRequest {
		return 0
	}
	if size <= len(in) {
		if r.Header.ContentLength() != body && len(c.next.head.after) > 0 {
			r.Header.SetContentLength(body)
		}
		r.SetBodyRaw(in[head:size])
	}
	return size
}

// parsed reads a request with any head. It returns the size of the whole request, or else 0 and
// what Next returns.
func (c *codec) parsed(conn *netloop.Conn, in []byte) (size, need int, err error) {
	blank := 0 // length of the empty lines before the request
	for blank < len(in) && (in[blank] == '\r' || in[blank] == '\n') {
		blank++
	}
	end := bytes.Index(in[blank:max(blank, min(len(in), c.v.maxHeader))], headEnd)
	switch {
	case end < 0 && (len(in) >= c.v.maxHeader || !conn.Greeted() && sniff.NotHTTP(in) != sniff.None):
		return 0, 0, errNotPlain
	case end < 0:
		return 0, len(in) + 1, nil
	}
	c.known().reset()
	if size, err = c.read(c.next, in); err != nil {
		c.next.reset()
		return 0, 0, err
	}
	c.next.head.learn(in[:size-max(c.next.Request.Header.ContentLength(), 0)])
	return size, 0, nil
}

// read reads the head of a request, and the part of its body that has arrived. It returns the size
// of the whole request in bytes.
func (c *codec) read(r *Request, in []byte) (size int, err error) {
	c.text.Reset(in)
	c.parse.Reset(&c.text)
	h := &r.Request.Header
	if err := h.Read(c.parse); err != nil {
		return 0, errNotPlain // fasthttp says why
	}
	head := len(in) - c.text.Len() - c.parse.Buffered()
	size = head + max(h.ContentLength(), 0)
	switch {
	case h.ContentLength() == -1, !h.IsHTTP11(), len(h.Peek(fasthttp.HeaderExpect)) > 0, h.ConnectionUpgrade(),
		!plainTarget(h.RequestURI(), h.Host()), size > MaxRequest, !bytes.HasSuffix(firstLine(in[:head]), []byte{'\r'}) || CheckHead(h.RawHeaders()) != nil:
		return 0, errNotPlain
	}
	if size <= len(in) {
		r.Request.SetBodyRaw(in[head:size])
	}
	return size, nil
}

// firstLine returns the request line of a head, without its LF. It skips empty lines.
func firstLine(head []byte) []byte {
	line, _, _ := bytes.Cut(bytes.TrimLeft(head, "\r\n"), []byte{'\n'})
	return line
}

// plainTarget reports whether the target of a request is a path, and its host a name or address
// with or without a port. Others may be invalid, which fasthttp checks.
func plainTarget(target, host []byte) bool {
	if len(target) == 0 || target[0] != '/' || len(host) == 0 {
		return false
	}
	name, port, found := bytes.Cut(host, []byte{':'})
	for _, b := range name {
		if letter := b | 0x20; (letter < 'a' || letter > 'z') && (b < '0' || b > '9') && b != '.' && b != '-' {
			return false
		}
	}
	for _, b := range port {
		if b < '0' || b > '9' {
			return false
		}
	}
	return !found || len(port) > 0
}

// Serve implements netloop.Codec: it answers the request that Next has read.
func (c *codec) Serve(conn *netloop.Conn, out, frame []byte) ([]byte, netloop.Verdict) {
	r := c.next
	conn.Greet()
	r.SetRemoteAddr(conn.Remote())
	r.c = conn
	if !c.service.Serve(r) {
		c.next = nil
		return out, netloop.Taken
	}
	out, over := r.appendAnswer(out)
	r.answered()
	if over {
		return out, netloop.Close
	}
	return out, netloop.Answered
}

// Fault implements netloop.Codec. It answers clients of other protocols in theirs, and connections
// above the limit in HTTP. fasthttp answers all other faults.
func (c *codec) Fault(conn *netloop.Conn, out, in []byte, err error) ([]byte, netloop.Verdict) {
	if kind := sniff.NotHTTP(in); len(in) > 0 && kind != sniff.None && !conn.Greeted() {
		text := c.v.ports.AtHTTP(kind)
		c.v.lines.Warn("foreign "+kind.String(), "a client connected to the wrong port", "text", text, "client", conn.Remote().String())
		return append(out, sniff.AnswerAtHTTP(kind, text)...), netloop.Close
	}
	var limit *netloop.LimitError
	switch {
	case errors.Is(err, netloop.ErrPlain):
		c.v.lines.Warn("plain", "a client connected without TLS to a TLS port", "client", conn.Remote().String())
		return append(out, sniff.Refusal(sniff.NeedsTLS)...), netloop.Close
	case errors.Is(err, netloop.ErrDraining):
		return appendRefusal(out, fasthttp.StatusServiceUnavailable, "the server is shutting down; try another one"), netloop.Close
	case !errors.As(err, &limit):
		return out, netloop.HandOff
	case limit.Limit == netloop.LimitInputBytes:
		return appendRefusal(out, fasthttp.StatusServiceUnavailable, limit.Error()+"; try again later"), netloop.Close
	case limit.Limit == netloop.LimitConnsPerPeer:
		return appendRefusal(out, fasthttp.StatusTooManyRequests, "too many connections are open from your address"), netloop.Close
	}
	return appendRefusal(out, fasthttp.StatusServiceUnavailable, "too many connections are open; try again later"), netloop.Close
}

// appendRefusal appends an answer after which the connection closes.
func appendRefusal(out []byte, code int, message string) []byte {
	return fmt.Appendf(out, "HTTP/1.1 %d %s\r\nConnection: close\r\nContent-Type: text/plain; charset=utf-8\r\nContent-Length: %d\r\n\r\n%s",
		code, fasthttp.StatusMessage(code), len(message), message)
}

var lengthField = []byte("\r\nContent-Length: ")

// Single implements netloop.Codec. It guesses from the common spelling of Content-Length; a wrong
// guess does no harm.
func (c *codec) Single(_ *netloop.Conn, in []byte) bool {
	r := c.known()
	if head, body := r.head.repeats(in, max(r.Request.Header.ContentLength(), 0)); head > 0 {
		return head+body == len(in)
	}
	head := bytes.Index(in, headEnd)
	if head < 0 {
		return false
	}
	body := 0
	if at := bytes.Index(in[:head], lengthField); at >= 0 {
		for _, b := range in[at+len(lengthField) : head] {
			if b < '0' || b > '9' || body > MaxRequest {
				break
			}
			body = body*10 + int(b-'0')
		}
	}
	return head+len(headEnd)+body == len(in)
}

// Writes implements netloop.Codec.
func (c *codec) Writes(int) {}

// Flush implements netloop.Codec.
func (c *codec) Flush() { c.service.Flush() }

// Renew implements netloop.Codec. It flushes the service.
func (c *codec) Renew() {
	defer func() { c.service = c.v.newLoop(c.on) }()
	c.next = nil
	c.service.Flush()
}
