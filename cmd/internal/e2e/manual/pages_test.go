//go:build unix

package manual_test

import (
	"io/fs"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"

	"github.com/kamaitachi/kamaitachi/internal/test/archtest"
)

// Marks of blocks of commands that are not run here; CONTRIBUTING.md lists them.
const (
	needs = "needs "  // root, another machine, a package manager, Docker, a terminal, hours
	runBy = "run by " // a test or a script that runs the same
)

// elsewhere reports whether a block of commands is not run here.
func elsewhere(how string) bool {
	return strings.HasPrefix(how, needs) || strings.HasPrefix(how, runBy)
}

// translations are pages in Chinese, and what they are translated from.
var translations = map[string]string{
	"README.zh.md": "README.md", "docs/start/quickstart.zh.md": "docs/start/quickstart.md", "docs/legacy/manual.zh.md": "docs/legacy/manual.md",
}

// screeningPage is run by TestWorkedScreensGiveTheirAnswers, which also writes its answers anew.
const screeningPage = "docs/guides/screens.md"

var fence = regexp.MustCompile("(?m)^```sh(.*)$")

// TestEveryCommandOfEveryPageIsRun holds that no block of commands stands on a page that no test
// runs, unless it says why.
func TestEveryCommandOfEveryPageIsRun(t *testing.T) {
	files, err := archtest.Files(os.DirFS(root))
	if err != nil {
		t.Fatal(err)
	}
	sources := declaredTests(t, files)
	for _, file := range files {
		if !strings.HasSuffix(file, ".md") || strings.Contains(file, "testdata/") {
			continue
		}
		isRun := file == screeningPage || translations[file] != "" || slices.ContainsFunc(pages, func(p page) bool { return p.path == file })
		for _, block := range fence.FindAllStringSubmatch(readPage(t, file), -1) {
			how := strings.TrimSpace(block[1])
			if by, says := strings.CutPrefix(how, runBy); says && !slices.Contains(files, by) && !strings.Contains(sources, "func "+by+"(") {
				t.Errorf("%s: a block is %q, and there is no such test or file", file, how)
			}
			if !isRun && !elsewhere(how) {
				t.Errorf("%s has a block of commands that no test runs: name the page in pages, or say what it %q or is %q", file, needs, runBy)
			}
		}
	}
}

// declaredTests returns the text of all tests.
func declaredTests(t *testing.T, files []string) string {
	t.Helper()
	var all strings.Builder
	for _, file := range files {
		if strings.HasSuffix(file, "_test.go") {
			all.WriteString(readPage(t, file))
		}
	}
	return all.String()
}

func readPage(t *testing.T, file string) string {
	t.Helper()
	text, err := os.ReadFile(filepath.Join(root, file))
	if err != nil {
		t.Fatal(err)
	}
	return string(text)
}

// link matches the target of a link that is no address.
var link = regexp.MustCompile(`\]\(([^():#]+)(?:#[^()]*)?\)`)

// codeText matches fenced and inline code, in which a generic call looks like a link.
var codeText = regexp.MustCompile("(?s)```.*?```|`[^`\n]*`")

// TestLinksLeadSomewhere follows the links between pages, to files and to directories.
func TestLinksLeadSomewhere(t *testing.T) {
	files, err := archtest.Files(os.DirFS(root))
	if err != nil {
		t.Fatal(err)
	}
	followed := 0
	for _, file := range files {
		if !strings.HasSuffix(file, ".md") || strings.Contains(file, "testdata/") {
			continue
		}
		for _, to := range link.FindAllStringSubmatch(codeText.ReplaceAllString(readPage(t, file), ""), -1) {
			followed++
			if _, err := os.Stat(filepath.Join(root, filepath.Dir(file), to[1])); err != nil {
				t.Errorf("%s: %v", file, err)
			}
		}
	}
	if followed < 100 {
		t.Errorf("only %d links were found", followed)
	}
}

// remark matches a comment behind a command, which a translation may have in its language.
var remark = regexp.MustCompile(`(?m)\s+# .*$`)

// TestTranslationsHaveTheSameCommands compares the blocks of commands and of what they print, so
// that those of a translation are run with those of the page that it is of.
func TestTranslationsHaveTheSameCommands(t *testing.T) {
	for to, from := range translations {
		if _, err := fs.Stat(os.DirFS(root), to); err != nil {
			t.Error(err)
			continue
		}
		blocks := func(file string) (all []string) {
			for _, block := range manualBlock.FindAllString(readPage(t, file), -1) {
				all = append(all, remark.ReplaceAllString(block, ""))
			}
			return all
		}
		if diff := cmp.Diff(blocks(from), blocks(to)); diff != "" {
			t.Errorf("the commands of %s (-) and of %s (+) differ; translate the change too:\n%s", from, to, diff)
		}
	}
}
