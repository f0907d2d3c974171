package e2e_test

import (
	"bufio"
	"errors"
	"net"
	"net/http"
	"os/exec"
	"strings"
	"testing"

	"github.com/kamaitachi/kamaitachi/internal/sys/shutdown"
	"github.com/kamaitachi/kamaitachi/internal/test/need"
	"github.com/kamaitachi/kamaitachi/internal/test/testport"
)

func TestLiveDemoServesOnItsPort(t *testing.T) {
	t.Parallel()
	checkDemoPort(t, "-live")
}

func TestKeptDemosServeOnTheirPorts(t *testing.T) {
	t.Run("node", func(t *testing.T) { checkDemoPort(t, "-keep", "-nodes", "1", "-requests", "100") })
	t.Run("cluster", func(t *testing.T) { checkDemoPort(t, "-keep", "-requests", "1000") })
	t.Run("shards", func(t *testing.T) {
		need.Program(t, "nats-server")
		checkDemoPort(t, "-keep", "-shards", "2")
	})
}

// checkDemoPort runs a demo that keeps running, and uses both of its chosen ports.
func checkDemoPort(t *testing.T, args ...string) {
	port, native := testport.Port(t), testport.Port(t)
	c := exec.Command(kamaitachi(t), append([]string{"demo", "-port", port, "-native-port", native}, args...)...)
	c.Stderr = t.Output()
	stdout, err := c.StdoutPipe()
	if err := errors.Join(err, c.Start()); err != nil {
		t.Fatal(err)
	}
	defer func() {
		if err := errors.Join(shutdown.Request(c.Process.Pid), c.Wait()); err != nil {
			t.Errorf("the demo ends with %v", err)
		}
	}()
	out, url := "", "http://127.0.0.1:"+port+"/console/"
	for lines := bufio.NewScanner(stdout); !strings.Contains(out, "Ctrl-C") && lines.Scan(); {
		out += lines.Text() + "\n"
	}
	if !strings.Contains(out, "Console: "+url) {
		t.Fatalf("the demo does not print %s:\n%s", url, out)
	}
	response, err := http.Get(url)
	if err != nil {
		t.Fatal(err)
	}
	defer response.Body.Close()
	if response.StatusCode != http.StatusOK {
		t.Errorf("%s: %s", url, response.Status)
	}
	if stats := must(t, "query", "stats", "-addr", "127.0.0.1:"+native); !strings.Contains(stats, "applied_index") {
		t.Errorf("the native port has the statistics %s", stats)
	}
}

func TestDemoRejectsAPortBeforeItStarts(t *testing.T) {
	t.Parallel()
	taken, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	defer taken.Close()
	_, port, _ := net.SplitHostPort(taken.Addr().String())
	for _, mode := range []string{"-live", "-nodes=1", "-nodes=3", "-shards=2", "-tls"} {
		for _, flag := range []string{"-port", "-native-port"} {
			status, out, errs := run(t, "demo", mode, flag, port)
			if status != 1 || out != "" || !strings.Contains(errs, "port "+port+" is in use; choose another with "+flag) {
				t.Errorf("%s %s: exit status %d: %s%s", mode, flag, status, out, errs)
			}
		}
	}
	if status, _, errs := run(t, "demo", "-port", port, "-native-port", port); status != 2 || !strings.Contains(errs, "they must differ") {
		t.Errorf("equal ports: exit status %d: %s", status, errs)
	}
	for _, flag := range []string{"-port=-1", "-port=65536", "-native-port=65536"} {
		if status, _, errs := run(t, "demo", flag); status != 2 || !strings.Contains(errs, "want 1 to 65535") {
			t.Errorf("%s: exit status %d: %s", flag, status, errs)
		}
	}
}
