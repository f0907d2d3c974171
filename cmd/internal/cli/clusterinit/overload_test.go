//go:build linux

package clusterinit

import (
	"crypto/tls"
	"fmt"
	"io"
	"net"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"sync/atomic"
	"testing"

	"github.com/kamaitachi/kamaitachi/internal/base/shellword"
	"github.com/kamaitachi/kamaitachi/internal/test/testport"
)

// fakeNode counts the requests that it serves. It rejects all of them while rejection is a status.
type fakeNode struct {
	*httptest.Server
	rejection, served atomic.Int64
}

func newFakeNode(t *testing.T) *fakeNode {
	n := &fakeNode{}
	n.Server = httptest.NewUnstartedServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if size, err := io.Copy(io.Discard, r.Body); err != nil || size != bodyBytes || r.Method != http.MethodPost {
			t.Errorf("a node gets a %s of %d bytes: %v", r.Method, size, err)
		}
		if status := n.rejection.Load(); status != 0 {
			http.Error(w, "rejected", int(status))
			return
		}
		n.served.Add(1)
		w.WriteHeader(fromNode)
	}))
	t.Cleanup(n.Close)
	return n
}

// proxied is nginx in front of three nodes.
type proxied struct {
	t     *testing.T
	nodes []*fakeNode
	send  func() (status int)
}

// generatedProxy runs the configuration of cluster init.
func generatedProxy(t *testing.T) proxied {
	o, nodes := localOptions(t), []*fakeNode{newFakeNode(t), newFakeNode(t), newFakeNode(t)}
	send := startProxyTo(t, o, o.Dir, nodes[0].Server)
	for i, n := range nodes[1:] {
		check(t, n.Listener.Close())
		listener, err := net.Listen("tcp", strings.Replace(nodes[0].Listener.Addr().String(), o.Hosts[0], o.Hosts[i+1], 1))
		check(t, err)
		n.Listener, n.TLS = listener, &tls.Config{Certificates: nodes[0].TLS.Certificates}
		n.StartTLS()
	}
	return proxied{t, nodes, func() int { return send("POST /api/v2/screen", bearerJWT) }}
}

// documentedProxy runs the configuration of docs/guides/applications.md.
func documentedProxy(t *testing.T) proxied {
	page, err := os.ReadFile("../../../../docs/guides/applications.md")
	check(t, err)
	p, dir, address := proxied{t: t}, t.TempDir(), testport.Address(t)
	replacements := []string{"listen 80", "listen " + address}
	for i := range 3 {
		n := newFakeNode(t)
		n.Start()
		p.nodes, replacements = append(p.nodes, n), append(replacements, fmt.Sprint("127.0.0.1:", 8080+i), n.Listener.Addr().String())
	}
	site := strings.NewReplacer(replacements...).Replace(string(regexp.MustCompile("(?s)```nginx\n(.*?)```").FindSubmatch(page)[1]))
	check(t, files{"nginx.conf": nginxConfig, "kamaitachi.conf": "client_body_buffer_size 256k;\n" + site}.write(dir))
	runNginx(t, "-e stderr -c "+shellword.Quote(filepath.Join(dir, "nginx.conf"))+" -p "+shellword.Quote(dir), address)
	p.send = func() int {
		response, err := http.Post("http://"+address+"/api/v2/screen", "", strings.NewReader(strings.Repeat(" ", bodyBytes)))
		check(t, err)
		defer response.Body.Close()
		return response.StatusCode
	}
	return p
}

// expect sends enough requests to reach each node, and checks their status.
func (p proxied) expect(status int) {
	p.t.Helper()
	for range 9 {
		if got := p.send(); got != status {
			p.t.Fatalf("status %d, want %d", got, status)
		}
	}
}

func TestNginxKeepsUsingNodesThatShedLoad(t *testing.T) {
	for name, start := range map[string]func(*testing.T) proxied{"cluster init": generatedProxy, "the guide": documentedProxy} {
		t.Run(name, func(t *testing.T) {
			p := start(t)
			for _, status := range []int{http.StatusServiceUnavailable, http.StatusTooManyRequests} {
				for count := 1; count <= len(p.nodes); count++ {
					for _, n := range p.nodes[:count] {
						n.rejection.Store(int64(status))
					}
					for range 6 {
						if got := p.send(); got != status && got != fromNode {
							t.Fatalf("status %d while %d nodes respond with %d", got, count, status)
						}
					}
					for _, n := range p.nodes {
						n.rejection.Store(0)
						n.served.Store(0)
					}
					p.expect(fromNode)
					for i, n := range p.nodes {
						if n.served.Load() == 0 {
							t.Fatalf("node %d is left out after %d nodes have responded with %d", i+1, count, status)
						}
					}
				}
			}
		})
	}
}

func TestNginxPassesOverNodesThatCannotServe(t *testing.T) {
	p := generatedProxy(t)
	p.nodes[0].rejection.Store(http.StatusServiceUnavailable)
	p.nodes[1].rejection.Store(http.StatusServiceUnavailable)
	p.expect(fromNode)
	p.nodes[1].Close()
	p.expect(fromNode)
	p.nodes[2].rejection.Store(http.StatusServiceUnavailable)
	p.expect(http.StatusServiceUnavailable)
	p.nodes[0].rejection.Store(0)
	p.expect(fromNode)
}
