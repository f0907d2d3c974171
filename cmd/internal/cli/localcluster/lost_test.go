package localcluster_test

import (
	"errors"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"github.com/kamaitachi/kamaitachi/cmd/internal/cli/localcluster"
	"github.com/kamaitachi/kamaitachi/internal/test/need"
)

func TestUpPrintsTheRemedyForDeletedDataDirectories(t *testing.T) {
	need.Program(t, "sh")
	o, _ := newDir(t)
	o.Gateway = true
	if err := errors.Join(open(t, o).Up(t.Context()), open(t, o).Down(t.Context())); err != nil {
		t.Fatal(err)
	}
	for _, name := range []string{"master.db", "slave1.db"} {
		if err := os.RemoveAll(filepath.Join(o.Dir, "data", name)); err != nil {
			t.Fatal(err)
		}
	}
	var lost error
	for range 2 { // The second attempt shows that the first has not forgotten the cluster.
		lost = open(t, o).Up(t.Context())
		if !errors.Is(lost, localcluster.ErrLost) || !strings.Contains(lost.Error(), "restart any other gateways") {
			t.Fatalf("it ended with %v", lost)
		}
	}
	if running := open(t, o).Running(); len(running) != 1 || running[0].Name != "etcd" {
		t.Fatalf("only etcd must run, for the remedy: %v", running)
	}
	for line := range strings.Lines(lost.Error()) {
		command, indented := strings.CutPrefix(strings.TrimSuffix(line, "\n"), "   ")
		if !indented {
			continue
		}
		if strings.Contains(command, "forget-cluster") {
			command += " -yes"
		}
		shell := exec.Command("sh", "-c", command)
		shell.Dir = o.Dir
		if out, err := shell.CombinedOutput(); err != nil {
			t.Fatalf("%s: %v\n%s", command, err, out)
		}
	}
	if err := open(t, o).Up(t.Context()); err != nil {
		t.Fatalf("after the remedy: %v", err)
	}
}
