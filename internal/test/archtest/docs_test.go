package archtest

import (
	"go/ast"
	"os"
	"regexp"
	"testing"
	"testing/fstest"

	"github.com/google/go-cmp/cmp"
)

func TestNamedFilesAndRulesExist(t *testing.T) {
	module := os.DirFS("../../..")
	files, err := Files(module)
	if err != nil {
		t.Fatal(err)
	}
	texts, err := ReadTexts(module)
	if err != nil {
		t.Fatal(err)
	}
	if len(texts) < 100 {
		t.Fatalf("read %d texts: this is not the module", len(texts))
	}
	for _, f := range CheckTexts(texts, files) {
		t.Error(f)
	}
}

func TestCheckTextsFindsMissingFilesAndRules(t *testing.T) {
	for _, test := range []struct{ file, text, want string }{
		{"a.go", "// See other.go.", "a.go:1: names other.go, which does not exist"},
		{"a.go", "// See server/other.go.", "a.go:1: names server/other.go, which does not exist"},
		{"a.go", "// See here.go and server/there.go, which is there.go.", ""},
		{"a.go", `x := "other.go"`, ""},
		{"server/a.go", "// See there.go.", ""},
		{"a.md", "See `other.go`.", "a.md:1: names other.go, which does not exist"},
		{"a.md", "See [this](docs/other.md).", "a.md:1: names docs/other.md, which does not exist"},
		{"docs/a.md", "See [this](internals/spec/semantics.md#rows) and [that](../here.go).", ""},
		{"a.go", "// It pages (docs/internals/spec/semantics.md, rule 2).", "a.go:1: cites rule 2, which docs/internals/spec/semantics.md does not have"},
		{"a.go", "// It pages (docs/internals/spec/semantics.md, rules 1 and 2a).", "a.go:1: cites rule 2a, which docs/internals/spec/semantics.md does not have"},
		{"a.go", "// It pages (docs/internals/spec/semantics.md, rules 1 and 1a).", ""},
		{"a.go", "// It pages (semantics " + "1).", `a.go:1: cites "semantics 1"; write docs/internals/spec/semantics.md, rule N`},
	} {
		files := fstest.MapFS{"here.go": {}, "server/there.go": {}, rulesPage: {Data: []byte("0. Zero.\n1. One.\n1a. One more.\n")}}
		files[test.file] = &fstest.MapFile{Data: []byte(test.text)}
		texts, err := ReadTexts(files)
		if err != nil {
			t.Fatal(err)
		}
		names, err := Files(files)
		if err != nil {
			t.Fatal(err)
		}
		var got string
		for _, f := range CheckTexts(texts, names) {
			got += f.String()
		}
		if diff := cmp.Diff(test.want, got); diff != "" {
			t.Errorf("%s %q: -want +got\n%s", test.file, test.text, diff)
		}
	}
}

// glossaryName finds the identifiers in the design page's table of terms.
var glossaryName = regexp.MustCompile("(?m)^\\|.*\\| `([A-Za-z]+)` \\|$")

func TestGlossaryNamesExistInTheCode(t *testing.T) {
	page, err := os.ReadFile("../../../docs/internals/design.md")
	if err != nil {
		t.Fatal(err)
	}
	sources, err := Read(os.DirFS("../../.."))
	if err != nil {
		t.Fatal(err)
	}
	declared := map[string]bool{}
	for _, s := range sources {
		ast.Inspect(s.Syntax, func(n ast.Node) bool {
			if id, ok := n.(*ast.Ident); ok && !s.Test() {
				declared[id.Name] = true
			}
			return true
		})
	}
	names := glossaryName.FindAllSubmatch(page, -1)
	if len(names) < 8 {
		t.Fatalf("%d names found", len(names))
	}
	for _, name := range names {
		if !declared[string(name[1])] {
			t.Errorf("the glossary names %s, which is not in the code", name[1])
		}
	}
}
