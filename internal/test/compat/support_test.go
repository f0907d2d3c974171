package compat

import (
	"bytes"
	"fmt"
	"net/http"
	"os"
	"os/exec"
	"slices"
	"strings"
	"testing"

	"github.com/kamaitachi/kamaitachi/internal/test/clustertest"
)

func TestMain(m *testing.M) { os.Exit(clustertest.Main(m)) }

// startAlone starts a standalone node.
func startAlone(t *testing.T) *clustertest.Cluster {
	t.Helper()
	c := clustertest.New(t, clustertest.Options{Alone: true, Nodes: 1, Program: clustertest.Program(t)})
	c.StartAll()
	c.AwaitReady()
	return c
}

// expectLines fails for each line of a file that is not among the stored lines. Further stored
// lines are accepted, since a later release may add settings.
func expectLines(t *testing.T, file string, stored []string) {
	t.Helper()
	for _, line := range strings.Split(strings.TrimSpace(read(t, file)), "\n") {
		if !slices.Contains(stored, line) {
			t.Errorf("%s: not stored: %s", file, line)
		}
	}
	if t.Failed() {
		slices.Sort(stored)
		t.Logf("stored:\n%s", strings.Join(stored, "\n"))
	}
}

// appendLeaves appends a line with the path and the value of each leaf of a JSON or YAML document.
func appendLeaves(lines []string, path string, value any) []string {
	switch value := value.(type) {
	case map[string]any:
		if len(value) == 0 {
			return append(lines, path+" is empty")
		}
		for key, inner := range value {
			lines = appendLeaves(lines, path+"."+key, inner)
		}
		return lines
	case []any:
		for i, inner := range value {
			lines = appendLeaves(lines, fmt.Sprintf("%s[%d]", path, i), inner)
		}
		return lines
	}
	return append(lines, fmt.Sprintf("%s = %#v", path, value))
}

func get(t *testing.T, address, path string) string {
	t.Helper()
	status, body := clustertest.Ask(address, http.MethodGet, path, "")
	if status != http.StatusOK {
		t.Fatalf("GET %s: status %d: %s", path, status, body)
	}
	return body
}

// output runs a command and returns its standard output.
func output(t *testing.T, cmd *exec.Cmd) string {
	t.Helper()
	var stderr bytes.Buffer
	cmd.Stderr = &stderr
	out, err := cmd.Output()
	if err != nil {
		t.Fatalf("%s: %v\n%s", cmd, err, &stderr)
	}
	return string(out)
}

func read(t *testing.T, path string) string {
	t.Helper()
	data, err := os.ReadFile(path)
	check(t, err)
	return string(data)
}

func check(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}
