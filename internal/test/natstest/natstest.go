// Package natstest runs real nats-server processes with JetStream for tests, on loopback.
package natstest

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/nats-io/nats.go"
	"github.com/nats-io/nats.go/jetstream"

	"github.com/kamaitachi/kamaitachi/internal/term/child"
	"github.com/kamaitachi/kamaitachi/internal/test/need"
	"github.com/kamaitachi/kamaitachi/internal/test/testport"
)

// timeout bounds the start of a server, and an election, on a busy machine.
const timeout = 90 * time.Second

// Options of a cluster.
type Options struct {
	Servers    int           // default 1, which is not clustered
	MaxPayload string        // default "8MB"
	Config     string        // more lines for each server's configuration
	JetStream  string        // more lines for its block jetstream
	Client     []nats.Option // what a client needs to connect under Config
}

// Cluster is a set of servers. The end of the test kills them.
type Cluster struct {
	t       testing.TB
	o       Options
	program string
	servers []*server
}

type server struct {
	name, dir     string
	client, route string    // host:port
	process       *exec.Cmd // nil = stopped
}

// Start starts servers with the recommended settings, and waits until JetStream responds.
func Start(t testing.TB, servers int) *Cluster {
	t.Helper()
	return StartWith(t, Options{Servers: servers})
}

// StartWith is Start with other settings.
func StartWith(t testing.TB, o Options) *Cluster {
	t.Helper()
	c := &Cluster{t: t, o: o, program: need.Program(t, "nats-server")}
	for i := range max(o.Servers, 1) {
		c.servers = append(c.servers, &server{name: fmt.Sprint("nats-", i), dir: t.TempDir(), client: testport.Address(t),
			route: testport.Address(t)})
	}
	t.Cleanup(c.end)
	for _, s := range c.servers {
		c.launch(s)
	}
	c.await("JetStream responds", func(ctx context.Context, js jetstream.JetStream) error {
		_, err := js.AccountInfo(ctx)
		return err
	})
	return c
}

func (c *Cluster) end() {
	for i, s := range c.servers {
		c.Kill(i)
		if log, err := os.ReadFile(filepath.Join(s.dir, "log")); err == nil && c.t.Failed() {
			c.t.Logf("the end of the log of %s:\n%s", s.name, log[max(0, len(log)-1500):])
		}
	}
}

func (c *Cluster) config(s *server) string {
	text := fmt.Sprintf("server_name: %s\nlisten: %q\nmax_payload: %s\njetstream { store_dir: %q, sync_interval: always\n%s\n}\n%s\n",
		s.name, s.client, cmp.Or(c.o.MaxPayload, "8MB"), s.dir, c.o.JetStream, c.o.Config)
	if len(c.servers) == 1 {
		return text
	}
	var routes []string
	for _, other := range c.servers {
		routes = append(routes, fmt.Sprintf("%q", "nats-route://"+other.route))
	}
	return text + fmt.Sprintf("cluster { name: test, listen: %q, routes: [%s] }\n", s.route, strings.Join(routes, ", "))
}

func (c *Cluster) launch(s *server) {
	c.t.Helper()
	config := filepath.Join(s.dir, "nats.conf")
	if err := os.WriteFile(config, []byte(c.config(s)), 0o600); err != nil {
		c.t.Fatal(err)
	}
	log, err := os.OpenFile(filepath.Join(s.dir, "log"), os.O_CREATE|os.O_APPEND|os.O_WRONLY, 0o600)
	if err != nil {
		c.t.Fatal(err)
	}
	defer log.Close()
	process := exec.Command(c.program, "-c", config)
	process.Stdout, process.Stderr = log, log
	if err := child.StartTied(process); err != nil {
		c.t.Fatal(err)
	}
	s.process = process
}

// URLs returns the addresses of all servers, running or not.
func (c *Cluster) URLs() []string {
	var urls []string
	for _, s := range c.servers {
		urls = append(urls, "nats://"+s.client)
	}
	return urls
}

// Kill kills a server with SIGKILL, if it runs, and waits until it has ended.
func (c *Cluster) Kill(i int) {
	if s := c.servers[i]; s.process != nil {
		_ = s.process.Process.Kill() // it may have ended
		_ = s.process.Wait()         // reports the signal
		s.process = nil
	}
}

// Restart starts a server with its previous address and data, and waits until it accepts clients.
// It kills a server that runs.
func (c *Cluster) Restart(i int) {
	c.t.Helper()
	c.Kill(i)
	c.launch(c.servers[i])
	c.retry(c.servers[i].name+" accepts clients", func() error {
		conn, err := nats.Connect(c.URLs()[i], c.o.Client...)
		if err == nil {
			conn.Close()
		}
		return err
	})
}

// SetJetStream changes Options.JetStream for servers that are restarted later.
func (c *Cluster) SetJetStream(lines string) { c.o.JetStream = lines }

// Dir returns the directory with the data of a server.
func (c *Cluster) Dir(i int) string { return filepath.Join(c.servers[i].dir, "jetstream") }

// Leader waits until a running server leads a stream, and returns its number.
func (c *Cluster) Leader(stream string) (leader int) {
	c.t.Helper()
	c.await(stream+" has a leader", func(ctx context.Context, js jetstream.JetStream) error {
		s, err := js.Stream(ctx, stream)
		if err != nil || len(c.servers) == 1 {
			return err
		}
		group := s.CachedInfo().Cluster
		leader = slices.IndexFunc(c.servers, func(s *server) bool { return group != nil && s.name == group.Leader && s.process != nil })
		if leader < 0 {
			return errors.New("no running server leads")
		}
		return nil
	})
	return leader
}

// JetStream returns a new client, with which a test acts as the administrator.
func (c *Cluster) JetStream() jetstream.JetStream {
	c.t.Helper()
	js, err := c.connect()
	if err != nil {
		c.t.Fatal(err)
	}
	c.t.Cleanup(js.Conn().Close)
	return js
}

func (c *Cluster) connect() (jetstream.JetStream, error) {
	conn, err := nats.Connect(strings.Join(c.URLs(), ","), c.o.Client...)
	if err != nil {
		return nil, err
	}
	return jetstream.New(conn)
}

// await repeats a request on new connections until it succeeds.
func (c *Cluster) await(what string, request func(context.Context, jetstream.JetStream) error) {
	c.t.Helper()
	c.retry(what, func() error {
		js, err := c.connect()
		if err != nil {
			return err
		}
		defer js.Conn().Close()
		ctx, cancel := context.WithTimeout(context.Background(), time.Second)
		defer cancel()
		return request(ctx, js)
	})
}

func (c *Cluster) retry(what string, try func() error) {
	c.t.Helper()
	deadline := time.Now().Add(timeout)
	for err := try(); err != nil; err = try() {
		if time.Now().After(deadline) {
			c.t.Fatalf("not within %v: %s: %v", timeout, what, err)
		}
		time.Sleep(25 * time.Millisecond)
	}
}
