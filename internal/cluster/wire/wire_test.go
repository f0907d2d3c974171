package wire

import (
	"context"
	"io"
	"log/slog"
	"net"
	"testing"
	"time"

	"go.uber.org/goleak"

	"github.com/kamaitachi/kamaitachi/protocol"
)

func TestMain(m *testing.M) {
	// gnet starts a pool of its own when it is loaded, and never ends it.
	goleak.VerifyTestMain(m, goleak.IgnoreCurrent())
}

// echoing answers every PING at once, and every SEARCH with what is passed on later, with its own
// request as payload.
type echoing struct {
	*Listener
	searches chan search
}

type search struct {
	c       *Conn
	token   *Token
	id      uint64
	payload []byte
}

func (*echoing) Start()                     {}
func (*echoing) Stop()                      {}
func (*echoing) ClusterID() (string, error) { return "c1", nil }
func (*echoing) Welcome(w *protocol.Welcome) uint64 {
	w.ClusterID, w.Role = "c1", "standalone"
	return 7
}
func (*echoing) Applied() uint64            { return 7 }
func (*echoing) NewLoop() any               { return nil }
func (*echoing) Opened(*Conn) any           { return nil }
func (*echoing) Closed(*Conn)               {}
func (*echoing) Speaks(op protocol.Op) bool { return op == protocol.OpPing || op == protocol.OpSearch }
func (*echoing) Flush(*Loop)                {}
func (e *echoing) Answer(c *Conn, out []byte, h *protocol.RequestHeader, payload, body []byte) ([]byte, bool) {
	if h.Op == protocol.OpPing {
		out, _ = e.AppendReply(out, LoopOf(c).Counters(), h.ID, 7, protocol.Empty{})
		return out, false
	}
	token, err := e.Admit(c, len(body))
	if err != nil {
		return e.AppendError(out, LoopOf(c).Counters(), h.ID, err), false
	}
	e.searches <- search{c, &token, h.ID, append([]byte(nil), payload...)}
	return out, false
}

// pass answers a search with a payload.
func (e *echoing) pass(q search, payload []byte) {
	if e.Pass(q.c, Passed{Token: q.token, Header: protocol.ReplyHeader{ID: q.id, Applied: 9}, Payload: payload}) {
		q.c.Wake()
	}
}

func listen(t *testing.T, limits Limits) *echoing {
	t.Helper()
	return listenOn(t, limits, 0)
}

func listenOn(t *testing.T, limits Limits, loops int) *echoing {
	t.Helper()
	s := &echoing{searches: make(chan search, 1<<16)}
	s.Listener = New(s, Options{Listen: "127.0.0.1:0", Limits: limits, EventLoops: loops, Logger: slog.New(slog.DiscardHandler)})
	runForTest(t, s.Listener)
	return s
}

// runForTest starts a listener, and stops it without a drain when the test ends. The context of the
// test has ended by then, so Abort would return with it while loops still begin requests.
func runForTest(t *testing.T, l *Listener) {
	t.Helper()
	if err := l.Start(); err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() {
		if err := l.Abort(context.Background()); err != nil {
			t.Error(err)
		}
		l.stopService()
	})
}

// asker is a greeted connection to a listener.
type asker struct {
	t  *testing.T
	nc net.Conn
	id uint64
}

func connect(t *testing.T, s *echoing) *asker {
	t.Helper()
	nc, err := net.Dial("tcp", s.Addr().String())
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { nc.Close() })
	a := &asker{t: t, nc: nc}
	a.send(protocol.OpHello, &protocol.Hello{MinVersion: protocol.Version, MaxVersion: protocol.Version})
	if h, _ := a.read(); h.Code != protocol.CodeOK || h.Applied != 7 {
		t.Fatalf("greeted with %+v", h)
	}
	return a
}

func (a *asker) send(op protocol.Op, m protocol.Message) uint64 {
	a.t.Helper()
	a.id++
	frame := protocol.FinishFrame(m.AppendTo(protocol.BeginRequest(nil, &protocol.RequestHeader{ID: a.id, Op: op})), 0)
	if _, err := a.nc.Write(frame); err != nil {
		a.t.Fatal(err)
	}
	return a.id
}

func (a *asker) read() (protocol.ReplyHeader, []byte) {
	a.t.Helper()
	_ = a.nc.SetReadDeadline(time.Now().Add(20 * time.Second))
	var prefix [protocol.FramePrefix]byte
	if _, err := io.ReadFull(a.nc, prefix[:]); err != nil {
		a.t.Fatal(err)
	}
	size, err := protocol.FrameSize(prefix[:], protocol.DefaultMaxReply)
	if err != nil {
		a.t.Fatal(err)
	}
	body := make([]byte, size)
	if _, err := io.ReadFull(a.nc, body); err != nil {
		a.t.Fatal(err)
	}
	h, payload, err := protocol.DecodeReply(body)
	if err != nil {
		a.t.Fatal(err)
	}
	return h, payload
}

func TestPassSendsRepliesUnchangedUnderTheirIDs(t *testing.T) {
	s := listen(t, Limits{})
	a := connect(t, s)
	for _, size := range []int{1, 100, maxCopied + 1, 1 << 20} {
		first, second := a.send(protocol.OpSearch, protocol.Empty{}), a.send(protocol.OpSearch, protocol.Empty{})
		q1, q2 := <-s.searches, <-s.searches
		payload := make([]byte, size)
		for i := range payload {
			payload[i] = byte(i)
		}
		s.pass(q2, payload)
		s.pass(q1, payload[:1])
		for range 2 {
			h, got := a.read()
			want := payload
			if h.ID == first {
				want = payload[:1]
			}
			if h.ID != first && h.ID != second || h.Applied != 9 || string(got) != string(want) {
				t.Fatalf("%d bytes: reply %+v of %d bytes", size, h, len(got))
			}
		}
	}
}

func TestLimitsBoundUnreadRepliesInTotal(t *testing.T) {
	limits := Limits{MaxReply: 64 << 10, MaxQueuedBytes: 1 << 20, MaxQueuedTotal: 1 << 20}
	s := listen(t, limits)
	a, other := connect(t, s), connect(t, s)
	other.send(protocol.OpSearch, protocol.Empty{})
	left := <-s.searches
	other.send(protocol.OpPing, protocol.Empty{})
	other.read()
	time.Sleep(20 * time.Millisecond) // its loop has ended its turn, and would write what is left meanwhile
	for range 16 {                    // short of a megabyte by 16 bytes; its loop is not told of it yet
		left.c.Leave(&(&Token{}).Token, make([]byte, maxCopied-1), false)
	}
	a.send(protocol.OpSearch, protocol.Empty{})
	q := <-s.searches
	s.pass(q, make([]byte, 100))
	if h, _ := a.read(); h.Code != protocol.CodeOverloaded {
		t.Errorf("a passed reply is %v", h.Code)
	}
	a.send(protocol.OpSearch, protocol.Empty{})
	q = <-s.searches
	s.Deliver(q.c, q.token, q.id, make([]byte, 100), false)
	if h, _ := a.read(); h.Code != protocol.CodeOverloaded {
		t.Errorf("a delivered reply is %v", h.Code)
	}
	left.c.Wake()
	if n, err := io.CopyN(io.Discard, other.nc, 1<<20-16); err != nil {
		t.Fatalf("%d bytes were read: %v", n, err)
	}
	a.send(protocol.OpPing, protocol.Empty{})
	if h, _ := a.read(); h.Code != protocol.CodeOK {
		t.Errorf("afterwards PING is %v", h.Code)
	}
}

func TestLimitsFreeARequestBeforeItsReplyIsRead(t *testing.T) {
	s := listen(t, Limits{MaxInFlight: 1, MaxInFlightTotal: 1})
	a := connect(t, s)
	deliveries := map[string]func(search) (wake bool){
		"passed on": func(q search) bool {
			return s.Pass(q.c, Passed{Token: q.token, Header: protocol.ReplyHeader{ID: q.id}, Payload: []byte{1}})
		},
		"left by a worker": func(q search) bool {
			reply, _ := s.AppendReply(nil, s.Shared(), q.id, 9, protocol.Empty{})
			_, wake := q.c.Leave(&q.token.Token, reply, false)
			return wake
		},
	}
	for name, deliver := range deliveries {
		a.send(protocol.OpSearch, protocol.Empty{})
		q := <-s.searches
		if !deliver(q) {
			t.Fatalf("%s: nobody is told to wake the loop", name)
		}
		if e := s.Stats(); e.InFlight != 0 || e.Queued == 0 {
			t.Fatalf("%s: %d in flight and %d bytes queued before the loop was woken; want 0 and some", name, e.InFlight, e.Queued)
		}
		q.c.Wake()
		if h, _ := a.read(); h.Code != protocol.CodeOK {
			t.Fatalf("%s: %v", name, h.Code)
		}
	}
}

func TestPassClosesConnectionsThatDoNotRead(t *testing.T) {
	s := listen(t, Limits{MaxReply: 64 << 10, MaxQueuedBytes: 256 << 10})
	a := connect(t, s)
	a.send(protocol.OpSearch, protocol.Empty{})
	q := <-s.searches
	payload := make([]byte, 60<<10)
	for range 2000 { // more than the sockets hold
		s.Pass(q.c, Passed{Token: q.token, Header: protocol.ReplyHeader{ID: q.id}, Payload: payload})
		q.c.Wake()
		if q.c.Gone() {
			break
		}
	}
	deadline := time.Now().Add(20 * time.Second)
	for !q.c.Gone() || s.Stats().Slow != 1 {
		if time.Now().After(deadline) {
			t.Fatalf("it is not closed: %d slow connections", s.Stats().Slow)
		}
		time.Sleep(time.Millisecond)
	}
	connect(t, s)
}

func TestLimitsBelowZeroAreNoTimeouts(t *testing.T) {
	l := Limits{IdleTimeout: -1}.withDefaults()
	if l.IdleTimeout != -1 || l.HelloTimeout != defaultHelloTimeout {
		t.Errorf("got %+v", l)
	}
}

func TestLimitsWithinAnyMemoryWork(t *testing.T) {
	for bytes := int64(1); bytes < 1<<40; bytes *= 3 {
		l := Limits{}.Within(bytes)
		if err := l.Validate(); err != nil {
			t.Errorf("within %d bytes: %v", bytes, err)
		}
		if all := int64(l.MaxQueuedTotal + l.MaxInFlightBytes + l.MaxPreparedTotal); bytes > 16<<20 && all > bytes {
			t.Errorf("within %d bytes clients may take %d", bytes, all)
		}
	}
	if l := (Limits{}).Within(1 << 40); l != (Limits{}).withDefaults() {
		t.Errorf("within a lot of memory: %+v, want the defaults", l)
	}
}
