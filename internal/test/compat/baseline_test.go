package compat

import (
	"bytes"
	"flag"
	"fmt"
	"io/fs"
	"maps"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"

	"github.com/kamaitachi/kamaitachi/internal/test/clustertest"
)

const (
	module       = "github.com/kamaitachi/kamaitachi"
	acceptedFile = "testdata/accepted.txt"
)

var (
	record   = flag.String("record", "", "write the baseline of this `version` instead of comparing")
	treeFlag = flag.String("tree", "../../..", "the source tree to examine")
)

func TestMain(m *testing.M) { os.Exit(clustertest.Main(m)) }

// tree returns the root of the source tree under test. It lists the directories of the tree, so
// that go test repeats the test after a change to files that only child processes read.
func tree(t *testing.T) string {
	t.Helper()
	root, err := filepath.Abs(*treeFlag)
	check(t, err)
	sources(t, root)
	return root
}

// sources returns the paths of the files below root, without built and hidden ones.
func sources(t *testing.T, root string) (files []string) {
	t.Helper()
	check(t, fs.WalkDir(os.DirFS(root), ".", func(path string, e fs.DirEntry, err error) error {
		switch {
		case err != nil || path == ".":
			return err
		case !e.IsDir():
			files = append(files, path)
		case path == "bin" || path == "data" || e.Name()[0] == '.' || e.Name() == "node_modules" || e.Name() == "testdata":
			return fs.SkipDir
		}
		return nil
	}))
	return files
}

// releases returns the versions to compare with, or the one to record.
func releases(t *testing.T) []string {
	t.Helper()
	if *record != "" {
		return []string{*record}
	}
	found, err := filepath.Glob("testdata/*/commit.txt")
	if err != nil || len(found) == 0 {
		t.Fatalf("testdata has no baseline (%v)", err)
	}
	for i, path := range found {
		found[i] = filepath.Base(filepath.Dir(path))
	}
	return found
}

// releasesWith returns the releases whose baseline has a file. The older releases lack the
// interface that the file describes, or were recorded without it.
func releasesWith(t *testing.T, file string) []string {
	t.Helper()
	found := slices.DeleteFunc(releases(t), func(release string) bool {
		_, err := os.Stat(filepath.Join("testdata", release, file))
		return err != nil && release != *record
	})
	if len(found) == 0 {
		t.Fatalf("no baseline has %s", file)
	}
	return found
}

// guard records current as one interface of a release, or reports the differences that breaks
// finds between the baseline and current.
func guard(t *testing.T, release, name, current string, breaks func(old, current string) []string) {
	t.Helper()
	path := filepath.Join("testdata", release, name+".txt")
	if *record != "" {
		if !t.Failed() {
			check(t, os.WriteFile(path, []byte(current), 0o644))
		}
		return
	}
	old := read(t, path)
	if strings.TrimSpace(old) == "" {
		t.Fatalf("%s is empty", path)
	}
	accepted, err := parseExplained(acceptedFile, read(t, acceptedFile))
	check(t, err)
	broken, unused := filterAccepted(release+" "+name+": ", breaks(old, current), accepted)
	if len(broken) > 0 {
		t.Errorf("incompatible with release %s; restore these, or if no program can break, list them in %s:\n%s",
			release, acceptedFile, strings.Join(broken, "\n"))
	}
	if len(unused) > 0 {
		t.Errorf("%s lists differences that do not exist:\n%s", acceptedFile, strings.Join(unused, "\n"))
	}
}

// parseExplained returns the entries in the text of a file. A comment with the reason must precede
// each group of entries.
func parseExplained(file, text string) (entries []string, err error) {
	explained := false
	for line := range strings.Lines(text) {
		switch line = strings.TrimSpace(line); {
		case line == "":
			explained = false
		case line[0] == '#':
			explained = true
		case !explained:
			return nil, fmt.Errorf("%s: no comment gives the reason for %q", file, line)
		default:
			entries = append(entries, line)
		}
	}
	return entries, nil
}

// filterAccepted puts prefix before each difference. It returns those that are not accepted, and
// the accepted entries with that prefix that match no difference.
func filterAccepted(prefix string, differences, accepted []string) (broken, unused []string) {
	for _, d := range differences {
		if !slices.Contains(accepted, prefix+d) {
			broken = append(broken, prefix+d)
		}
	}
	for _, entry := range accepted {
		if d, ours := strings.CutPrefix(entry, prefix); ours && !slices.Contains(differences, d) {
			unused = append(unused, entry)
		}
	}
	return broken, unused
}

// facts describe an interface: for each of its parts, a set of statements that users may rely on.
// In text form, a part is a line and its statements follow on indented lines.
type facts map[string]map[string]bool

func (f facts) add(part string, statements ...string) {
	if f[part] == nil {
		f[part] = map[string]bool{}
	}
	for _, s := range statements {
		f[part][s] = true
	}
}

func (f facts) String() string {
	var b strings.Builder
	for _, part := range slices.Sorted(maps.Keys(f)) {
		b.WriteString(part + "\n")
		for _, s := range slices.Sorted(maps.Keys(f[part])) {
			b.WriteString("\t" + s + "\n")
		}
	}
	return b.String()
}

func parseFacts(text string) facts {
	f, part := facts{}, ""
	for line := range strings.Lines(text) {
		line = strings.TrimRight(line, "\r\n")
		if statement, indented := strings.CutPrefix(line, "\t"); indented {
			f.add(part, statement)
		} else {
			part = line
			f.add(part)
		}
	}
	return f
}

// requiredPrefix begins the statement that a caller must supply something. It is the only kind of
// statement that may disappear, and the only kind that may not be added to an existing part.
const requiredPrefix = "requires "

// lostFacts returns the incompatible differences between two sets of facts in text form.
func lostFacts(oldText, currentText string) (lost []string) {
	current := parseFacts(currentText)
	for part, statements := range parseFacts(oldText) {
		if current[part] == nil {
			lost = append(lost, part+": removed")
			continue
		}
		for s := range statements {
			if !current[part][s] && !strings.HasPrefix(s, requiredPrefix) {
				lost = append(lost, part+": removed or changed: "+s)
			}
		}
		for s := range current[part] {
			if !statements[s] && strings.HasPrefix(s, requiredPrefix) {
				lost = append(lost, part+": now "+s)
			}
		}
	}
	slices.Sort(lost)
	return lost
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

func TestLostFacts(t *testing.T) {
	const old = "f\n\ta = 1\n\trequires x\ng\n"
	for current, want := range map[string][]string{
		old:                                 nil,
		old + "\tb\nh\n\trequires y\n":      nil,
		"f\n\ta = 1\ng\n":                   nil,
		"f\n\ta = 1\n\trequires x\n":        {"g: removed"},
		"f\n\ta = 2\n\trequires x\ng\n":     {"f: removed or changed: a = 1"},
		old + "\t" + requiredPrefix + "y\n": {"g: now requires y"},
	} {
		if d := cmp.Diff(want, lostFacts(old, current)); d != "" {
			t.Errorf("%q (-want +got):\n%s", current, d)
		}
	}
}

func TestAcceptedDifferences(t *testing.T) {
	if _, err := parseExplained(acceptedFile, "# a reason\n1.0.0 go: a\n\n1.0.0 go: b\n"); err == nil {
		t.Error("an entry without a reason is accepted")
	}
	accepted, err := parseExplained(acceptedFile, "# a reason\n1.0.0 go: a\n1.0.0 go: stale\n1.0.0 python: b\n")
	check(t, err)
	broken, unused := filterAccepted("1.0.0 go: ", []string{"a", "b"}, accepted)
	if !slices.Equal(broken, []string{"1.0.0 go: b"}) || !slices.Equal(unused, []string{"1.0.0 go: stale"}) {
		t.Errorf("broken %q, unused %q", broken, unused)
	}
}
