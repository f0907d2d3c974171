package httpcompat

import (
	"bufio"
	"crypto/tls"
	"fmt"
	"io"
	"net"
	"net/http"
	"testing"
	"testing/synctest"
	"time"

	"github.com/kamaitachi/kamaitachi/internal/test/testcerts"
	"github.com/kamaitachi/kamaitachi/internal/test/wait"
)

// withQuietStream runs a test for each kind of connection, on a watch that has had its first page
// and gets no heartbeat.
func withQuietStream(t *testing.T, test func(*testing.T, *liveBackend, net.Conn, *eventSource)) {
	for _, kind := range []struct {
		name, version string
		secure        bool
	}{{"plain", "1.1", false}, {"TLS", "1.1", true}, {"without chunks", "1.0", false}} {
		t.Run(kind.name, func(t *testing.T) {
			b, o := newLiveBackend(t, time.Hour), quiet()
			if kind.secure {
				o.TLS = testcerts.Open(t, testcerts.Issue(t, t.TempDir(), "127.0.0.1"))
			}
			server, _ := start(t, b, o)
			c, err := net.Dial("tcp", server.Addr().String())
			if err != nil {
				t.Fatal(err)
			}
			defer c.Close()
			if kind.secure {
				c = tls.Client(c, o.TLS.Client(server.Addr().String()))
			}
			if err := c.SetDeadline(time.Now().Add(time.Minute)); err != nil {
				t.Fatal(err)
			}
			const request = "POST /api/v2/watch HTTP/%s\r\nHost: localhost\r\nContent-Length: %d\r\n\r\n%s"
			if _, err := fmt.Fprintf(c, request, kind.version, len(watchAll), watchAll); err != nil {
				t.Fatal(err)
			}
			response, err := http.ReadResponse(bufio.NewReader(c), nil) //nolint:bodyclose // closing the connection ends the body
			if err != nil {
				t.Fatal(err)
			}
			events := &eventSource{Response: response, t: t, lines: bufio.NewReader(response.Body)}
			events.want("page")
			test(t, b, c, events)
		})
	}
}

func TestAClosedStreamEndsWithoutAnEvent(t *testing.T) {
	withQuietStream(t, func(t *testing.T, b *liveBackend, c net.Conn, _ *eventSource) {
		c.Close()
		wait.Until(t, "the watch ends", func() bool { return b.hub.AppendStats(nil)[0].Number == 0 })
	})
}

func TestAHalfClosedStreamKeepsItsWatch(t *testing.T) {
	withQuietStream(t, func(t *testing.T, b *liveBackend, c net.Conn, events *eventSource) {
		if err := c.(interface{ CloseWrite() error }).CloseWrite(); err != nil {
			t.Fatal(err)
		}
		if line, err := events.lines.ReadString('\n'); line != ":\n" {
			t.Fatalf("got %q and %v, want a comment", line, err)
		}
		b.pages <- pageAt(100, "a")
		events.want("page", `"applied_index":100`)
	})
}

func TestInputDuringAStreamIsKeptForTheNextRequest(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		client, server := net.Pipe()
		c := &conn{Conn: server, looked: true}
		stop := c.probeAfterHangUp(func() {})
		if _, err := io.WriteString(client, "GET /"); err != nil {
			t.Fatal(err)
		}
		stop()
		go func() {
			_, _ = io.WriteString(client, "health") // a failure shows in the text that is read
			client.Close()
		}()
		if text, err := io.ReadAll(c); string(text) != "GET /health" || err != nil {
			t.Errorf("read %q, %v", text, err)
		}
	})
}
