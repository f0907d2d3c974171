package e2e_test

import (
	"fmt"
	"net/http"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"github.com/kamaitachi/kamaitachi/internal/test/clustertest"
)

// legacySite is a directory with an etcd, in which programs run on files that have only the keys of
// the legacy server.
type legacySite struct {
	t       *testing.T
	dir     string
	cluster *clustertest.Cluster // It provides etcd and the waits; its nodes never start.
}

func newLegacySite(t *testing.T) *legacySite {
	t.Helper()
	s := &legacySite{t: t, dir: t.TempDir(), cluster: clustertest.New(t, clustertest.Options{Nodes: 1})}
	s.cluster.StartEtcd()
	return s
}

// legacyConfiguration takes the port, the mode, the cache size and the address of etcd. Like some
// real files, it begins with a byte order mark and has a comment that is not valid UTF-8.
const legacyConfiguration = "\ufeff[server]\n# \xe7\xab?\n" + `port = %[1]d
mode = %[2]s
service_name = kamaitachi-%[2]s
service_addr = localhost:%[1]d
[cache]
max_bytes = %[3]d
snapshot_path =
snapshot_interval = 0
[etcd]
endpoints = %[4]s
prefix = /kamaitachi
ttl = 10
[database]
host =
port = 0
`

// legacyProgram is a node or a gateway of a site, running or not.
type legacyProgram struct {
	site    *legacySite
	mode    string
	port    int
	config  string
	dataDir string
	logFile string
	cmd     *exec.Cmd
	ended   chan struct{}
}

// program writes the configuration file of a master, a slave or a gateway.
func (ls *legacySite) program(name, mode string) *legacyProgram {
	ls.t.Helper()
	p := &legacyProgram{site: ls, mode: mode, port: portWithNeighbour(ls.t, -1000, -2000, 100),
		dataDir: filepath.Join(ls.dir, "data", name), logFile: filepath.Join(ls.dir, name+".log")}
	cacheBytes := 256 << 20
	if mode == "gateway" {
		cacheBytes = 0
	}
	p.config = fileIn(ls.t, ls.dir, name+".ini", fmt.Sprintf(legacyConfiguration, p.port, mode, cacheBytes, ls.cluster.Etcd()))
	return p
}

// start starts the program with an empty log, and does not wait for it.
func (lp *legacyProgram) start(more ...string) {
	t := lp.site.t
	t.Helper()
	args := []string{"node", "-config", lp.config, "-db", lp.dataDir}
	if lp.mode == "gateway" {
		args = []string{"gateway", "-config", lp.config}
	}
	log, err := os.Create(lp.logFile)
	if err != nil {
		t.Fatal(err)
	}
	defer log.Close()
	cmd, ended := exec.Command(kamaitachi(t), append(args, more...)...), make(chan struct{})
	cmd.Dir, cmd.Stderr = lp.site.dir, log
	if err := cmd.Start(); err != nil {
		t.Fatal(err)
	}
	lp.cmd, lp.ended = cmd, ended
	go func() {
		cmd.Wait()
		close(ended)
	}()
	t.Cleanup(lp.kill)
}

func (lp *legacyProgram) kill() {
	lp.cmd.Process.Kill()
	<-lp.ended
}

func (lp *legacyProgram) hasEnded() bool {
	select {
	case <-lp.ended:
		return true
	default:
		return false
	}
}

// ask sends a request to the HTTP port. The status is 0 if there is no response.
func (lp *legacyProgram) ask(method, path, body string) (status int, response string) {
	return clustertest.Ask(fmt.Sprint("127.0.0.1:", lp.port), method, path, body)
}

func (lp *legacyProgram) isReady() bool {
	status, _ := lp.ask(http.MethodGet, "/readyz", "")
	return status == http.StatusOK
}

func (lp *legacyProgram) log() string {
	text, err := os.ReadFile(lp.logFile)
	if err != nil {
		lp.site.t.Fatal(err)
	}
	return string(text)
}

func (lp *legacyProgram) awaitReady() {
	lp.site.t.Helper()
	lp.site.cluster.Within("the "+lp.mode+" is ready", func() bool { return lp.hasEnded() || lp.isReady() })
	if lp.hasEnded() {
		lp.site.t.Fatalf("the %s has ended:\n%s", lp.mode, lp.log())
	}
}

// awaitFailure waits until the program has ended, and checks that it failed with this text.
func (lp *legacyProgram) awaitFailure(want string) {
	lp.site.t.Helper()
	lp.site.cluster.Within("the "+lp.mode+" ends", lp.hasEnded)
	if status := lp.cmd.ProcessState.ExitCode(); status != 1 || !strings.Contains(lp.log(), want) {
		lp.site.t.Fatalf("the %s ended with status %d, want 1 and %q:\n%s", lp.mode, status, want, lp.log())
	}
}
