package lint

import (
	"bufio"
	"bytes"
	"os"
	"os/exec"
	"path/filepath"
	"runtime"
	"strings"
	"testing"

	"github.com/goreleaser/nfpm/v2"
	_ "github.com/goreleaser/nfpm/v2/deb" // the formats
	_ "github.com/goreleaser/nfpm/v2/rpm"
	"sigs.k8s.io/yaml"
)

// run runs a program, which must end with success, and returns what it prints.
func run(t *testing.T, name string, args ...string) string {
	t.Helper()
	out, err := exec.Command(name, args...).CombinedOutput()
	if err != nil {
		t.Fatalf("%s %s: %v\n%s", name, strings.Join(args, " "), err, out)
	}
	return string(out)
}

// packages makes a package of each format as goreleaser does, and returns their paths.
func packages(t *testing.T) map[string]string {
	t.Helper()
	licenses(t)
	from := readRelease(t).NFPMs[0]
	paths := map[string]string{}
	formats := from["formats"].([]any)
	from["name"], from["version"], from["arch"] = from["package_name"], "0.2.0", runtime.GOARCH
	from["contents"] = append(from["contents"].([]any), map[string]any{"src": program(t), "dst": from["bindir"].(string) + "/kamaitachi",
		"file_info": map[string]any{"mode": 0o755}})
	from["depends"] = from["dependencies"]
	for _, own := range []string{"dependencies", "id", "ids", "package_name", "formats", "bindir", "mtime"} { // of goreleaser
		delete(from, own)
	}
	text, err := yaml.Marshal(from)
	if err != nil {
		t.Fatal(err)
	}
	t.Chdir(top)
	c, err := nfpm.Parse(bytes.NewReader(text))
	if err != nil {
		t.Fatal(err)
	}
	for _, f := range formats {
		format := f.(string)
		info, err := c.Get(format)
		if err != nil {
			t.Fatal(err)
		}
		info = nfpm.WithDefaults(info)
		packager, err := nfpm.Get(format)
		if err != nil {
			t.Fatal(err)
		}
		paths[format] = filepath.Join(t.TempDir(), "kamaitachi."+format)
		to, err := os.Create(paths[format])
		if err == nil {
			err = packager.Package(info, to)
		}
		if err != nil {
			t.Fatal(err)
		}
		to.Close()
	}
	return paths
}

// TestPackageInstallsAndStarts installs the Debian package in a directory of its own, with its
// scripts, and starts the node from there.
func TestPackageInstallsAndStarts(t *testing.T) {
	all := packages(t)
	checkPackagedLicenses(t, all)
	checkPackagedManual(t, all)
	deb := all["deb"]
	for line := range strings.Lines(run(t, "dpkg-deb", "--contents", deb)) {
		words := strings.Fields(line)
		mode, owner, path := words[0], words[1], strings.TrimSuffix(words[5], "/")
		want := "-rw-r--r--"
		if strings.HasPrefix(mode, "d") {
			want = "drwxr-xr-x"
		} else if path == "./usr/bin/kamaitachi" {
			want = "-rwxr-xr-x"
		}
		if mode != want || owner != "root/root" {
			t.Errorf("%s: %s of %s, want %s of root", path, mode, owner, want)
		}
	}
	root := t.TempDir()
	for _, dir := range []string{"var/lib/dpkg/updates", "var/lib/dpkg/info", "etc"} {
		if err := os.MkdirAll(filepath.Join(root, dir), 0o755); err != nil {
			t.Fatal(err)
		}
	}
	if err := os.WriteFile(filepath.Join(root, "var/lib/dpkg/status"), nil, 0o600); err != nil {
		t.Fatal(err)
	}
	dpkg := []string{"--root=" + root, "--force-not-root", "--force-depends", "--force-script-chrootless", "--log=/dev/null"}
	run(t, "dpkg", append(dpkg, "--install", deb)...)
	if users, err := os.ReadFile(root + "/etc/passwd"); err != nil || !strings.Contains(string(users), "kamaitachi:") {
		t.Errorf("the user of the services is not there: %v %s", err, users)
	}
	checkUnits(t, root)
	for _, mode := range []string{"node", "gateway"} {
		check(t, mode, nil, []string{mode, "-config", root + "/etc/kamaitachi/" + mode + ".ini"})
	}
	installed := root + "/usr/bin/kamaitachi"
	_, stop := start(t, installed, "-config", root+"/etc/kamaitachi/node.ini", "-db", t.TempDir()+"/data")
	stop()
	addr, stop := start(t, installed, "-sample")
	ranking := run(t, installed, "screen", "-addr", addr, "-columns", "revenue = ttm(operating_revenue)", "-sort", "revenue desc", "-limit", "1")
	if !strings.Contains(ranking, "us:WMT") {
		t.Errorf("the sample's largest company by revenue is not Walmart:\n%s", ranking)
	}
	stop()
	checkLiveDemo(t, installed)
	run(t, "dpkg", append(dpkg, "--remove", "kamaitachi")...)
	if _, err := os.Stat(root + "/etc/kamaitachi/node.ini"); err != nil {
		t.Errorf("removing the package takes the configuration along: %v", err)
	}
}

// checkUnits has systemd read the units. It ends with success over a key that it does not know, so
// anything that it says of ours is a fault.
func checkUnits(t *testing.T, root string) {
	t.Helper()
	dir := t.TempDir() // where the timer finds its service
	for _, unit := range []string{"kamaitachi.service", "kamaitachi-gateway.service", "kamaitachi-feed@.service", "kamaitachi-feeder.service",
		"kamaitachi-backup.service", "kamaitachi-backup.timer"} {
		text, err := os.ReadFile(root + "/usr/lib/systemd/system/" + unit)
		if err != nil {
			t.Fatal(err)
		}
		copied := filepath.Join(dir, unit) // whose program exists
		text = bytes.ReplaceAll(text, []byte("/usr/bin/kamaitachi"), []byte(root+"/usr/bin/kamaitachi"))
		if err := os.WriteFile(copied, text, 0o600); err != nil {
			t.Fatal(err)
		}
		out, err := exec.Command("systemd-analyze", "verify", "--man=no", copied).CombinedOutput()
		for line := range strings.Lines(string(out)) {
			if strings.Contains(line, "kamaitachi") {
				t.Errorf("%s: %s", unit, line)
			}
		}
		if err != nil {
			t.Errorf("%s: %v: %s", unit, err, out)
		}
	}
}

// start starts a node on free ports, in an empty directory, and returns its native address.
func start(t *testing.T, program string, args ...string) (addr string, stop func()) {
	t.Helper()
	c := exec.Command(program, append([]string{"node", "-set", "server.port=0", "-set", "server.native_port=0", "-until-input-ends"}, args...)...)
	c.Dir = t.TempDir()
	var log bytes.Buffer
	c.Stderr = &log
	in, err := c.StdinPipe()
	if err != nil {
		t.Fatal(err)
	}
	out, err := c.StdoutPipe()
	if err == nil {
		err = c.Start()
	}
	if err != nil {
		t.Fatal(err)
	}
	line, err := bufio.NewReader(out).ReadString('\n')
	if err != nil || !strings.Contains(line, "http=") {
		t.Errorf("it says %q, %v\n%s", line, err, &log)
	}
	_, addr, _ = strings.Cut(line, "native=")
	addr, _, _ = strings.Cut(addr, " ")
	return addr, func() {
		in.Close()
		if err := c.Wait(); err != nil {
			t.Errorf("it ends with %v\n%s", err, &log)
		}
	}
}
