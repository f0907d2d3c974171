package archtest

import (
	"os"
	"regexp"
	"strings"
	"testing"
)

// The tags decide which libraries a program links, and so which licences it must ship.
func TestAllReleaseBuildsHaveTheSameTags(t *testing.T) {
	lists, want := regexp.MustCompile(`(?:RELEASE_TAGS := |-tags[ =]|tags: \[)(\w+(?:, ?\w+)+)`), ""
	for _, name := range []string{"Makefile", ".goreleaser.yaml", "scripts/licenses.sh", "deploy/docker/Dockerfile"} {
		text, err := os.ReadFile("../../../" + name)
		if err != nil {
			t.Fatal(err)
		}
		found := lists.FindAllStringSubmatch(string(text), -1)
		if len(found) == 0 {
			t.Fatalf("%s has no list of build tags", name)
		}
		for _, match := range found {
			tags := strings.TrimSuffix(strings.ReplaceAll(match[1], " ", ""), ",slim")
			if want == "" {
				want = tags
			} else if tags != want {
				t.Errorf("%s builds with %s, and the Makefile with %s", name, tags, want)
			}
		}
	}
}
