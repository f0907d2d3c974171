//go:build linux

package clusterinit

import (
	"crypto/tls"
	"crypto/x509"
	"io"
	"net"
	"net/http"
	"net/http/httptest"
	"net/netip"
	"os/exec"
	"path/filepath"
	"strings"
	"sync/atomic"
	"syscall"
	"testing"
	"time"

	"github.com/kamaitachi/kamaitachi/internal/base/shellword"
	"github.com/kamaitachi/kamaitachi/internal/test/need"
	"github.com/kamaitachi/kamaitachi/internal/test/testport"
)

const (
	bearerJWT = "Bearer e30.e-_0.c2ln"
	bodyBytes = 50_000
	fromNode  = http.StatusAccepted
	fromApp   = http.StatusTeapot
)

func localOptions(t *testing.T) Options {
	o := options(t, "px.ini")
	o.Hosts = []string{"127.0.0.1", "127.0.0.2", "127.0.0.3"}
	return o
}

func respondWith(status int) http.Handler {
	return http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) { w.WriteHeader(status) })
}

// startProxy runs cluster init and the nginx command that it prints. Only the first node runs, with
// its certificate from the cluster in certsDir. The result sends "METHOD PATH" to nginx.
func startProxy(t *testing.T, o Options, certsDir string) func(request, authorization string) int {
	return startProxyTo(t, o, certsDir, httptest.NewUnstartedServer(respondWith(fromNode)))
}

func startProxyTo(t *testing.T, o Options, certsDir string, node *httptest.Server) func(request, authorization string) int {
	app := httptest.NewServer(respondWith(fromApp))
	t.Cleanup(app.Close)
	t.Cleanup(node.Close)
	o.Port = netip.MustParseAddrPort(node.Listener.Addr().String()).Port()
	o.App, o.Proxy = netip.MustParseAddrPort(app.Listener.Addr().String()), netip.MustParseAddrPort(testport.Address(t))
	var printed strings.Builder
	check(t, Write(o, &printed))
	pair, err := tls.LoadX509KeyPair(filepath.Join(certsDir, "127.0.0.1/node.pem"), filepath.Join(certsDir, "127.0.0.1/node.key"))
	check(t, err)
	node.TLS = &tls.Config{Certificates: []tls.Certificate{pair}}
	node.StartTLS()

	_, args, found := strings.Cut(printed.String(), ": nginx ")
	if !found {
		t.Fatalf("no nginx command in:\n%s", &printed)
	}
	runNginx(t, args, o.Proxy.String())

	roots := x509.NewCertPool()
	roots.AppendCertsFromPEM([]byte(sh(t, o.Dir, "cat ca.pem")))
	browser := http.Client{Timeout: time.Minute, Transport: &http.Transport{TLSClientConfig: &tls.Config{RootCAs: roots}}}
	return func(request, authorization string) int {
		method, path, _ := strings.Cut(request, " ")
		r, err := http.NewRequestWithContext(t.Context(), method, "https://"+o.Proxy.String()+path, strings.NewReader(strings.Repeat(" ", bodyBytes)))
		check(t, err)
		r.Header.Set("Authorization", authorization)
		response, err := browser.Do(r)
		check(t, err)
		defer response.Body.Close()
		return response.StatusCode
	}
}

// runNginx starts nginx with the arguments of a shell command, and waits until it listens.
func runNginx(t *testing.T, args, address string) {
	nginx := exec.CommandContext(t.Context(), "sh", "-c", "exec "+shellword.Quote(need.Program(t, "nginx"))+" "+args)
	nginx.Stderr = t.Output()
	nginx.Cancel = func() error { return nginx.Process.Signal(syscall.SIGTERM) } // ends its workers too
	check(t, nginx.Start())
	t.Cleanup(func() { nginx.Wait() })
	for deadline := time.Now().Add(time.Minute); ; time.Sleep(20 * time.Millisecond) {
		if conn, err := net.Dial("tcp", address); err == nil {
			conn.Close()
			break
		} else if time.Now().After(deadline) {
			t.Fatal(err)
		}
	}
}

func TestNginxPassesOnlyEndUsers(t *testing.T) {
	o := localOptions(t)
	send := startProxy(t, o, o.Dir)
	for want, requests := range map[int][]string{
		fromNode:            {"POST /api/v2/screen", "POST /api/v2/watch", "POST /api/v2/history", "GET /api/v2/screens/cheap?max=1", "GET /api/v2/subjects?q=a"},
		fromApp:             {"GET /", "POST /token", "GET /metrics", "GET /console/", "POST /api/v1/snapshot/recent"},
		http.StatusNotFound: {"GET /api/v2/tables", "GET /api/v2/export", "POST /api/v2/subjects", "POST /api/v2/screen/dates", "POST /api/v2/period"},
	} {
		for _, request := range requests {
			if got := send(request, bearerJWT); got != want {
				t.Errorf("%s: %d, want %d", request, got, want)
			}
		}
	}
	for _, authorization := range []string{"", "Basic YTpi", sh(t, o.Dir, `. ./admin.env; echo "Bearer $KAMAITACHI_TOKEN"`)} {
		if got := send("POST /api/v2/screen", authorization); got != http.StatusUnauthorized {
			t.Errorf("with %q: %d", authorization, got)
		}
	}
	if got := send("OPTIONS /api/v2/screen", ""); got != fromNode {
		t.Errorf("a preflight: %d", got)
	}
}

func TestNginxLeavesOutASilentNodeButNeverAllNodes(t *testing.T) {
	var failing, broken atomic.Bool
	node := httptest.NewUnstartedServer(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) {
		if broken.Load() {
			panic(http.ErrAbortHandler)
		}
		w.WriteHeader(map[bool]int{false: fromNode, true: http.StatusServiceUnavailable}[failing.Load()])
	}))
	silent, err := net.Listen("tcp", strings.Replace(node.Listener.Addr().String(), "127.0.0.1", "127.0.0.2", 1))
	check(t, err)
	defer silent.Close()
	var attempts atomic.Int64
	go func() {
		for conn, err := silent.Accept(); err == nil; conn, err = silent.Accept() {
			attempts.Add(1)
			io.Copy(io.Discard, conn)
			conn.Close()
		}
	}()
	o := localOptions(t)
	send := startProxyTo(t, o, o.Dir, node)
	wantServed := func() {
		t.Helper()
		for range 12 {
			if got := send("POST /api/v2/screen", bearerJWT); got != fromNode {
				t.Fatalf("status %d", got)
			}
		}
	}
	wantServed()
	if n := attempts.Load(); n != 1 {
		t.Errorf("%d requests waited for the silent node, want 1", n)
	}
	failing.Store(true)
	if got := send("POST /api/v2/screen", bearerJWT); got != http.StatusServiceUnavailable {
		t.Errorf("status %d while the only node sheds load", got)
	}
	failing.Store(false)
	before := attempts.Load()
	wantServed()
	if n := attempts.Load() - before; n != 0 {
		t.Errorf("%d requests waited for the silent node after another node had shed load", n)
	}
	silent.Close()
	broken.Store(true)
	if got := send("POST /api/v2/screen", bearerJWT); got != http.StatusBadGateway {
		t.Errorf("status %d while all nodes fail", got)
	}
	broken.Store(false)
	wantServed()
}

func TestNginxRejectsANodeOfAnotherCluster(t *testing.T) {
	other := localOptions(t)
	check(t, Write(other, io.Discard))
	if got := startProxy(t, localOptions(t), other.Dir)("POST /api/v2/screen", bearerJWT); got != http.StatusBadGateway {
		t.Errorf("status %d", got)
	}
}

func TestAPortThatANodeHasIsReported(t *testing.T) {
	for port, want := range map[uint16]bool{8080: false, 8443: true, 3000: true} {
		o := localOptions(t)
		o.Port = port
		var printed strings.Builder
		check(t, o.Validate())
		check(t, Write(o, &printed))
		if strings.Contains(printed.String(), "To do: a node listens") != want {
			t.Errorf("-port %d:\n%s", port, &printed)
		}
	}
}
