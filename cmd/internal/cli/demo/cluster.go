package demo

import (
	"context"
	"errors"
	"fmt"
	"io"
	"net"
	"os"
	"path/filepath"
	"time"

	"golang.org/x/sync/errgroup"

	"github.com/kamaitachi/kamaitachi/bench"
	"github.com/kamaitachi/kamaitachi/client"
	"github.com/kamaitachi/kamaitachi/internal/security/certs"
	"github.com/kamaitachi/kamaitachi/internal/term/child"
	"github.com/kamaitachi/kamaitachi/internal/term/table"
	"github.com/kamaitachi/kamaitachi/protocol"
)

// demo is a running demonstration: a standalone node, or a cluster.
type demo struct {
	Options
	dir string // of all data and logs

	etcd, gateway *child.Process   // nil with one node
	nats          *child.Process   // nil without shards
	nodes         []*child.Process // the first master is the first
}

// native returns the host:port of the native protocol.
func native(p *child.Process) string { return p.Addrs["native"] }

// name returns the name of node i.
func (d *demo) name(i int) string {
	switch {
	case d.Shards > 0:
		return d.shardName(i)
	case d.Nodes == 1:
		return "node"
	case i == 0:
		return "master"
	}
	return fmt.Sprintf("slave%d", i)
}

// start starts all processes and waits until they are ready.
func (d *demo) start(ctx context.Context) (err error) {
	if d.Shards > 0 {
		return d.startShards(ctx)
	}
	d.nodes = make([]*child.Process, d.Nodes)
	if d.Nodes == 1 {
		fmt.Fprintln(d.Out, "Starting a node, with its data in", d.dir)
		d.nodes[0], err = d.startChild(ctx, append(child.NodeArgs(filepath.Join(d.dir, "data")), d.frontPorts()...)...)
		return err
	}
	fmt.Fprintln(d.Out, "Starting an etcd, a master, two slaves and a gateway, with data and logs in", d.dir)
	began := time.Now()
	if err := d.startEtcd(ctx); err != nil {
		return err
	}
	g, starting := errgroup.WithContext(ctx)
	for i := range d.nodes {
		g.Go(func() error { return d.startNode(starting, i) })
	}
	g.Go(func() (err error) {
		d.gateway, err = d.startMember(starting, "gateway", "gateway", d.frontPorts()...)
		return err
	})
	if err := g.Wait(); err != nil {
		return err
	}
	for _, p := range append([]*child.Process{d.gateway}, d.nodes...) {
		if err := child.AwaitReady(ctx, p.Addrs["http"], child.DefaultWait); err != nil {
			return err
		}
	}
	fmt.Fprintf(d.Out, "Ready after %.1f s.\n", time.Since(began).Seconds())
	return nil
}

func (d *demo) startEtcd(ctx context.Context) (err error) {
	etcd := []string{"etcd", "-dir", filepath.Join(d.dir, "etcd"), "-listen", "127.0.0.1:0", "-log-file", d.log("etcd"), "-until-input-ends"}
	if d.TLS {
		etcd = append(etcd, "-cert", os.Getenv(certs.CertVariable), "-key", os.Getenv(certs.KeyVariable))
	}
	d.etcd, err = d.startChild(ctx, etcd...)
	return err
}

// awaitApplied waits until every node has applied the newest write that c has seen, so that all
// answer alike.
func (d *demo) awaitApplied(ctx context.Context, c *client.Client) error {
	for i, n := range d.nodes {
		err := c.Subjects(ctx, &protocol.ListSubjects{Limit: 1}, &protocol.SubjectList{},
			client.AtLeast(c.Applied()), client.Via(native(n)))
		if err != nil {
			return fmt.Errorf("%s: %w", d.name(i), err)
		}
	}
	return nil
}

// startChild starts the program with args and waits until it listens.
func (d *demo) startChild(ctx context.Context, args ...string) (*child.Process, error) {
	return child.Start(ctx, child.Options{Env: d.Env, Err: d.Err}, d.Program, args...)
}

// startNode starts node i of the cluster, on free ports, or on the same ones as before.
func (d *demo) startNode(ctx context.Context, i int) error {
	mode := "slave"
	if i == 0 {
		mode = "master"
	}
	args := []string{"-db", filepath.Join(d.dir, d.name(i)), "-set", "server.mode=" + mode,
		"-set", fmt.Sprintf("server.expect=%d", ClusterNodes)}
	if before := d.nodes[i]; before != nil {
		args = append(args, samePorts(before)...)
	} else {
		args = append(args, "-set", "server.replication_port=0", "-set", fmt.Sprintf("server.bootstrap=%t", i == 0))
	}
	p, err := d.startMember(ctx, "node", d.name(i), args...)
	if err == nil {
		d.nodes[i] = p
	}
	return err
}

// startMember starts a node or gateway of the cluster, on free ports unless args say otherwise.
func (d *demo) startMember(ctx context.Context, command, name string, args ...string) (*child.Process, error) {
	all := []string{command, "-until-input-ends", "-set", "server.port=0", "-set", "server.native_port=0",
		"-set", "server.service_name=demo-" + name, "-set", "etcd.endpoints=" + d.etcd.Addrs["etcd"],
		"-set", "log.file=" + d.log(name), "-set", "etcd.last_known=" + filepath.Join(d.dir, name+"_nodes.json")}
	if d.TLS {
		all = append(all, "-set", "etcd.ca_file="+os.Getenv(certs.CAVariable))
	}
	return d.startChild(ctx, append(all, args...)...)
}

// samePorts returns the flags that give a node the ports that it had.
func samePorts(p *child.Process) (args []string) {
	for name, key := range map[string]string{"native": "native_port", "http": "port", "replication": "replication_port"} {
		if _, port, err := net.SplitHostPort(p.Addrs[name]); err == nil {
			args = append(args, "-set", "server."+key+"="+port)
		}
	}
	return args
}

func (d *demo) log(name string) string { return filepath.Join(d.dir, name+".log") }

// stop ends all processes, the gateway first and etcd last.
func (d *demo) stop() error {
	var err error
	for _, p := range append(append([]*child.Process{d.gateway}, d.nodes...), d.nats, d.etcd) {
		if p != nil {
			err = errors.Join(err, p.Stop())
		}
	}
	return err
}

// front returns the process that clients address: the gateway if there is one.
func (d *demo) front() *child.Process {
	if d.gateway != nil {
		return d.gateway
	}
	return d.nodes[0]
}

// route is a combination of addresses and transport that is measured, with its outcomes.
type route struct {
	name     string
	load     bench.Load
	outcomes []*bench.Outcome // of each scenario
}

// routes returns native and JSON, straight and through the gateway.
func (d *demo) routes() (all []route) {
	add := func(name string, processes ...*child.Process) {
		var native, json []bench.Address
		for _, p := range processes {
			native, json = append(native, bench.AddressOf(p, "kama")), append(json, bench.AddressOf(p, "http"))
		}
		all = append(all, route{name: name + ", native", load: bench.Load{Addresses: native}},
			route{name: name + ", JSON", load: bench.Load{Addresses: json, Conns: httpConns, Pipeline: 1}})
	}
	add("direct", d.nodes...)
	if d.gateway != nil {
		add("gateway", d.gateway)
	}
	return all
}

// printRoutes prints the throughput and P99 of each scenario over each route as one table.
func printRoutes(w io.Writer, routes []route) error {
	names, columns := []string{""}, []string{"scenario"}
	for _, r := range routes {
		names, columns = append(names, r.name, ""), append(columns, "requests/s", "P99 ms")
	}
	t := table.Right(names...)
	t.Row(columns...)
	for sc := range routes[0].outcomes {
		row := []string{routes[0].outcomes[sc].Scenario.String()}
		for _, r := range routes {
			o := r.outcomes[sc]
			row = append(row, fmt.Sprintf("%.0f", o.QPS()), fmt.Sprintf("%.1f", o.Millis(99)))
		}
		t.Row(row...)
	}
	return t.Write(w)
}
