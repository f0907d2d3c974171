package e2e_test

import (
	"encoding/json"
	"io"
	"net"
	"net/http"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/kamaitachi/kamaitachi/internal/test/testport"
)

// get asks for a path and returns what was answered.
func get(t *testing.T, url string) (status int, body string) {
	t.Helper()
	answer, err := (&http.Client{Timeout: 10 * time.Second}).Get(url)
	if err != nil {
		t.Fatal(err)
	}
	defer answer.Body.Close()
	text, err := io.ReadAll(answer.Body)
	if err != nil {
		t.Fatal(err)
	}
	return answer.StatusCode, string(text)
}

func TestStartingNodeReportsThatItWaitsForEtcd(t *testing.T) {
	t.Parallel()
	etcd := testport.Address(t)
	p := launch(t, "node", "-db", filepath.Join(t.TempDir(), "db"), "-set", "server.mode=master", "-set", "server.bootstrap=true",
		"-set", "server.expect=1", "-set", "server.port=0", "-set", "server.native_port=0", "-set", "server.replication_port=0",
		"-set", "etcd.endpoints="+etcd, "-set", "etcd.timeout=1s")
	line := p.awaitLine(t, "the node is starting")
	_, addr, _ := strings.Cut(line, `"http":"`)
	url := "http://" + addr[:strings.Index(addr, `"`)]
	p.awaitLine(t, "waits to learn which cluster to join")

	for path, want := range map[string]int{"/livez": 200, "/health": 503, "/stats": 200, "/metrics": 200, "/readyz": 503} {
		if status, body := get(t, url+path); status != want {
			t.Errorf("%s of a node that waits: %d %s, want %d", path, status, body, want)
		}
	}
	if status, body := get(t, url+"/readyz?verbose"); status != 503 || !strings.Contains(body, "cluster failed: ") || !strings.Contains(body, etcd) {
		t.Errorf("/readyz?verbose: %d %s, want what it waits for, with etcd at %s", status, body, etcd)
	}
	var stats map[string]any
	if _, body := get(t, url+"/stats"); json.Unmarshal([]byte(body), &stats) != nil || stats["role"] != "master" || stats["starting"] == nil {
		t.Errorf("/stats: %s", body)
	}
	for path, body := range map[string]string{
		"/kamaitachi/api/data/v1/snapshot": `{"ids":"1001","topic":"a","field":"1001"}`,
		"/kamaitachi/api/data/v1/period":   `{"ids":"1001","subjects":"a"}`,
	} {
		answer, err := http.Post(url+path, "application/json", strings.NewReader(body))
		if err != nil {
			t.Fatal(err)
		}
		text, _ := io.ReadAll(answer.Body)
		answer.Body.Close()
		var envelope map[string]any
		if err := json.Unmarshal(text, &envelope); err != nil || answer.StatusCode != 503 || !strings.Contains(string(text), "the node is starting: ") {
			t.Errorf("%s: %d %s (%v), want 503 with the reason", path, answer.StatusCode, text, err)
		}
	}

	etcdProcess := launch(t, "etcd", "-dir", filepath.Join(t.TempDir(), "etcd"), "-listen", etcd)
	etcdProcess.awaitLine(t, "etcd is serving")
	if at := "http://" + addressIn(t, p.awaitLine(t, "the node is serving"), "http"); at != url {
		t.Errorf("the node answers at %s, and waited at %s", at, url)
	}
	for deadline := time.Now().Add(60 * time.Second); ; time.Sleep(50 * time.Millisecond) {
		status, body := get(t, url+"/readyz?verbose")
		if status == 200 {
			break
		}
		if time.Now().After(deadline) {
			t.Fatalf("not ready: %d %s", status, body)
		}
	}
	p.drained(t)
}

func TestStartEndsAtOnceAtABusyPort(t *testing.T) {
	t.Parallel()
	l, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	defer l.Close()
	_, port, _ := net.SplitHostPort(l.Addr().String())
	status, _, errs := run(t, "node", "-db", filepath.Join(t.TempDir(), "db"), "-set", "server.mode=slave", "-set", "server.port="+port,
		"-set", "server.native_port=0", "-set", "server.replication_port=0", "-set", "etcd.endpoints=127.0.0.1:1")
	if status != 1 || !strings.Contains(errs, port) {
		t.Errorf("a node whose port is taken while etcd is away: status %d, %s", status, errs)
	}
}
