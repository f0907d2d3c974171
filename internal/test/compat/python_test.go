package compat

import (
	"os"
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

func TestReleasePythonLocal(t *testing.T) {
	t.Parallel()
	bin := t.TempDir()
	check(t, os.Symlink(product(t), filepath.Join(bin, "kamaitachi")))
	cmd := exec.Command(need.Program(t, "python3"), "-I", "-B", "python_local.py", filepath.Join(tree(t), "clients", "python"), t.TempDir())
	cmd.Env = append(os.Environ(), "PATH="+bin+string(os.PathListSeparator)+os.Getenv("PATH"))
	current := output(t, cmd)
	for _, release := range releasesWith(t, "local.txt") {
		guard(t, release, "local", current, lostFacts)
	}
}
