package clienttest_test

import (
	"bufio"
	"context"
	"io"
	"net"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"github.com/kamaitachi/kamaitachi/client"
	"github.com/kamaitachi/kamaitachi/internal/security/tlsconn"
	"github.com/kamaitachi/kamaitachi/protocol"
)

// fakeNode is a node without an engine: it speaks the real protocol over real connections, greets
// by itself, and leaves every other request to its handler.
type fakeNode struct {
	welcome protocol.Welcome // Version, cluster and limits; set before start
	// tooOld leaves out the required features, which are otherwise added to those of welcome.
	tooOld bool
	greet  func(p *peer, h *protocol.Hello) bool
	handle func(p *peer, q request) // on the connection's goroutine

	listener net.Listener
	wg       sync.WaitGroup
	mu       sync.Mutex
	peers    []*peer // those that live
	hellos   []protocol.Hello
	closed   bool
	greeted  atomic.Int32 // connections that were welcomed
}

// request is what a handler is asked. The payload is the handler's until it returns; one that
// answers later clones it.
type request struct {
	protocol.RequestHeader
	payload []byte
}

// later returns the request for an answer after the handler has returned.
func (r request) later() request {
	r.payload = slices.Clone(r.payload)
	return r
}

// peer is the node's side of one connection.
type peer struct {
	nc     net.Conn
	number int // from 1, in the order of greeting
	mu     sync.Mutex
	out    *bufio.Writer
	body   []byte // of the request that is handled
	frame  []byte // for handlers that reply without allocating; under mu
}

// startNode listens on a free port. The handler is echo where it is nil.
func startNode(handle func(*peer, request)) *fakeNode {
	n := &fakeNode{handle: handle}
	n.start("127.0.0.1:0")
	return n
}

func (f *fakeNode) start(address string) {
	if f.welcome.Version == 0 {
		f.welcome.Version = protocol.Version
	}
	if f.handle == nil {
		f.handle = func(p *peer, q request) { p.reply(q, 1, protocol.Empty{}) }
	}
	l, err := net.Listen("tcp", address)
	if err != nil {
		panic(err) // a test cannot go on, and examples have no testing.TB
	}
	l = tlsconn.Listen(l, secured.Server())
	f.mu.Lock()
	f.listener, f.closed = l, false
	f.mu.Unlock()
	f.wg.Go(func() {
		for {
			nc, err := l.Accept()
			if err != nil {
				return
			}
			f.wg.Go(func() { f.serve(nc) })
		}
	})
}

func (f *fakeNode) addr() string { return f.listener.Addr().String() }

// dialPipe is a Dial option whose connections have no buffer at all: what the node does not read
// stays with the client.
func (f *fakeNode) dialPipe(context.Context, string, string) (net.Conn, error) {
	f.mu.Lock()
	defer f.mu.Unlock()
	if f.closed { // stop may be waiting for the goroutines
		return nil, net.ErrClosed
	}
	ours, theirs := net.Pipe()
	f.wg.Go(func() { f.serve(theirs) })
	return ours, nil
}

// stop closes the listener and every connection, as the death of a process does, and waits for the
// goroutines.
func (f *fakeNode) stop() {
	f.mu.Lock()
	f.closed = true
	_ = f.listener.Close()
	for _, p := range f.peers {
		_ = p.nc.Close()
	}
	f.mu.Unlock()
	f.wg.Wait()
}

// serve reads requests until the connection ends.
func (f *fakeNode) serve(nc net.Conn) {
	p := &peer{nc: nc, out: bufio.NewWriterSize(nc, 64<<10)}
	defer nc.Close()
	f.mu.Lock()
	if f.closed {
		f.mu.Unlock()
		return
	}
	f.peers = append(f.peers, p)
	f.mu.Unlock()
	defer func() {
		f.mu.Lock()
		f.peers = slices.DeleteFunc(f.peers, func(o *peer) bool { return o == p })
		f.mu.Unlock()
	}()
	in := bufio.NewReaderSize(nc, 64<<10)
	for {
		q, err := p.readRequest(in)
		if err != nil {
			return
		}
		if q.Op == protocol.OpHello {
			if !f.hello(p, q) {
				return
			}
		} else {
			f.handle(p, q)
		}
		if in.Buffered() == 0 {
			p.flush()
		}
	}
}

func (f *fakeNode) hello(p *peer, q request) bool {
	var h protocol.Hello
	if err := h.Decode(q.payload); err != nil {
		panic(err)
	}
	f.mu.Lock()
	f.hellos = append(f.hellos, h)
	f.mu.Unlock()
	p.number = int(f.greeted.Add(1))
	if f.greet != nil && !f.greet(p, &h) {
		p.flush()
		return false
	}
	welcome := f.welcome
	if !f.tooOld {
		welcome.Features = append(protocol.RequiredFeatures().Names(), welcome.Features...)
	}
	p.reply(q, 0, &welcome)
	return true
}

// readRequest reads the next request. Its payload is in p.body.
func (p *peer) readRequest(in *bufio.Reader) (request, error) {
	prefix, err := in.Peek(protocol.FramePrefix)
	if err != nil {
		return request{}, err
	}
	size, err := protocol.FrameSize(prefix, protocol.DefaultMaxRequest)
	if err != nil {
		panic(err) // the client sent a frame that no node takes
	}
	p.body = slices.Grow(p.body[:0], protocol.FramePrefix+size)[:protocol.FramePrefix+size]
	if _, err := io.ReadFull(in, p.body); err != nil {
		return request{}, err
	}
	h, payload, err := protocol.DecodeRequest(p.body[protocol.FramePrefix:])
	if err != nil {
		panic(err)
	}
	return request{h, payload}, nil
}

// send writes bytes as they are; they leave when the requests that came have been handled, or at
// flush.
func (p *peer) send(frame []byte) {
	p.mu.Lock()
	defer p.mu.Unlock()
	_, _ = p.out.Write(frame) // a client that went away shows in the next read
}

func (p *peer) flush() {
	p.mu.Lock()
	defer p.mu.Unlock()
	_ = p.out.Flush()
}

func (p *peer) reply(q request, applied uint64, m protocol.Message) {
	p.send(replyFrame(q.ID, protocol.CodeOK, applied, m))
}

func (p *peer) refuse(q request, code protocol.Code, message string) {
	p.send(replyFrame(q.ID, code, 0, &protocol.Error{Message: message}))
}

func replyFrame(id uint64, code protocol.Code, applied uint64, m protocol.Message) []byte {
	h := protocol.ReplyHeader{ID: id, Code: code, Applied: applied}
	return protocol.FinishFrame(m.AppendTo(protocol.BeginReply(nil, &h)), 0)
}

// options returns those of a client of the node, with nothing that makes a test wait.
func (f *fakeNode) options() client.Options { return optionsOf(f.addr()) }

// optionsOf returns those of a client of nodes at these addresses.
func optionsOf(addrs ...string) client.Options {
	return client.Options{
		Addresses: addrs, TLS: client.TLS{CAFile: trusted},
		Pool:     client.Pool{Backoff: 1, MaxBackoff: time.Millisecond},
		Retry:    client.Retry{Backoff: 1, MaxBackoff: time.Millisecond},
		Timeouts: client.Timeouts{Close: -1},
	}
}

// conns returns how many connections the node has.
func (f *fakeNode) conns() int {
	f.mu.Lock()
	defer f.mu.Unlock()
	return len(f.peers)
}
