package propose

import (
	"fmt"
	"os"
	"slices"
	"testing"

	"go.yaml.in/yaml/v3"

	"github.com/kamaitachi/kamaitachi/ingest/detect/colkind"
)

func TestTheRatiosOfSplitsAreThoseOfTheLibrary(t *testing.T) {
	text, err := os.ReadFile("../../../../conf/library/roles.yaml")
	if err != nil {
		t.Fatal(err)
	}
	var roles []struct {
		Role  string
		Names []any
	}
	if err := yaml.Unmarshal(text, &roles); err != nil {
		t.Fatal(err)
	}
	var want []string
	for _, r := range roles {
		if r.Role != "split" {
			continue
		}
		for _, name := range r.Names {
			if fields, ok := name.(map[string]any); ok {
				name = fields["name"]
			}
			want = append(want, colkind.Plain(fmt.Sprint(name)))
		}
	}
	if got := colkind.Names("split-ratio"); !slices.Equal(got, want) {
		t.Errorf("split-ratio in words.ini is %q, but the library takes %q", got, want)
	}
}
