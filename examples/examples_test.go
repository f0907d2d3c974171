// Package examples_test builds the example programs and runs them against a node.
package examples_test

import (
	"bytes"
	"context"
	"io"
	"log/slog"
	"net"
	"net/http"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/kamaitachi/kamaitachi/internal/cluster/devetcd"
	"github.com/kamaitachi/kamaitachi/internal/cluster/registry"
	"github.com/kamaitachi/kamaitachi/internal/test/raceflag"
	"github.com/kamaitachi/kamaitachi/server"
)

// programs builds the examples that use the SDK, and returns the directory of the programs.
func programs(t *testing.T) string {
	t.Helper()
	dir := t.TempDir()
	args := []string{"-o", dir + string(filepath.Separator)}
	mains, err := filepath.Glob("*/main.go")
	check(t, err)
	for _, main := range mains {
		if name := filepath.Dir(main); name != "embedded" { // its own test builds it
			args = append(args, "./"+name)
		}
	}
	if out, err := raceflag.Build(args...).CombinedOutput(); err != nil {
		t.Fatalf("%v: %s", err, out)
	}
	return dir
}

func openNode(t *testing.T) *server.Node {
	t.Helper()
	n, err := server.Open(server.Options{Dir: t.TempDir(), Listen: "127.0.0.1:0", Logger: slog.New(slog.DiscardHandler)})
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { n.Close() })
	return n
}

// listed lists a node in an etcd and returns the address of that.
func listed(t *testing.T, n *server.Node) string {
	t.Helper()
	etcd, err := devetcd.Start(t.Context(), devetcd.Options{Dir: t.TempDir(), ClientAddr: "127.0.0.1:0", Unsynced: true})
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { etcd.Close() })
	r, err := registry.Open(registry.Options{Endpoints: etcd.Endpoints(), Cluster: "example", Logger: slog.New(slog.DiscardHandler)})
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { r.Close() })
	record, err := r.Register(registry.Record{ID: n.NodeID(), Native: n.Addr().String()})
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { record.Close(context.Background()) })
	return etcd.Endpoints()[0]
}

func TestExamples(t *testing.T) {
	dir := programs(t)
	n := openNode(t)
	addr := n.Addr().String()
	for _, test := range []struct {
		args []string
		want []string // in the output
	}{
		{[]string{"quickstart", "-addr", addr}, []string{
			"by revenue:\n  demo:south 100\n  demo:north 90, 40 employees\n",
			"as known on 1 June 2025:\n  demo:north 120, 40 employees\n  demo:south 100\n"}},
		{[]string{"watchlist", "-addr", addr, "-table", "quickstart", "-ids", "revenue", "-times", "2", "demo:north", "demo:south"},
			[]string{"at index", "demo:south   100\n  demo:north   90\n"}},
		{[]string{"export", "-addr", addr, "-table", "quickstart"},
			[]string{"subject,report_date,revenue,employees\ndemo:north,2024-12-31,90,40\ndemo:south,2024-12-31,100,\n"}},
		{[]string{"opentelemetry", "-addr", addr}, []string{"PING took"}},
		{[]string{"discovery", "-etcd", listed(t, n), "-cluster", "example"}, []string{addr + " is ready"}},
	} {
		t.Run(test.args[0], func(t *testing.T) {
			ctx, cancel := context.WithTimeout(t.Context(), time.Minute)
			defer cancel()
			out, err := exec.CommandContext(ctx, filepath.Join(dir, test.args[0]), test.args[1:]...).CombinedOutput()
			if err != nil {
				t.Fatalf("%v: %s", err, out)
			}
			for _, want := range test.want {
				if !strings.Contains(string(out), want) {
					t.Errorf("printed\n%s\nwant\n%s", out, want)
				}
			}
		})
	}
	t.Run("prometheus", func(t *testing.T) { scrape(t, filepath.Join(dir, "prometheus"), addr) })
}

// scrape runs the program until its metrics have a call.
func scrape(t *testing.T, program, addr string) {
	l, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	at := l.Addr().String()
	l.Close()
	ctx, cancel := context.WithTimeout(t.Context(), time.Minute)
	defer cancel()
	var said bytes.Buffer
	running := exec.CommandContext(ctx, program, "-addr", addr, "-listen", at)
	running.Stdout, running.Stderr = &said, &said
	if err := running.Start(); err != nil {
		t.Fatal(err)
	}
	text := ""
	for !strings.Contains(text, `kamaitachi_client_call_seconds_count{operation="PING",result="ok"}`) && ctx.Err() == nil {
		if r, err := http.Get("http://" + at + "/metrics"); err == nil {
			body, _ := io.ReadAll(r.Body)
			r.Body.Close()
			text = string(body)
		}
		time.Sleep(20 * time.Millisecond)
	}
	failed := ctx.Err() != nil
	cancel()
	_ = running.Wait() // it was killed
	if failed {
		t.Errorf("the metrics are\n%s\nit said %s", text, said.String())
	}
}
