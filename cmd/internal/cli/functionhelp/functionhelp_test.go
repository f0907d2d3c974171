package functionhelp

import (
	"cmp"
	"flag"
	"fmt"
	"os"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/kamaitachi/kamaitachi/internal/base/docsection"
	"github.com/kamaitachi/kamaitachi/internal/base/syntax"
)

var update = flag.Bool("update", false, "write the tables of functions into the docs")

const (
	repository = "../../../../"

	tagSignature  = `tag("kind")`
	dateSignature = "date(tag)"
)

func TestEveryFunctionIsDescribedOnce(t *testing.T) {
	described := map[string]int{}
	for _, g := range groups {
		for _, f := range g.functions {
			described[f.signature]++
			if f.summary == "" || strings.HasSuffix(f.summary, ".") || f.details != "" && !strings.HasSuffix(f.details, ".") {
				t.Errorf("%s needs a summary without a period, and details with one", f.signature)
			}
		}
	}
	delete(described, tagSignature)
	for _, f := range syntax.Functions() {
		if described[f.Example] != 1 {
			t.Errorf("%s is described %d times", f.Example, described[f.Example])
		}
		delete(described, f.Example)
	}
	for signature := range described {
		t.Errorf("%s is described, but is not a function", signature)
	}
}

// calls reports whether an expression calls the function of a signature.
func calls(n *syntax.Node, signature string) bool {
	if n.Fn != nil && n.Fn.Example == signature {
		return true
	}
	return slices.ContainsFunc(n.Args, func(arg *syntax.Node) bool { return calls(arg, signature) })
}

// A test of package cli runs the examples on a node.
func TestEveryExampleCallsItsFunction(t *testing.T) {
	for _, g := range groups {
		for _, f := range g.functions {
			if len(f.example.columns) == 0 {
				t.Fatalf("%s has no example", f.signature)
			}
			text := f.example.columns[len(f.example.columns)-1]
			tree, err := syntax.Parse(text, nil)
			if err != nil {
				t.Fatalf("%s: %v", text, err)
			}
			// The parser has no call for a tag or a literal date, and no data set has dates in
			// tags.
			isValue := f.signature == tagSignature || f.signature == dateSignature
			if !strings.Contains(text, f.name()+"(") || !isValue && !calls(tree.Root, f.signature) {
				t.Errorf("%s does not call %s", text, f.signature)
			}
		}
	}
}

func readPage(t *testing.T, name string) string {
	t.Helper()
	text, err := os.ReadFile(repository + name)
	if err != nil {
		t.Fatal(err)
	}
	return string(text)
}

func TestCitedSectionsExist(t *testing.T) {
	text := readPage(t, page)
	for _, g := range groups {
		for _, f := range g.functions {
			section := cmp.Or(f.section, g.section)
			if !regexp.MustCompile(`(?im)^#+ ` + strings.ReplaceAll(section, "-", " ") + `$`).MatchString(text) {
				t.Errorf("%s: %s has no section #%s", f.signature, page, section)
			}
		}
	}
}

// With -update, the test writes the table of each group into the page.
func TestTheReferenceDescribesEachFunction(t *testing.T) {
	tables := docsection.Sections{}
	for _, g := range groups {
		tables[g.section] = "| Function | Result | Details |\n| --- | --- | --- |\n"
		for _, f := range g.functions {
			signature := "`" + f.signature + "`"
			if f.section != "" {
				signature = fmt.Sprintf("[%s](#%s)", signature, f.section)
			}
			tables[g.section] += fmt.Sprintf("| %s | %s | %s |\n", signature, f.summary, f.details)
		}
	}
	if err := tables.Check(repository+page, "go test ./cmd/internal/cli/functionhelp -update", *update); err != nil {
		t.Error(err)
	}
}
