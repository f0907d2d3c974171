package e2e_test

import (
	"bufio"
	"fmt"
	"math/rand/v2"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/kamaitachi/kamaitachi/internal/test/clustertest"
)

// TestParityOfConfigurationFiles starts a node and a gateway with files as the reference has them:
// without native port and data directory, with zeros that mean the default, and with bytes of
// comments that are not UTF-8.
func TestParityOfConfigurationFiles(t *testing.T) {
	t.Parallel()
	node := startWithFile(t, "standalone", -1000, "", `[cache] max_bytes = "0" means the default`, `[cache] snapshot_interval = "0s" means the default`,
		"[database] is ignored")
	gateway := startWithFile(t, "gateway", +100, fmt.Sprintf("[gateway]\nnodes = %q\n", node), "[database] is ignored")
	if out := must(t, "query", "tables", "-addr", gateway); !strings.Contains(out, "finance") {
		t.Errorf("tables through the gateway: %s", out)
	}
}

// startWithFile starts a program with a file of the reference, holds that its native port is so far
// from its HTTP port and that its log warns of the rest, and returns its native address.
func startWithFile(t *testing.T, mode string, away int, more string, warns ...string) (native string) {
	t.Helper()
	dir, port := t.TempDir(), portWithNeighbour(t, away)
	file, log := filepath.Join(dir, "reference.ini"), filepath.Join(dir, "log")
	text := fmt.Sprintf("; \xbd\xda\xb5\xe3\n[server]\nmode = %q ; \xb4\xd3\nport = %d\nservice_name = \"kamaitachi-x\"\nservice_addr = \"localhost:%d\"\n\n"+
		"[database]\nhost = \"127.0.0.1\"\nport = 3306\n\n[cache]\nmax_bytes = \"0\" ; 0 = \xce\xde\xcf\xde\nsnapshot_interval = \"0s\"\n\n%s", mode, port, port, more)
	if err := os.WriteFile(file, []byte(text), 0o600); err != nil {
		t.Fatal(err)
	}
	errs, err := os.Create(log)
	if err != nil {
		t.Fatal(err)
	}
	defer errs.Close() // the process has its own
	command := map[string]string{"standalone": "node", "gateway": "gateway"}[mode]
	p := &process{cmd: exec.Command(kamaitachi(t), command, "-config", file)}
	p.cmd.Dir, p.cmd.Stderr = dir, errs
	out, err := p.cmd.StdoutPipe()
	if err == nil {
		err = p.cmd.Start()
	}
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(p.kill)
	ready, err := bufio.NewReader(out).ReadString('\n')
	said, _ := os.ReadFile(log) // what it cannot read has no warning
	native = fmt.Sprintf("127.0.0.1:%d", port+away)
	if err != nil || !strings.Contains(ready, "native="+native) || !strings.Contains(ready, fmt.Sprintf("http=127.0.0.1:%d", port)) {
		t.Fatalf("it listens at %q, want native %s and HTTP %d: %v\n%s", ready, native, port, err, said)
	}
	for _, warning := range warns {
		if !strings.Contains(strings.ReplaceAll(string(said), `\"`, `"`), warning) {
			t.Errorf("the log does not warn %q:\n%s", warning, said)
		}
	}
	if command == "node" {
		if _, err := os.Stat(filepath.Join(dir, fmt.Sprintf("data/kamaitachi-x-%d", port))); err != nil {
			t.Errorf("the data directory: %v", err)
		}
	}
	return native
}

// portWithNeighbour returns a free port whose neighbours so far away are free too, below those that
// systems give away.
func portWithNeighbour(t *testing.T, away ...int) int {
	t.Helper()
	for range 1_000 {
		port := 21_000 + rand.IntN(5_900) // attack scripts use those from 27,000 on
		taken := func(offset int) bool { return !clustertest.PortIsFree(fmt.Sprint(port + offset)) }
		if !taken(0) && !slices.ContainsFunc(away, taken) {
			return port
		}
	}
	t.Fatal("no free ports")
	return 0
}
