package e2e_test

import (
	"bufio"
	"flag"
	"fmt"
	"io"
	"os"
	"os/exec"
	"strings"
	"sync/atomic"
	"testing"

	"github.com/kamaitachi/kamaitachi/internal/test/clustertest"
	"github.com/kamaitachi/kamaitachi/internal/test/wait"
)

var oldSDK = flag.String("old-sdk", "", "testdata/sdkclient, built with the SDK of the version of -old; make upgrade builds it")

// oldCLI is the command-line client of an older version.
type oldCLI struct {
	t       *testing.T
	program string
	imports int
}

// must runs a command that must succeed, and returns its standard output.
func (o *oldCLI) must(args ...string) string {
	o.t.Helper()
	var stderr strings.Builder
	cmd := exec.Command(o.program, args...)
	cmd.Stderr = &stderr
	out, err := cmd.Output()
	if err != nil {
		o.t.Fatalf("%s %s: %v\n%s", o.program, strings.Join(args, " "), err, &stderr)
	}
	return string(out)
}

// shows runs a command until its output has a text: a slave may not have applied the latest write.
func (o *oldCLI) shows(text string, args ...string) {
	o.t.Helper()
	wait.Until(o.t, strings.Join(args, " ")+" shows "+text, func() bool { return strings.Contains(o.must(args...), text) })
}

// works imports a report of a new subject at an address, and finds it there in an export and in the
// lists of tables and subjects.
func (o *oldCLI) works(addr string) {
	o.t.Helper()
	o.imports++
	subject, value := fmt.Sprintf("cli:%03d", o.imports), fmt.Sprint(o.imports, ".25")
	file := fileIn(o.t, o.t.TempDir(), "prices.csv", "subject,report_date,close\n"+subject+",2023-12-31,"+value+"\n")
	o.must("import", "-addr", addr, "-table", "prices", "-create", file)
	o.shows("prices", "query", "tables", "-addr", addr)
	o.shows(subject, "query", "subjects", "-addr", addr, "-limit", "10000")
	o.shows(value, "export", "-addr", addr, "-table", "prices", "-format", "csv")
}

// sdkClient is a running testdata/sdkclient.
type sdkClient struct {
	rounds atomic.Int64 // that succeeded
	input  io.Closer
	ended  chan struct{}
}

// startSDKClient starts the program of -old-sdk. The test fails unless it runs until it is stopped.
func startSDKClient(t *testing.T, name string, addresses ...string) *sdkClient {
	t.Helper()
	cmd := exec.Command(*oldSDK, append([]string{name}, addresses...)...)
	cmd.Stderr = os.Stderr
	in, err := cmd.StdinPipe()
	if err != nil {
		t.Fatal(err)
	}
	out, err := cmd.StdoutPipe()
	if err != nil {
		t.Fatal(err)
	}
	if err := cmd.Start(); err != nil {
		t.Fatal(err)
	}
	s := &sdkClient{input: in, ended: make(chan struct{})}
	go func() {
		defer close(s.ended)
		for lines := bufio.NewScanner(out); lines.Scan(); {
			s.rounds.Add(1)
		}
		if err := cmd.Wait(); err != nil {
			t.Errorf("the old SDK's client %q: %v", name, err)
		}
	}()
	t.Cleanup(s.stop)
	return s
}

func (s *sdkClient) stop() {
	s.input.Close()
	<-s.ended
}

// progresses waits until the client has completed some more rounds.
func (s *sdkClient) progresses(t *testing.T, c *clustertest.Cluster) {
	t.Helper()
	before := s.rounds.Load()
	c.Within("the old SDK writes and reads", func() bool {
		select {
		case <-s.ended:
			t.FailNow()
		default:
		}
		return s.rounds.Load() > before+5
	})
}
