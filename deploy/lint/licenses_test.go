package lint

import (
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"sync"
	"testing"
)

// thirdParty is the file that the release generates before it builds, relative to top.
const thirdParty = "bin/THIRD_PARTY_LICENSES"

func readText(t *testing.T, path ...string) string {
	t.Helper()
	text, err := os.ReadFile(filepath.Join(path...))
	if err != nil {
		t.Fatal(err)
	}
	return string(text)
}

var generating sync.Once

// licenses runs the hooks of .goreleaser.yaml, and returns the text of thirdParty.
func licenses(t *testing.T) string {
	t.Helper()
	generating.Do(func() {
		if err := os.RemoveAll(filepath.Join(top, thirdParty)); err != nil {
			t.Fatal(err)
		}
		for _, hook := range readRelease(t).Before.Hooks {
			run(t, "sh", "-c", "cd "+top+" && "+hook)
		}
	})
	return readText(t, top, thirdParty)
}

// linkedModules returns the directories of the modules of all released programs, by PATH@VERSION.
func linkedModules(t *testing.T) map[string]string {
	t.Helper()
	modules := map[string]string{}
	for _, b := range readRelease(t).Builds {
		for _, system := range b.Goos {
			for _, arch := range b.Goarch {
				c := exec.Command("go", "list", "-deps", "-tags", strings.Join(b.Tags, ","),
					"-f", "{{with .Module}}{{if not .Main}}{{.Path}}@{{.Version}} {{.Dir}}{{end}}{{end}}", b.Main)
				c.Dir, c.Stderr, c.Env = top, t.Output(), slices.Concat(os.Environ(), b.Env, []string{"GOOS=" + system, "GOARCH=" + arch})
				out, err := c.Output()
				if err != nil || len(out) == 0 {
					t.Fatalf("no modules for %s/%s: %v", system, arch, err)
				}
				for line := range strings.Lines(string(out)) {
					module, dir, _ := strings.Cut(strings.TrimSpace(line), " ")
					modules[module] = dir
				}
			}
		}
	}
	return modules
}

func TestLicensesCoverTheModulesOfEveryPlatform(t *testing.T) {
	text := licenses(t)
	files := []string{strings.TrimSpace(run(t, "go", "env", "GOROOT")) + "/LICENSE", top + "/console/lib/licences.txt",
		top + "/ingest/sample/bundled/LICENSE.txt"}
	legal := regexp.MustCompile(`(?i)^(licen[cs]e|copying|notice|patents)`)
	for module, dir := range linkedModules(t) {
		path, _, _ := strings.Cut(module, "@")
		if !strings.Contains(text, "\n  "+module+"\n") || !strings.Contains(text, "\n======== "+path+"/") {
			t.Errorf("%s is not listed, or has no licence", module)
		}
		entries, err := os.ReadDir(dir)
		if err != nil {
			t.Fatal(err)
		}
		for _, entry := range entries {
			if !entry.IsDir() && legal.MatchString(entry.Name()) {
				files = append(files, filepath.Join(dir, entry.Name()))
			}
		}
	}
	for _, file := range files {
		if !strings.Contains(text, readText(t, file)) {
			t.Errorf("the text of %s is missing", file)
		}
	}
}

// checkPackagedLicenses compares the files of the Debian package, and finds their names in the
// header of the RPM. The working directory is top.
func checkPackagedLicenses(t *testing.T, packages map[string]string) {
	t.Helper()
	root, rpm := t.TempDir(), readText(t, packages["rpm"])
	run(t, "dpkg-deb", "--extract", packages["deb"], root)
	for name, source := range map[string]string{"copyright": "LICENSE", "NOTICE": "NOTICE", filepath.Base(thirdParty): thirdParty} {
		if readText(t, root, "usr/share/doc/kamaitachi", name) != readText(t, source) {
			t.Errorf("%s of the Debian package differs from %s", name, source)
		}
		if !strings.Contains(rpm, "\x00"+name+"\x00") {
			t.Errorf("the RPM lacks %s", name)
		}
	}
}

// TestArchivesImageAndWheelsNameTheLicenses reads the recipes of what this package cannot build.
// scripts/wheels-test.sh checks an installed wheel.
func TestArchivesImageAndWheelsNameTheLicenses(t *testing.T) {
	for _, archive := range readRelease(t).Archives {
		if !strings.Contains(fmt.Sprint(archive.Files), thirdParty) {
			t.Errorf("an archive has only %v", archive.Files)
		}
	}
	const docs = "/out/root/usr/share/doc/kamaitachi"
	for file, lines := range map[string][]string{
		"deploy/docker/Dockerfile": {"scripts/licenses.sh " + docs + "/THIRD_PARTY_LICENSES", "LICENSE NOTICE " + docs,
			"COPY --from=build /out/root/ /\n"},
		"clients/python-server/pyproject.toml": {`license-files = ["LICENSE", "NOTICE", "THIRD_PARTY_LICENSES"]`},
	} {
		for _, line := range lines {
			if !strings.Contains(readText(t, top, file), line) {
				t.Errorf("%s lacks %s", file, line)
			}
		}
	}
}
