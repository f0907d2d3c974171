package archtest

import (
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"github.com/kamaitachi/kamaitachi/internal/test/need"
)

// TestLeftoversOfTestsAreFound runs scripts/leftovers.sh, through which make runs tests, in a
// checkout of its own.
func TestLeftoversOfTestsAreFound(t *testing.T) {
	need.Program(t, "git")
	need.Program(t, "bash")
	script, err := os.ReadFile("../../../scripts/leftovers.sh")
	if err != nil {
		t.Fatal(err)
	}
	root := t.TempDir()
	for name, text := range map[string]string{"scripts/leftovers.sh": string(script), ".gitignore": "data/\n", "p/data/old": ""} {
		path := filepath.Join(root, name)
		if err := os.MkdirAll(filepath.Dir(path), 0o755); err != nil {
			t.Fatal(err)
		}
		if err := os.WriteFile(path, []byte(text), 0o755); err != nil {
			t.Fatal(err)
		}
	}
	if out, err := exec.Command("git", "init", "-q", root).CombinedOutput(); err != nil {
		t.Fatalf("%v: %s", err, out)
	}
	for _, c := range []struct {
		name, command string
		status        int
		names         string
	}{
		{"nothing", "true", 0, ""},
		{"tests that fail", "exit 3", 3, ""},
		{"an ignored file", "sleep 0.05; mkdir -p q/data; echo > q/data/nodes.json", 1, "q/data/nodes.json"},
		{"a file beside the source", "sleep 0.05; echo > q/x.log", 1, "q/x.log"},
		{"what a fuzz test has found, and what is built", "sleep 0.05; mkdir -p q/testdata/fuzz bin; echo > q/testdata/fuzz/1; echo > bin/x", 0, ""},
	} {
		t.Run(c.name, func(t *testing.T) {
			cmd := exec.Command(filepath.Join(root, "scripts/leftovers.sh"), "bash", "-c", c.command)
			cmd.Dir = root
			cmd.Env = append(os.Environ(), "GIT_CEILING_DIRECTORIES="+filepath.Dir(root))
			out, _ := cmd.CombinedOutput() // its status is looked at
			if got := cmd.ProcessState.ExitCode(); got != c.status || !strings.Contains(string(out), c.names) ||
				strings.Contains(string(out), "p/data/old") {
				t.Errorf("status %d, want %d with %q: %s", got, c.status, c.names, out)
			}
			if err := os.RemoveAll(filepath.Join(root, "q")); err != nil {
				t.Fatal(err)
			}
		})
	}
}
