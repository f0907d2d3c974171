package gateway

import (
	"context"
	"sync/atomic"
	"time"

	"github.com/kamaitachi/kamaitachi/internal/base/throttle"
	"github.com/kamaitachi/kamaitachi/internal/cluster/transport"
	"github.com/kamaitachi/kamaitachi/protocol"
)

// lookEvery is the pause between two looks at whether a node can be reached.
const lookEvery = 250 * time.Millisecond

// link is the way to the nodes. Until one of them has answered, requests are refused at once.
type link struct {
	client    *transport.Client
	waitsFor  string // what names the nodes
	connected atomic.Bool
	why       atomic.Pointer[error] // no node answers; nil = the first attempts go on
}

// open prepares the link. It does not wait for a node.
func (l *link) open(o transport.Options) (err error) {
	l.client, err = transport.Open(o)
	return err
}

// connect returns when a node has answered and prepare has succeeded, or ctx has ended. It logs why
// it waits.
func (l *link) connect(ctx context.Context, log *throttle.Log, prepare func(context.Context) error) {
	for {
		err := l.client.Connect(ctx)
		if err == nil {
			err = prepare(ctx)
		}
		if err == nil {
			l.connected.Store(true)
			log.Ended("link", "a node is responding")
			return
		}
		if ctx.Err() != nil {
			return
		}
		l.why.Store(&err)
		log.Warn("link", "waiting for a node to respond", "error", err)
		select {
		case <-time.After(lookEvery):
		case <-ctx.Done():
			return
		}
	}
}

// get returns the client, or an error until a node has answered.
func (l *link) get() (*transport.Client, error) {
	if l.connected.Load() {
		return l.client, nil
	}
	if why := l.why.Load(); why != nil {
		return nil, protocol.Errorf(protocol.CodeUnavailable, "the gateway is waiting for a node to respond: %v", *why)
	}
	return nil, protocol.Errorf(protocol.CodeUnavailable, "the gateway is waiting for %s", l.waitsFor)
}

// close closes the client.
func (l *link) close() error { return l.client.Close() }
