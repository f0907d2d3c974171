package torture

import (
	"context"
	"net/http"
	"os/exec"
	"path/filepath"
	"sync"
	"time"

	"github.com/kamaitachi/kamaitachi/client"
	"github.com/kamaitachi/kamaitachi/internal/test/clustertest"
	"github.com/kamaitachi/kamaitachi/protocol"
)

// operations are what operators do while a cluster is used, and what happens to machines beside it.
var operations = []fault{
	{"all nodes are restarted, one after the other", operating, (*round).roll},
	{"all nodes read their configuration again", operating, (*round).hangUp},
	{"a node joins and leaves", operating, (*round).joinAndLeave},
	{"a slave comes back with an empty disk", operating, (*round).loseDisk},
	{"a backup is taken and restored elsewhere", operating, (*round).backUp},
	{"a backup is restored into the cluster", operating, (*round).goBack},
	{"the gateway is killed", operating, (*round).killGateway},
	{"clients ask a slave for more than it can answer", operating, (*round).flood},
	{"clients send three times what the cluster can answer", operating, (*round).overload},
}

// command runs the program, and fails the test if it fails.
func (r *round) command(args ...string) string {
	r.t.Helper()
	out, err := exec.Command(clustertest.Program(r.t), args...).CombinedOutput()
	if err != nil {
		r.t.Errorf("kamaitachi %v: %v: %s", args, err, out)
	}
	return string(out)
}

// roll restarts all nodes, the master last, each when the one before is ready.
func (r *round) roll() {
	for _, n := range append(r.Slaves(), r.Master()) {
		r.excuse(n)
		if status := n.Stop(); status != 0 {
			r.t.Errorf("%s ends with status %d", n.Name, status)
		}
		r.start(n)
		r.Within(n.Name+" is ready", n.Ready)
	}
}

// hangUp sends SIGHUP to all nodes several times. No client may notice.
func (r *round) hangUp() {
	for range 5 {
		for _, n := range r.Nodes {
			n.HangUp()
		}
		time.Sleep(r.moment() / 4)
	}
	for _, n := range r.Nodes {
		if !n.Running() {
			r.t.Errorf("SIGHUP has ended %s", n.Name)
			continue
		}
		// Under nohup, a node without a handler also survives. One line suffices, because the log
		// omits repeated lines.
		r.Within(n.Name+" reloads", func() bool { return n.Said("reloaded the configuration") > 0 })
	}
}

// joinAndLeave adds another node until it has a vote, and removes it.
func (r *round) joinAndLeave() {
	before := r.Nodes
	n := r.Add()
	n.Start()
	r.Within(n.Name+" has a vote", func() bool { return n.Ready() && n.Stats()["voters"] == float64(voters+1) })
	r.remove(n.Name, n.ID())
	r.silent(n)
	n.Kill()
	n.Wipe()
	r.Nodes = before
	r.Within("three voters are left", func() bool { return r.Master().Stats()["voters"] == float64(voters) })
}

// silent waits until a node that was removed answers no query any more: it learns of no write.
func (r *round) silent(n *clustertest.Node) {
	for deadline := time.Now().Add(2 * longest); ; time.Sleep(calm / 10) {
		status, _ := n.Get("/data/v1/get/" + subjectKey(0, 0))
		switch {
		case status != http.StatusOK && !n.Ready():
			return
		case time.Now().After(deadline):
			r.t.Errorf("%s answers although it was removed, with status %d; ready: %v", n.Name, status, n.Ready())
			return
		}
	}
}

// loseDisk starts a slave with an empty directory. It must not answer for the member that it was,
// and joins as another one when that is removed.
func (r *round) loseDisk() {
	n := r.slave()
	id := r.network.idOf(n)
	r.kill(n)
	n.Wipe()
	r.launch(n)
	time.Sleep(r.moment())
	r.remove(n.Name, id)
	n.AwaitListening()
	r.rejoins(n, id)
}

// backUp takes a backup under load and starts a lone node with it. That node must answer as the
// cluster did at the index of the backup.
func (r *round) backUp() {
	n, dir := r.Nodes[r.rng.IntN(len(r.Nodes))], r.t.TempDir()
	file := filepath.Join(dir, "backup.kama")
	r.command("backup", "-allow-missing-writes", "-addr", n.Native, file) // The node may be cut off.
	r.command("verify", file)
	alone := clustertest.New(r.t, clustertest.Options{Nodes: 1, Alone: true, Dir: dir})
	r.command("restore", "-db", alone.Nodes[0].Dir, file)
	alone.StartAll()
	alone.AwaitReady()
	defer alone.Nodes[0].Kill()
	sdk := alone.Client()
	defer sdk.Close()
	for _, q := range questions() {
		if _, err := ask(r.t.Context(), r.t, sdk, r.ledger, "a node with a backup of "+n.Name, q); err != nil {
			r.t.Errorf("a node with a backup does not answer: %v", err)
		}
	}
}

// killGateway kills the gateway for a moment. Its clients have no other.
func (r *round) killGateway() {
	r.gateless.Store(true)
	r.gateway.Kill()
	time.Sleep(r.moment())
	r.gateway.Start()
}

const (
	floodFor     = 2 * time.Second
	floodClients = 48
)

// flood has many clients ask one slave for all that it has, without a pause. It may refuse what it
// cannot answer, and nothing else may happen to it.
func (r *round) flood() {
	n := r.slave()
	r.excuse(n)
	sdk, err := client.Connect(r.t.Context(), client.Options{Addresses: []string{n.Native}, Retry: client.Retry{Max: -1}})
	if err != nil {
		r.t.Error(err)
		return
	}
	defer sdk.Close()
	ctx, cancel := context.WithTimeout(r.t.Context(), floodFor)
	defer cancel()
	var clients sync.WaitGroup
	for range floodClients {
		clients.Go(func() {
			for ctx.Err() == nil {
				var answer protocol.Result
				q := &protocol.SelectPeriod{View: protocol.View{IDs: []string{"1001", "net_profit"}, With: protocol.WithReports | protocol.WithSubjects},
					Selection: protocol.Selection{Kind: tagKind, Topic: market, Keyword: "a"}}
				if err := sdk.Query(ctx, q, &answer); err != nil && ctx.Err() == nil && !expected(err) {
					r.t.Errorf("%s, asked for too much, answers %v", n.Name, err)
				}
			}
		})
	}
	clients.Wait()
	if !n.Running() {
		r.t.Errorf("%s has ended because it was asked for too much", n.Name)
	}
}
