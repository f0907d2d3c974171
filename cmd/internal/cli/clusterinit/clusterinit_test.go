//go:build linux

package clusterinit

import (
	"io"
	"net/netip"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"github.com/kamaitachi/kamaitachi/conf"
	"github.com/kamaitachi/kamaitachi/internal/base/shellword"
	"github.com/kamaitachi/kamaitachi/internal/test/need"
)

const password = "a \"b\" 'c' $(false) `false` \\ #;\n%n"

func check(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

func options(t *testing.T, mapping string) Options {
	dir := t.TempDir()
	feeds := "[source s]\nurl = postgres://app@db/market\n[feed px]\nfrom = px\nmap = " + mapping + "\n"
	check(t, files{"my.ini": feeds, "px.ini": "", "users": ""}.write(dir))
	return Options{Dir: filepath.Join(dir, "cluster"), Hosts: []string{"a.example", "192.0.2.1", "2001:db8::1"}, Port: 8080, NativePort: 7080,
		ReplicationPort: 6080, Days: 1, Feeds: filepath.Join(dir, "my.ini"), Backup: "s3://bucket/x",
		Proxy: netip.MustParseAddrPort("127.0.0.1:8443"), App: netip.MustParseAddrPort("127.0.0.1:3000"),
		Env: []string{"PGPASSWORD=" + password, "KAMAITACHI_CHECKPOINT_SECRET_KEY=hidden", "OTHER=hidden"}}
}

func sh(t *testing.T, dir, line string) string {
	t.Helper()
	cmd := exec.Command("sh", "-c", line)
	cmd.Dir, cmd.Env = dir, append(os.Environ(), "LC_ALL=C")
	out, err := cmd.CombinedOutput()
	if err != nil {
		t.Fatalf("%s: %v: %s", line, err, out)
	}
	return strings.TrimSpace(string(out))
}

func TestEachHostGetsOnlyItsSecrets(t *testing.T) {
	o := options(t, "px.ini")
	var printed strings.Builder
	check(t, o.Validate())
	check(t, Write(o, &printed))
	if text := printed.String(); strings.Contains(text, "hidden") || !strings.Contains(text, "'[2001:db8::1]:'kamaitachi-setup") {
		t.Errorf("printed:\n%s", text)
	}
	for line, want := range map[string]string{
		`. 192.0.2.1/feeder.env; printf %s "$PGPASSWORD"`: password,
		"grep -rl hidden *": "2001:db8::1/backup.env",
		`. ./admin.env; grep -rlF -e "$KAMAITACHI_TOKEN" *`:    "admin.env",
		"find * -name ca.key -o -perm /077 -not -name '*.pem'": "ca.key",
		"grep -rlFf jwt.secret * | xargs":                      "192.0.2.1/jwt.secret 2001:db8::1/jwt.secret a.example/jwt.secret jwt.secret",
		"echo */px.ini":                                        "192.0.2.1/px.ini a.example/px.ini",
	} {
		if got := sh(t, o.Dir, line); got != want {
			t.Errorf("%s: %q, want %q", line, got, want)
		}
	}
	for _, host := range o.Hosts {
		c, err := conf.Load(filepath.Join(o.Dir, host, "node.ini"), conf.LoadOptions{})
		if check(t, err); len(c.Warnings) > 0 || c.Server.Host() != host || c.Server.Expect != 3 {
			t.Errorf("%s: %+v, %v", host, c.Server, c.Warnings)
		}
	}
	secret := sh(t, o.Dir, "cat cluster.secret")
	if err := Write(o, io.Discard); err == nil || sh(t, o.Dir, "cat */cluster.secret | uniq") != secret {
		t.Errorf("a second run: %v", err)
	}
}

func TestBadInputLeavesNothing(t *testing.T) {
	for hosts, want := range map[string]string{
		"a,b": "3 to 9", "a,b,A": "twice", "a,b,../c": "not a host", "a,b,c:80": "not a host", "a,b,-oProxy": "not a host", "a,b,": "not a host",
		"a,b,0.0.0.0": "not a host", "a,b,127.0.0.1": "loopback", "localhost,b,c": "127.0.0.2",
	} {
		o := Options{Hosts: strings.Split(hosts, ",")}
		if err := o.Validate(); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%s: %v, want %q", hosts, err, want)
		}
	}
	for _, mapping := range []string{"missing.ini", "../px.ini", "users"} {
		o := options(t, mapping)
		err := Write(o, io.Discard)
		if _, left := os.Stat(o.Dir); err == nil || !strings.Contains(err.Error(), mapping) || left == nil {
			t.Errorf("map = %s: %v; the directory: %v", mapping, err, left)
		}
	}
}

func TestInstallEnablesTheServicesOfAHost(t *testing.T) {
	need.Program(t, "systemd-sysusers")
	if os.Geteuid() != 0 {
		t.Skip("only root can give files to another group")
	}
	o, other := options(t, "px.ini"), options(t, "px.ini")
	check(t, Write(o, io.Discard))
	check(t, Write(other, io.Discard))
	for host, unit := range map[string]string{o.Hosts[1]: "kamaitachi-feeder.service", o.Hosts[2]: "kamaitachi-backup.timer"} {
		root := t.TempDir()
		install := func(dir string) string {
			return "DESTDIR=$PWD sh " + shellword.Quote(filepath.Join(dir, host, "install.sh"))
		}
		sh(t, root, "install -D /bin/true usr/bin/kamaitachi && "+install(o.Dir)+" && echo edit >>etc/kamaitachi/users && "+install(o.Dir))
		sh(t, root, "! "+install(other.Dir))
		for line, want := range map[string]string{
			"basename -a etc/systemd/system/*.wants/* | sort | xargs":           unit + " kamaitachi.service",
			"cd etc/kamaitachi; stat -c %a node.key *.secret *.env | xargs":     "640 640 640 600",
			"grep :$(stat -c %g etc/kamaitachi/users): etc/group | cut -d: -f1": "kamaitachi",
			"cd etc/kamaitachi; find * -perm /007 | xargs":                      "ca.pem node.ini",
			"tail -qn1 etc/kamaitachi/*~":                                       "edit",
		} {
			if got := sh(t, root, line); got != want {
				t.Errorf("%s: %s: %q, want %q", host, line, got, want)
			}
		}
		sh(t, root, "ls $(grep -ho 'etc/kamaitachi/.*' etc/kamaitachi/node.ini etc/kamaitachi/*.env)")
	}
}
