package http1

import (
	"bufio"
	"sync"

	"github.com/valyala/fasthttp"

	"github.com/kamaitachi/kamaitachi/internal/base/throttle"
	"github.com/kamaitachi/kamaitachi/internal/net/netloop"
	"github.com/kamaitachi/kamaitachi/internal/net/sniff"
)

// Options configure a Server.
type Options struct {
	// Net configures the event loops. NewServer sets its Ordered, Fallback, MaxBehind and Batch.
	Net netloop.Options
	// MaxHeader is the maximum length of a request head, in bytes.
	MaxHeader int
	// Ports are named to clients that speak another protocol. May be nil.
	Ports *sniff.Ports
	// Streamed reports whether the response to a complete request is a stream, which the fallback
	// must send. May be nil.
	Streamed func(*fasthttp.Request) bool
}

// Server serves plain requests on event loops, and hands all others to its Fallback listener.
type Server struct {
	*netloop.Server
	newLoop   func(on any) Loop
	streamed  func(*fasthttp.Request) bool
	maxHeader int
	ports     *sniff.Ports
	lines     *throttle.Log
	requests  sync.Pool // *Request
}

// Loop handles the requests of one event loop. Only that loop calls it. It must not panic.
type Loop interface {
	// Serve fills in the response and returns true. Or it calls Reserve, returns false, and calls
	// Reply or Deliver later. The body is valid until Serve returns, unless CopyBody was called.
	Serve(r *Request) (answered bool)
	// Flush is called after the requests of a wake-up.
	Flush()
}

// Waker wakes an event loop that has responses to write.
type Waker interface{ Wake() }

const (
	// MaxRequest is the maximum length of a plain request, head and body, in bytes.
	MaxRequest = 64 << 10
	// maxKept bounds the memory of a buffer that is kept for reuse, in bytes.
	maxKept = 1 << 20
	// headRoom is the space that a new output buffer has besides the body, in bytes.
	headRoom = 16 << 10
)

// httpBatch controls when requests of several connections are served together. Responses are long,
// so batches pay off sooner than with the native protocol. They are written at the end of a batch,
// because the first write wakes a client, which may take the processor.
var httpBatch = netloop.Batch{Items: 32, Bytes: 256 << 10, Request: 8 << 10, Few: 2, Pause: 1}

// NewServer returns a server that is not started. It calls newLoop for each event loop, which on
// identifies (netloop.Loop.On).
func NewServer(newLoop func(on any) Loop, o Options) *Server {
	s := &Server{newLoop: newLoop, streamed: o.Streamed, maxHeader: o.MaxHeader, ports: o.Ports, lines: throttle.New(o.Net.Logger)}
	s.requests.New = func() any {
		r := &Request{v: s}
		r.Init2(nil, nil, false)
		return r
	}
	o.Net.Ordered, o.Net.Fallback, o.Net.MaxBehind, o.Net.Batch = true, true, MaxRequest, httpBatch
	s.Server = netloop.New(s, o.Net)
	return s
}

// NewCodec implements netloop.Protocol.
func (s *Server) NewCodec(lo *netloop.Loop) netloop.Codec {
	k := &codec{v: s, on: lo.On(), service: s.newLoop(lo.On())}
	k.parse = bufio.NewReaderSize(&k.text, s.maxHeader)
	return k
}

// Opened implements netloop.Protocol.
func (s *Server) Opened(*netloop.Conn) any { return nil }

// Closed implements netloop.Protocol.
func (s *Server) Closed(*netloop.Conn) {}
