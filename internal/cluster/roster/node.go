package roster

import (
	"context"
	"io"
	"log/slog"
	"net"
	"strings"
	"sync"
	"sync/atomic"

	"github.com/kamaitachi/kamaitachi/internal/net/sockets"
	"github.com/kamaitachi/kamaitachi/internal/security/tlsconn"
)

// Node is a roster as seen by one of the nodes. It must not be copied.
type Node struct {
	Roster
	own atomic.Pointer[Description]
}

// Publish sets the description that others get from now on. Until then the node is Opening.
func (n *Node) Publish(d Description) { n.own.Store(&d) }

func (n *Node) published() Description {
	if d := n.own.Load(); d != nil {
		return *d
	}
	return Description{State: Opening}
}

// Describe returns the response to a request.
func (n *Node) Describe(challenge string) []byte {
	return encodeResponse(n.published(), n.Secret, challenge)
}

// maxConns bounds the connections to a node that has not opened its log.
const maxConns = 32

// Listen responds to requests at the replication port while the log is not open. The port is free
// when stop returns.
func (n *Node) Listen(address string, log *slog.Logger) (stop func(), err error) {
	l, err := sockets.Open(net.ListenConfig{}, address, log)
	if err != nil {
		return nil, err
	}
	l = sockets.Wrap(l, sockets.NewSlots(maxConns), log).Counted()
	ctx, cancel := context.WithCancel(context.Background())
	var serving sync.WaitGroup
	serving.Go(func() {
		for {
			nc, err := l.Accept()
			if err != nil {
				return // it was closed
			}
			serving.Go(func() { n.respond(ctx, nc) })
		}
	})
	return func() {
		_ = l.Close() // the log reports a port that stays in use
		cancel()
		serving.Wait()
	}, nil
}

// respond serves one connection. A peer reports its errors, and retries.
func (n *Node) respond(ctx context.Context, nc net.Conn) {
	defer nc.Close()
	ctx, cancel := context.WithTimeout(ctx, timeout)
	defer cancel()
	defer interrupt(ctx, nc)()
	if config := n.TLS.Server(); config != nil {
		nc = tlsconn.Server(nc, config)
	}
	request := make([]byte, len(requestHead)+challengeBytes)
	_, err := io.ReadFull(nc, request)
	if _, plain := tlsconn.Plain(err); plain != nil {
		_, _ = io.WriteString(plain, greetingMagic)
	} else if challenge, ok := strings.CutPrefix(string(request), requestHead); ok && err == nil {
		_, _ = nc.Write(n.Describe(challenge))
	} else if err == nil && !strings.HasPrefix(string(request), greetingMagic) {
		_, _ = io.WriteString(nc, greetingMagic) // a peer with TLS learns that this port has none
	}
}
