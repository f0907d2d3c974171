// Package dbtest runs real PostgreSQL and MariaDB servers for tests, on loopback, without syncing.
// The tests of a package share one server and get a database each.
package dbtest

import (
	"context"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"os/user"
	"path/filepath"
	"slices"
	"strconv"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/kamaitachi/kamaitachi/internal/test/testport"
)

// Password is that of every user. It needs no escaping in a URL.
const Password = "s3cret-of-the-test"

// startTimeout limits the start of a server on a busy machine.
const startTimeout = 90 * time.Second

// Server is a database server, running or not.
type Server struct {
	Port string

	dir     string
	owner   *user.User // who runs it; nil = the user of the test
	command []string
	ping    func(context.Context) error
	crash   os.Signal // ends it without a checkpoint
	process *exec.Cmd
	exited  chan struct{}
}

var (
	sharedMutex sync.Mutex
	shared      = map[string]*Server{}
	sharedEnds  []func()
	databases   atomic.Int64
)

// outliving is a test whose cleanups wait for Close.
type outliving struct{ testing.TB }

func (outliving) Cleanup(f func()) { sharedEnds = append(sharedEnds, f) }

func sharedServer(t testing.TB, name string, start func(testing.TB) *Server) *Server {
	t.Helper()
	sharedMutex.Lock()
	defer sharedMutex.Unlock()
	if shared[name] == nil {
		shared[name] = start(outliving{t})
	}
	return shared[name]
}

// Close stops the shared servers. TestMain must call it after the tests.
func Close() {
	for _, end := range sharedEnds {
		end()
	}
}

func newDatabaseName() string { return fmt.Sprintf("test%d", databases.Add(1)) }

// newServer prepares a directory and a port. If the test runs as root, account runs the server.
func newServer(t testing.TB, account string) *Server {
	t.Helper()
	dir, err := os.MkdirTemp("", "kamaitachi-"+account+"-") // the parent of t.TempDir is private
	if err != nil {
		t.Fatal(err)
	}
	s := &Server{Port: testport.Port(t), dir: dir}
	t.Cleanup(func() {
		s.Kill()
		_ = os.RemoveAll(dir)
	})
	if os.Geteuid() == 0 {
		if s.owner, err = user.Lookup(account); err != nil {
			t.Fatal(err)
		}
		uid, _ := strconv.Atoi(s.owner.Uid) // a number on every system that has a root
		if err := os.Chown(dir, uid, -1); err != nil {
			t.Fatal(err)
		}
	}
	return s
}

func (s *Server) newCommand(args ...string) *exec.Cmd {
	c := exec.Command(args[0], args[1:]...)
	c.Dir, c.SysProcAttr = s.dir, processAttributes(s.owner)
	return c
}

// run runs a program that prepares the server's files.
func (s *Server) run(t testing.TB, args ...string) {
	t.Helper()
	if out, err := s.newCommand(args...).CombinedOutput(); err != nil {
		t.Fatalf("%s: %v\n%s", args[0], err, out)
	}
}

// WriteFile writes a file that the server can read, and returns its path.
func (s *Server) WriteFile(t testing.TB, name, text string) string {
	t.Helper()
	path := filepath.Join(s.dir, name)
	if err := os.WriteFile(path, []byte(text), 0o644); err != nil { //nolint:gosec // the server's user reads it
		t.Fatal(err)
	}
	return path
}

// SaveDisk restarts the server to copy its files. restore restarts it from that copy.
func (s *Server) SaveDisk(t testing.TB) (restore func()) {
	t.Helper()
	offline := func(script string) {
		s.Kill()
		s.run(t, "sh", "-c", script)
		s.Start(t)
	}
	offline("cp -a data saved")
	return func() { offline("rm -r data && mv saved data") }
}

// Start starts a stopped server, with more options, and waits until it accepts queries.
func (s *Server) Start(t testing.TB, options ...string) {
	t.Helper()
	path := filepath.Join(s.dir, "log")
	log, err := os.Create(path)
	if err != nil {
		t.Fatal(err)
	}
	defer log.Close()
	process, exited := s.newCommand(slices.Concat(s.command, options)...), make(chan struct{})
	process.Stdout, process.Stderr = log, log
	if err := process.Start(); err != nil {
		t.Fatal(err)
	}
	s.process, s.exited = process, exited
	go func() {
		_ = process.Wait() // it is killed
		close(exited)
	}()
	ctx, cancel := context.WithTimeout(context.Background(), startTimeout)
	defer cancel()
	for err = s.ping(ctx); err != nil; err = s.ping(ctx) {
		select {
		case <-time.After(20 * time.Millisecond):
			continue
		case <-exited:
		case <-ctx.Done():
		}
		text, readErr := os.ReadFile(path)
		t.Fatalf("%s did not start: %v\n%s", s.command[0], errors.Join(err, readErr), text)
	}
}

// Kill ends the server as a crash would, so that the next Start recovers from its log.
func (s *Server) Kill() {
	if s.process != nil {
		_ = s.process.Process.Signal(s.crash) // it may have exited
		<-s.exited
		s.process = nil
	}
}

// Database is an empty database of one test.
type Database struct {
	// URL has the password, and Address does not.
	URL, Address string
	Name         string

	t      testing.TB
	query  func(sql string) ([][]string, error)
	poller *poller // nil = Poll connects each time
}

// Try runs statements, separated by semicolons, and returns their rows. NULL is "".
func (d *Database) Try(sql string) ([][]string, error) { return d.query(sql) }

// Exec is Try that ends the test on an error.
func (d *Database) Exec(sql string) [][]string {
	d.t.Helper()
	rows, err := d.query(sql)
	if err != nil {
		d.t.Fatalf("%s: %v", sql, err)
	}
	return rows
}

func (s *Server) newDatabase(t testing.TB, scheme, name string) *Database {
	rest := "@127.0.0.1:" + s.Port + "/" + name
	return &Database{URL: scheme + "://admin:" + Password + rest, Address: scheme + "://admin" + rest, Name: name, t: t}
}
