package doctor

import (
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/kamaitachi/kamaitachi/cmd/internal/cli/clusterview"
)

func TestEachWrongClockIsAProblem(t *testing.T) {
	for _, warnings := range [][]string{nil, {"the clock of a is wrong", "the clock of b is wrong"}} {
		var r Report
		subject{&r, "cluster"}.clocks(&clusterview.Clocks{Warnings: warnings}, nil)
		if len(r.Findings) != max(len(warnings), 1) || r.Problems != len(warnings) {
			t.Fatalf("%q: %+v", warnings, r)
		}
		for i, warning := range warnings {
			if f := r.Findings[i]; f.Found != warning || f.Cure == "" {
				t.Errorf("%q: %+v", warning, f)
			}
		}
	}
}

func TestNodesOfDifferentVersionsAreNamed(t *testing.T) {
	var r Report
	subject{&r, "cluster"}.versions([]clusterview.Node{{Name: "a", Version: "1.0"}, {Name: "b", Version: "1.1"}, {Name: "c", Version: "1.0"}}, "1.1")
	if r.Warnings != 1 || !strings.Contains(r.Findings[0].Found, "1.0 on a, c; 1.1 on b") {
		t.Errorf("%+v", r)
	}
}

// What is looked at without being named: what has run here, else what is installed.
func TestProgramsAreFoundByTheirTraces(t *testing.T) {
	dir, installed := t.TempDir(), t.TempDir()
	t.Chdir(dir)
	o := Options{Installed: installed}
	want := func(when string, files ...string) {
		t.Helper()
		if got := o.here(); !slices.Equal(got, files) {
			t.Errorf("%s: %q, want %q", when, got, files)
		}
	}
	want("nothing", "")
	write := func(file, text string) {
		t.Helper()
		err := os.MkdirAll(filepath.Dir(file), 0o700)
		if err == nil {
			err = os.WriteFile(file, []byte(text), 0o600)
		}
		if err != nil {
			t.Fatal(err)
		}
	}
	node := filepath.Join(installed, "node.ini")
	write(node, "[server]\nmode = standalone\n")
	write(filepath.Join(installed, "gateway.ini"), "[server]\nmode = gateway\n")
	want("a package whose gateway never ran", node)
	write("conf/master.ini", "[server]\nmode = standalone\ndata_dir = data/master\n")
	want("a configuration that nobody started", node)
	write("data/master/CURRENT", "")
	want("a cluster in this directory", "conf/master.ini")
	o.Set = []string{"server.port=1"}
	want("a key is given", "")
}
