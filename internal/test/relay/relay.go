// Package relay forwards TCP connections on loopback, over links that a test can delay, freeze or
// cut.
package relay

import (
	"context"
	"net"
	"sync"
	"sync/atomic"
	"testing"
	"time"
)

// State is what a link does with its connections.
type State int

// The states of a link.
const (
	Up     State = iota
	Frozen       // nothing arrives until the state changes, and nobody gets an error
	Cut          // connections break, and new ones are closed at once
)

// Link is a route that connections share. The zero value is up.
type Link struct {
	mutex   sync.Mutex
	state   State
	changed chan struct{} // closed by the next Set
	delay   atomic.Int64
}

// SetDelay makes the link hold data back for at least a duration, in both directions.
func (l *Link) SetDelay(d time.Duration) { l.delay.Store(int64(d)) }

// Set changes the state of the link.
func (l *Link) Set(s State) {
	l.mutex.Lock()
	defer l.mutex.Unlock()
	if l.changed != nil {
		close(l.changed)
	}
	l.state, l.changed = s, nil
}

// await waits until the link has a state. It returns false if the context ends first.
func (l *Link) await(ctx context.Context, want State) bool {
	for {
		l.mutex.Lock()
		if l.changed == nil {
			l.changed = make(chan struct{})
		}
		state, changed := l.state, l.changed
		l.mutex.Unlock()
		if state == want {
			return true
		}
		select {
		case <-changed:
		case <-ctx.Done():
			return false
		}
	}
}

// Start forwards the connections to an address until the test ends, each over the link that linkOf
// returns for it. It returns the address at which it listens.
func Start(t testing.TB, address, target string, linkOf func(net.Conn) *Link) string {
	t.Helper()
	listener, err := net.Listen("tcp", address)
	if err != nil {
		t.Fatal(err)
	}
	var running sync.WaitGroup
	running.Go(func() {
		for {
			client, err := listener.Accept()
			if err != nil {
				return
			}
			running.Go(func() { linkOf(client).forward(t.Context(), client, target) })
		}
	})
	t.Cleanup(func() {
		listener.Close()
		running.Wait()
	})
	return listener.Addr().String()
}

func (l *Link) forward(ctx context.Context, client net.Conn, target string) {
	var tasks sync.WaitGroup
	defer tasks.Wait()
	defer client.Close()
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	tasks.Go(func() {
		l.await(ctx, Cut)
		cancel()
	})
	if !l.await(ctx, Up) {
		return
	}
	server, err := new(net.Dialer).DialContext(ctx, "tcp", target)
	if err != nil {
		return
	}
	defer server.Close()
	for _, ends := range [][2]net.Conn{{server, client}, {client, server}} {
		tasks.Go(func() {
			l.pump(ctx, ends[0], ends[1])
			cancel()
		})
	}
	<-ctx.Done()
}

// pump copies one direction of a connection. A frozen link also withholds its end.
func (l *Link) pump(ctx context.Context, to, from net.Conn) {
	buffer := make([]byte, 32<<10)
	for {
		n, end := from.Read(buffer)
		time.Sleep(time.Duration(l.delay.Load()))
		if !l.await(ctx, Up) {
			return
		}
		if _, err := to.Write(buffer[:n]); err != nil || end != nil {
			return
		}
	}
}
