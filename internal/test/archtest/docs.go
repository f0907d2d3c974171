package archtest

import (
	"fmt"
	"io/fs"
	"path"
	"regexp"
	"strings"
)

// rulesPage has the numbered rules that code and documents cite.
const rulesPage = "docs/internals/spec/semantics.md"

// Text is a file for readers: a document, a configuration file, a script, or the comments of a
// source.
type Text struct {
	Path  string // below the module's root, with slashes
	Lines []string
}

// named matches what looks like the name of a file of ours: in documents within code spans and
// links, in comments anywhere.
var named = regexp.MustCompile(`[A-Za-z0-9_*{},./-]*[A-Za-z0-9_*}]\.(?:go|md|ini|sh)\b`)

// span matches code spans and the targets of links, the parts of a document that can name a file.
var span = regexp.MustCompile("`[^`]+`" + `|\]\([^)#]+`)

// cited matches citations of rules: "docs/internals/spec/semantics.md, rule 4", "rules 3 and 20",
// "rules 11 to 13".
var cited = regexp.MustCompile(`docs/internals/spec/semantics\.md, rules? ((?:\d+[a-z]?)(?:(?:, | and | to |, and )\d+[a-z]?)*)`)

// uncited matches citations in other forms, which would not be checked.
var uncited = regexp.MustCompile(`\bsemantics(?:\.md)? \d`)

// number matches the number of a rule.
var number = regexp.MustCompile(`\d+[a-z]?`)

// rule matches the beginning of each rule on the page.
var rule = regexp.MustCompile(`(?m)^(\d+[a-z]?)\. `)

// foreignNames are files that are named but not ours: written by users, made by programs, or of
// other projects.
var foreignNames = map[string]string{
	"FILE.ini":             "a user's mapping",
	"long.ini":             "made by a command of docs/reference/import-options.md",
	"record/log_writer.go": "Pebble's",
}

// ReadTexts returns the texts of fsys: the comments of Go sources, documents, configuration,
// scripts and the Makefile. It ignores testdata.
func ReadTexts(fsys fs.FS) ([]*Text, error) {
	var texts []*Text
	files, err := Files(fsys)
	if err != nil {
		return nil, err
	}
	for _, name := range files {
		ext := path.Ext(name)
		if strings.Contains(name, "testdata/") || ext != ".go" && ext != ".md" && ext != ".ini" && ext != ".sh" && name != "Makefile" && name != ".ci/run" {
			continue
		}
		data, err := fs.ReadFile(fsys, name)
		if err != nil {
			return nil, err
		}
		lines := strings.Split(string(data), "\n")
		if ext == ".go" {
			lines = commentsOnly(lines)
		}
		texts = append(texts, &Text{Path: name, Lines: lines})
	}
	return texts, nil
}

// Files returns the paths of all files of fsys except those in .git and bin.
func Files(fsys fs.FS) (files []string, err error) {
	err = fs.WalkDir(fsys, ".", func(name string, entry fs.DirEntry, err error) error {
		if err == nil && entry.IsDir() && (name == ".git" || name == "bin" || entry.Name() == "node_modules") {
			return fs.SkipDir
		}
		if err == nil && !entry.IsDir() {
			files = append(files, name)
		}
		return err
	})
	return files, err
}

// commentsOnly blanks everything but line comments.
func commentsOnly(lines []string) []string {
	kept := make([]string, len(lines))
	for i, line := range lines {
		if at := strings.Index(line, "// "); at >= 0 && !strings.Contains(line[:at], `"`) {
			kept[i] = line[at:]
		}
	}
	return kept
}

// CheckTexts returns a fault for each file, and each rule of docs/internals/spec/semantics.md, that
// a text names and that does not exist.
func CheckTexts(texts []*Text, files []string) []Fault {
	rules := map[string]bool{}
	for _, t := range texts {
		if t.Path == rulesPage {
			for _, head := range rule.FindAllStringSubmatch(strings.Join(t.Lines, "\n"), -1) {
				rules[head[1]] = true
			}
		}
	}
	known := newNames(files)
	var faults []Fault
	for _, t := range texts {
		for i, line := range t.Lines {
			for _, what := range t.missing(line, known) {
				faults = append(faults, Fault{t.Path, i + 1, fmt.Sprintf("names %s, which does not exist", what)})
			}
			for _, what := range badCitations(line, rules) {
				faults = append(faults, Fault{t.Path, i + 1, what})
			}
		}
	}
	return faults
}

// missing returns the file names in a line that are neither present nor foreign.
func (t *Text) missing(line string, known names) (gone []string) {
	parts := []string{line}
	if path.Ext(t.Path) == ".md" {
		parts = span.FindAllString(line, -1)
	}
	for _, part := range parts {
		for _, name := range named.FindAllString(part, -1) {
			name = strings.TrimPrefix(strings.TrimPrefix(name, "./"), "/")
			if foreignNames[name] == "" && !strings.Contains(name, "github.com/") && !known.has(path.Dir(t.Path), name) {
				gone = append(gone, name)
			}
		}
	}
	return gone
}

// badCitations returns the faults of citations in a line.
func badCitations(line string, rules map[string]bool) (wrong []string) {
	for _, citation := range cited.FindAllStringSubmatch(line, -1) {
		for _, n := range number.FindAllString(citation[1], -1) {
			if !rules[n] {
				wrong = append(wrong, fmt.Sprintf("cites rule %s, which %s does not have", n, rulesPage))
			}
		}
	}
	if found := uncited.FindString(line); found != "" {
		wrong = append(wrong, fmt.Sprintf("cites %q; write %s, rule N", found, rulesPage))
	}
	return wrong
}

// names holds the paths of all files, and all endings of these at a slash.
type names map[string]bool

// newNames returns the names of files.
func newNames(files []string) names {
	known := names{}
	for _, file := range files {
		for ending := file; ; {
			known[ending] = true
			_, rest, more := strings.Cut(ending, "/")
			if !more {
				break
			}
			ending = rest
		}
	}
	return known
}

// has reports whether name, in a file of dir, is relative to dir or the end of a path. It does not
// check names with wildcards and alternatives.
func (n names) has(dir, name string) bool {
	return strings.ContainsAny(name, "*{},") || n[name] || n[path.Join(dir, name)] || strings.HasPrefix(path.Base(name), ".")
}
