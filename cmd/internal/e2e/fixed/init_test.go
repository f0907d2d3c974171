//go:build linux

package fixed

import (
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strings"
	"testing"
	"time"

	"github.com/kamaitachi/kamaitachi/internal/test/clustertest"
	"github.com/kamaitachi/kamaitachi/internal/test/testport"
)

// The test runs the commands that cluster init prints.
func TestClusterInitStartsOnThreeLoopbackAddresses(t *testing.T) {
	t.Parallel()
	dir := t.TempDir()
	if err := os.Symlink(clustertest.Program(t), filepath.Join(dir, "kamaitachi")); err != nil {
		t.Fatal(err)
	}
	sh := func(line string) *exec.Cmd {
		cmd := exec.Command("sh", "-c", line)
		cmd.Dir, cmd.Env = dir, append(os.Environ(), "PATH="+dir+":"+os.Getenv("PATH"))
		return cmd
	}
	await := func(line, want string, times int) {
		t.Helper()
		for deadline := time.Now().Add(clustertest.Timeout); ; time.Sleep(100 * time.Millisecond) {
			out, _ := sh(line).CombinedOutput()
			if len(regexp.MustCompile(want).FindAll(out, -1)) == times {
				return
			} else if time.Now().After(deadline) {
				t.Fatalf("%s does not print %s %d times:\n%s\n%s", line, want, times, out, must(t, sh("tail *.log")))
			}
		}
	}
	printed := must(t, sh(fmt.Sprintf("kamaitachi cluster init -dir 'my $cluster' -hosts 127.0.80.1,127.0.80.2,127.0.80.3 -port %s -native-port %s "+
		"-replication-port %s", testport.Port(t), testport.Port(t), testport.Port(t))))
	steps := regexp.MustCompile(`(?m)^     .*`).FindAllString(printed, -1)
	if len(steps) != 5 {
		t.Fatalf("want three nodes, status and a backup:\n%s", printed)
	}
	var nodes []*exec.Cmd
	for i, line := range steps[:3] {
		node := sh(fmt.Sprintf("exec %s -until-input-ends >%d.log 2>&1", line, i))
		if _, err := node.StdinPipe(); err != nil {
			t.Fatal(err)
		}
		if err := node.Start(); err != nil {
			t.Fatal(err)
		}
		t.Cleanup(func() { _, _ = node.Process.Kill(), node.Wait() })
		nodes = append(nodes, node)
	}
	const admin, app = ". my*/admin.env; ", ". my*/app.env; "
	await(steps[3], `voter +ready`, 3)
	await(admin+"kamaitachi status -config my*/127.0.80.2/node.ini", `(?m)^127.0.80.\d .*voter +ready`, 3)

	if err := nodes[0].Process.Kill(); err != nil {
		t.Fatal(err)
	}
	await(steps[3], `master +voter +ready +\d+ +\d+ +127.0.80.[23]`, 1)
	write := "kamaitachi import -create -table px " + oneReport(t)
	must(t, sh(admin+write))
	await(app+"kamaitachi export -table px -", "4711", 1)
	must(t, sh(steps[4]+" && kamaitachi verify my*/127.0.80.3/backups/*.kama"))
	for line, want := range map[string]string{
		app + write: "role", app + "KAMAITACHI_TOKEN= kamaitachi export -": "credentials",
		app + "KAMAITACHI_TLS_CA_FILE= kamaitachi status": "certificate",
	} {
		// Only a running node can give the reason.
		line = strings.Replace(line, app, app+"KAMAITACHI_ADDR=${KAMAITACHI_ADDR##*,}; ", 1)
		if out, err := sh(line).CombinedOutput(); err == nil || !strings.Contains(string(out), want) {
			t.Errorf("%s: %v: %s", line, err, out)
		}
	}
}
