//go:build unix

// Package feeds_test runs kamaitachi feed against real PostgreSQL and MariaDB servers.
package feeds_test

import (
	"bytes"
	"cmp"
	"context"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/kamaitachi/kamaitachi/client"
	"github.com/kamaitachi/kamaitachi/internal/test/clustertest"
	"github.com/kamaitachi/kamaitachi/internal/test/dbtest"
	"github.com/kamaitachi/kamaitachi/internal/test/wait"
	"github.com/kamaitachi/kamaitachi/protocol"
)

func TestMain(m *testing.M) {
	status := clustertest.Main(m)
	dbtest.Close()
	os.Exit(status)
}

// reportsTable has a serial key, as most real tables do, and starts with the subjects a to d.
const reportsTable = `
CREATE TABLE reports (id serial PRIMARY KEY, subject text NOT NULL, report_date date NOT NULL, declare_date date, v numeric,
  UNIQUE (subject, report_date, declare_date));
ALTER TABLE reports REPLICA IDENTITY FULL;
INSERT INTO reports (subject, report_date, v) VALUES ('a', '2023-12-31', 1), ('b', '2023-12-31', 2), ('c', '2023-12-31', 3),
  ('d', '2023-12-31', 4)`

// world is a database and a cluster.
type world struct {
	*testing.T
	db      *dbtest.Database
	cluster *clustertest.Cluster
	sdk     *client.Client
	addr    string
	program string   // of commands; "" = this version
	url     string   // that feeders read
	table   string   // that is compared
	ids     []string // the indicators that are compared
	rows    string   // the query of what the table should have: subject, the two dates, the values
}

func newWorld(t *testing.T, db *dbtest.Database, o clustertest.Options) *world {
	t.Helper()
	return worldOf(t, db, clustertest.Start(t, o))
}

func worldOf(t *testing.T, db *dbtest.Database, c *clustertest.Cluster) *world {
	t.Helper()
	w := &world{T: t, db: db, url: db.URL, cluster: c, table: "fin", ids: []string{"v"}, rows: "SELECT subject, report_date, declare_date, v FROM reports"}
	var addresses []string
	for _, n := range w.cluster.Nodes {
		addresses = append(addresses, n.Native)
	}
	w.sdk, w.addr = w.cluster.Client(), strings.Join(addresses, ",")
	return w
}

var oneNode = clustertest.Options{Nodes: 1, Alone: true}

// postgres returns a node and a database of the shared server, with a schema.
func postgres(t *testing.T, schema string) *world {
	t.Helper()
	t.Parallel()
	w := newWorld(t, dbtest.Postgres(t), oneNode)
	w.db.Exec(schema)
	return w
}

// reader creates a user who may read all tables. Roles belong to the shared server, so it is named
// after the database.
func (w *world) reader(attributes string) (role string) {
	role = w.db.Name + "_reader"
	w.db.Exec(fmt.Sprintf("CREATE ROLE %s LOGIN %s PASSWORD '%s'; GRANT SELECT ON ALL TABLES IN SCHEMA public TO %[1]s", role, attributes, dbtest.Password))
	return role
}

func (w *world) command(args ...string) *exec.Cmd {
	c := exec.CommandContext(w.Context(), cmp.Or(w.program, clustertest.Program(w)), append(slices.Clip(args), "-addr", w.addr)...)
	c.Env = append(os.Environ(), "PGPASSWORD="+dbtest.Password, "MYSQL_PWD="+dbtest.Password, "HOME="+w.cluster.Dir)
	return c
}

// run runs a command, and checks its exit status and that its output has some texts.
func (w *world) run(status int, args []string, texts ...string) string {
	w.Helper()
	c := w.command(args...)
	out, _ := c.CombinedOutput()
	if c.ProcessState.ExitCode() != status || slices.ContainsFunc(texts, func(text string) bool { return !bytes.Contains(out, []byte(text)) }) {
		w.Fatalf("%q: exit status %d, want %d and %q:\n%s", args, c.ProcessState.ExitCode(), status, texts, out)
	}
	if bytes.Contains(out, []byte(dbtest.Password)) {
		w.Errorf("%q prints the password:\n%s", args[0], out)
	}
	return string(out)
}

// prints waits until a command prints a text. The state ok does not prove that a change has
// arrived: it allows for a lag, and for a later copy in progress.
func (w *world) prints(command, text string) {
	w.Helper()
	w.eventually(func() error {
		if out := w.run(0, words(command)); !strings.Contains(out, text) {
			return fmt.Errorf("%s does not print %q:\n%s", command, text, out)
		}
		return nil
	})
}

// confirmed returns the arguments of feed verify or feed drop, with the digest of the source.
func (w *world) confirmed(command string) []string {
	w.Helper()
	args := words("feed " + command)
	return append(args, words(regexp.MustCompile(`-confirm [0-9a-f]+`).FindString(w.run(2, args, w.db.Address)))...)
}

func words(text string) []string { return strings.Fields(text) }

// feeder is a running kamaitachi feed.
type feeder struct {
	w      *world
	cmd    *exec.Cmd
	path   string // of its log
	exited chan struct{}
}

// feed starts to feed the table fin from the table reports.
func (w *world) feed(more ...string) *feeder {
	return w.start(append(words("-from reports -table fin -create -ignore id"), more...)...)
}

func (w *world) start(args ...string) *feeder {
	return w.launch(append([]string{w.url}, args...)...)
}

// Feeds have the defaults of the product. These turn one off, for tests that remove most rows of
// a small table for good, or that check the stop which takes the place of the wait.
const (
	noWaitFlag = "-wait-for-rows=false"
	noWaitKey  = "wait-for-rows = false\n"
)

// launch starts a feeder with frequent heartbeats, so that tests need not wait for them.
func (w *world) launch(args ...string) *feeder {
	w.Helper()
	return w.launchPlain(append([]string{"-heartbeat", "250ms"}, args...)...)
}

// launchPlain starts a feeder with just these arguments.
func (w *world) launchPlain(args ...string) *feeder {
	w.Helper()
	f := &feeder{w: w, path: filepath.Join(w.TempDir(), "log"), exited: make(chan struct{})}
	log, err := os.Create(f.path)
	if err != nil {
		w.Fatal(err)
	}
	defer log.Close()
	f.cmd = w.command(append([]string{"feed"}, args...)...)
	f.cmd.Stdout, f.cmd.Stderr = log, log
	if err := f.cmd.Start(); err != nil {
		w.Fatal(err)
	}
	go func() {
		f.cmd.Wait()
		close(f.exited)
	}()
	w.Cleanup(func() {
		if f.kill(); strings.Contains(f.log(), dbtest.Password) {
			w.Error("the log has the password")
		}
		if w.Failed() {
			w.Logf("feed %q:\n%s", args, f.log())
		}
	})
	return f
}

func (f *feeder) log() string {
	text, _ := os.ReadFile(f.path)
	return string(text)
}

func (f *feeder) hasExited() bool {
	select {
	case <-f.exited:
		return true
	default:
		return false
	}
}

// says waits until the log has a text.
func (f *feeder) says(text string) *feeder {
	f.w.Helper()
	f.w.cluster.Within("the feeder logs "+text, func() bool {
		exited, said := f.hasExited(), strings.Contains(f.log(), text)
		if exited && !said {
			f.w.Fatalf("the feeder exited without logging %q", text)
		}
		return said
	})
	return f
}

func (f *feeder) copies() int { return strings.Count(f.log(), "copying the source") }

func (f *feeder) kill() {
	f.cmd.Process.Kill()
	<-f.exited
}

// ends waits until the feeder exits with a status, having logged some texts.
func (f *feeder) ends(status int, texts ...string) {
	f.w.Helper()
	f.w.cluster.Within("the feeder exits", f.hasExited)
	if got := f.cmd.ProcessState.ExitCode(); got != status {
		f.w.Fatalf("exit status %d, want %d", got, status)
	}
	for _, text := range texts {
		f.says(text)
	}
}

func (f *feeder) stop() {
	f.w.Helper()
	f.cmd.Process.Signal(syscall.SIGTERM)
	f.ends(0, "stopped")
}

// subjects are all that the tests use.
var subjects = strings.Split("abcdefghijklmnopqrstuvwxyz", "")

// stored returns the reports of the table at one moment.
func (w *world) stored() (*protocol.Result, error) {
	ctx, cancel := context.WithTimeout(w.Context(), 5*time.Second)
	defer cancel()
	var r protocol.Result
	q := &protocol.Period{View: protocol.View{Table: w.table, IDs: w.ids, With: protocol.WithReports | protocol.WithSuperseded}, Subjects: subjects}
	return &r, w.sdk.Period(ctx, q, &r)
}

// difference returns how the table differs from its source, without using feed verify.
func (w *world) difference() error {
	source, err := w.db.Poll(w.rows)
	r, storedErr := w.stored()
	if err = errors.Join(err, storedErr); err != nil {
		return err
	}
	var want, got []string
	for _, row := range source {
		for i := 3; i < len(row); i++ {
			v, err := strconv.ParseFloat(row[i], 64)
			if err != nil {
				v = protocol.Missing
			}
			row[i] = fmt.Sprint(v)
		}
		want = append(want, strings.Join(row, " "))
	}
	day := func(seconds int64) string { return time.Unix(seconds, 0).UTC().Format(time.DateOnly) }
	for i, h := range r.Heads {
		row := []string{r.Subjects[i].Key, day(h.ReportDate), ""}
		if h.DeclareDate.Given {
			row[2] = day(h.DeclareDate.Seconds)
		}
		for c := range w.ids {
			row = append(row, fmt.Sprint(r.Value(i, c)))
		}
		got = append(got, strings.Join(row, " "))
	}
	slices.Sort(want)
	if slices.Sort(got); !slices.Equal(got, want) {
		return fmt.Errorf("the table has %d rows, the source %d:\n%.600s\n%.600s", len(got), len(want), strings.Join(got, "|"), strings.Join(want, "|"))
	}
	return nil
}

// eventually waits until check returns nil.
func (w *world) eventually(check func() error) {
	w.Helper()
	for began := time.Now(); ; wait.Pause(began, 20*time.Millisecond) {
		if err := check(); err == nil {
			return
		} else if time.Since(began) > clustertest.Timeout {
			w.Fatal(err)
		}
	}
}

// change runs statements at the source, and waits until the table equals it.
func (w *world) change(sql string) {
	w.Helper()
	w.db.Exec(sql)
	w.eventually(w.difference)
}

// holds waits until a query of the source returns true.
func (w *world) holds(sql string) {
	w.Helper()
	w.cluster.Within(sql, func() bool {
		rows, err := w.db.Poll(sql)
		if err != nil {
			w.Fatalf("%s: %v", sql, err)
		}
		return rows[0][0] == "t"
	})
}

const ownSlots = "FROM pg_replication_slots WHERE database = current_database()"

// status waits until the only feed's record meets a condition.
func (w *world) status(meets func(*protocol.Feed) bool) {
	w.Helper()
	w.eventually(func() error {
		var list protocol.FeedList
		if err := w.sdk.Feeds(w.Context(), &list); err != nil || len(list.Feeds) != 1 || !meets(&list.Feeds[0]) {
			return errors.Join(err, fmt.Errorf("the feeds are %+v", list.Feeds))
		}
		return nil
	})
}
