package compat

import (
	"os/exec"
	"path/filepath"
	"testing"

	"github.com/kamaitachi/kamaitachi/internal/test/need"
)

func TestReleasePythonAPI(t *testing.T) {
	t.Parallel()
	// -I ignores an installed client, -B writes no bytecode into the tree.
	current := output(t, exec.Command(need.Program(t, "python3"), "-I", "-B", "python_api.py", filepath.Join(tree(t), "clients", "python")))
	for _, release := range releases(t) {
		guard(t, release, "python", current, lostFacts)
	}
}
