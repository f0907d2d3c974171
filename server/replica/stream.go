package replica

import (
	"context"
	"errors"
	"fmt"
	"io"
	"log/slog"
	"net"
	"slices"
	"sync"
	"sync/atomic"
	"syscall"
	"time"

	"github.com/hashicorp/raft"

	"github.com/kamaitachi/kamaitachi/internal/base/throttle"
	"github.com/kamaitachi/kamaitachi/internal/net/sniff"
	"github.com/kamaitachi/kamaitachi/internal/net/sockets"
	"github.com/kamaitachi/kamaitachi/internal/security/certs"
	"github.com/kamaitachi/kamaitachi/internal/security/tlsconn"
	"github.com/kamaitachi/kamaitachi/internal/sys/oserr"
	"github.com/kamaitachi/kamaitachi/server/disk"
)

const (
	// greetTimeout bounds a greeting and its answer.
	greetTimeout = 5 * time.Second
	// defaultMaxPeers is the default of RaftOptions.MaxPeers. Another spareSlots connections are
	// accepted only to greet, or to tell the peer that there are too many.
	defaultMaxPeers = 1_024
	spareSlots      = MaxGreetings + 16
)

// stream is the replication port. It exchanges greetings, passes the library's connections to the
// library, and serves the others itself.
type stream struct {
	listener  *sockets.Listener
	slots     *sockets.Slots // of conns
	most      int            // connections that are served
	dialer    Dialer
	advertise string
	cluster   id
	node      id
	secret    []byte // that peers must know; none = it is not asked for
	tls       *certs.Store
	native    atomic.Pointer[string]
	serve     func(net.Conn, greeting)                         // handles a connection that is not the library's
	check     func(address string, member raft.ServerID) error // of a peer that the library dials
	refuses   func(caller id) bool                             // a peer that dials the library
	met       func(g greeting)                                 // called with the greeting of every peer
	describe  func(challenge string) []byte                    // nil = the peers are not fixed
	accepted  chan net.Conn                                    // for the library
	ended     chan struct{}                                    // closed by Close
	closeOnce sync.Once
	wg        sync.WaitGroup
	mu        sync.Mutex
	conns     map[net.Conn]struct{} // incoming connections that are open
	greeting  []net.Conn            // of conns, those that are not welcomed yet, the oldest first
	ports     *sniff.Ports          // named to clients of other protocols
	log       *slog.Logger
	lines     *throttle.Log
	closed    bool
}

var _ raft.StreamLayer = (*stream)(nil)

// start starts to accept connections.
func (s *stream) start() { s.wg.Go(s.acceptAll) }

func (s *stream) acceptAll() {
	for {
		nc, err := s.listener.Accept()
		if err != nil {
			return // it was closed
		}
		if !s.add(nc) {
			_ = nc.Close()
			return
		}
		s.wg.Go(func() { s.receive(&peerConn{Conn: nc, s: s}) })
	}
}

// add records a connection that is to greet, unless the stream is closed. If too many are greeting
// it closes the oldest.
func (s *stream) add(nc net.Conn) (ok bool) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.closed {
		return false
	}
	s.conns[nc] = struct{}{}
	if s.greeting = append(s.greeting, nc); len(s.greeting) > MaxGreetings {
		_ = s.greeting[0].Close() // who serves it takes it off the lists
		s.greeting = slices.Delete(s.greeting, 0, 1)
	}
	return true
}

// full reports whether so many connections are welcomed that one more is refused.
func (s *stream) full() bool {
	s.mu.Lock()
	defer s.mu.Unlock()
	return len(s.conns)-len(s.greeting) >= s.most
}

// greeted takes a connection off those that greet; s.mu is held.
func (s *stream) greeted(nc net.Conn) {
	if i := slices.Index(s.greeting, nc); i >= 0 {
		s.greeting = slices.Delete(s.greeting, i, i+1)
	}
}

// peerConn is an incoming connection.
type peerConn struct {
	net.Conn
	s *stream
}

// Close closes the connection and frees its slot.
func (p *peerConn) Close() error {
	err := p.Conn.Close()
	p.s.mu.Lock()
	defer p.s.mu.Unlock()
	p.s.greeted(p.Conn)
	if _, open := p.s.conns[p.Conn]; open {
		delete(p.s.conns, p.Conn)
		p.s.slots.Free()
	}
	return err
}

// CloseWrite tells the peer that no more data follows.
func (p *peerConn) CloseWrite() error {
	if w, ok := p.Conn.(interface{ CloseWrite() error }); ok {
		return w.CloseWrite()
	}
	return errors.ErrUnsupported
}

// receive answers a greeting and passes the connection on.
func (s *stream) receive(below *peerConn) {
	defer func() {
		if p := recover(); p != nil {
			s.lines.Panic("replication port", p)
			_ = below.Close() // the peer notices
		}
	}()
	var nc net.Conn = below
	if config := s.tls.Server(); config != nil {
		nc = tlsconn.Server(below, config) // the handshake is made with the first read
	}
	g, err := s.welcome(nc)
	if err != nil {
		s.explain(nc, err)
		_ = below.Close() // the peer was told why, or spoke no known protocol
		return
	}
	s.mu.Lock()
	s.greeted(below.Conn)
	s.mu.Unlock()
	s.met(g)
	if g.word != purposeRaft {
		defer nc.Close()
		s.serve(nc, g)
		return
	}
	if s.refuses(g.node) {
		_ = nc.Close() // the reason is logged
		return
	}
	select {
	case s.accepted <- nc:
	case <-s.ended:
		_ = nc.Close()
	}
}

func (s *stream) welcome(nc net.Conn) (greeting, error) {
	if err := nc.SetDeadline(time.Now().Add(greetTimeout)); err != nil {
		return greeting{}, err
	}
	g, err := readGreeting(nc)
	var other *foreignError
	if errors.As(err, &other) {
		s.answerForeign(nc, other)
	}
	if err != nil {
		return g, err
	}
	if g.word == purposeRoster && s.describe != nil {
		s.lastWords(nc, s.describe(g.native))
		return g, io.EOF // nothing follows
	}
	status := s.judge(&g)
	if status == statusWelcome && g.version == provenVersion {
		err = s.challenge(nc, g)
	} else {
		answer := s.own(status)
		answer.version = g.version
		_, err = nc.Write(appendGreeting(nil, answer))
	}
	if status == statusUnproven || errors.Is(err, ErrSecret) {
		s.lines.Warn("unproven "+hostOf(nc), "rejected a connection to the replication port: the peer does not know the cluster secret",
			"client", fmt.Sprint(nc.RemoteAddr()), "purpose", g.word, "says_it_is", g.node.String())
	}
	if err != nil {
		return g, err
	}
	if status != statusWelcome {
		return g, fmt.Errorf("rejected with status %d", status)
	}
	return g, nc.SetDeadline(time.Time{})
}

// judge returns the answer to a greeting, before a proof.
func (s *stream) judge(g *greeting) (status byte) {
	switch {
	case g.cluster != s.cluster:
		return statusOtherCluster
	case g.word != purposeRaft && g.word != purposeControl && g.word != purposeCopy:
		return statusUnsupported
	case g.version == provenVersion && len(s.secret) == 0:
		return statusNoSecret
	case g.version != provenVersion && len(s.secret) > 0:
		return statusUnproven
	case s.full():
		return statusFull
	}
	return statusWelcome
}

// hostOf returns the address of a peer without its port.
func hostOf(nc net.Conn) string {
	host, _, _ := net.SplitHostPort(fmt.Sprint(nc.RemoteAddr())) // "" stands for what is no address
	return host
}

// own returns this node's greeting.
func (s *stream) own(word byte) greeting {
	return greeting{word: word, cluster: s.cluster, node: s.node, native: *s.native.Load()}
}

// connect connects within timeout; 0: no limit of its own.
func (s *stream) connect(address string, timeout time.Duration) (net.Conn, error) {
	ctx, cancel := context.Background(), func() {}
	if timeout > 0 {
		ctx, cancel = context.WithTimeout(ctx, timeout)
	}
	defer cancel()
	return s.dialer.DialContext(ctx, "tcp", address)
}

// dial connects and greets.
func (s *stream) dial(address string, purpose byte, timeout time.Duration) (net.Conn, error) {
	nc, _, err := s.dialPeer(address, purpose, timeout)
	return nc, err
}

// dialPeer is dial, and also returns the greeting of the peer.
func (s *stream) dialPeer(address string, purpose byte, timeout time.Duration) (_ net.Conn, g greeting, err error) {
	began := time.Now()
	nc, err := s.connect(address, timeout)
	if err != nil {
		return nil, g, err
	}
	if config := s.tls.Client(address); config != nil {
		nc = tlsconn.Client(nc, config) // the handshake is made with the first write
	}
	defer func() {
		if err != nil {
			_ = nc.Close() // its error would say nothing that err does not
			err = tlsconn.Explain(err)
		}
	}()
	if timeout == 0 || timeout > greetTimeout {
		timeout = greetTimeout
	}
	if err := nc.SetDeadline(began.Add(timeout)); err != nil {
		return nil, g, err
	}
	greet := s.greet
	if len(s.secret) > 0 {
		greet = s.prove
	}
	if g, err = greet(nc, address, purpose); err != nil {
		return nil, g, err
	}
	s.met(g)
	return nc, g, nc.SetDeadline(time.Time{})
}

// greet greets a node without a proof and returns its greeting.
func (s *stream) greet(nc net.Conn, address string, purpose byte) (greeting, error) {
	if _, err := nc.Write(appendGreeting(nil, s.own(purpose))); err != nil {
		return greeting{}, err
	}
	return s.answer(nc, address)
}

// answer reads the answer to a greeting.
func (s *stream) answer(nc net.Conn, address string) (greeting, error) {
	g, err := readGreeting(nc)
	if errors.Is(err, io.EOF) || oserr.Is(err, syscall.ECONNRESET) {
		err = fmt.Errorf("no response to the handshake: %w", err)
	}
	if err != nil {
		return g, fmt.Errorf("handshake with %s: %w", address, httpReason(nc, err))
	}
	return g, g.welcomed(address, s.cluster)
}

// httpReason returns a better error for a greeting that was answered in HTTP: what the HTTP port of
// a node or gateway says about itself. Otherwise it returns err.
func httpReason(nc net.Conn, err error) error {
	var other *foreignError
	if !errors.As(err, &other) || other.kind != sniff.HTTP || nc.SetReadDeadline(time.Now().Add(foreignTime)) != nil {
		return err
	}
	answer, _ := io.ReadAll(io.LimitReader(nc, 1<<10))
	if reason := sniff.Reason(append(other.began, answer...)); reason != "" {
		return errors.New(reason)
	}
	return err
}

// Accept implements raft.StreamLayer.
func (s *stream) Accept() (net.Conn, error) {
	select {
	case nc := <-s.accepted:
		return nc, nil
	case <-s.ended:
		return nil, net.ErrClosed
	}
}

// Close stops listening and closes all incoming connections.
func (s *stream) Close() error {
	var err error
	s.closeOnce.Do(func() {
		close(s.ended)
		err = s.listener.Close()
		s.mu.Lock()
		s.closed = true
		open := s.conns
		s.conns = map[net.Conn]struct{}{}
		s.mu.Unlock()
		for nc := range open {
			_ = nc.Close() // the peer notices
		}
	})
	return err
}

// Addr returns the address that other nodes are told.
func (s *stream) Addr() net.Addr { return advertised(s.advertise) }

type advertised string

// Network implements net.Addr.
func (a advertised) Network() string { return "tcp" }

// String implements net.Addr.
func (a advertised) String() string { return string(a) }

// keptTransport is the library's transport for the whole life of a Raft. It stays open when an
// instance of the library is shut down to be restarted (recover.go).
type keptTransport struct {
	*raft.NetworkTransport
	disk    *disk.Disk // nil: not watched
	commits *commits
	acks    *acks
	target  func(raft.ServerID, raft.ServerAddress) raft.ServerAddress // see target.go
	await   func(member raft.ServerID, term uint64, sent time.Time)    // see absent.go
	beats   *sync.RWMutex                                              // held for reading while a heartbeat is handled
}

// Close does nothing; see end.
func (keptTransport) Close() error { return nil }

func (k keptTransport) end() error { return k.NetworkTransport.Close() }

var _ raft.WithPreVote = keptTransport{}
