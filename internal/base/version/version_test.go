package version_test

import (
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	"github.com/kamaitachi/kamaitachi/internal/base/version"
	"github.com/kamaitachi/kamaitachi/internal/test/raceflag"
)

func TestNumberIsThatOfTheNewestChangelogEntry(t *testing.T) {
	if !regexp.MustCompile(`^\d+\.\d+\.\d+$`).MatchString(version.Number()) {
		t.Fatalf("the version is %q", version.Number())
	}
	text, err := os.ReadFile("../../../CHANGELOG.md")
	if err != nil {
		t.Fatal(err)
	}
	newest := regexp.MustCompile(`(?m)^## \[(\d[^\]]*)\]`).FindStringSubmatch(string(text))
	if newest == nil || newest[1] != version.Number() {
		t.Errorf("CHANGELOG.md begins with %q, the version is %s", newest, version.Number())
	}
}

// TestBuildStampsTheCommit builds a program as the Makefile does and asks it.
func TestBuildStampsTheCommit(t *testing.T) {
	text, err := os.ReadFile("../../../Makefile")
	if err != nil {
		t.Fatal(err)
	}
	const flag = "-X github.com/kamaitachi/kamaitachi/internal/base/version.commit="
	if !strings.Contains(string(text), flag+"$(COMMIT)") {
		t.Errorf("the Makefile does not say %s$(COMMIT)", flag)
	}
	program := filepath.Join(t.TempDir(), "slave")
	build := raceflag.Build("-ldflags", "-w "+flag+"abc1234", "-o", program, "../../../cmd/slave")
	if out, err := build.CombinedOutput(); err != nil {
		t.Fatalf("%v\n%s", err, out)
	}
	out, err := exec.Command(program, "-version").Output()
	if want := version.Number() + " (abc1234)"; err != nil || !strings.Contains(string(out), want) {
		t.Errorf("it says %q, %v, want %s", out, err, want)
	}
}
