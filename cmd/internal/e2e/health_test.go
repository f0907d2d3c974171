package e2e_test

import (
	"net/http"
	"slices"
	"strings"
	"testing"

	"github.com/kamaitachi/kamaitachi/internal/test/clustertest"
	"github.com/kamaitachi/kamaitachi/internal/test/natstest"
	"github.com/kamaitachi/kamaitachi/internal/test/need"
)

// shows waits until the statistics of a gateway contain some texts.
func (g *gate) shows(what string, texts ...string) {
	g.t.Helper()
	g.within(what, func() bool {
		_, stats := g.get("/stats")
		return !slices.ContainsFunc(texts, func(text string) bool { return !strings.Contains(stats, text) })
	})
}

func TestAGatewayShowsADeadMemberUntilItIsRemoved(t *testing.T) {
	t.Parallel()
	c := clustertest.New(t, clustertest.Options{})
	c.StartEtcd()
	c.StartAll()
	c.AwaitReady()
	g := launchGateway(t, c.Etcd(), "")
	g.shows("all nodes are up", `"node_count":3,"nodes_up":3`)

	dead := c.Slaves()[0]
	id := dead.ID()
	dead.Kill()
	down := []string{`"node_count":3,"nodes_up":2`, "its lease has expired"}
	g.shows("the member is down after its lease has expired", down...)
	launchGateway(t, c.Etcd(), "").shows("a new gateway shows the member too", down...)

	must(t, "member", "remove", id, "-set", "etcd.endpoints="+c.Etcd())
	g.shows("the removed member is gone", `"node_count":2,"nodes_up":2`)
}

func TestAGatewayShowsADeadNodeOnJetStreamUntilItIsReplaced(t *testing.T) {
	need.Program(t, "nats-server")
	t.Parallel()
	c := clustertest.New(t, clustertest.Options{Nodes: 5})
	c.Shard(2, natstest.Start(t, 1).URLs()[0])
	c.StartEtcd()
	for _, n := range c.Nodes[:3] {
		n.Start()
	}
	g := launchGateway(t, c.Etcd(), "")
	g.shows("all nodes are up", `"node_count":3,"nodes_up":3`)

	c.Nodes[2].Kill() // It holds shard 0.
	g.shows("the node is down after its lease has expired", `"node_count":3,"nodes_up":2`, "its lease has expired")
	c.Nodes[3].Start()
	g.shows("a node of another shard does not replace it", `"node_count":4,"nodes_up":3`)
	c.Nodes[4].Start()
	g.shows("a node of its shard replaces it", `"node_count":4,"nodes_up":4`)
	c.Nodes[3].Stop()
	g.shows("a node that is stopped leaves", `"node_count":3,"nodes_up":3`)
}

func TestANodeIsReadyOnlyWithItsCluster(t *testing.T) {
	t.Parallel()
	c := clustertest.New(t, clustertest.Options{})
	c.StartEtcd()
	first := c.Nodes[0]
	first.Start()
	if status, health := first.Get("/health"); status != http.StatusServiceUnavailable || !strings.Contains(health, `"status":"unavailable","reason":"`) {
		t.Errorf("/health of a node that waits for two more voters: %d %s", status, health)
	}
	if status, _ := first.Get("/livez"); status != http.StatusOK {
		t.Errorf("/livez: %d", status)
	}
	if out := first.Output(); !strings.HasPrefix(out, "waiting native=") || strings.Contains(out, "ready") {
		t.Errorf("the waiting node printed %q", out)
	}

	for _, n := range c.Nodes[1:] {
		n.Start()
	}
	c.Within("the first node says that it is ready", func() bool { return strings.Contains(first.Output(), "\nready native=") })
	if status, health := first.Get("/health"); status != http.StatusOK || health != `{"status":"ok"}` {
		t.Errorf("/health of the ready node: %d %s", status, health)
	}
}
