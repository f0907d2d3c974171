package api_test

import (
	"context"
	"flag"
	"os"
	"os/exec"
	"syscall"
	"testing"
	"time"

	"github.com/kamaitachi/kamaitachi/internal/test/clustertest"
	"github.com/kamaitachi/kamaitachi/internal/test/dbtest"
	"github.com/kamaitachi/kamaitachi/internal/test/need"
	"github.com/kamaitachi/kamaitachi/internal/test/testport"
)

var example = flag.Bool("example", false, "test examples/screener, which must be built")

// The browser test of examples/screener gets a PostgreSQL server and free ports, and does the rest
// as a user would.
func TestScreenerExample(t *testing.T) {
	if !*example {
		t.Skip("make example-test runs it")
	}
	env := append(os.Environ(), "PROGRAM="+clustertest.Program(t), "CHROMIUM="+need.Program(t, "chromium"), "WORK="+t.TempDir(),
		"PGHOST=127.0.0.1", "PGPORT="+dbtest.StartPostgres(t).Port, "PGPASSWORD="+dbtest.Password,
		"PORT_FLAGS=-port "+testport.Port(t)+" -native-port "+testport.Port(t)+" -replication-port "+testport.Port(t),
		"NGINX="+need.Program(t, "nginx"), "PROXY="+testport.Address(t), "PORT="+testport.Port(t))
	ctx, cancel := context.WithTimeout(t.Context(), 12*time.Minute)
	defer cancel()
	node := exec.CommandContext(ctx, need.Program(t, "node"), "--test-reporter=spec", "../../../../examples/screener/test/screener.test.mjs")
	node.Env, node.Stdout, node.Stderr, node.WaitDelay = env, os.Stdout, os.Stderr, time.Minute
	node.Cancel = func() error { return node.Process.Signal(syscall.SIGTERM) } // it then kills what it has started
	check(t, node.Run())
}
