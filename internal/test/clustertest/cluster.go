package clustertest

import (
	"context"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/kamaitachi/kamaitachi/client"
	"github.com/kamaitachi/kamaitachi/internal/test/raceflag"
	"github.com/kamaitachi/kamaitachi/internal/test/testport"
	"github.com/kamaitachi/kamaitachi/internal/test/wait"
)

// Timeout bounds the waits of tests on a busy machine.
var Timeout = raceflag.Stretch(90 * time.Second)

// Options of a cluster. The zero value works.
type Options struct {
	// Nodes is how many there are. Default 3.
	Nodes int
	// Expect is server.expect. Default: all nodes.
	Expect int
	// Masters is how many of the nodes have mode master; the others are slaves. Default 1.
	Masters int
	// Alone makes every node standalone, so that no etcd is needed.
	Alone bool
	// Fixed lists the first Nodes nodes as fixed peers, so that no etcd is needed.
	Fixed bool
	// Args are further arguments of every node.
	Args []string
	// LogLevel of the nodes. Default "info".
	LogLevel string
	// Dir holds data and logs. Default a temporary one.
	Dir string
	// Program is what nodes and etcd run. Default Program().
	Program string
}

// Cluster is an etcd and its nodes.
type Cluster struct {
	Nodes []*Node
	Dir   string
	Peers []string // replication addresses, with Options.Fixed

	t        testing.TB
	o        Options
	program  string
	etcd     *process
	endpoint string // host:port, from its first start on
}

// New returns a cluster without running processes.
func New(t testing.TB, o Options) *Cluster {
	t.Helper()
	if o.Nodes == 0 {
		o.Nodes = 3
	}
	if o.Alone {
		o.Expect = 1
	}
	if o.Expect == 0 {
		o.Expect = o.Nodes
	}
	if o.Masters == 0 {
		o.Masters = 1
	}
	if o.LogLevel == "" {
		o.LogLevel = "info"
	}
	if o.Dir == "" {
		o.Dir = t.TempDir()
	}
	if o.Program == "" {
		o.Program = Program(t)
	}
	c := &Cluster{Dir: o.Dir, t: t, o: o, program: o.Program}
	for range o.Nodes {
		if n := c.Add(); o.Fixed {
			n.Replication = testport.Address(t)
			c.Peers = append(c.Peers, n.Replication)
		}
	}
	t.Cleanup(c.end)
	return c
}

// Start returns a cluster whose nodes are ready.
func Start(t testing.TB, o Options) *Cluster {
	t.Helper()
	c := New(t, o)
	if !o.Fixed {
		c.StartEtcd()
	}
	c.StartAll()
	c.AwaitReady()
	return c
}

// Add adds a node without starting it. It is a slave unless it is among the first Options.Masters.
func (c *Cluster) Add() *Node {
	name := fmt.Sprint("node-", len(c.Nodes))
	n := &Node{Name: name, Dir: filepath.Join(c.Dir, name), Log: filepath.Join(c.Dir, name+".log"), c: c}
	c.Nodes = append(c.Nodes, n)
	return n
}

func (c *Cluster) modeOf(n *Node) string {
	if c.o.Alone {
		return "standalone"
	}
	for i, other := range c.Nodes {
		if other == n && i < c.o.Masters {
			return "master"
		}
	}
	return "slave"
}

// end ends all processes, and logs the output of a test that failed.
func (c *Cluster) end() {
	for _, n := range c.Nodes {
		n.p.kill()
		if c.t.Failed() {
			c.t.Logf("the end of %s:\n%s", n.Log, tail(n.Log))
		}
	}
	c.etcd.kill()
}

// StartEtcd starts the etcd, with its previous address and data.
func (c *Cluster) StartEtcd() {
	c.t.Helper()
	listen := c.endpoint
	if listen == "" {
		listen = testport.Address(c.t)
	}
	log := filepath.Join(c.Dir, "etcd.log")
	p, err := launch(c.program, log, nil, "etcd", "-dir", filepath.Join(c.Dir, "etcd"), "-listen", listen)
	if err != nil {
		c.t.Fatal(err)
	}
	c.etcd = p
	select {
	case addrs, ok := <-p.ready:
		if !ok {
			c.t.Fatalf("etcd ended before it answered:\n%s", tail(log))
		}
		c.endpoint = strings.TrimPrefix(addrs["etcd"], "http://")
	case <-time.After(startWait):
		c.t.Fatalf("etcd does not answer within %v:\n%s", startWait, tail(log))
	}
}

// KillEtcd kills the etcd with SIGKILL. It keeps its data.
func (c *Cluster) KillEtcd() { c.etcd.kill() }

// PauseEtcd suspends the etcd until ResumeEtcd. It skips the test if the system cannot do that.
func (c *Cluster) PauseEtcd() { c.etcd.pause(c.t) }

// ResumeEtcd resumes a suspended etcd.
func (c *Cluster) ResumeEtcd() { c.etcd.resume() }

// WipeEtcd removes the data of a stopped etcd.
func (c *Cluster) WipeEtcd() {
	c.t.Helper()
	removeAll(c.t, filepath.Join(c.Dir, "etcd"))
}

// Etcd returns host:port of the etcd, or before its first start an address at which nothing
// answers.
func (c *Cluster) Etcd() string {
	if c.endpoint == "" {
		return "127.0.0.1:1"
	}
	return c.endpoint
}

// Discovery returns the flags with which a program finds the nodes.
func (c *Cluster) Discovery() []string {
	args := []string{"-set", "etcd.endpoints=" + c.Etcd()}
	if c.o.Fixed {
		args = append(args, "-set", "cluster.discovery=fixed", "-set", "cluster.peers="+strings.Join(c.Peers, ","))
	}
	return args
}

// StartAll starts all stopped nodes at once, and waits until they listen.
func (c *Cluster) StartAll() {
	c.t.Helper()
	var begun []*Node
	for _, n := range c.Nodes {
		if n.Running() {
			continue
		}
		n.Launch()
		begun = append(begun, n)
	}
	for _, n := range begun {
		n.AwaitListening()
	}
}

// AwaitReady waits until every running node is ready.
func (c *Cluster) AwaitReady() {
	c.t.Helper()
	for _, n := range c.Nodes {
		if n.Running() {
			c.Within(n.Name+" is ready", n.Ready)
		}
	}
}

// Within polls done until it returns true, and fails the test after Timeout.
func (c *Cluster) Within(what string, done func() bool) {
	c.t.Helper()
	for began := time.Now(); !done(); wait.Pause(began, 10*time.Millisecond) {
		if time.Since(began) > Timeout {
			c.t.Fatalf("not within %v: %s", Timeout, what)
		}
	}
}

// Leader returns the node that leads, or nil if none says so now.
func (c *Cluster) Leader() *Node {
	for _, n := range c.Nodes {
		if n.Role() == "master" {
			return n
		}
	}
	return nil
}

// Master waits until a node leads and returns it.
func (c *Cluster) Master() *Node {
	c.t.Helper()
	var master *Node
	c.Within("a master", func() bool {
		master = c.Leader()
		return master != nil
	})
	return master
}

// Slaves returns the running nodes that do not lead.
func (c *Cluster) Slaves() []*Node {
	c.t.Helper()
	master := c.Master()
	var slaves []*Node
	for _, n := range c.Nodes {
		if n != master && n.Running() {
			slaves = append(slaves, n)
		}
	}
	return slaves
}

// Level waits until all running nodes have the same applied index, and returns it. Nothing may
// write meanwhile.
func (c *Cluster) Level() uint64 {
	c.t.Helper()
	var index uint64
	c.Within("all nodes have applied the same", func() bool {
		index = 0
		for _, n := range c.Nodes {
			if !n.Running() {
				continue
			}
			applied := n.Applied()
			if applied == 0 || index != 0 && applied != index {
				return false
			}
			index = applied
		}
		return index != 0
	})
	return index
}

// Client returns an SDK client of all nodes, which the end of the test closes.
func (c *Cluster) Client() *client.Client {
	c.t.Helper()
	o := client.Options{Breaker: client.Breaker{Pause: time.Second}, Timeouts: client.Timeouts{Request: raceflag.Stretch(10 * time.Second)}}
	for _, n := range c.Nodes {
		if n.Native != "" {
			o.Addresses = append(o.Addresses, n.Native)
		}
	}
	ctx, cancel := context.WithTimeout(c.t.Context(), Timeout)
	defer cancel()
	sdk, err := client.Connect(ctx, o)
	if err != nil {
		c.t.Fatal(err)
	}
	c.t.Cleanup(func() { sdk.Close() })
	return sdk
}

func read(file string) string {
	text, err := os.ReadFile(file)
	if err != nil {
		return ""
	}
	return string(text)
}

func removeAll(t testing.TB, dir string) {
	t.Helper()
	if err := os.RemoveAll(dir); err != nil {
		t.Fatal(err)
	}
}
