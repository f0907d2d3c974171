package compare

import (
	"context"
	_ "embed" // the driver
	"os"
	"path/filepath"
	"strings"
)

//go:embed peer.py
var pythonDriver string

// startPython starts "DuckDB", "polars" or "NumPy" on one thread. peer.py describes their
// statements. The caller must stop the shell.
func (l *lab) startPython(ctx context.Context, name string) (*shell, error) {
	module := strings.ToLower(name)
	imports := module
	if module != "duckdb" {
		imports = "polars, numpy" // their scripts use both
	}
	candidates := []string{l.o.Python}
	if l.o.Python == "" {
		candidates = nil
		for _, dir := range filepath.SplitList(os.Getenv("PATH")) {
			if filepath.IsAbs(dir) {
				candidates = append(candidates, filepath.Join(dir, "python3"))
			}
		}
	}
	for _, python := range candidates {
		if version, err := l.output(ctx, python, "-c", "import "+imports+"; print("+module+".__version__)"); err == nil {
			l.notePeer(name, version)
			return startShell(ctx, "", python, "-c", pythonDriver, module)
		}
	}
	if l.o.Python != "" {
		return nil, absent("%s cannot import %s; %s", l.o.Python, imports, installHint)
	}
	return nil, absent("no python3 on PATH can import %s; %s", imports, installHint)
}

// startClient starts a Python that has imported polars, our client and another module. It stops
// with the benchmark.
func (t *trial) startClient(ctx context.Context, module string) (*shell, error) {
	s, err := t.startPython(ctx, "polars")
	if err != nil {
		return nil, err
	}
	t.ends = append(t.ends, s.stop)
	if _, err := s.ask("import kamaitachi, " + module); err != nil {
		return nil, absent("the Python with polars also needs %s, and clients/python in PYTHONPATH; %s", module, installHint)
	}
	return s, nil
}

// request measures a statement with which the shell is the client of a node.
func (s *shell) request(ctx context.Context, n *node, statement string) (*sample, error) {
	before, _ := cpuOf([]int{s.pid}) // 0 where the system does not provide it
	one, err := once(ctx, n.PID(), s.caller(statement))
	after, _ := cpuOf([]int{s.pid})
	one.ClientCPU = after - before
	return one, err
}
