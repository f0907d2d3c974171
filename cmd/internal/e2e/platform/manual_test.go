package platform

import (
	"io"
	"os"
	"os/exec"
	"path/filepath"
	"strconv"
	"strings"
	"testing"

	"github.com/kamaitachi/kamaitachi/conf"
	"github.com/kamaitachi/kamaitachi/internal/sys/shutdown"
	"github.com/kamaitachi/kamaitachi/internal/test/testport"
)

var nodeNames = []string{"master", "slave1", "slave2"}

// configure writes the shipped configurations with free ports, and with the line endings of
// Notepad. The result replaces the manual's ports in a text.
func configure(t *testing.T) (local func(string) string) {
	// A load tool opens all connections before its first request, which is slow under Wine.
	t.Setenv("KAMAITACHI_LIMITS_HTTP_READ_TIMEOUT", "1m")
	var pairs []string
	taken := map[string]bool{}
	for port := range strings.FieldsSeq("2379 6080 6081 6082 7080 7081 7082 8080 8081 8082 9000 9100") {
		free := testport.Port(t)
		for taken[free] {
			free = testport.Port(t)
		}
		taken[free] = true
		pairs = append(pairs, port, free)
	}
	local = strings.NewReplacer(pairs...).Replace
	for _, name := range append([]string{"gateway"}, nodeNames...) {
		text, err := conf.Shipped(name + ".ini")
		must(t, err)
		write(t, "conf/"+name+".ini", strings.ReplaceAll(local(string(text)), "\n", "\r\n"))
	}
	t.Cleanup(func() { kamaitachi(t, "cluster", "down") })
	return local
}

// killMember kills a process that `cluster up` has started.
func killMember(t *testing.T, name string) {
	t.Helper()
	pid, err := strconv.Atoi(strings.TrimSpace(read(t, "data/"+name+".pid")))
	must(t, err)
	must(t, shutdown.Kill(pid))
}

func checkLoadTools(t *testing.T, local func(string) string) {
	load := func(name, args string) {
		out := run(t, program(name), strings.Fields("-requests 300 -concurrent 30 "+local(args))...)
		contains(t, out, "Success rate: 100.00%")
	}
	load("benchmark", "-nodesAddr http://localhost:8080,http://localhost:8081,http://localhost:8082")
	load("benchmark_scenarios", "-scenario 1 -target http://localhost:9000/data")
	load("benchmark_scenarios", "-scenario 2 -target http://localhost:8081 -concurrent 150")
	load("benchmark_scenarios", "-scenario 3 -target kama://localhost:9100")
	load("benchmark_scenarios", "-scenario 4 -target kama://localhost:7080")
}

// checkQuery sends the manual's query, also in the forms that move a connection off its event loop.
func checkQuery(t *testing.T, address string) {
	const query = `{"subject_keys":["33:00000009"],"indicator_codes":["1001"],"report_types":["0408"],"periods":["20231231"]}`
	long := strings.Repeat(" ", 500_000) + query
	chunked := io.MultiReader(strings.NewReader(long))
	for _, body := range []io.Reader{strings.NewReader(query), strings.NewReader(long), chunked} {
		contains(t, request(t, "POST", "http://"+address+"/api/v1/snapshot/recent", body), `"end_date":"2023-12-31"`)
	}
}

func TestManual(t *testing.T) {
	enter(t)
	local := configure(t)
	contains(t, kamaitachi(t, "cluster", "up", "-market", "-gateway"), "gateway is ready")
	checkLoadTools(t, local)

	killMember(t, "slave1")
	checkQuery(t, local("localhost:9000"))
	must(t, os.Remove("data/slave2.pid"))
	contains(t, kamaitachi(t, "cluster", "up", "-gateway"), "slave1 did not shut down cleanly", "slave2 is already running")
	contains(t, kamaitachi(t, "cluster", "restart"), "master has stopped", "master is ready")
	contains(t, kamaitachi(t, "cluster", "down"), "gateway has stopped", "etcd has stopped")
	for _, name := range nodeNames {
		log := read(t, "logs/"+name+".log")
		if strings.Count(log, "the node has stopped") != 2 || strings.Contains(log, "caches were not saved") {
			t.Errorf("%s has not shut down gracefully both times:\n%s", name, log)
		}
		if strings.Contains(log, "chmod") {
			t.Errorf("%s warns about the permissions of its own files:\n%s", name, log)
		}
	}

	start(t, "kamaitachi", "etcd", "-listen", local("127.0.0.1:2379"), "-log-file", "logs/etcd.log")
	t.Setenv("KAMAITACHI_LOG_LEVEL", "error")
	for _, s := range []*server{
		start(t, "master", "-db", "data/master.db"),
		start(t, "slave", "-config", "conf/slave1.ini", "-db", "data/slave1.db"),
		start(t, "slave", "-config", "conf/slave2.ini", "-db", "data/slave2.db"),
		start(t, "gateway"),
	} {
		s.awaitReady(t)
		checkQuery(t, s.Addrs["http"])
	}
}

func TestPowerShellScripts(t *testing.T) {
	source, err := filepath.Abs("../../../..")
	must(t, err)
	enter(t)
	shell, err := exec.LookPath("pwsh")
	if err != nil {
		t.Skip("needs PowerShell, which Wine lacks")
	}
	t.Setenv("POWERSHELL_TELEMETRY_OPTOUT", "1")
	local := configure(t)
	must(t, os.CopyFS("scripts", os.DirFS(filepath.Join(source, "scripts"))))
	write(t, "start_cluster.ps1", read(t, filepath.Join(source, "start_cluster.ps1")))
	for _, path := range []string{program("kamaitachi"), program("benchmark")} {
		copied := filepath.Join("bin", filepath.Base(path))
		write(t, copied, read(t, path))
		must(t, os.Chmod(copied, 0o700))
	}
	if out, err := try(shell, "-NoProfile", "-File", "start_cluster.ps1", "-nodes", "99"); err == nil {
		t.Errorf("a failure has the exit status 0:\n%s", out)
	}
	contains(t, run(t, shell, "-NoProfile", "-File", "start_cluster.ps1"), "gateway is ready")
	checkQuery(t, local("localhost:9000"))
	contains(t, run(t, shell, "-NoProfile", "-File", "scripts/stop_cluster.ps1"), "etcd has stopped")
}
