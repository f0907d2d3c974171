package archtest

import (
	"fmt"
	"io/fs"
	"os"
	"os/exec"
	"regexp"
	"slices"
	"strings"
	"testing"
	"testing/fstest"

	"github.com/google/go-cmp/cmp"

	"github.com/kamaitachi/kamaitachi/internal/test/need"
)

const slowTestsFile = "scripts/slow-tests.txt"

var testDeclaration = regexp.MustCompile(`^func (Test\w+)\(\w+ \*testing\.T\)`)

func TestListOfSlowTestsIsValid(t *testing.T) {
	for _, fault := range slowListFaults(t, os.DirFS("../../..")) {
		t.Errorf("%s: %s", slowTestsFile, fault)
	}
}

// slowListFaults returns the faults of a module's list of slow tests.
func slowListFaults(t *testing.T, module fs.FS) (faults []string) {
	t.Helper()
	sources, err := Read(module)
	if err != nil {
		t.Fatal(err)
	}
	hasTests := map[string]bool{}
	packagesOf := map[string][]string{}
	for _, s := range sources {
		if !s.Test() {
			continue
		}
		hasTests["./"+s.Dir()] = true
		for _, line := range s.Text {
			if match := testDeclaration.FindStringSubmatch(line); match != nil {
				packagesOf[match[1]] = append(packagesOf[match[1]], "./"+s.Dir())
			}
		}
	}

	text, err := fs.ReadFile(module, slowTestsFile)
	if err != nil {
		t.Fatal(err)
	}
	var entries []string
	for line := range strings.Lines(string(text)) {
		line = strings.TrimRight(line, "\r\n")
		if line != "" && line[0] != '#' {
			entries = append(entries, line)
		}
	}
	for _, entry := range entries {
		pkg, test, namesTest := strings.Cut(entry, " ")
		switch {
		case !hasTests[pkg]:
			faults = append(faults, fmt.Sprintf("%q: no such package has tests", entry))
		case !namesTest:
		case !slices.Contains(packagesOf[test], pkg):
			faults = append(faults, fmt.Sprintf("%q: the package has no such top-level test", entry))
		case slices.Contains(entries, pkg):
			faults = append(faults, fmt.Sprintf("%q: the whole package is listed too, so the test would run twice", entry))
		default:
			// One -skip pattern applies to all packages, so it also skips the test's namesakes.
			for _, other := range packagesOf[test] {
				if !slices.Contains(entries, other) && !slices.Contains(entries, other+" "+test) {
					faults = append(faults, fmt.Sprintf("%q: %s has a test of the same name; list or rename it", entry, other))
				}
			}
		}
	}
	return faults
}

// testFile returns a file with tests that each have the subtests "short" and "long". Every subtest
// prints that it ran.
func testFile(pkg string, tests ...string) *fstest.MapFile {
	text := "package " + pkg + "\n\nimport \"testing\"\n"
	for _, test := range tests {
		text += "\nfunc " + test + `(t *testing.T) {
	for _, name := range []string{"short", "long"} {
		t.Run(name, func(t *testing.T) { println("ran ` + pkg + `." + t.Name()) })
	}
}
`
	}
	return &fstest.MapFile{Data: []byte(text)}
}

func TestFaultsInTheListOfSlowTestsAreFound(t *testing.T) {
	for list, want := range map[string]string{
		"# A comment.\n\n./a TestOne\n./b": "",
		"./a TestBoth\n./b TestBoth":       "",
		"./a TestBoth\n./b":                "",
		"./a TestBoth":                     "./b has a test of the same name",
		"./gone":                           "no such package",
		"./a TestOn":                       "no such top-level test",
		"./b TestOne":                      "no such top-level test",
		"./a TestOne/long":                 "no such top-level test",
		"./a\n./a TestOne":                 "would run twice",
	} {
		got := strings.Join(slowListFaults(t, fstest.MapFS{
			"a/a_test.go": testFile("a", "TestOne", "TestBoth"),
			"b/b_test.go": testFile("b", "TestBoth"),
			slowTestsFile: {Data: []byte(list)},
		}), "\n")
		if !strings.Contains(got, want) || want == "" && got != "" {
			t.Errorf("%q: reported %q, want %q", list, got, want)
		}
	}
}

// The test runs the Makefile in a small module. Its slow test has a name that begins another name,
// a namesake in a slow package, and a subtest in the list of long tests.
func TestQuickAndSlowTargetsRunEachTestOnce(t *testing.T) {
	need.Program(t, "make")
	makefile, err := os.ReadFile("../../../Makefile")
	if err != nil {
		t.Fatal(err)
	}
	root := t.TempDir()
	err = os.CopyFS(root, fstest.MapFS{
		"Makefile":               {Data: makefile},
		".goreleaser.yaml":       {},
		"go.mod":                 {Data: []byte("module example.com/m\n")},
		"quick/a_test.go":        testFile("quick", "TestQuick"),
		"mixed/a_test.go":        testFile("mixed", "TestSlow", "TestSlowStart"),
		"slow/a_test.go":         testFile("slow", "TestSlow", "TestQuick"),
		slowTestsFile:            {Data: []byte("# A comment.\n./slow\n./mixed TestSlow\n")},
		"scripts/long-tests.txt": {Data: []byte("Test/long\n")},
		// This script stands in for gotestsum, which the module would have to download.
		"sum.sh": {Data: []byte(`while [ "$1" != -- ]; do [ "$1" != --packages ] || packages=$2; shift; done; shift; go test -v $packages "$@"`)},
	})
	if err != nil {
		t.Fatal(err)
	}
	ran := func(args ...string) []string {
		cmd := exec.Command("make", append(args, "SUM=sh sum.sh", "LONGEST=./mixed ./slow", "SKIP_SUMMARY=true")...)
		// The make that runs this test exports its own arguments.
		cmd.Env = slices.DeleteFunc(os.Environ(), func(variable string) bool {
			name, _, _ := strings.Cut(variable, "=")
			return slices.Contains([]string{"MAKEFLAGS", "PKG", "SHORT", "LONG", "SKIP"}, name)
		})
		cmd.Dir = root
		out, err := cmd.CombinedOutput()
		if err != nil {
			t.Fatalf("make %v: %v\n%s", args, err, out)
		}
		var tests []string
		for _, match := range regexp.MustCompile(`(?m)^ran (\S+)`).FindAllStringSubmatch(string(out), -1) {
			tests = append(tests, match[1])
		}
		slices.Sort(tests)
		return tests
	}
	quick := []string{"mixed.TestSlowStart/short", "quick.TestQuick/short"}
	slow := []string{"mixed.TestSlow/short", "slow.TestQuick/short", "slow.TestSlow/short"}
	for args, want := range map[string][]string{
		"test":             quick,
		"test-slow":        slow,
		"test-all":         slices.Sorted(slices.Values(slices.Concat(quick, slow))),
		"test PKG=./mixed": {"mixed.TestSlow/short", "mixed.TestSlowStart/short"},

		"test-affected CHANGED=./mixed IMPORTERS=./slow": {"mixed.TestSlowStart/short"},
		"test-affected CHANGED=./slow IMPORTERS=./quick": {"quick.TestQuick/short", "slow.TestQuick/short"},
		"test-affected": nil,
	} {
		if d := cmp.Diff(want, ran(strings.Fields(args)...)); d != "" {
			t.Errorf("make %s (-want +got):\n%s", args, d)
		}
	}
}
