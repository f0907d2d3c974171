package version_test

import (
	"os"
	"regexp"
	"slices"
	"strings"
	"testing"
)

// maxHighlights keeps the summary of a release short enough to read before an upgrade.
const maxHighlights = 5

func TestEveryReleaseBeginsWithWhatAnUpgradeNeeds(t *testing.T) {
	text, err := os.ReadFile("../../../CHANGELOG.md")
	if err != nil {
		t.Fatal(err)
	}
	releases := strings.Split(string(text), "\n## ")[1:]
	if len(releases) == 0 {
		t.Fatal("CHANGELOG.md has no release")
	}
	want := []string{"Highlights", "Action required", "Corrected results"}
	bullet := regexp.MustCompile(`(?m)^- `)
	for _, release := range releases {
		name, _, _ := strings.Cut(release, "\n")
		var titles []string
		bodies := map[string]string{}
		for _, section := range strings.Split(release, "\n### ")[1:] {
			title, body, _ := strings.Cut(section, "\n")
			titles = append(titles, title)
			bodies[title] = body
		}
		if len(titles) < len(want) || !slices.Equal(titles[:len(want)], want) {
			t.Errorf("%s has the sections %q, want %q first", name, titles, want)
			continue
		}
		for _, title := range want {
			if strings.TrimSpace(bodies[title]) == "" {
				t.Errorf("%s: the section %q is empty; write \"None.\"", name, title)
			}
		}
		if n := len(bullet.FindAllString(bodies["Highlights"], -1)); n < 1 || n > maxHighlights {
			t.Errorf("%s has %d highlights, want 1 to %d", name, n, maxHighlights)
		}
	}
}
