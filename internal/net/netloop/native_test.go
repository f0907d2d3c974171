package netloop_test

import (
	"bytes"
	"log/slog"
	"testing"

	"github.com/kamaitachi/kamaitachi/internal/cluster/wire"
	"github.com/kamaitachi/kamaitachi/internal/net/netloop"
	"github.com/kamaitachi/kamaitachi/protocol"
)

// native is a listener of the native protocol that answers PING, panics over SEARCH, and says
// nothing else.
type native struct{ *wire.Listener }

// newNative returns one that does not run.
func newNative() *native {
	s := &native{}
	s.Listener = wire.New(s, wire.Options{Sockets: 1 << 20, Limits: wire.Limits{MaxConns: 1 << 19}, Logger: slog.New(slog.DiscardHandler)})
	return s
}

func (*native) Start()                     {}
func (*native) Stop()                      {}
func (*native) ClusterID() (string, error) { return "c1", nil }
func (*native) Welcome(w *protocol.Welcome) uint64 {
	w.ClusterID, w.Role = "c1", "standalone"
	return 7
}
func (*native) Applied() uint64            { return 7 }
func (*native) NewLoop() any               { return nil }
func (*native) Opened(*wire.Conn) any      { return nil }
func (*native) Closed(*wire.Conn)          {}
func (*native) Speaks(op protocol.Op) bool { return op == protocol.OpPing || op == protocol.OpSearch }
func (*native) Flush(*wire.Loop)           {}
func (n *native) Answer(c *wire.Conn, out []byte, h *protocol.RequestHeader, _, _ []byte) ([]byte, bool) {
	if h.Op == protocol.OpSearch {
		panic("test: the service fails")
	}
	out, _ = n.AppendReply(out, wire.LoopOf(c).Counters(), h.ID, 7, protocol.Empty{})
	return out, false
}

func requestFrame(op protocol.Op, id uint64, m protocol.Message) []byte {
	frame := protocol.BeginRequest(nil, &protocol.RequestHeader{ID: id, Op: op})
	return protocol.FinishFrame(m.AppendTo(frame), 0)
}

func pingFrame(id uint64) []byte { return requestFrame(protocol.OpPing, id, protocol.Empty{}) }

// What closes a connection is sent also where its request was batched meanwhile.
func TestBatchTellsAClosingConnectionTheReason(t *testing.T) {
	s := newNative()
	on := &socket{input: pingFrame(1)}
	c, err := netloop.Register(s.Server, on)
	if err != nil {
		t.Fatal(err)
	}
	c.Greet()
	netloop.Traffic(s.Server, on)
	if !c.Batched() {
		t.Fatal("the request was not batched")
	}
	why := s.AppendError(nil, s.Shared(), 0, protocol.Errorf(protocol.CodeProtocol, "too slow"))
	c.Leave(&(&wire.Token{}).Token, why, true)
	netloop.Traffic(s.Server, on)
	if got := on.sent[:on.wrote]; !bytes.Equal(got, why) || !c.Closing() {
		t.Errorf("sent %q, closing: %v", got, c.Closing())
	}
}

func TestOnlyTheFrameThatCameInTwoReadsIsCopied(t *testing.T) {
	const requests = 500 // too many bytes to be looked at for a batch
	s, size := newNative(), len(pingFrame(1))
	var all, want []byte
	for id := range uint64(requests) {
		all = append(all, pingFrame(id+1)...)
		want, _ = s.AppendReply(want, s.Shared(), id+1, 7, protocol.Empty{})
	}
	for first := 1; first < size; first++ {
		on := &socket{input: all[:first]}
		c, err := netloop.Register(s.Server, on)
		if err != nil {
			t.Fatal(err)
		}
		c.Greet()
		netloop.Traffic(s.Server, on)
		on.input, on.earlier = bytes.Clone(all), first
		netloop.Traffic(s.Server, on)
		if right := bytes.Equal(on.sent[:], want[:len(on.sent)]); !right || len(on.input) > 0 || on.copied > protocol.FramePrefix+size {
			t.Errorf("after a read of %d bytes: %d are copied, %d are left; the answers are right: %t", first, on.copied, len(on.input), right)
		}
	}
}

// A batch of many requests, some of which panic: every other one is answered, and nothing is left
// of it.
func TestBatchSurvivesAPanicOfOneItem(t *testing.T) {
	s := newNative()
	sockets := make([]*socket, 12)
	for i := range sockets {
		sockets[i] = &socket{input: pingFrame(uint64(i + 1))}
		if i%4 == 0 {
			sockets[i].input = requestFrame(protocol.OpSearch, uint64(i+1), protocol.Empty{})
		}
		c, err := netloop.Register(s.Server, sockets[i])
		if err != nil {
			t.Fatal(err)
		}
		c.Greet()
		netloop.Traffic(s.Server, sockets[i])
		if !c.Batched() {
			t.Fatalf("request %d is not batched", i)
		}
	}
	netloop.Traffic(s.Server, sockets[0]) // it was woken for this
	for i, on := range sockets {
		want, _ := s.AppendReply(nil, s.Shared(), uint64(i+1), 7, protocol.Empty{})
		panicked := i%4 == 0
		if panicked {
			want = nil
		}
		if got := on.sent[:on.wrote]; !bytes.Equal(got, want) || on.closed != panicked {
			t.Errorf("request %d: answered %x, want %x; closed: %v", i, got, want, on.closed)
		}
	}
	items, bytes := s.Waiting()
	if e := s.Stats(); items != 0 || bytes != 0 || e.Panics != 3 || e.Slow != 0 {
		t.Errorf("%d requests of %d bytes are left, %+v", items, bytes, e)
	}
}
