//go:build unix

// Package api_test uses real clusters as an application does.
package api_test

import (
	"bufio"
	"context"
	"encoding/json"
	"errors"
	"io"
	"net/http"
	"os"
	"os/exec"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/kamaitachi/kamaitachi/client"
	"github.com/kamaitachi/kamaitachi/internal/test/clustertest"
	"github.com/kamaitachi/kamaitachi/internal/test/raceflag"
)

func TestMain(m *testing.M) { os.Exit(clustertest.Main(m)) }

func check(t interface {
	Fatal(...any)
	Helper()
}, errs ...error) {
	t.Helper()
	if err := errors.Join(errs...); err != nil {
		t.Fatal(err)
	}
}

func run(t *testing.T, dir string, env []string, args ...string) {
	t.Helper()
	ctx, cancel := context.WithTimeout(t.Context(), 5*time.Minute)
	defer cancel()
	c := exec.CommandContext(ctx, args[0], args[1:]...)
	c.Dir, c.Env = dir, append(os.Environ(), env...)
	if out, err := c.CombinedOutput(); err != nil {
		t.Fatalf("%q: %v\n%s", args, err, out)
	}
}

func connect(t *testing.T, address, token string) *client.Client {
	c, err := client.Connect(t.Context(), client.Options{Addresses: []string{address}, Credentials: client.Credentials{Token: token},
		Timeouts: client.Timeouts{Request: raceflag.Stretch(10 * time.Second)}})
	check(t, err)
	t.Cleanup(func() { c.Close() })
	return c
}

// beforeAndAfterRestart runs a test on a new cluster, and on another cluster after a rolling
// restart. The test calls prepare once its nodes are ready.
func beforeAndAfterRestart(t *testing.T, test func(t *testing.T, prepare func(*clustertest.Cluster))) {
	t.Run("new", func(t *testing.T) { test(t, func(*clustertest.Cluster) {}) })
	t.Run("restarted", func(t *testing.T) { test(t, rollingRestart) })
}

// rollingRestart restarts all nodes, and then a slave once more: an election connects all nodes,
// and so hides what a restarted slave lacks.
func rollingRestart(c *clustertest.Cluster) {
	restart := func(n *clustertest.Node) {
		n.Stop()
		n.Start()
		for _, n := range c.Nodes {
			c.Within("the node is ready", n.Ready)
		}
	}
	for _, n := range c.Nodes {
		restart(n)
	}
	if at := slices.IndexFunc(c.Nodes, func(n *clustertest.Node) bool { return n.Role() == "slave" }); at >= 0 {
		restart(c.Nodes[at])
	}
}

func withGateway(c *clustertest.Cluster) *clustertest.Gateway {
	g := c.StartGateway()
	c.Within("the gateway is ready", g.Ready)
	return g
}

// web is a user at an HTTP port.
type web struct {
	*testing.T
	address, token string
}

// send takes "METHOD PATH BODY", and pairs of headers. A relative path is under /api/v2.
func (w web) send(request string, headers ...string) *http.Response {
	w.Helper()
	parts := append(strings.SplitN(request, " ", 3), "")
	if parts[1][0] != '/' {
		parts[1] = "/api/v2/" + parts[1]
	}
	q, err := http.NewRequestWithContext(w.Context(), parts[0], "http://"+w.address+parts[1], strings.NewReader(parts[2]))
	if check(w, err); w.token != "" {
		q.Header.Set("Authorization", "Bearer "+w.token)
	}
	for pair := range slices.Chunk(headers, 2) {
		q.Header.Set(pair[0], pair[1])
	}
	r, err := (&http.Client{Timeout: clustertest.Timeout}).Do(q)
	check(w, err)
	w.Cleanup(func() { r.Body.Close() })
	return r
}

type response struct {
	*http.Response
	text string
	Next string
}

// want checks the status of a response, that it has some texts, and that it matches the OpenAPI
// description.
func (w web) want(status int, request string, texts ...string) (r response) {
	w.Helper()
	r.Response = w.send(request)
	body, err := io.ReadAll(r.Body)
	if r.text = string(body); err != nil || r.StatusCode != status || lacks(r.text, texts) {
		w.Fatalf("%.300s: %s %.900s (%v), want %d and %q", request, r.Status, body, err, status, texts)
	}
	if strings.HasSuffix(r.Header.Get("Content-Type"), "json") {
		var fields struct{ Next string }
		check(w, json.Unmarshal(body, &fields), validate(r.Response, r.text, "schema"))
		r.Next = fields.Next
	}
	return r
}

func lacks(text string, parts []string) bool {
	return slices.ContainsFunc(parts, func(part string) bool { return !strings.Contains(text, part) })
}

// events opens a stream, and returns a function that checks its next event.
func (w web) events(request string, headers ...string) func(kind string, texts ...string) {
	r := w.send(request, headers...)
	lines := bufio.NewScanner(r.Body)
	return func(kind string, texts ...string) {
		w.Helper()
		for event := ""; lines.Scan(); {
			switch name, value, _ := strings.Cut(lines.Text(), ": "); {
			case name == "event":
				event = value
			case name != "data" || event == "heartbeat":
			case event != kind || lacks(value, texts):
				w.Fatalf("%s %s, want %s and %q", event, value, kind, texts)
			default:
				check(w, validate(r, value, "x-events/"+kind))
				return
			}
		}
		w.Fatalf("%s: %s without a %s (%v)", request, r.Status, kind, lines.Err())
	}
}
