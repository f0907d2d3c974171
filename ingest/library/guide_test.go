package library

import (
	"flag"
	"fmt"
	"os"
	"strings"
	"testing"

	"github.com/kamaitachi/kamaitachi/internal/base/docsection"
)

var update = flag.Bool("update", false, "rewrite the tables of docs/guides/library.md")

const (
	guidePage = "../../docs/guides/library.md"
	specPage  = "../../docs/internals/spec/library.md"

	setsHeader   = "| Set | Description | Defines |\n| --- | --- | --- |\n"
	checksHeader = "| Check | Finds stocks for which |\n| --- | --- |\n"
)

func TestGuideListsTheSetsAndChecks(t *testing.T) {
	var sets, checks strings.Builder
	for _, s := range Sets() {
		fmt.Fprintf(&sets, "| `%s` | %s | `%s` |\n", s.Name, s.Title, strings.Join(s.Contents(), "`, `"))
	}
	for _, c := range load().Checks {
		fmt.Fprintf(&checks, "| `%s` | %s |\n", c.Name, c.Says)
	}
	tables := docsection.Sections{"sets": setsHeader + sets.String(), "checks": checksHeader + checks.String()}
	if err := tables.Check(guidePage, "go test ./ingest/library -run Guide -update", *update); err != nil {
		t.Error(err)
	}
}

func TestSpecificationHasARowForEachCheck(t *testing.T) {
	page := readPage(t, specPage)
	for _, c := range load().Checks {
		if !strings.Contains(page, "\n| `"+c.Name+"` | ") {
			t.Errorf("%s has no row for the check %s", specPage, c.Name)
		}
	}
}

func readPage(t *testing.T, path string) string {
	t.Helper()
	text, err := os.ReadFile(path)
	if err != nil {
		t.Fatal(err)
	}
	return string(text)
}
