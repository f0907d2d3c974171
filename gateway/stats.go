package gateway

import (
	"context"
	"math"
	"slices"
	"sync"
	"time"

	"github.com/kamaitachi/kamaitachi/httpcompat"
	"github.com/kamaitachi/kamaitachi/internal/cluster/freshness"
	"github.com/kamaitachi/kamaitachi/internal/telemetry/metric"
	"github.com/kamaitachi/kamaitachi/protocol"
)

// Stats returns the cluster's figures with those of the gateway's own work.
func (g *Gateway) Stats(ctx context.Context) (httpcompat.Stats, error) {
	stats, err := g.Cluster(ctx)
	stats.Figures = g.appendOwn(stats.Figures)
	if g.front != nil {
		stats.Timed = g.front.Timed()
	}
	return stats, err
}

// Cluster returns a row for each node, and the cluster's figures.
func (g *Gateway) Cluster(ctx context.Context) (httpcompat.Stats, error) {
	listed := g.members.all()
	peers := slices.Concat(listed, g.roll.absent(listed))
	names := make([]string, len(peers))
	for i, p := range peers {
		names[i] = p.name
	}
	away := map[string]bool{}
	if nodes, err := g.link.get(); err == nil {
		for _, n := range nodes.Nodes() {
			away[n.Addr] = n.Conns == 0
		}
	}
	brief, cancel := context.WithTimeout(ctx, awayWait)
	defer cancel()
	return ClusterStats("gateway", g.started, names, func(i int) (protocol.StatList, error) {
		switch {
		case i >= len(listed):
			return nil, errUnlisted
		case away[peers[i].addr]:
			return g.statsOf(brief, peers[i])
		}
		return g.statsOf(ctx, peers[i])
	}), nil
}

// awayWait is how long statistics, which every import reads, wait for a node without a connection.
const awayWait = 250 * time.Millisecond

// ClusterStats returns a row for each of some nodes, and the cluster's figures: the sum of what the
// nodes do, and the greatest of what they hold, since each holds a full copy. A node that does not
// answer has a row that says so. role and started are those of the process that asks; figures asks
// a node, and is called for all at once.
func ClusterStats(role string, started time.Time, nodes []string, figures func(i int) (protocol.StatList, error)) httpcompat.Stats {
	rows, faults := make([]protocol.StatList, len(nodes)), make([]error, len(nodes))
	var asking sync.WaitGroup
	for i := range nodes {
		asking.Go(func() { rows[i], faults[i] = figures(i) })
	}
	asking.Wait()
	var stats httpcompat.Stats
	total := newTotal()
	for i, name := range nodes {
		row := protocol.StatList{{Name: "up", Number: 1}}
		if faults[i] != nil {
			row = protocol.StatList{{Name: "up"}, {Name: "error", Text: faults[i].Error()}}
		} else {
			total.add(rows[i])
		}
		stats.Nodes = append(stats.Nodes, httpcompat.NodeStats{Node: name, Figures: append(row, rows[i]...)})
	}
	stats.Figures = total.figures(role, len(nodes), time.Since(started))
	return stats
}

// appendOwn appends what the gateway counts of its own work, under names of their own.
func (g *Gateway) appendOwn(s protocol.StatList) protocol.StatList {
	own := protocol.StatList{freshness.Stat(g.link.client.Staleness())}
	if nodes, err := g.link.get(); err == nil {
		c := nodes.Counts()
		own = append(own, stat("retries", c.Retries), stat("redirects", c.Redirects), stat("retries_over_budget", c.OverBudget),
			stat("circuit_open", c.CircuitOpen), stat("hedges", c.Hedges))
	}
	if g.front != nil {
		t := g.front.Totals()
		own = g.front.handles.AppendStats(g.front.AppendStats(own, &t))
	}
	own = g.watches.AppendStats(own)
	for _, f := range own {
		f.Name = "gateway_" + f.Name
		s = append(s, f)
	}
	return s
}

func stat(name string, number uint64) protocol.Stat {
	return protocol.Stat{Name: name, Number: float64(number)}
}

// total adds up the figures of nodes.
type total struct {
	up      int // nodes that answered
	cluster string
	names   []string
	values  map[string]float64
}

// newTotal returns the total of no nodes, with the figures that every total has.
func newTotal() *total {
	t := &total{values: map[string]float64{}}
	for _, name := range httpcompat.StatNames {
		if name != statRole && name != statUptime {
			t.names = append(t.names, name)
			t.values[name] = 0
		}
	}
	return t
}

// Figures that are not simply added up.
const (
	statRole    = "role"
	statUptime  = "uptime_seconds"
	statCluster = "cluster"
	statHitRate = "cache_hit_rate"
)

// add adds the figures of one node.
func (t *total) add(row protocol.StatList) {
	t.up++
	for _, f := range row {
		switch _, known := t.values[f.Name]; {
		case f.Name == statRole || f.Name == statUptime || math.IsNaN(f.Number):
		case f.Text != "":
			if f.Name == statCluster {
				t.cluster = f.Text
			}
		case !known:
			t.names = append(t.names, f.Name)
			t.values[f.Name] = f.Number
		case metric.Summed(f.Name):
			t.values[f.Name] += f.Number
		default:
			t.values[f.Name] = max(t.values[f.Name], f.Number)
		}
	}
}

// figures returns the total. Of the texts only the cluster's id is kept, on which the nodes agree.
func (t *total) figures(role string, nodes int, uptime time.Duration) protocol.StatList {
	t.values[statHitRate] = httpcompat.HitRate(uint64(t.values["cache_hits"]), uint64(t.values["cache_misses"]))
	out := protocol.StatList{{Name: statRole, Text: role}}
	if t.cluster != "" {
		out = append(out, protocol.Stat{Name: statCluster, Text: t.cluster})
	}
	out = append(out,
		protocol.Stat{Name: statUptime, Number: uptime.Seconds()},
		protocol.Stat{Name: "node_count", Number: float64(nodes)},
		protocol.Stat{Name: "nodes_up", Number: float64(t.up)})
	for _, name := range t.names {
		out = append(out, protocol.Stat{Name: name, Number: t.values[name]})
	}
	return out
}
