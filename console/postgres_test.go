//go:build unix

package main

import (
	"os"
	"os/exec"
	"syscall"
	"testing"

	"github.com/kamaitachi/kamaitachi/internal/test/dbtest"
)

// startFeeder feeds the table px of a database into a node, until the test ends. Its short
// heartbeat lets the node notice a stopped feeder soon.
func (n node) startFeeder(t *testing.T, db *dbtest.Database) *os.Process {
	t.Helper()
	path, err := program()
	if err != nil {
		t.Fatal(err)
	}
	c := exec.Command(path, "feed", db.Address, "-from", "px", "-create", "-cadence", "day", "-heartbeat", "1s", "-addr", n.native)
	c.Env, c.Stderr = append(os.Environ(), "PGPASSWORD="+dbtest.Password), t.Output()
	if err := c.Start(); err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() {
		c.Process.Kill()
		c.Wait()
	})
	return c.Process
}

func TestAScreenIsLiveOnlyWhileItsFeedFollowsPostgres(t *testing.T) {
	t.Parallel()
	server := dbtest.StartPostgres(t)
	db := server.PostgresDatabase(t)
	db.Exec(`CREATE TABLE px (subject text, report_date date, close float8, PRIMARY KEY (subject, report_date));
		INSERT INTO px VALUES ('A', current_date, 10), ('B', current_date, 20)`)
	n := start(t, "limits.watch_heartbeat=500ms")
	feeder := n.startFeeder(t, db)
	signal := func(s syscall.Signal) {
		if err := feeder.Signal(s); err != nil {
			t.Fatal(err)
		}
	}
	p := browse(t, n.http, "#/data")
	p.says(".feeds .state", "running")

	shows := func(state, subjects string) {
		t.Helper()
		p.has(all(".switch", "dataset.live"), state)
		p.has(all(".rows .key", "textContent"), subjects)
	}
	showsDelay := func(subjects string) {
		t.Helper()
		shows("delayed", subjects)
		p.until(`/Delayed since .*\d\d:\d\d/.test(document.querySelector(".switch").textContent)`)
		p.until(`document.querySelector("[data-notice=feed_stopped]") !== null`)
	}
	p.visit(screener("table=px&columns=close&sort=close desc")) // The feed turns Live on.
	shows("live", "B|A")
	db.Exec("UPDATE px SET close = 30 WHERE subject = 'A'")
	shows("live", "A|B")

	signal(syscall.SIGSTOP)
	db.Exec("UPDATE px SET close = 40 WHERE subject = 'B'")
	showsDelay("A|B")
	signal(syscall.SIGCONT)
	shows("live", "B|A")

	server.Kill()
	showsDelay("B|A")
	server.Start(t)
	db.Exec("INSERT INTO px VALUES ('C', current_date, 50)")
	shows("live", "C|B|A")
	p.until(`document.querySelector("[data-notice=feed_stopped]") === null`)
}
