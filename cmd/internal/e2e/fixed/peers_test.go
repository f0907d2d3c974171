// Package fixed tests clusters of fixed peers, which have no etcd, as processes.
package fixed

import (
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"github.com/kamaitachi/kamaitachi/internal/test/clustertest"
)

func TestMain(m *testing.M) { os.Exit(clustertest.Main(m)) }

func must(t *testing.T, cmd *exec.Cmd) string {
	t.Helper()
	out, err := cmd.CombinedOutput()
	if err != nil {
		t.Fatalf("%v: %v\n%s", cmd.Args, err, out)
	}
	return string(out)
}

func program(t *testing.T, args ...string) *exec.Cmd {
	return exec.Command(clustertest.Program(t), args...)
}

// oneReport returns a file to import, with the value 4711.
func oneReport(t *testing.T) string {
	file := filepath.Join(t.TempDir(), "px.csv")
	if err := os.WriteFile(file, []byte("subject,report_date,close\na,2024-01-02,4711\n"), 0o600); err != nil {
		t.Fatal(err)
	}
	return file
}

func TestOneNodeSeedsItsPeersAndSurvivesThem(t *testing.T) {
	t.Parallel()
	alone := clustertest.New(t, clustertest.Options{Nodes: 1, Alone: true})
	alone.StartAll()
	must(t, program(t, "import", "-create", "-table", "px", "-addr", alone.Nodes[0].Native, oneReport(t)))
	alone.Nodes[0].Stop()

	c := clustertest.New(t, clustertest.Options{Fixed: true})
	first, second, seed := c.Nodes[0], c.Nodes[1], c.Nodes[2]
	status := func(want string, times int) {
		t.Helper()
		c.Within("status shows "+want, func() bool {
			out, _ := program(t, append([]string{"status"}, c.Discovery()...)...).CombinedOutput()
			return strings.Count(string(out), want) == times && !strings.Contains(string(out), "etcd")
		})
	}
	hasData := func(addr string) {
		t.Helper()
		if out := must(t, program(t, "export", "-table", "px", "-addr", addr, "-")); !strings.Contains(out, "4711") {
			t.Fatalf("%s has: %s", addr, out)
		}
	}
	seed.Dir = alone.Nodes[0].Dir
	first.Launch()
	second.Launch()
	status("needs all peers: peer "+seed.Replication, 2)
	seed.Start()
	first.AwaitListening()
	second.AwaitListening()
	c.AwaitReady()
	status(" voter ", 3)
	hasData(first.Native)
	hasData(c.StartGateway().Native)
	c.Within("status -addr shows the HTTP addresses", func() bool {
		out, _ := program(t, "status", "-o", "json", "-addr", first.Native).Output()
		return strings.Contains(string(out), seed.HTTP) && strings.Count(string(out), `"listed": true`) == 3
	})

	// Two empty nodes are a majority, but form no cluster while the third is down or has data.
	for _, n := range c.Nodes {
		n.Kill()
	}
	for _, n := range c.Nodes[:2] {
		n.Wipe()
		n.Launch()
	}
	status("needs all peers: peer "+seed.Replication, 2)
	rescue := filepath.Join(t.TempDir(), "rescue.kama")
	must(t, program(t, "backup", "-db", seed.Dir, rescue))
	seed.Start()
	first.AwaitListening()
	second.AwaitListening()

	// A restored node replaces that cluster only when no peer has or awaits it.
	second.Kill()
	second.Wipe()
	must(t, program(t, "restore", "-db", second.Dir, rescue))
	if second.Launch(); second.Listens() || second.Said("but its peers have a cluster") == 0 {
		t.Fatal("a restored node starts beside a member")
	}
	seed.Kill()
	seed.Wipe()
	first.Kill()
	c.StartAll()
	c.AwaitReady()
	status(" voter ", 3)
	hasData(first.Native)
}
