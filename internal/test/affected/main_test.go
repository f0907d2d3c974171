package main

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/kamaitachi/kamaitachi/internal/test/need"
)

// In this module, top imports middle, which imports base. Only the tests of judge import middle,
// and nothing that user links depends on them.
var sampleModule = map[string]string{
	"go.mod":                  "module example.com/m\n\ngo 1.27\n",
	".gitignore":              "ignored.go\n",
	"README.md":               "",
	"base/a.go":               "package base\nimport _ \"embed\"\n//go:embed help/page.md\nvar Page string",
	"base/help/page.md":       "",
	"base/DESIGN.md":          "",
	"base/testdata/x/main.go": "package main",
	"middle/a.go":             "package middle\nimport _ \"example.com/m/base\"",
	"top/a.go":                "package top\nimport _ \"example.com/m/middle\"",
	"judge/a.go":              "package judge",
	"judge/a_test.go":         "package judge_test\nimport _ \"example.com/m/middle\"",
	"user/a.go":               "package user\nimport _ \"example.com/m/judge\"",
	program + "/a.go":         "package main",
	programRunner + "/a.go":   "package clustertest",
	"smoke/a_test.go":         "package smoke\nimport _ \"example.com/m/" + programRunner + "\"",
}

func git(t *testing.T, args ...string) {
	t.Helper()
	identity := []string{"-c", "user.name=test", "-c", "user.email=test@example.com", "-c", "commit.gpgsign=false"}
	if _, err := output("git", append(identity, args...)...); err != nil {
		t.Fatal(err)
	}
}

func write(t *testing.T, name, text string) {
	t.Helper()
	if err := os.MkdirAll(filepath.Dir(name), 0o700); err != nil {
		t.Fatal(err)
	}
	if err := os.WriteFile(name, []byte(text), 0o600); err != nil {
		t.Fatal(err)
	}
}

// enterRepository makes a new repository with sampleModule the working directory.
func enterRepository(t *testing.T) {
	t.Helper()
	need.Program(t, "git")
	t.Chdir(t.TempDir())
	for name, text := range sampleModule {
		write(t, name, text)
	}
	git(t, "init", "--initial-branch=main")
	git(t, "add", ".")
	git(t, "commit", "-m", "first")
}

func expect(t *testing.T, want string) {
	t.Helper()
	lines, err := affectedSince("main")
	if got := strings.Join(lines, ", "); err != nil || got != want {
		t.Errorf("got %q, %v; want %q", got, err, want)
	}
}

func TestEachKindOfFileSelectsItsPackages(t *testing.T) {
	enterRepository(t)
	m, err := listModule()
	if err != nil {
		t.Fatal(err)
	}
	const baseAndImporters = "changed ./base, importer ./judge, importer ./middle, importer ./top"
	for file, want := range map[string]string{
		"base/a.go":               baseAndImporters,
		"base/help/page.md":       baseAndImporters,
		"base/help/deleted.txt":   baseAndImporters,
		"base/a_test.go":          "changed ./base",
		"base/DESIGN.md":          "changed ./base",
		"base/testdata/x/main.go": "changed ./base",
		"top/a.go":                "changed ./top",
		"README.md":               "",
		program + "/a.go":         "changed ./" + program + ", importer ./" + programRunner + ", importer ./smoke",
	} {
		if got := strings.Join(m.affectedBy([]string{file}), ", "); got != want {
			t.Errorf("%s: got %q, want %q", file, got, want)
		}
	}
	if got := m.affectedBy([]string{"go.mod"}); len(got) != len(m.packages) {
		t.Errorf("go.mod selects only %q", got)
	}
}

func TestChangesAreThoseSinceTheMergeBase(t *testing.T) {
	enterRepository(t)
	git(t, "branch", "work")
	write(t, "base/b.go", "package base")
	git(t, "add", ".")
	git(t, "commit", "-m", "a later change of main")
	git(t, "switch", "work")
	write(t, "base/ignored.go", "package base")
	expect(t, "")

	write(t, "top/b.go", "package top")
	git(t, "add", ".")
	git(t, "commit", "-m", "a change of the branch")
	write(t, "user/a.go", "package user")
	write(t, "untracked/a.go", "package untracked")
	expect(t, "changed ./top, changed ./untracked, changed ./user")

	if _, err := affectedSince("unknown"); err == nil || !strings.Contains(err.Error(), "BASE") {
		t.Errorf("an unknown commit: %v", err)
	}
}

func TestImportersOfAMovedPackageAreSelected(t *testing.T) {
	enterRepository(t)
	git(t, "mv", "middle", "moved")
	expect(t, "importer ./judge, changed ./moved, importer ./top")
}

func TestOtherLanguagesGetTheirLinters(t *testing.T) {
	enterRepository(t)
	for _, name := range []string{"scripts/a.py", "scripts/b.py", "console/src/a.tsx", "examples/screener/a.ts"} {
		write(t, name, "")
	}
	expect(t, "linter lint-console, linter lint-python, linter lint-typescript")
}
