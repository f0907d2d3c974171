//go:build unix

package clienttest_test

import (
	"context"
	"errors"
	"net"
	"syscall"
	"testing"
	"time"

	"github.com/kamaitachi/kamaitachi/client"
	"github.com/kamaitachi/kamaitachi/protocol"
)

// accepting listens and hands every connection to serve, until the test ends.
func accepting(t *testing.T, serve func(nc *net.TCPConn)) string {
	t.Helper()
	l, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { l.Close() })
	go func() {
		for {
			nc, err := l.Accept()
			if err != nil {
				return
			}
			serve(nc.(*net.TCPConn))
		}
	}()
	return l.Addr().String()
}

// crowded listens and accepts nothing, with a full queue: the system answers no further connection.
func crowded(t *testing.T) string {
	t.Helper()
	fd, err := syscall.Socket(syscall.AF_INET, syscall.SOCK_STREAM, 0)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { syscall.Close(fd) })
	if err := errors.Join(syscall.Bind(fd, &syscall.SockaddrInet4{Addr: [4]byte{127, 0, 0, 1}}), syscall.Listen(fd, 0)); err != nil {
		t.Fatal(err)
	}
	at, err := syscall.Getsockname(fd)
	if err != nil {
		t.Fatal(err)
	}
	addr := (&net.TCPAddr{IP: net.IPv4(127, 0, 0, 1), Port: at.(*syscall.SockaddrInet4).Port}).String()
	for {
		nc, err := net.DialTimeout("tcp", addr, 50*time.Millisecond)
		if err != nil {
			return addr
		}
		t.Cleanup(func() { nc.Close() })
	}
}

// nameless is a dialer whose name server is away.
func nameless(ctx context.Context, network, address string) (net.Conn, error) {
	d := net.Dialer{Resolver: &net.Resolver{PreferGo: true, Dial: func(ctx context.Context, _, _ string) (net.Conn, error) {
		return new(net.Dialer).DialContext(ctx, "tcp", "127.0.0.1:1")
	}}}
	return d.DialContext(ctx, network, address)
}

// TestErrUnreachable holds that every way of not reaching a node matches ErrUnreachable.
func TestErrUnreachable(t *testing.T) {
	t.Parallel()
	quiet, _ := silent()
	refusing := func(p *peer, q request) { p.refuse(q, protocol.CodeInternal, "a fault of ours") }
	for name, set := range map[string]func(t *testing.T, o *client.Options) (also error){
		"connection refused": func(t *testing.T, o *client.Options) error {
			n := startNode(nil)
			n.stop()
			o.Addresses = []string{n.addr()}
			return syscall.ECONNREFUSED
		},
		"reset while greeting": func(t *testing.T, o *client.Options) error {
			o.Addresses = []string{accepting(t, func(nc *net.TCPConn) { nc.SetLinger(0); nc.Close() })}
			return nil
		},
		"no route": func(t *testing.T, o *client.Options) error {
			o.Addresses = []string{"[::2]:7080"}
			return nil
		},
		"unknown name": func(t *testing.T, o *client.Options) error {
			o.Addresses, o.Dial = []string{"node.invalid:7080"}, nameless
			return nil
		},
		"no answer to the connection": func(t *testing.T, o *client.Options) error {
			o.Addresses = []string{crowded(t)}
			return context.DeadlineExceeded
		},
		"no answer to the greeting": func(t *testing.T, o *client.Options) error {
			o.Addresses = []string{accepting(t, func(*net.TCPConn) {})}
			return context.DeadlineExceeded
		},
		"another protocol": func(t *testing.T, o *client.Options) error {
			o.Addresses = []string{accepting(t, func(nc *net.TCPConn) {
				_, _ = nc.Read(make([]byte, 1<<10))
				_, _ = nc.Write([]byte("HTTP/1.1 400 Bad Request\r\nConnection: close\r\n\r\n"))
				_ = nc.Close()
			})}
			return client.ErrForeign
		},
		"a node that hangs": func(t *testing.T, o *client.Options) error {
			o.Addresses = []string{node(t, quiet).addr()}
			return context.DeadlineExceeded
		},
		"two nodes that hang": func(t *testing.T, o *client.Options) error {
			o.Addresses, o.Retry.Max = []string{node(t, quiet).addr(), node(t, quiet).addr()}, -1
			return client.ErrConnLost
		},
		"reset while asked": func(t *testing.T, o *client.Options) error {
			n := node(t, func(p *peer, _ request) { p.nc.(*net.TCPConn).SetLinger(0); p.nc.Close() })
			o.Addresses, o.Retry.Max = []string{n.addr()}, -1
			return client.ErrConnLost
		},
		"no members": func(t *testing.T, o *client.Options) error {
			o.Discovery = make(notices)
			return client.ErrNoMembers
		},
		"open breakers": func(t *testing.T, o *client.Options) error {
			o.Addresses = []string{node(t, refusing).addr(), node(t, refusing).addr()}
			o.Breaker.MinRequests = 1
			return client.ErrCircuitOpen
		},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			o := optionsOf()
			o.Timeouts = client.Timeouts{Dial: 200 * time.Millisecond, Stall: 100 * time.Millisecond, Close: -1}
			also := set(t, &o)
			c, err := client.Open(o)
			if err != nil {
				t.Fatal(err)
			}
			defer c.Close()
			ask := func() error {
				ctx, cancel := context.WithTimeout(background(), 600*time.Millisecond)
				defer cancel()
				return c.Snapshot(ctx, ranking(), &protocol.Result{})
			}
			err = ask()
			for end := time.Now().Add(testTimeout); errors.Is(err, protocol.ErrInternal) && time.Now().Before(end); {
				err = ask() // until the breakers are open
			}
			if !errors.Is(err, client.ErrUnreachable) || also != nil && !errors.Is(err, also) {
				t.Errorf("error is %v; want one that matches ErrUnreachable and %v", err, also)
			}
			var e *client.Error
			if !errors.As(err, &e) {
				t.Errorf("error is a %T, want a *client.Error", err)
			}
		})
	}
}
