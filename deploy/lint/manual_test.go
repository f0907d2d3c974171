package lint

import (
	"io/fs"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/goreleaser/fileglob"
)

// citedPage matches the path of a page in the text of a program, where strings have no separator.
var citedPage = regexp.MustCompile(`docs/(?:[a-z]+/)*[a-z-]+(?:\.zh)?\.md|protocol/SPEC\.md|deploy/README\.md`)

// checkPackagedManual checks that the packages contain each page that the program cites.
func checkPackagedManual(t *testing.T, packages map[string]string) {
	t.Helper()
	root, rpm := t.TempDir(), readText(t, packages["rpm"])
	run(t, "dpkg-deb", "--extract", packages["deb"], root)
	cited := citedPage.FindAllString(readText(t, root, "usr/bin/kamaitachi"), -1)
	slices.Sort(cited)
	cited = slices.Compact(cited)
	if len(cited) < 10 {
		t.Errorf("the program cites only %q", cited)
	}
	for _, page := range append(cited, "README.md", "CHANGELOG.md", "docs/pictures/cluster.svg") {
		if _, err := os.Stat(filepath.Join(root, "usr/share/doc/kamaitachi", page)); err != nil {
			t.Errorf("the Debian package lacks %s: %v", page, err)
		}
		if !strings.Contains(rpm, "\x00"+filepath.Base(page)+"\x00") {
			t.Errorf("the RPM lacks %s", page)
		}
	}
}

// Only goreleaser can build an archive, so this test expands the recipe's patterns with the library
// that goreleaser uses.
func TestArchivesContainEveryPageOfTheManual(t *testing.T) {
	archives, root := readRelease(t).Archives, t.TempDir()
	run(t, top+"/scripts/manual.sh", filepath.Join(root, "bin/manual"))
	t.Chdir(root)
	for _, archive := range archives {
		var archived []string
		for _, file := range archive.Files {
			if rule, ok := file.(map[string]any); ok && rule["dst"] == "." {
				matches, err := fileglob.Glob(rule["src"].(string))
				if err != nil {
					t.Fatal(err)
				}
				archived = append(archived, matches...)
			}
		}
		err := filepath.WalkDir("bin/manual", func(page string, entry fs.DirEntry, err error) error {
			if err == nil && !entry.IsDir() && !slices.Contains(archived, page) {
				t.Errorf("an archive lacks %s", page)
			}
			return err
		})
		if err != nil {
			t.Fatal(err)
		}
	}
}
