package compat

import (
	"os/exec"
	"regexp"
	"strings"
	"testing"

	"github.com/kamaitachi/kamaitachi/internal/test/clustertest"
	"github.com/kamaitachi/kamaitachi/internal/test/natstest"
	"github.com/kamaitachi/kamaitachi/protocol"
)

// httpServer is a process whose routes and metrics are guarded.
type httpServer struct {
	role, address string
	imported      string // the ID of its import; "" = it gets only the monitoring requests
}

// startServers starts a server of each role, with the features that a release has.
func startServers(t *testing.T, feeds, shards bool) []httpServer {
	t.Helper()
	// Every response counts as large, so that /api/v1/requests is not empty.
	o := clustertest.Options{Nodes: 1, Program: product(t), Args: []string{"-set", "log.large_log=1"}}
	cluster := clustertest.Start(t, o)
	gateway := cluster.StartGateway()
	alone := startAlone(t, o)
	cluster.Within("the gateway is ready", gateway.Ready)
	node := alone.Nodes[0]
	servers := []httpServer{
		{"node", node.HTTP, load(t, o.Program, node.Native, node.HTTP)},
		{"gateway", gateway.HTTP, load(t, o.Program, gateway.Native, gateway.HTTP)},
		{"member", cluster.Nodes[0].HTTP, ""},
	}
	if feeds {
		addFeed(t, alone)
		addFeed(t, cluster)
	}
	if shards {
		o.Nodes = 2
		c := clustertest.New(t, o)
		c.Shard(2, natstest.Start(t, 1).URLs()[0])
		c.StartEtcd()
		c.StartAll()
		c.AwaitShards(1)
		load(t, o.Program, c.Nodes[0].Native, c.Nodes[0].HTTP)
		servers = append(servers, httpServer{"shard", c.Nodes[0].HTTP, ""})
	}
	return servers
}

// startAlone starts a standalone node.
func startAlone(t *testing.T, o clustertest.Options) *clustertest.Cluster {
	t.Helper()
	o.Alone, o.Nodes = true, 1
	c := clustertest.New(t, o)
	c.StartAll()
	c.AwaitReady()
	return c
}

// load imports a small generated market, and returns the ID of the import.
func load(t *testing.T, program, native, http string) string {
	t.Helper()
	cmd := exec.Command(program, "import", "-addr", native, "-")
	cmd.Stdin = strings.NewReader(output(t, exec.Command(program, "generate", "-subjects", "40", "-quarters", "12")))
	output(t, cmd)
	id := regexp.MustCompile(`"id":"(\w+)"`).FindStringSubmatch(get(t, http, "/api/v1/imports"))
	if id == nil {
		t.Fatal("the import is not listed")
	}
	return id[1]
}

// addFeed stores a feed that has every field. Its interval outlasts the test, since a stopped feed
// lacks some metrics.
func addFeed(t *testing.T, c *clustertest.Cluster) {
	t.Helper()
	sdk := c.Client()
	w := protocol.FeedWrite{Name: "pg", Cursor: "0/1", Source: "postgres://db/app", Put: protocol.Put{Table: "finance"}}
	_, err := sdk.Feed(t.Context(), &w)
	check(t, err)
	w.Expected, w.Status = w.Cursor, protocol.FeedStatus{Error: "connection refused", LagMillis: 1500, SlotBytes: 4096, Interval: 3600}
	_, err = sdk.Feed(t.Context(), &w)
	check(t, err)
}
