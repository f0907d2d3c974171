package e2e_test

import (
	"fmt"
	"net"
	"net/http"
	"os"
	"path/filepath"
	"strings"
	"testing"
)

// importedMaster returns a master with a legacy configuration and imported data.
func importedMaster(site *legacySite, name string) *legacyProgram {
	site.t.Helper()
	master := site.program(name, "master")
	must(site.t, "import", "-db", master.dataDir, "-format", "sqlite", shanghaiDatabase(site.t))
	return master
}

func TestFoundingNodesThatWaitNameBootstrap(t *testing.T) {
	t.Parallel()
	site := newLegacySite(t)
	empty, slave, forbidden := site.program("empty", "master"), site.program("slave", "slave"), importedMaster(site, "forbidden")
	empty.start()
	slave.start()
	forbidden.start("-set", "server.bootstrap=false")
	const remedy = "[server] bootstrap = true"
	for _, p := range []*legacyProgram{empty, slave, forbidden} {
		site.cluster.Within(p.logFile+" names bootstrap", func() bool { return strings.Contains(p.log(), remedy) })
		if status, text := p.ask(http.MethodGet, "/readyz", ""); status != http.StatusServiceUnavailable || !strings.Contains(text, remedy) {
			t.Errorf("%s: /readyz is %d %s", p.config, status, text)
		}
		if status, out, errs := run(t, "doctor", "-config", p.config, "-db", p.dataDir); status == 0 ||
			!containsAll(out, []string{remedy, "etcd lists no node that is ready"}) {
			t.Errorf("%s: doctor ends with status %d:\n%s%s", p.config, status, out, errs)
		}
	}
	empty.kill()
	empty.start("-set", "server.bootstrap=true")
	empty.awaitReady()
	slave.awaitReady()
	forbidden.awaitFailure("has data of its own")
}

// The second master is the hard case: a copy of the directory has the same node id.
func TestFoundingByCopiesOfOneImportMakesOneCluster(t *testing.T) {
	t.Parallel()
	site := newLegacySite(t)
	winner, loser := importedMaster(site, "first"), site.program("second", "master")
	if err := os.CopyFS(loser.dataDir, os.DirFS(winner.dataDir)); err != nil {
		t.Fatal(err)
	}
	winner.start()
	loser.start()
	site.cluster.Within("one master ends", func() bool { return winner.hasEnded() || loser.hasEnded() })
	if winner.hasEnded() {
		winner, loser = loser, winner
	}
	loser.awaitFailure("It cannot bootstrap")
	winner.awaitReady()

	// Once etcd lists no node, only the founding record can stop the copy.
	if err := winner.cmd.Process.Signal(os.Interrupt); err != nil {
		t.Fatal(err)
	}
	site.cluster.Within("the founder ends", winner.hasEnded)
	loser.start()
	loser.awaitFailure("It cannot bootstrap")
}

func TestFoundingIsRepeatedAfterAFailedStart(t *testing.T) {
	t.Parallel()
	master := importedMaster(newLegacySite(t), "master")
	replication := fmt.Sprint("127.0.0.1:", master.port-2000)
	taken, err := net.Listen("tcp", replication)
	if err != nil {
		t.Fatal(err)
	}
	defer taken.Close()
	master.start()
	master.awaitFailure(fmt.Sprint(master.port - 2000))
	taken.Close()
	master.start()
	master.awaitReady()
}

func TestFoundingIsNotRepeatedByAMemberThatLostItsLog(t *testing.T) {
	t.Parallel()
	site := newLegacySite(t)
	master := importedMaster(site, "master")
	master.start()
	master.awaitReady()
	master.kill()
	must(t, "member", "forget-cluster", "-yes", "-force", "-config", master.config)
	if err := os.RemoveAll(filepath.Join(master.dataDir, "raft")); err != nil {
		t.Fatal(err)
	}
	master.start()
	master.awaitFailure("the log does not match the data")
}

func TestSlaveWithADatabaseIsToldToStartEmpty(t *testing.T) {
	t.Parallel()
	slave, database := newLegacySite(t).program("slave", "slave"), shanghaiDatabase(t)
	const advice = "a slave starts empty"
	must(t, "import", "-db", slave.dataDir, "-format", "sqlite", database)
	slave.start()
	slave.awaitFailure(advice)
	slave.dataDir = database
	slave.start()
	slave.awaitFailure(advice)
	_, diagnosis, _ := run(t, "doctor", "-config", slave.config, "-db", database)
	for _, text := range []string{slave.log(), strings.Join(strings.Fields(diagnosis), " ")} {
		if !strings.Contains(text, advice) || strings.Contains(text, "kamaitachi import") {
			t.Errorf("the slave must be told to start empty, and not to import:\n%s", text)
		}
	}
}
