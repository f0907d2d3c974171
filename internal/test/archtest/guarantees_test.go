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
	_, section, _ := strings.Cut(read("docs/scale-out.md"), "\n## Guarantees\n")
	section, _, _ = strings.Cut(section, "\n## ")
	rows := regexp.MustCompile(`(?m)^\|.*`).FindAllString(section, -1)
	if len(rows) < 3 {
		t.Fatal("the table of guarantees is missing")
	}
	test := regexp.MustCompile(`\bTest[A-Z]\w+`)
	for _, row := range rows[2:] {
		if !test.MatchString(row) {
			t.Errorf("this guarantee names no test: %s", row)
		}
	}
	for _, name := range test.FindAllString(section, -1) {
		if !exists[name] {
			t.Errorf("the guarantees name %s, which does not exist", name)
		}
	}
}
