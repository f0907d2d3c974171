package archtest

import (
	"fmt"
	"io/fs"
	"os"
	"path"
	"regexp"
	"slices"
	"strings"
	"testing"
	"testing/fstest"
)

var (
	// citingFile matches the files whose messages, comments and links may cite a page.
	citingFile = regexp.MustCompile(`(\.(go|md|py|[jt]sx?|mjs|json|ya?ml|toml|ini|sh|ps1|sql|conf|service|timer)|Makefile|Dockerfile|NOTICE|\.ci/run)$`)
	// notCiting matches bundles, and the tests that cite missing pages.
	notCiting = regexp.MustCompile(`/dist/|^console/lib/|archtest/(citations|docs)_test\.go$`)

	// pageCitation captures a page, and its anchor or the text after a comma that names a heading.
	pageCitation = regexp.MustCompile(`^(docs/[\w./-]+\.md)(?:#([\w-]+)|, "?([A-Z][\w ,-]*))?`)
	stringBreak  = regexp.MustCompile(`" ?\+\n\s*"`)
	lineBreak    = regexp.MustCompile(`\n\s*(?:(?://|#|;)\s*)?`)

	pageLink    = regexp.MustCompile(`\]\(([\w./-]+\.md)?(?:#([^()\s]+))?\)`)
	fencedCode  = regexp.MustCompile("(?ms)^```.*?^```")
	pageHeading = regexp.MustCompile(`(?m)^#+ (.*)`)
	punctuation = regexp.MustCompile(`[^\pL\pN_ -]`)
)

// citationSpan is the number of bytes that a citation may take, with its line breaks.
const citationSpan = 200

// anchorOf returns the anchor that GitHub gives a heading.
func anchorOf(heading string) string {
	return strings.ReplaceAll(punctuation.ReplaceAllString(strings.ToLower(heading), ""), " ", "-")
}

// citations checks the references to pages in a tree.
type citations struct {
	anchors map[string][]string // by page
	rules   map[string]bool
	checked int
	faults  []string
}

func checkCitations(t *testing.T, tree fs.FS) *citations {
	t.Helper()
	files, err := Files(tree)
	if err != nil {
		t.Fatal(err)
	}
	c := &citations{anchors: map[string][]string{}, rules: map[string]bool{}}
	texts := map[string]string{}
	for _, file := range files {
		if !citingFile.MatchString(file) || notCiting.MatchString(file) {
			continue
		}
		text, err := fs.ReadFile(tree, file)
		if err != nil {
			t.Fatal(err)
		}
		if texts[file] = string(text); path.Ext(file) == ".md" {
			c.addPage(file, texts[file])
		}
	}
	for _, head := range rule.FindAllStringSubmatch(texts[rulesPage], -1) {
		c.rules[head[1]] = true
	}
	for _, file := range files {
		c.checkText(file, texts[file])
		if path.Ext(file) == ".md" {
			c.checkLinks(file, texts[file])
		}
	}
	return c
}

func (c *citations) addPage(page, text string) {
	anchors := []string{""}
	for _, heading := range pageHeading.FindAllStringSubmatch(fencedCode.ReplaceAllString(text, ""), -1) {
		anchor := anchorOf(heading[1])
		for n := 1; slices.Contains(anchors, anchor); n++ {
			anchor = fmt.Sprintf("%s-%d", anchorOf(heading[1]), n)
		}
		anchors = append(anchors, anchor)
	}
	c.anchors[page] = anchors
}

// checkText checks the citations by path, which may continue on the next line of a comment or a
// string.
func (c *citations) checkText(file, text string) {
	for _, rest := range strings.Split(text, "docs/")[1:] {
		rest = stringBreak.ReplaceAllString(rest[:min(len(rest), citationSpan)], "")
		rest = "docs/" + lineBreak.ReplaceAllString(rest, " ")
		m := pageCitation.FindStringSubmatch(rest)
		if m == nil {
			continue
		}
		c.checkTarget(file, m[1], m[2])
		begins := func(anchor string) bool { return strings.HasPrefix(anchorOf(m[3])+"-", anchor+"-") }
		if m[3] != "" && !slices.ContainsFunc(c.anchors[m[1]], begins) {
			c.faults = append(c.faults, fmt.Sprintf("%s: %s has no heading %q", file, m[1], m[3]))
		}
		for _, fault := range badCitations(cited.FindString(rest), c.rules) {
			c.faults = append(c.faults, file+": "+fault)
		}
	}
}

func (c *citations) checkLinks(page, text string) {
	for _, link := range pageLink.FindAllStringSubmatch(fencedCode.ReplaceAllString(text, ""), -1) {
		target := page
		if link[1] != "" {
			target = path.Join(path.Dir(page), link[1])
		}
		c.checkTarget(page, target, link[2])
	}
}

func (c *citations) checkTarget(file, page, anchor string) {
	c.checked++
	if anchors, ok := c.anchors[page]; !ok {
		c.faults = append(c.faults, fmt.Sprintf("%s: %s does not exist", file, page))
	} else if !slices.Contains(anchors, anchor) {
		c.faults = append(c.faults, fmt.Sprintf("%s: %s has no anchor #%s", file, page, anchor))
	}
}

func TestCitedPagesAndAnchorsExist(t *testing.T) {
	c := checkCitations(t, os.DirFS("../../.."))
	if c.checked < 500 {
		t.Errorf("found only %d citations and links", c.checked)
	}
	for _, fault := range c.faults {
		t.Error(fault)
	}
}

func TestBrokenCitationsAreFound(t *testing.T) {
	for _, test := range []struct{ file, text, want string }{
		{"a.go", `errors.New("see docs/gone.md")`, "a.go: docs/gone.md does not exist"},
		{"a.go", `errors.New("see docs/p.md, A full disk, and retry")`, ""},
		{"a.go", "\"see docs/p.md, \" +\n\t\"A slow disk\"", `a.go: docs/p.md has no heading "A slow disk"`},
		{"a.go", "// See docs/p.md, A full\n// disk.", ""},
		{"a.go", "// See " + rulesPage + ", rule\n// 2.", "a.go: cites rule 2, which " + rulesPage + " does not have"},
		{"alerts.yml", `# docs/p.md, "Alerts"`, `alerts.yml: docs/p.md has no heading "Alerts"`},
		{"a.py", "# docs/p.md#comment", "a.py: docs/p.md has no anchor #comment"},
		{"docs/a/b.md", "# 标题\n[a](../p.md#a-full-disk-1), [b](#标题)", ""},
		{"docs/a/b.md", "[a](p.md)", "docs/a/b.md: docs/a/p.md does not exist"},
		{"docs/b.md", "[a](#a-full-disk)", "docs/b.md: docs/b.md has no anchor #a-full-disk"},
	} {
		c := checkCitations(t, fstest.MapFS{
			"docs/p.md": {Data: []byte("# A full disk\n```sh\n# comment\n```\n## A `full` disk\n")},
			rulesPage:   {Data: []byte("1. One.\n")},
			test.file:   {Data: []byte(test.text)},
		})
		if got := strings.Join(c.faults, "\n"); got != test.want {
			t.Errorf("%s with %q: got %q, want %q", test.file, test.text, got, test.want)
		}
	}
}
