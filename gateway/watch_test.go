package gateway

import (
	"bufio"
	"bytes"
	"log/slog"
	"net"
	"net/http"
	"strings"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"

	"github.com/kamaitachi/kamaitachi/client"
	"github.com/kamaitachi/kamaitachi/httpcompat"
	"github.com/kamaitachi/kamaitachi/internal/cluster/transport"
	"github.com/kamaitachi/kamaitachi/internal/cluster/wire"
	"github.com/kamaitachi/kamaitachi/protocol"
	"github.com/kamaitachi/kamaitachi/server"
)

// rare are limits under which a test sees no heartbeat.
var rare = wire.Limits{WatchInterval: time.Millisecond, WatchHeartbeat: time.Hour}

var watched = protocol.NewWatch(&protocol.Screen{Where: "a > 0"})

// nodeIn opens the node in a directory; listen "" = it has no listener.
func nodeIn(t *testing.T, dir, listen string) *server.Node {
	t.Helper()
	n, err := server.Open(server.Options{Dir: dir, Listen: listen, Limits: rare, Logger: slog.New(slog.DiscardHandler), ReplyBytes: -1,
		Catalog: []protocol.Table{{Name: "finance", Indicators: []protocol.Indicator{{ID: "a"}, {ID: "b"}}}}})
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { n.Close() })
	return n
}

func report(t *testing.T, n *server.Node, subject string, values ...float64) uint64 {
	t.Helper()
	index, err := n.Put(t.Context(), &protocol.Put{Reports: []protocol.Report{{Subject: subject, ReportDate: 1, Values: values}}})
	if err != nil {
		t.Fatal(err)
	}
	return index
}

func wantEvent(t *testing.T, nc net.Conn, kind protocol.WatchKind, atLeast uint64, changes ...protocol.RowChange) {
	t.Helper()
	var e protocol.WatchEvent
	h, payload, err := hear(nc)
	if err != nil || h.Code != protocol.CodeOK || e.Decode(payload) != nil {
		t.Fatalf("%+v, %q, %v", h, payload, err)
	}
	if diff := cmp.Diff(changes, e.Changes); diff != "" || e.Kind != kind || h.Applied < atLeast {
		t.Fatalf("got a %s at %d, want a %s at %d or later\n%s", e.Kind, h.Applied, kind, atLeast, diff)
	}
}

func wantEnd(t *testing.T, nc net.Conn, code protocol.Code, text string) {
	t.Helper()
	if h, payload, err := hear(nc); err != nil || h.Code != code || !bytes.Contains(payload, []byte(text)) {
		t.Errorf("got %+v, %q, %v; want %v with %q", h, payload, err, code, text)
	}
}

// eventLines opens a watch over HTTP, and returns a function that reads the data of its next event.
func eventLines(t *testing.T, g *Gateway) func() string {
	t.Helper()
	s, err := httpcompat.Listen("127.0.0.1:0", g, httpcompat.Options{Loops: g.Loops(), Logger: slog.New(slog.DiscardHandler)})
	if err != nil {
		t.Fatal(err)
	}
	served := make(chan error)
	go func() { served <- s.Serve() }()
	t.Cleanup(func() { _ = s.Shutdown(t.Context()); <-served }) // the context has ended
	web := http.Client{Timeout: 20 * time.Second}
	response, err := web.Post("http://"+s.Addr().String()+"/api/v2/watch", "application/json",
		strings.NewReader(`{"watches":[{"id":"w","screen":{"where":"a > 0"}}]}`))
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { response.Body.Close() })
	lines := bufio.NewScanner(response.Body)
	return func() string {
		for lines.Scan() && !strings.HasPrefix(lines.Text(), "data: ") {
		}
		return lines.Text()
	}
}

func TestWatchesShareOneOnTheNodeAndResumeWithTheDifference(t *testing.T) {
	dir := t.TempDir()
	n := nodeIn(t, dir, "127.0.0.1:0")
	index, addr := report(t, n, "s", 1), n.Addr().String()
	g := ready(t, Options{Limits: rare, Client: transport.Options{Addresses: []string{addr}, Timeouts: transport.Timeouts{Request: time.Minute}}})
	nc := speak(t, g)
	ask(t, nc, 2, protocol.OpWatch, watched)
	wantEvent(t, nc, protocol.WatchPage, index)
	next := eventLines(t, g)
	if line, watchers := next(), n.Watches().AppendStats(nil)[0]; !strings.Contains(line, `"subject":"s"`) || watchers.Number != 1 {
		t.Errorf("%s; the node has %+v", line, watchers)
	}

	n.Close()
	wantEvent(t, nc, protocol.WatchChange, index)
	if line := next(); !strings.Contains(line, `"changes":[],"stale":{"code":"disconnected"`) {
		t.Error(line)
	}
	offline := nodeIn(t, dir, "")
	index = report(t, offline, "t", 1)
	offline.Close()
	nodeIn(t, dir, addr)
	wantEvent(t, nc, protocol.WatchChange, index, protocol.RowChange{Entered: true, Subject: "t", To: 1})
	if line := next(); !strings.Contains(line, `"changes":[{"to":1,"row":{"subject":{"subject":"t",`) {
		t.Error(line)
	}
}

func TestWatchThroughAGatewayWaitsForItsIndexAndFollowsARestore(t *testing.T) {
	n := nodeIn(t, t.TempDir(), "127.0.0.1:0")
	direct, err := client.Connect(t.Context(), client.Options{Addresses: []string{n.Addr().String()}})
	if err != nil {
		t.Fatal(err)
	}
	defer direct.Close()
	var archive bytes.Buffer
	if _, err := direct.Backup(t.Context(), &archive, nil); err != nil {
		t.Fatal(err)
	}
	index := report(t, n, "s", 1)
	g := before(t, rare, n.Addr().String())
	first := speak(t, g)
	ask(t, first, 2, protocol.OpWatch, watched)
	wantEvent(t, first, protocol.WatchPage, index)

	join := func(h protocol.RequestHeader) net.Conn {
		nc := speak(t, g)
		h.ID, h.Op = 2, protocol.OpWatch
		if _, err := nc.Write(protocol.FinishFrame(watched.AppendTo(protocol.BeginRequest(nil, &h)), 0)); err != nil {
			t.Fatal(err)
		}
		return nc
	}
	wantEnd(t, join(protocol.RequestHeader{Flags: protocol.FlagAtLeast, MinIndex: 1 << 40, Deadline: 20}), protocol.CodeDeadline, "")
	for i, flags := range []protocol.Flags{protocol.FlagAtLeast, protocol.FlagLinearizable} {
		index = report(t, n, "s", 1, float64(i)) // the page stays the same
		wantEvent(t, join(protocol.RequestHeader{Flags: flags, MinIndex: index}), protocol.WatchPage, index)
	}

	if _, err := direct.Restore(t.Context(), &archive, true, nil); err != nil {
		t.Fatal(err)
	}
	wantEvent(t, first, protocol.WatchChange, index+1, protocol.RowChange{Left: true, Subject: "s"})
	ask(t, first, 3, protocol.OpWatch, protocol.NewWatch(&protocol.Screen{Where: "nope > 0"}))
	wantEnd(t, first, protocol.CodeBadRequest, "nope")
	if err := g.Close(); err != nil {
		t.Error(err)
	}
	wantEnd(t, first, protocol.CodeUnavailable, "shutting down")
}

func TestWatchOfANodeWithoutWatchesNamesTheFeature(t *testing.T) {
	nc := speak(t, before(t, wire.Limits{}, hanging(t)))
	ask(t, nc, 2, protocol.OpWatch, watched)
	wantEnd(t, nc, protocol.CodeUnsupported, "feature watch")
}
