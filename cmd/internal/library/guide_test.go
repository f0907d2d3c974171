package library

import (
	"flag"
	"fmt"
	"os"
	"regexp"
	"strings"
	"testing"
)

var update = flag.Bool("update", false, "rewrite the tables of docs/guides/library.md")

const (
	guidePage = "../../../docs/guides/library.md"
	specPage  = "../../../docs/internals/spec/library.md"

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
	page := readPage(t, guidePage)
	want := replaceRows(t, page, setsHeader, sets.String())
	want = replaceRows(t, want, checksHeader, checks.String())
	if page == want {
		return
	}
	if !*update {
		t.Fatalf("the tables of %s differ from conf/library; run this test with -update", guidePage)
	}
	if err := os.WriteFile(guidePage, []byte(want), 0o644); err != nil {
		t.Fatal(err)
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

// replaceRows returns the page with other rows in the table that has the header.
func replaceRows(t *testing.T, page, header, rows string) string {
	t.Helper()
	table := regexp.MustCompile(regexp.QuoteMeta(header) + `(?:\|.*\n)*`)
	if !table.MatchString(page) {
		t.Fatalf("no table has the header %q", header)
	}
	return table.ReplaceAllLiteralString(page, header+rows)
}
