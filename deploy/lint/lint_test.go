package lint

import (
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strings"
	"sync"
	"testing"

	"sigs.k8s.io/yaml"
)

// top is the top of the repository.
const top = "../.."

// release is what tests need of .goreleaser.yaml. goreleaser itself checks the rest.
type release struct {
	Before   struct{ Hooks []string }
	Archives []struct{ Files []any }
	Builds   []struct {
		ID, Main         string
		Env, Flags, Tags []string
		Ldflags          []string
		Goos, Goarch     []string
	}
	NFPMs []map[string]any `json:"nfpms"`
}

func readRelease(t *testing.T) (r release) {
	t.Helper()
	read(t, top+"/.goreleaser.yaml", yaml.Unmarshal, &r)
	return r
}

// read reads a YAML file.
func read(t *testing.T, file string, decode func([]byte, any, ...yaml.JSONOpt) error, into any) {
	t.Helper()
	text, err := os.ReadFile(file)
	if err == nil {
		err = decode(text, into)
	}
	if err != nil {
		t.Fatalf("%s: %v", file, err)
	}
}

var built = sync.OnceValues(func() (program string, err error) {
	dir, err := os.MkdirTemp("", "kamaitachi-lint-")
	return filepath.Join(dir, "kamaitachi"), err
})

var building sync.Once

// program builds the program of packages and images as .goreleaser.yaml says. It returns its path.
func program(t *testing.T) string {
	t.Helper()
	path, err := built()
	if err != nil {
		t.Fatal(err)
	}
	building.Do(func() {
		for _, b := range readRelease(t).Builds {
			if b.ID != "server" {
				continue
			}
			flags := append([]string{"build", "-o", path, "-tags", strings.Join(b.Tags, ","), "-ldflags",
				strings.ReplaceAll(b.Ldflags[0], "{{ .Env.COMMIT }}", "0123abc")}, b.Flags...)
			c := exec.Command("go", append(flags, b.Main)...)
			c.Dir, c.Env = top, append(os.Environ(), b.Env...)
			if out, err := c.CombinedOutput(); err != nil {
				t.Fatalf("%s: %v\n%s", c, err, out)
			}
		}
	})
	return path
}

func TestMain(m *testing.M) {
	status := m.Run()
	if path, err := built(); err == nil {
		os.RemoveAll(filepath.Dir(path))
	}
	os.Exit(status)
}

// check has the program check the configuration of a call, with these variables alone.
func check(t *testing.T, what string, env, args []string) {
	t.Helper()
	c := exec.Command(program(t), append(args, "-check-config")...)
	c.Env = append(env, "PATH=")
	// A user other than root is first warned that the directories of the service are not writable.
	if out, err := c.CombinedOutput(); err != nil || !strings.HasSuffix(string(out), "the configuration is valid\n") {
		t.Errorf("%s: %v: %v\n%s", what, args, err, out)
	}
}

// TestImageIsBuiltAsThePackagesAre compares the Dockerfile with .goreleaser.yaml, from which other
// tests build. What it copies must be there.
func TestImageIsBuiltAsThePackagesAre(t *testing.T) {
	text, err := os.ReadFile("../docker/Dockerfile")
	if err != nil {
		t.Fatal(err)
	}
	file := strings.ReplaceAll(string(text), "\\\n", "")
	for _, b := range readRelease(t).Builds {
		if b.ID != "server" {
			continue
		}
		for _, want := range append(append([]string{"-tags " + strings.Join(b.Tags, ","), b.Main}, b.Env...), b.Flags...) {
			if !strings.Contains(file, want) {
				t.Errorf("the image is built without %s", want)
			}
		}
		if want := strings.ReplaceAll(b.Ldflags[0], "{{ .Env.COMMIT }}", "${COMMIT}"); !strings.Contains(file, want) {
			t.Errorf("the image is built without %s", want)
		}
	}
	known := regexp.MustCompile(`^(#.*|(FROM|WORKDIR|COPY|RUN|ARG|USER|VOLUME|EXPOSE|ENTRYPOINT|CMD) .+|)$`)
	for line := range strings.SplitSeq(file, "\n") {
		if !known.MatchString(line) {
			t.Errorf("not an instruction: %s", line)
		}
		words := strings.Fields(line)
		if len(words) < 3 || words[0] != "COPY" || strings.HasPrefix(words[1], "--from") {
			continue
		}
		for _, source := range words[1 : len(words)-1] {
			if _, err := os.Stat(filepath.Join(top, source)); err != nil {
				t.Error(err)
			}
		}
	}
	if !strings.Contains(file, "\nFROM scratch\n") || !regexp.MustCompile(`\nUSER [1-9]`).MatchString(file) {
		t.Error("the image has a system, or runs as root")
	}
	if out, err := exec.Command("go", "version", "-m", program(t)).CombinedOutput(); err != nil || !strings.Contains(string(out), "CGO_ENABLED=0") {
		t.Errorf("the program is not static: %v %s", err, out)
	}
}
