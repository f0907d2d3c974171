package cli

import (
	"bytes"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"
)

// TestShapesOfTheDocumentation runs the imports of docs/reference/import-options.md that read files
// directly in docs/testdata, each into a data directory of its own, and pins what is stored.
func TestShapesOfTheDocumentation(t *testing.T) {
	page, err := os.ReadFile("../../../docs/reference/import-options.md")
	if err != nil {
		t.Fatal(err)
	}
	var got strings.Builder
	used := map[string]bool{}
	command := regexp.MustCompile(`(?m)^bin/kamaitachi (import docs/testdata/.*)$`)
	for _, m := range command.FindAllStringSubmatch(string(page), -1) {
		args := shellWords(m[1])
		used[filepath.Base(args[1])] = true
		fmt.Fprintf(&got, "## %s\n", strings.Join(args[1:], " "))
		args[1] = filepath.Join("../../..", args[1])
		db := t.TempDir()
		var said bytes.Buffer
		status := Main(append(args, "-db", db), Streams{Out: &said, Err: &said})
		text := strings.ReplaceAll(tookTime.ReplaceAllString(said.String(), ""), "../../../docs/testdata/", "")
		fmt.Fprintf(&got, "%sstatus %d\n", importLine.ReplaceAllString(text, ""), status)
		for i, a := range args {
			if a == "-table" {
				showTable(t, &got, db, args[i+1])
			}
		}
	}
	entries, err := os.ReadDir("../../../docs/testdata")
	if err != nil {
		t.Fatal(err)
	}
	for _, e := range entries {
		if e.IsDir() {
			checkExamplesAreUsed(t, e.Name())
		} else if !used[e.Name()] {
			t.Errorf("no command of docs/reference/import-options.md imports docs/testdata/%s", e.Name())
		}
	}
	isGolden(t, "testdata/shapes.txt", got.String())
}

// checkExamplesAreUsed checks that a guide or a reference page names each file in a directory of
// docs/testdata. The test of the docs runs the commands that read these files.
func checkExamplesAreUsed(t *testing.T, dir string) {
	t.Helper()
	docs := os.DirFS("../../../docs")
	pages, err := fs.Glob(docs, "*/*.md")
	if err != nil {
		t.Fatal(err)
	}
	var all strings.Builder
	for _, page := range pages {
		text, err := fs.ReadFile(docs, page)
		if err != nil {
			t.Fatal(err)
		}
		all.Write(text)
	}
	files, err := fs.Glob(docs, "testdata/"+dir+"/*")
	if err != nil {
		t.Fatal(err)
	}
	for _, file := range files {
		if !strings.Contains(all.String(), "docs/"+file) {
			t.Errorf("no page uses docs/%s", file)
		}
	}
}

// shellWords splits a command at spaces outside of single quotation marks.
func shellWords(line string) (words []string) {
	for i, part := range strings.Split(line, "'") {
		if i%2 == 1 {
			words = append(words, part)
			continue
		}
		words = append(words, strings.Fields(part)...)
	}
	return words
}

// TestMappingsDocumentEveryWord checks that the section "File options" of
// docs/reference/import-options.md lists the flags that describe how a file is read.
func TestMappingsDocumentEveryWord(t *testing.T) {
	page, err := os.ReadFile("../../../docs/reference/import-options.md")
	if err != nil {
		t.Fatal(err)
	}
	_, options, _ := strings.Cut(string(page), "\n### File options\n")
	options, _, _ = strings.Cut(options, "\n#")
	_, help, _ := run(t, nil, "help", "import")
	listed := map[string]bool{}
	for _, item := range regexp.MustCompile(`(?m)^- .*$`).FindAllString(options, -1) {
		for _, m := range regexp.MustCompile("`([a-z-]+)`").FindAllStringSubmatch(item, -1) {
			listed[m[1]] = true
			if !strings.Contains(help, "\n  -"+m[1]+" ") && !strings.Contains(help, "\n  -"+m[1]+"\n") {
				t.Errorf("the import command has no flag -%s", m[1])
			}
		}
	}
	for _, w := range documentedWords() {
		if !listed[w] && w != "skip-empty" { // Only mappings and feeds have that key.
			t.Errorf("docs/reference/import-options.md does not have the file option %s", w)
		}
	}
}
