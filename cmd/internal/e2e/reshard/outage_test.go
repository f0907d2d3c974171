package reshard_test

import (
	"fmt"
	"net/http"
	"os"
	"path/filepath"
	"strings"
	"sync"
	"testing"

	"github.com/kamaitachi/kamaitachi/client"
	"github.com/kamaitachi/kamaitachi/internal/test/clustertest"
	"github.com/kamaitachi/kamaitachi/internal/test/natstest"
	"github.com/kamaitachi/kamaitachi/internal/test/testport"
	"github.com/kamaitachi/kamaitachi/protocol"
)

// pair is a filled cluster of two shards with one node each.
type pair struct {
	*clustertest.Cluster
	nats *natstest.Cluster
}

func sets(settings ...string) (args []string) {
	for _, s := range settings {
		args = append(args, "-set", s)
	}
	return args
}

// startPair starts a pair. If prepare is not nil, it may change the arguments of the nodes.
func startPair(t *testing.T, prepare func(pair), settings ...string) pair {
	p := pair{clustertest.New(t, clustertest.Options{Nodes: 2}), natstest.Start(t, 1)}
	p.Shard(2, p.nats.URLs()[0])
	for _, n := range p.Nodes {
		n.Args = append(n.Args, sets(settings...)...)
	}
	if prepare != nil {
		prepare(p)
	}
	p.StartEtcd()
	p.StartAll()
	p.AwaitShards(1)
	fill(t, p.Client())
	p.Level()
	return p
}

// config writes the configuration of a node to node.ini, and returns its path.
func (p pair) config(t *testing.T, shard int) string {
	n, path := p.Nodes[shard], filepath.Join(p.Dir, "node.ini")
	port := func(address string) string { return address[strings.LastIndexByte(address, ':')+1:] }
	must(t, os.WriteFile(path, fmt.Appendf(nil, "[server]\nmode = master\ndata_dir = %s\nport = %s\nnative_port = %s\n[etcd]\nendpoints = %s\n"+
		"[cluster]\nlog = jetstream\nshards = 2\nshard = %d\nsecret_file = %s\n[jetstream]\nservers = %s\nreplicas = 1\nallow_unsafe = true\n",
		n.Dir, port(n.HTTP), port(n.Native), p.Etcd(), shard, filepath.Join(p.Dir, "cluster.secret"), p.nats.URLs()[0]), 0o600))
	return path
}

// status returns the HTTP status of a POST, or 0.
func status(address, path, body string) int {
	r, err := (&http.Client{Timeout: clustertest.Timeout}).Post("http://"+address+path, "application/json", strings.NewReader(body))
	if err != nil {
		return 0
	}
	r.Body.Close()
	return r.StatusCode
}

func TestADeadShardAffectsOnlyWhatNeedsIt(t *testing.T) {
	t.Parallel()
	for name, fail := range map[string]func(*clustertest.Node){"killed": (*clustertest.Node).Kill, "hanging": (*clustertest.Node).Pause} {
		t.Run(name, func(t *testing.T) {
			p := startPair(t, nil, "etcd.ttl=5m") // the dead node stays listed
			g, n := p.StartGateway(), p.Nodes[0]
			p.Within("the gateway is ready", g.Ready)
			must(t, p.Client().Screen(t.Context(), &protocol.Screen{Table: "daily"}, new(protocol.ScreenResult), client.Via(n.Native)))
			fail(p.Nodes[1])
			for _, address := range []string{g.HTTP, n.HTTP} {
				keepsServing(t, address, "/kamaitachi/api/data/v1/snapshot", `{"table":%q,"ids":"v","subjects":"`+key(0)+","+key(1)+","+onShard(1)+`"}`)
				keepsServing(t, address, "/api/v2/screen", `{"table":%q,"where":"v > 0"}`)
			}
			for i, address := range []string{g.Native, n.Native} {
				file := filepath.Join(t.TempDir(), "one.csv")
				must(t, os.WriteFile(file, fmt.Appendf(nil, "subject,report_date,v\n%s,2023-12-31,%d\n", onShard(1), i), 0o600))
				before := n.Stats()["errors_unavailable"].(float64)
				run(t, 0, "shard 1 is unavailable", "import", "-addr", address, "-table", "yearly", file)
				if tries := n.Stats()["errors_unavailable"].(float64) - before; tries < 1 || tries > 16 {
					t.Errorf("an import into an unsplit table has asked for the dead shard %v times", tries)
				}
			}
		})
	}
}

// keepsServing sends enough failing queries of the split table to open a breaker, and then one of
// the unsplit table.
func keepsServing(t *testing.T, address, path, query string) {
	t.Helper()
	for range 2 {
		var failing sync.WaitGroup
		for range 12 {
			failing.Go(func() {
				if got := status(address, path, fmt.Sprintf(query, "daily")); got != http.StatusServiceUnavailable {
					t.Errorf("%s of the split table: status %d", path, got)
				}
			})
		}
		failing.Wait()
	}
	code, body := clustertest.Ask(address, http.MethodPost, path, fmt.Sprintf(query, "yearly"))
	if code != http.StatusOK || !strings.Contains(body, `"data":[`) {
		t.Errorf("%s of the unsplit table: %s", path, body)
	}
}

// onShard returns the first subject of one of two shards.
func onShard(shard int) string {
	for i := 0; ; i++ {
		if int(protocol.SlotOf(key(i)))%2 == shard {
			return key(i)
		}
	}
}

func TestShardsFindEachOtherWithoutEtcd(t *testing.T) {
	t.Parallel()
	p := startPair(t, nil)
	p.Nodes[1].Stop()
	p.Within("etcd no longer lists shard 1", func() bool { return p.Nodes[0].Stats()["shard_min_readers"] == 0.0 })
	p.KillEtcd()
	p.Nodes[0].Kill()
	p.StartAll()
	p.AwaitReady()
	for _, n := range p.Nodes {
		var r protocol.ScreenResult
		if err := p.Client().Screen(t.Context(), &protocol.Screen{Table: "daily"}, &r, client.Via(n.Native)); err != nil || r.Total != subjects {
			t.Errorf("%s finds %d subjects: %v", n.Name, r.Total, err)
		}
	}
	p.Nodes[0].Kill()
	if out := run(t, 0, "", "verify", "-db", p.Nodes[0].Dir); strings.Contains(out, "PEERS") {
		t.Errorf("verify does not know the file of the peers:\n%s", out)
	}
}

func TestDoctorReportsAWrongShard(t *testing.T) {
	t.Parallel()
	p := startPair(t, nil)
	doctor := func(text string, settings ...string) {
		t.Helper()
		run(t, 1, text, append([]string{"doctor", "-config", p.config(t, 1)}, sets(settings...)...)...)
	}
	doctor("the running node holds shard 1 of 2, but is configured as shard 0 of 2", "cluster.shard=0")
	p.Nodes[1].Stop()
	doctor("holds shard 1 of 2, as configured") // the shard has no ready node
	doctor("holds shard 1 of 2, but is configured as shard 0 of 2", "cluster.shard=0")
	doctor("holds shard 1 of 2, but is configured as shard 1 of 3", "cluster.shards=3")
	doctor("the cluster has 2 shards, but the node is configured for 3", "cluster.shards=3", "server.data_dir="+t.TempDir())
	doctor("on JetStream, but the node is not configured for it", "cluster.log=raft", "cluster.shards=1", "cluster.shard=0",
		"server.replication_port="+testport.Port(t))
}
