package gateway

import (
	"context"
	"fmt"
	"io"
	"log/slog"
	"net"
	"testing"

	"github.com/kamaitachi/kamaitachi/internal/cluster/transport"
	"github.com/kamaitachi/kamaitachi/internal/net/admission"
	"github.com/kamaitachi/kamaitachi/protocol"
)

// bareLoop carries one connection to a node without a socket: a benchmark is its event loop.
type bareLoop struct{ handler chan transport.LoopHandler }

func (b *bareLoop) Carry(_ net.Conn, _ int, h transport.LoopHandler) error {
	h.Opened(b)
	select {
	case b.handler <- h:
	default:
		return io.EOF // another connection, which goroutines may have
	}
	return nil
}

func (b *bareLoop) Wake()     {}
func (b *bareLoop) Close()    {}
func (b *bareLoop) Loop() any { return b }

// greet answers the HELLO that comes over a pipe.
func greet(nc net.Conn) {
	if _, err := nc.Read(make([]byte, protocol.MaxHelloFrame)); err != nil {
		return
	}
	w := &protocol.Welcome{Version: protocol.Version, Node: "n", ClusterID: "c", Role: "standalone",
		Features: protocol.RequiredFeatures().Names()}
	reply := w.AppendTo(protocol.BeginReply(nil, &protocol.ReplyHeader{ID: 1}))
	_, _ = nc.Write(protocol.FinishFrame(reply, 0)) // the client says what is wrong
}

// BenchmarkPassingWithoutSockets is what a ranking of 50 subjects costs a gateway besides the
// network, with 16 requests and replies at a time.
func BenchmarkPassingWithoutSockets(b *testing.B) {
	loop := &bareLoop{handler: make(chan transport.LoopHandler, 1)}
	nodes, err := transport.Open(transport.Options{Addresses: []string{"127.0.0.1:1"}, Loops: loop, Pool: transport.Pool{Conns: 1},
		Dial: func(context.Context, string, string) (net.Conn, error) {
			ours, theirs := net.Pipe()
			go greet(theirs)
			return ours, nil
		}})
	if err != nil {
		b.Fatal(err)
	}
	defer nodes.Close()
	if err := nodes.Connect(b.Context()); err != nil {
		b.Fatal(err)
	}
	node := <-loop.handler
	defer node.Closed(nil)
	g := &Gateway{o: Options{Logger: slog.New(slog.DiscardHandler)}, workers: admission.NewPool(admission.Options{Workers: 1, Room: 1})}
	defer g.workers.Close()
	g.link.client = nodes
	g.link.connected.Store(true)
	client := newFront(g).Detach(b.Context())

	q := &protocol.Snapshot{View: protocol.View{Table: "finance", IDs: []string{"1001", "1002", "1003", "1004"}},
		Ranking: protocol.Ranking{Field: "1001", Limit: 20}}
	for i := range 50 {
		q.Subjects = append(q.Subjects, fmt.Sprintf("33:%08d", i*97))
	}
	const atOnce = 16
	var requests, replies []byte
	for i := range atOnce {
		start := len(requests)
		requests = protocol.BeginRequest(requests, &protocol.RequestHeader{ID: uint64(i + 1), Op: protocol.OpSnapshot})
		requests = protocol.FinishFrame(q.AppendTo(requests), start)
	}
	answer := make([]byte, 900)
	b.ReportAllocs()
	for i := 0; i < b.N; i += atOnce {
		if out, used, _ := client.Feed(requests); len(out) > 0 || used != len(requests) {
			b.Fatalf("%q", out)
		}
		out, err := node.Flush(0, 0)
		if err != nil {
			b.Fatal(err)
		}
		replies = replies[:0]
		for rest := out; len(rest) > 0; {
			size, _ := protocol.FrameSize(rest, len(rest))
			h, _, err := protocol.DecodeRequest(rest[protocol.FramePrefix : protocol.FramePrefix+size])
			if err != nil {
				b.Fatal(err)
			}
			rest = rest[protocol.FramePrefix+size:]
			start := len(replies)
			replies = protocol.FinishFrame(append(protocol.BeginReply(replies, &protocol.ReplyHeader{ID: h.ID, Applied: 7}), answer...), start)
		}
		node.Wrote(len(out), nil)
		if used, _, err := node.Input(replies); err != nil || used != len(replies) {
			b.Fatal(used, err)
		}
		if left := client.Left(); len(left) < atOnce*len(answer) {
			b.Fatalf("%d bytes of answers", len(left))
		}
	}
}
