package archtest

import (
	"io/fs"
	"os"
	"regexp"
	"strings"
	"testing"
)

func TestEachGuaranteeNamesTestsThatExist(t *testing.T) {
	module := os.DirFS("../../..")
	read := func(name string) string {
		text, err := fs.ReadFile(module, name)
		if err != nil {
			t.Fatal(err)
		}
		return string(text)
	}
	files, err := Files(module)
	if err != nil {
		t.Fatal(err)
	}
	exists := map[string]bool{}
	for _, name := range files {
		if strings.HasSuffix(name, "_test.go") {
			for _, function := range strings.Split(read(name), "\nfunc ")[1:] {
				exists[function[:max(strings.IndexByte(function, '('), 0)]] = true
			}
		}
	}
	test := regexp.MustCompile(`\bTest[A-Z]\w+`)
	reliability := read("docs/internals/reliability.md")
	tests := tableRows(t, reliability, "Shards")
	for guarantee := range tableRows(t, read("docs/operate/shards.md"), "Guarantees") {
		if !test.MatchString(tests[guarantee]) {
			t.Errorf("docs/internals/reliability.md names no test of this guarantee: %s", guarantee)
		}
	}
	for _, name := range test.FindAllString(reliability, -1) {
		if !exists[name] {
			t.Errorf("docs/internals/reliability.md names %s, which does not exist", name)
		}
	}
}

// tableRows returns the rows of the table under a heading, by their first cells.
func tableRows(t *testing.T, page, heading string) map[string]string {
	t.Helper()
	_, section, _ := strings.Cut(page, "\n## "+heading+"\n")
	section, _, _ = strings.Cut(section, "\n## ")
	lines := regexp.MustCompile(`(?m)^\|([^|]*)\|(.*)`).FindAllStringSubmatch(section, -1)
	if len(lines) < 3 {
		t.Fatalf("the table under %q is missing", heading)
	}
	rows := map[string]string{}
	for _, line := range lines[2:] {
		rows[line[1]] = line[2]
	}
	return rows
}
