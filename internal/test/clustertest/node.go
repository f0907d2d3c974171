package clustertest

import (
	"cmp"
	"encoding/json"
	"fmt"
	"io"
	"net"
	"net/http"
	"path/filepath"
	"strings"
	"syscall"
	"time"

	"github.com/kamaitachi/kamaitachi/internal/test/testport"
)

// Node is a node of a cluster, running or not.
type Node struct {
	Name string // "node-0", ...
	Dir  string // of its data
	Log  string // file with its standard error
	// Args are further arguments of the program, for the next Start.
	Args []string
	// Env are further variables of its environment, for the next Start.
	Env []string
	// Program is what it runs from the next Start on; "" = that of the cluster.
	Program string

	HTTP, Native, Replication string // host:port, from the first start on
	Admin                     string // host:port, of the latest start; "" if server.admin_port is off

	c *Cluster
	p *process
}

// Start starts the node and waits until it listens. It may be ready later.
func (n *Node) Start() {
	n.c.t.Helper()
	n.Launch()
	n.AwaitListening()
}

// Launch starts the node without waiting. A node without data listens only once it knows its
// cluster.
func (n *Node) Launch() {
	n.c.t.Helper()
	p, err := launch(cmp.Or(n.Program, n.c.program), n.Log, n.Env, n.arguments()...)
	if err != nil {
		n.c.t.Fatal(err)
	}
	n.p = p
}

// AwaitListening waits until a launched node listens. The first time it records the addresses; they
// do not change later, so that goroutines may read them while the node restarts.
func (n *Node) AwaitListening() {
	n.c.t.Helper()
	if !n.Listens() {
		n.c.t.Fatalf("%s ended before it listened:\n%s", n.Name, tail(n.Log))
	}
}

// Listens is AwaitListening, but returns false if the node has stopped before it listened.
func (n *Node) Listens() bool {
	n.c.t.Helper()
	select {
	case addrs, ok := <-n.p.ready:
		if !ok {
			<-n.p.ended
			return false
		}
		n.settle(addrs["http"], addrs["native"], addrs["replication"])
		n.Admin = addrs["admin"]
	case <-time.After(startWait):
		n.c.t.Fatalf("%s does not listen within %v:\n%s", n.Name, startWait, tail(n.Log))
	}
	return true
}

// settle records the addresses of the first start, and checks that later ones are the same.
func (n *Node) settle(http, native, replication string) {
	n.c.t.Helper()
	if n.Native == "" {
		n.HTTP, n.Native, n.Replication = http, native, replication
	}
	if n.HTTP != http || n.Native != native || n.Replication != replication {
		n.c.t.Fatalf("%s moved from %s, %s, %s to %s, %s, %s", n.Name, n.HTTP, n.Native, n.Replication, http, native, replication)
	}
}

// arguments returns the arguments of the program, with the previous ports.
func (n *Node) arguments() []string {
	args := append([]string{"node", "-db", n.Dir}, n.c.Discovery()...)
	for _, pair := range []string{
		"server.mode=" + n.c.modeOf(n), "server.port=" + n.c.port(n.HTTP), "server.native_port=" + n.c.port(n.Native),
		"server.replication_port=" + n.c.port(n.Replication), "server.service_name=" + n.Name, "ratelimit.default=0",
		fmt.Sprint("server.expect=", n.c.o.Expect), fmt.Sprint("server.bootstrap=", n.c.modeOf(n) == "master"),
		"etcd.ttl=2s", "etcd.timeout=1s", "log.level=" + n.c.o.LogLevel,
	} {
		args = append(args, "-set", pair)
	}
	// Data directories may have file systems of their own.
	args = append(args, "-set", "cluster.secret_file="+filepath.Join(n.c.Dir, "cluster.secret"))
	return append(append(args, n.c.o.Args...), n.Args...)
}

// port returns the port of an address, or reserves one if there is none yet.
func (c *Cluster) port(address string) string {
	if _, port, err := net.SplitHostPort(address); err == nil {
		return port
	}
	return testport.Port(c.t)
}

// Kill kills the node with SIGKILL and waits until it has ended.
func (n *Node) Kill() { n.p.kill() }

// Stop ends the node with SIGTERM, waits until it has drained, and returns its exit status.
func (n *Node) Stop() int {
	n.c.t.Helper()
	n.p.signal(syscall.SIGTERM)
	select {
	case <-n.p.ended:
	case <-time.After(Timeout):
		n.p.signal(syscall.SIGQUIT) // its log then shows where it hangs
		<-n.p.ended
		n.c.t.Errorf("%s was told to end and did not within %v; its log says where it hung", n.Name, Timeout)
	}
	n.p.stdin.Close()
	status := n.p.cmd.ProcessState.ExitCode()
	if status != 0 {
		n.c.t.Logf("%s was told to end and did so with status %d; the end of its log:\n%s", n.Name, status, tail(n.Log))
	}
	return status
}

// Status returns the exit status of a node that has ended; -1 = by a signal.
func (n *Node) Status() int {
	<-n.p.ended
	return n.p.cmd.ProcessState.ExitCode()
}

// Terminate sends SIGTERM and returns the exit status once the node has ended, or false if it has
// not in time.
func (n *Node) Terminate(within time.Duration) (status int, ended bool) {
	n.p.signal(syscall.SIGTERM)
	select {
	case <-n.p.ended:
	case <-time.After(within):
		return 0, false
	}
	n.p.stdin.Close()
	return n.p.cmd.ProcessState.ExitCode(), true
}

// HangUp sends SIGHUP, at which a node reads its configuration again.
func (n *Node) HangUp() { n.p.signal(syscall.SIGHUP) }

// Pause suspends the process until Resume, like a hanging machine. It skips the test if the system
// cannot do that.
func (n *Node) Pause() { n.p.pause(n.c.t) }

// Resume resumes a suspended process.
func (n *Node) Resume() { n.p.resume() }

// Running reports whether the node has a process.
func (n *Node) Running() bool { return n.p.running() }

// PID returns its process id.
func (n *Node) PID() int { return n.p.cmd.Process.Pid }

// SaidSince returns the log from a byte on, and its size now.
func (n *Node) SaidSince(from int) (text string, end int) {
	all := read(n.Log)
	return all[min(from, len(all)):], len(all)
}

// Said returns how often the log has a text.
func (n *Node) Said(text string) int { return strings.Count(read(n.Log), text) }

// asking is the client of Get and Post. A node that hangs does not answer in time.
var asking = http.Client{Timeout: 2 * time.Second}

// Get queries the JSON endpoints and returns the status and the body; 0 = no answer.
func (n *Node) Get(path string) (status int, body string) {
	return Ask(n.HTTP, http.MethodGet, path, "")
}

// Post sends a body.
func (n *Node) Post(path, body string) (status int, answer string) {
	return Ask(n.HTTP, http.MethodPost, path, body)
}

// Ask sends a request to an address and returns the status and the body; 0 = no answer.
func Ask(address, method, path, body string) (status int, answer string) {
	q, err := http.NewRequest(method, "http://"+address+path, strings.NewReader(body))
	if err != nil {
		return 0, err.Error()
	}
	r, err := asking.Do(q)
	if err != nil {
		return 0, err.Error()
	}
	defer r.Body.Close()
	text, err := io.ReadAll(r.Body)
	if err != nil {
		return 0, err.Error()
	}
	return r.StatusCode, string(text)
}

// Output returns what the node has printed on its standard output since its last start.
func (n *Node) Output() string { return n.p.output.String() }

// Ready reports whether /readyz succeeds.
func (n *Node) Ready() bool {
	if !n.Running() {
		return false
	}
	status, _ := n.Get("/readyz")
	return status == http.StatusOK
}

// Stats returns the figures of /stats, or nil if the node does not answer.
func (n *Node) Stats() map[string]any {
	if !n.Running() {
		return nil
	}
	status, body := n.Get("/stats")
	if status != http.StatusOK {
		return nil
	}
	var figures map[string]any
	if err := json.Unmarshal([]byte(body), &figures); err != nil {
		return nil
	}
	return figures
}

// Role returns "master" or "slave", or "" if the node does not answer.
func (n *Node) Role() string {
	role, _ := n.Stats()["role"].(string)
	return role
}

// Applied returns the applied index of the node, or 0 if it does not answer.
func (n *Node) Applied() uint64 {
	index, _ := n.Stats()["applied_index"].(float64)
	return uint64(index)
}

// ID returns the id of the node, or "" if it does not answer.
func (n *Node) ID() string {
	id, _ := n.Stats()["node"].(string)
	return id
}

// Wipe removes the data of a stopped node.
func (n *Node) Wipe() {
	n.c.t.Helper()
	if n.Running() {
		n.c.t.Fatalf("%s runs; it cannot be wiped", n.Name)
	}
	removeAll(n.c.t, n.Dir)
}

// RaftDir returns the directory of the node's log.
func (n *Node) RaftDir() string { return filepath.Join(n.Dir, "raft") }
