package gateway

import (
	"io"
	"net"
	"sync"
	"testing"

	"github.com/kamaitachi/kamaitachi/protocol"
)

// hanging accepts connections, greets, and answers nothing but PING, so that what a gateway passes
// on stays in flight.
func hanging(t *testing.T) string {
	t.Helper()
	return scripted(t, nil, func(protocol.RequestHeader, []byte) []byte { return nil })
}

// script returns the frame of the reply to a request, or nil for none.
type script func(h protocol.RequestHeader, payload []byte) []byte

// scripted accepts connections, greets with the required features and the given ones, answers PING
// and ABORT, and leaves other requests to a script.
func scripted(t *testing.T, features []string, reply script) string {
	t.Helper()
	return scriptedWithOnly(t, append(protocol.RequiredFeatures().Names(), features...), reply)
}

// scriptedWithOnly is like scripted, but the node has no other features than the given ones.
func scriptedWithOnly(t *testing.T, features []string, reply script) string {
	t.Helper()
	l, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	var serving sync.WaitGroup
	t.Cleanup(func() { l.Close(); serving.Wait() })
	serving.Go(func() {
		for {
			nc, err := l.Accept()
			if err != nil {
				return
			}
			serving.Go(func() { follow(nc, features, reply) })
		}
	})
	return l.Addr().String()
}

func follow(nc net.Conn, features []string, reply script) {
	defer nc.Close()
	for {
		var prefix [protocol.FramePrefix]byte
		if _, err := io.ReadFull(nc, prefix[:]); err != nil {
			return
		}
		size, err := protocol.FrameSize(prefix[:], protocol.DefaultMaxRequest)
		if err != nil {
			return
		}
		body := make([]byte, size)
		if _, err := io.ReadFull(nc, body); err != nil {
			return
		}
		h, payload, err := protocol.DecodeRequest(body)
		if err != nil {
			return
		}
		out := protocol.BeginReply(nil, &protocol.ReplyHeader{ID: h.ID})
		switch h.Op {
		case protocol.OpHello:
			out = (&protocol.Welcome{Version: protocol.Version, Node: "n", ClusterID: "c", Role: "standalone", Features: features}).AppendTo(out)
		case protocol.OpPing, protocol.OpAbort:
			out = protocol.Empty{}.AppendTo(out)
		default:
			if out = reply(h, payload); out == nil {
				continue
			}
		}
		if _, err := nc.Write(protocol.FinishFrame(out, 0)); err != nil {
			return
		}
	}
}
