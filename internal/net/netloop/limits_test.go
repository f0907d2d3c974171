package netloop_test

import (
	"context"
	"crypto/tls"
	"errors"
	"io"
	"log/slog"
	"net"
	"strings"
	"sync"
	"testing"
	"time"

	"go.uber.org/goleak"

	"github.com/kamaitachi/kamaitachi/httpcompat"
	"github.com/kamaitachi/kamaitachi/internal/cluster/wire"
	"github.com/kamaitachi/kamaitachi/internal/security/certs"
	"github.com/kamaitachi/kamaitachi/protocol"
)

func TestMain(m *testing.M) {
	// gnet and fasthttp start goroutines of their own, which never end.
	goleak.VerifyTestMain(m, goleak.IgnoreCurrent(), goleak.IgnoreAnyFunction("github.com/valyala/fasthttp.updateServerDate.func1"),
		goleak.IgnoreTopFunction("time.Sleep")) // fasthttp's pools look every ten seconds whether they have ended
}

// limits are those that both protocols have. Zero = the default.
type limits struct {
	conns, input       int
	hello, frame, idle time.Duration
	tls                *certs.Store
}

// front is a server of one protocol, as its clients see it.
type front struct {
	addr     string
	request  string     // one request
	half     string     // part of one
	long     string     // one of 600 KiB
	answer   string     // what each answer has in it
	refusal  string     // what a refused connection is told
	tooLate  string     // what a connection is told that was too slow
	stats    func() int // how many connections there are
	tls      *tls.Config
	shutdown func(context.Context) error
}

// fronts start a server of each protocol.
var fronts = map[string]func(*testing.T, limits) *front{
	"native": startNative, "HTTP": startHTTP,
	"native over TLS": func(t *testing.T, l limits) *front { return overTLS(t, l, startNative) },
	"HTTP over TLS":   func(t *testing.T, l limits) *front { return overTLS(t, l, startHTTP) },
}

func startNative(t *testing.T, l limits) *front {
	t.Helper()
	s := &native{}
	s.Listener = wire.New(s, wire.Options{Listen: "127.0.0.1:0", Logger: slog.New(slog.DiscardHandler), TLS: l.tls, Limits: wire.Limits{
		MaxConns: l.conns, MaxInFlightBytes: l.input, HelloTimeout: l.hello, FrameTimeout: l.frame, IdleTimeout: l.idle}})
	if err := s.Listener.Start(); err != nil {
		t.Fatal(err)
	}
	hello := &protocol.Hello{MinVersion: protocol.Version, MaxVersion: protocol.Version}
	request := string(requestFrame(protocol.OpHello, 1, hello))
	return closing(t, &front{
		addr: s.Addr().String(), request: request, half: request[:len(request)-1], answer: "standalone",
		long:    string(requestFrame(protocol.OpSnapshot, 2, &protocol.Snapshot{Subjects: []string{strings.Repeat("x", 600<<10)}})),
		refusal: "connections are open", tooLate: "within", shutdown: s.Shutdown, stats: func() int { return s.Stats().Conns },
	})
}

// idleBackend has only the methods that every request calls.
type idleBackend struct{ httpcompat.Backend }

func (idleBackend) Staleness(time.Time) protocol.Staleness { return protocol.Staleness{} }

func startHTTP(t *testing.T, l limits) *front {
	t.Helper()
	s, err := httpcompat.Listen("127.0.0.1:0", idleBackend{}, httpcompat.Options{
		Logger: slog.New(slog.DiscardHandler), TLS: l.tls, MaxConnections: l.conns, MaxInput: l.input, ReadTimeout: max(l.hello, l.frame), IdleTimeout: l.idle})
	if err != nil {
		t.Fatal(err)
	}
	served := make(chan error, 1)
	go func() { served <- s.Serve() }()
	request := "GET /nothing HTTP/1.1\r\nHost: x\r\n\r\n"
	return closing(t, &front{
		addr: s.Addr().String(), request: request, half: request[:20], answer: "HTTP/1.1 404",
		long:    "POST /nothing HTTP/1.1\r\nHost: x\r\nContent-Length: 614400\r\n\r\n" + strings.Repeat(" ", 600<<10),
		refusal: "too many connections", tooLate: "HTTP/1.1 4", stats: s.Connections,
		shutdown: func(ctx context.Context) error { return errors.Join(s.Shutdown(ctx), <-served) },
	})
}

// closing shuts the front down when the test ends, if that has not happened.
func closing(t *testing.T, f *front) *front {
	once, shutdown := sync.Once{}, f.shutdown
	f.shutdown = func(ctx context.Context) (err error) {
		once.Do(func() { err = shutdown(ctx) })
		return err
	}
	t.Cleanup(func() {
		ctx, cancel := context.WithTimeout(context.Background(), 20*time.Second)
		defer cancel()
		if err := f.shutdown(ctx); err != nil {
			t.Errorf("shutdown: %v", err)
		}
	})
	return f
}

func (f *front) dial(t *testing.T) net.Conn {
	t.Helper()
	nc, err := net.Dial("tcp", f.addr)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { nc.Close() })
	_ = nc.SetDeadline(time.Now().Add(20 * time.Second))
	if f.tls != nil {
		return tls.Client(nc, f.tls)
	}
	return nc
}

// ask sends a request and reads the answer.
func (f *front) ask(t *testing.T, nc net.Conn) {
	t.Helper()
	if _, err := io.WriteString(nc, f.request); err != nil {
		t.Fatal(err)
	}
	var answer [4 << 10]byte
	if n, err := nc.Read(answer[:]); err != nil || !strings.Contains(string(answer[:n]), f.answer) {
		t.Fatalf("answered %q, %v", answer[:n], err)
	}
}

// told reads all until the server closes.
func told(t *testing.T, nc net.Conn) string {
	t.Helper()
	text, err := io.ReadAll(nc)
	if err != nil {
		t.Fatalf("not closed: %v", err)
	}
	return string(text)
}

// onBoth runs a test with a front of each protocol.
func onBoth(t *testing.T, l limits, test func(*testing.T, *front)) {
	for name, start := range fronts {
		t.Run(name, func(t *testing.T) { test(t, start(t, l)) })
	}
}

func TestServerTellsConnectionsOverTheLimit(t *testing.T) {
	onBoth(t, limits{conns: 2}, func(t *testing.T, f *front) {
		a, b := f.dial(t), f.dial(t)
		f.ask(t, a)
		f.ask(t, b)
		if text := told(t, f.dial(t)); !strings.Contains(text, f.refusal) {
			t.Errorf("told %q", text)
		}
		a.Close()
		within(t, "a place is free", func() bool { return f.stats() < 2 })
		f.ask(t, f.dial(t))
	})
}

// Two requests that are longer together than allowed arrive, each but for its last byte.
func TestServerBoundsRequestsThatArrive(t *testing.T) {
	onBoth(t, limits{input: 1 << 20}, func(t *testing.T, f *front) {
		answers := make(chan string, 2)
		var both []net.Conn
		for range 2 {
			nc := f.dial(t)
			f.ask(t, nc)
			both = append(both, nc)
			go func() {
				_, _ = io.WriteString(nc, f.long[:len(f.long)-1]) // fails when the server closes meanwhile
				text, _ := io.ReadAll(nc)
				answers <- string(text)
			}()
		}
		if text := <-answers; !strings.Contains(text, "are being received, the limit is 1048576") {
			t.Errorf("told %q", text)
		}
		for _, nc := range both {
			nc.Close()
		}
		<-answers
		within(t, "the requests count no more", func() bool {
			nc := f.dial(t)
			defer nc.Close()
			f.ask(t, nc)
			_, err := io.WriteString(nc, f.long)
			var answer [1 << 10]byte
			n, _ := nc.Read(answer[:])
			return err == nil && n > 0 && !strings.Contains(string(answer[:n]), "are being received")
		})
	})
}

func TestHelloTimeoutIsAnswered(t *testing.T) {
	onBoth(t, limits{hello: 50 * time.Millisecond, frame: 50 * time.Millisecond}, func(t *testing.T, f *front) {
		if text := told(t, f.dial(t)); !strings.Contains(text, f.tooLate) {
			t.Errorf("told %q", text)
		}
	})
}

func TestFrameTimeoutIsAnswered(t *testing.T) {
	onBoth(t, limits{hello: 100 * time.Millisecond, frame: 100 * time.Millisecond}, func(t *testing.T, f *front) {
		nc := f.dial(t)
		f.ask(t, nc)
		if _, err := io.WriteString(nc, f.half); err != nil {
			t.Fatal(err)
		}
		if text := told(t, nc); !strings.Contains(text, f.tooLate) {
			t.Errorf("told %q", text)
		}
	})
}

func TestIdleTimeoutClosesConnections(t *testing.T) {
	onBoth(t, limits{idle: 50 * time.Millisecond}, func(t *testing.T, f *front) {
		nc := f.dial(t)
		f.ask(t, nc)
		if text := told(t, nc); text != "" {
			t.Errorf("told %q", text)
		}
	})
}

// A client that sends on while its connection is being closed still reads why.
func TestCloseDeliversTheLastAnswerDespiteUnreadInput(t *testing.T) {
	onBoth(t, limits{conns: 1}, func(t *testing.T, f *front) {
		a := f.dial(t)
		f.ask(t, a)
		for range 50 {
			nc := f.dial(t)
			_, _ = io.WriteString(nc, strings.Repeat(f.request, 10))
			if text := told(t, nc); !strings.Contains(text, f.refusal) {
				t.Fatalf("told %q", text)
			}
		}
	})
}

func TestDrainWaitsForNoIdleConnection(t *testing.T) {
	onBoth(t, limits{}, func(t *testing.T, f *front) {
		nc := f.dial(t)
		f.ask(t, nc)
		ctx, cancel := context.WithTimeout(context.Background(), 20*time.Second)
		defer cancel()
		if err := f.shutdown(ctx); err != nil {
			t.Fatal(err)
		}
		if text := told(t, nc); text != "" {
			t.Errorf("told %q", text)
		}
	})
}

// within waits until something is so.
func within(t *testing.T, what string, is func() bool) {
	t.Helper()
	for end := time.Now().Add(20 * time.Second); !is(); time.Sleep(time.Millisecond) {
		if time.Now().After(end) {
			t.Fatalf("not %s", what)
		}
	}
}
