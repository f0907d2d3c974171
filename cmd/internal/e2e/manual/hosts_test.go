//go:build unix

package manual_test

import (
	"fmt"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"
)

// hosts imitates the three hosts of docs/start/production.md and the operator's machine, so that
// the test can run the commands that the runbooks show. Each machine is a directory below hosts/,
// which is both its root and its home. The hosts have the files that cluster init writes for real
// hosts, with loopback addresses. testdata/host.sh replaces sudo, systemctl and ssh.
type hosts struct {
	c       *checkout
	started bool
}

// operator is the directory of the machine on which cluster init has run.
const operator = "operator"

var hostNames = []string{"a", "b", "c"}

// machinesOf has the machines on which a block runs, one after the other, by the block's mark.
var machinesOf = map[string][]string{
	"on your machine": {operator}, "on each host": hostNames, "on hosts a and b": {"a", "b"},
	"on host a": {"a"}, "on host b": {"b"}, "on host c": {"c"},
}

var (
	// systemPath matches the start of an absolute path below /etc or /var.
	systemPath = regexp.MustCompile(`(^|[\s='"<>-])/(etc|var)\b`)
	// hostAddress matches the address of a host, or a port in its configuration.
	hostAddress = regexp.MustCompile(`(?:\b([abc]|localhost):|port = )([678]08)0\b`)
)

// runBlock runs a block's commands on each of the machines, and compares what they print with want.
// The first block of a page starts the cluster.
func (h *hosts) runBlock(t *testing.T, machines, commands []string, each bool, want string) {
	t.Helper()
	if !h.started {
		h.start(t)
	}
	for _, machine := range machines {
		var scripts []string
		for _, command := range commands {
			if strings.Contains(command, "/var/lib/") && !strings.Contains(command, "sudo ") {
				t.Fatalf("%s\nneeds sudo: only the service user can read the directories of the services", command)
			}
			scripts = append(scripts, onMachine(machine, command))
		}
		h.c.runAll(t, scripts, each, onLoopback(machine, want))
	}
	h.await(t)
}

// onMachine returns a script that runs a command on a machine.
func onMachine(machine, command string) string {
	command = systemPath.ReplaceAllString(onLoopback(machine, command), "$1./$2")
	return fmt.Sprintf(". cmd/internal/e2e/manual/testdata/host.sh %s || exit; %s", machine, command)
}

// onLoopback replaces the addresses of hosts in a text for a machine: b:7080 becomes
// 127.0.0.1:7081, and so does localhost:7080 on b.
func onLoopback(machine, text string) string {
	return hostAddress.ReplaceAllStringFunc(text, func(address string) string {
		parts := hostAddress.FindStringSubmatch(address)
		prefix, host := "127.0.0.1:", parts[1]
		if host == "" {
			prefix = "port = "
		}
		if !slices.Contains(hostNames, host) {
			host = machine
		}
		return fmt.Sprint(prefix, parts[2], slices.Index(hostNames, host))
	})
}

// start writes the files of all machines, starts the nodes, and loads some data.
func (h *hosts) start(t *testing.T) {
	t.Helper()
	h.started = true
	h.c.run(t, "rm -rf hosts && mkdir -p hosts/operator && kamaitachi cluster init -hosts a,b,c -dir hosts/operator/cluster")
	cluster := filepath.Join(h.c.dir, "hosts", operator, "cluster")
	h.rewrite(t, operator, filepath.Join(cluster, "admin.env"), filepath.Join(h.c.dir, "hosts", operator, ".profile"))
	for _, host := range hostNames {
		h.c.run(t, fmt.Sprintf("mkdir -p hosts/%[1]s/{etc,run,var/tmp} && cp -R hosts/operator/cluster/%[1]s hosts/%[1]s/etc/kamaitachi", host))
		files, err := filepath.Glob(filepath.Join(h.c.dir, "hosts", host, "etc", "kamaitachi", "*"))
		if err != nil {
			t.Fatal(err)
		}
		for _, file := range files {
			if slices.Contains([]string{".ini", ".env", ".service"}, filepath.Ext(file)) {
				h.rewrite(t, host, file, file)
			}
		}
	}
	h.runBlock(t, hostNames, []string{"sudo systemctl start kamaitachi"}, false, "")
	h.runBlock(t, []string{operator}, []string{"kamaitachi generate -subjects 100 | kamaitachi import -"}, false, "")
}

// rewrite copies a file of cluster init, with the addresses and paths that a machine has here.
func (h *hosts) rewrite(t *testing.T, machine, from, to string) {
	t.Helper()
	content, err := os.ReadFile(from)
	if err != nil {
		t.Fatal(err)
	}
	text := hostAddress.ReplaceAllStringFunc(string(content), func(address string) string {
		return h.c.words(onLoopback(machine, address))
	})
	if machine != operator {
		text = systemPath.ReplaceAllString(text, "${1}"+filepath.Join(h.c.dir, "hosts", machine)+"/$2")
		text = strings.NewReplacer("bind = 0.0.0.0", "bind = 127.0.0.1", "/usr/bin/kamaitachi", "kamaitachi").Replace(text)
	}
	if err := os.WriteFile(to, []byte(text), 0o600); err != nil {
		t.Fatal(err)
	}
}

var readyVoter = regexp.MustCompile(` voter +ready `)

// await waits, as an operator would, until status shows a master and all running nodes as ready
// voters. It returns at once if no majority runs.
func (h *hosts) await(t *testing.T) {
	t.Helper()
	running, err := filepath.Glob(filepath.Join(h.c.dir, "hosts", "*", "run", "node.pid"))
	if err != nil {
		t.Fatal(err)
	}
	if len(running) <= len(hostNames)/2 {
		return
	}
	for deadline := time.Now().Add(time.Minute); ; time.Sleep(100 * time.Millisecond) {
		status, err := h.c.shell(onMachine(operator, "kamaitachi status")).CombinedOutput()
		if err == nil && len(readyVoter.FindAll(status, -1)) == len(running) {
			return
		}
		if time.Now().After(deadline) {
			t.Fatalf("%d nodes run, but status ends with %v:\n%s%s", len(running), err, status, h.c.run(t, "tail -n 10 hosts/*/node.log"))
		}
	}
}

// stop stops the nodes, whose ports the next page needs.
func (h *hosts) stop(t *testing.T) {
	t.Helper()
	if !h.started {
		return
	}
	for _, host := range hostNames {
		h.c.run(t, onMachine(host, "sudo systemctl stop kamaitachi"))
	}
}
