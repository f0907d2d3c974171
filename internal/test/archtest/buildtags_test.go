package archtest

import (
	"os"
	"os/exec"
	"regexp"
	"slices"
	"strings"
	"testing"

	"go.yaml.in/yaml/v3"

	"github.com/kamaitachi/kamaitachi/internal/test/need"
)

// The tags decide which libraries a program links, and so which licences it must ship.
func TestAllReleaseBuildsHaveTheSameTags(t *testing.T) {
	lists, want := regexp.MustCompile(`(?:-tags[ =]|tags: \[)(\w+(?:, ?\w+)+)`), ""
	for _, name := range []string{".goreleaser.yaml", "scripts/licenses.sh", "deploy/docker/Dockerfile"} {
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
				t.Errorf("%s builds with %s, and the first build of .goreleaser.yaml with %s", name, tags, want)
			}
		}
	}
}

func TestMakeBuildsTheProgramOfARelease(t *testing.T) {
	need.Program(t, "make")
	text, err := os.ReadFile("../../../.goreleaser.yaml")
	if err != nil {
		t.Fatal(err)
	}
	var release struct {
		Builds []struct{ Env, Flags, Tags, Ldflags []string }
	}
	if err := yaml.Unmarshal(text, &release); err != nil {
		t.Fatal(err)
	}
	// In place of go build, make prints its environment and its arguments.
	cmd := exec.Command("make", "-s", "-C", "../../..", "-f", "Makefile", "-f", "-", "show", "COMMIT=abc")
	cmd.Stdin = strings.NewReader("show:\n\techo CGO_ENABLED=$$CGO_ENABLED $$GOFLAGS $(BUILD)\n")
	cmd.Env = []string{"PATH=" + os.Getenv("PATH")}
	out, err := cmd.CombinedOutput()
	if err != nil {
		t.Fatalf("%v: %s", err, out)
	}
	build := release.Builds[0]
	tags := "-tags=" + strings.Join(build.Tags, ",")
	linker := "-ldflags " + strings.ReplaceAll(build.Ldflags[0], "{{ .Env.COMMIT }}", "abc")
	for _, want := range slices.Concat(build.Env, build.Flags, []string{tags, linker}) {
		if !strings.Contains(string(out), want+" ") {
			t.Errorf("make builds without %q: %s", want, out)
		}
	}
}
