package e2e_test

import (
	"net/http"
	"strings"
	"testing"

	"github.com/kamaitachi/kamaitachi/internal/test/clustertest"
)

func TestAGatewayShowsADeadMemberUntilItIsRemoved(t *testing.T) {
	t.Parallel()
	c := clustertest.New(t, clustertest.Options{})
	c.StartEtcd()
	c.StartAll()
	c.AwaitReady()
	shows := func(g *gate, what string, texts ...string) {
		t.Helper()
		g.within(what, func() bool {
			_, stats := g.get("/stats")
			for _, text := range texts {
				if !strings.Contains(stats, text) {
					return false
				}
			}
			return true
		})
	}
	g := launchGateway(t, c.Etcd(), "")
	shows(g, "all nodes are up", `"node_count":3,"nodes_up":3`)

	dead := c.Slaves()[0]
	id := dead.ID()
	dead.Kill()
	down := []string{`"node_count":3,"nodes_up":2`, "its lease has expired"}
	shows(g, "the member is down after its lease has expired", down...)
	shows(launchGateway(t, c.Etcd(), ""), "a new gateway shows the member too", down...)

	must(t, "member", "remove", id, "-set", "etcd.endpoints="+c.Etcd())
	shows(g, "the removed member is gone", `"node_count":2,"nodes_up":2`)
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
