// Package demo shows the product on one machine: it starts a node or a cluster on free ports, ranks
// real company reports, measures the four scenarios, and kills the master of the cluster to show
// that reads go on. Options.Live serves a fictional market with moving prices instead.
package demo

import (
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"strings"
	"time"

	"github.com/kamaitachi/kamaitachi/bench"
	"github.com/kamaitachi/kamaitachi/client"
	"github.com/kamaitachi/kamaitachi/ingest/sample/bundled"
	"github.com/kamaitachi/kamaitachi/internal/base/shellword"
	"github.com/kamaitachi/kamaitachi/internal/security/certs"
)

// ClusterNodes is the number of nodes of the cluster.
const ClusterNodes = 3

// DefaultTime is the command's default for Options.Time.
const DefaultTime = 2 * time.Second

// importWait limits the import of the data. The queries need all of it, so exceeding the limit is
// an error.
const importWait = 2 * time.Minute

// Options of Run. Keep and Env may be left out.
type Options struct {
	Program  string   // path of kamaitachi
	Name     string   // the program in commands that are printed
	Env      []string // of the processes, as os.Environ returns it; default that of this process
	Out, Err io.Writer

	Nodes    int  // 1, or ClusterNodes with an etcd and a gateway
	Shards   int  // 2 to MaxShards: show a split table instead, ignoring Nodes, Requests and Time
	Live     bool // serve a fictional market until ctx ends; only TLS and the ports apply
	Requests int  // of each scenario and transport
	Keep     bool // keep everything running until ctx ends, and print commands to try
	TLS      bool // encrypt every port, with certificates made for this

	// Port and NativePort are the HTTP port and the native port of the gateway, or of the only
	// node. A port of 0 means a free port.
	Port, NativePort int

	// Time ends the load of a scenario and transport if Requests has not ended it; 0 = no limit.
	Time time.Duration

	// Load writes the company reports to the node at a native address.
	Load func(ctx context.Context, addr string) error
}

// Run runs the demonstration and removes its data.
func Run(ctx context.Context, o Options) error {
	if err := errors.Join(checkPort("-port", o.Port), checkPort("-native-port", o.NativePort)); err != nil {
		return err
	}
	dir, err := os.MkdirTemp("", "kamaitachi-demo-")
	if err != nil {
		return err
	}
	defer os.RemoveAll(dir)
	d := &demo{Options: o, dir: dir}
	if o.Live {
		if err := d.dropSettings(); err != nil {
			return err
		}
	}
	if o.TLS {
		forget, err := d.certify()
		if err != nil {
			return err
		}
		defer forget()
	}
	if o.Live {
		if err = d.runLive(ctx); ctx.Err() != nil {
			err = nil // Ctrl-C is its normal end, also during a write
		}
		return errors.Join(err, d.stop())
	}
	err = d.start(ctx)
	if err == nil {
		err = d.show(ctx)
	}
	if err == nil && o.Keep {
		d.printCommands()
		<-ctx.Done()
	}
	return errors.Join(err, d.stop())
}

// show loads the reports, ranks and screens them, measures the scenarios, and kills the master of a
// cluster.
func (d *demo) show(ctx context.Context) error {
	if d.Shards > 0 {
		return d.showShards(ctx)
	}
	fmt.Fprintf(d.Out, "Loading %s:\n  ", bundled.Attribution)
	if err := importWithin(ctx, importWait, func(ctx context.Context) error { return d.Load(ctx, native(d.nodes[0])) }); err != nil {
		return err
	}
	if err := d.settle(ctx); err != nil {
		return err
	}
	if err := d.showExamples(ctx); err != nil {
		return err
	}
	if err := d.showScreen(ctx); err != nil {
		return err
	}
	outcomes, err := d.measure(ctx)
	if err != nil {
		return err
	}
	if err := bench.FailedRequests(outcomes...); err != nil || d.gateway == nil {
		return err
	}
	return d.killMaster(ctx, readRate(outcomes))
}

// importWithin runs an import, and cancels it at a time limit.
func importWithin(ctx context.Context, limit time.Duration, run func(context.Context) error) error {
	limited, cancel := context.WithTimeout(ctx, limit)
	defer cancel()
	err := run(limited)
	if err != nil && limited.Err() != nil && ctx.Err() == nil {
		return fmt.Errorf("the import did not finish within %s; try again when the machine is less busy: %w", limit, err)
	}
	return err
}

// settle waits until all nodes have applied all writes.
func (d *demo) settle(ctx context.Context) error {
	c, err := d.openNodes(ctx)
	if err != nil {
		return err
	}
	defer c.Close()
	for _, n := range d.nodes {
		if _, err := c.Stats(ctx, client.Via(native(n))); err != nil { // from which c learns the applied index
			return err
		}
	}
	return d.awaitApplied(ctx, c)
}

// httpConns is the number of connections to the JSON endpoints.
const httpConns = 50

// measure measures each scenario over each route and prints the table.
func (d *demo) measure(ctx context.Context) ([]*bench.Outcome, error) {
	market, err := bench.AskMarket(ctx, bench.AddressOf(d.nodes[0], "kama"))
	if err != nil {
		return nil, err
	}
	var all []*bench.Outcome
	routes := d.routes()
	for i := range routes {
		r := &routes[i]
		for sc := bench.PeriodOfSome; sc <= bench.SnapshotAtDate; sc++ {
			load := r.load
			load.Market, load.Requests, load.Duration, load.Seed, load.Scenario = market, d.Requests, d.Time, 1, sc
			finish := load.ShowProgress(d.Err)
			o, err := bench.Run(ctx, load)
			finish()
			if err != nil {
				return nil, fmt.Errorf("scenario %s, %s: %w", sc, r.name, err)
			}
			if o.Failed > 0 {
				fmt.Fprintf(d.Err, "scenario %s, %s: %d of %d requests failed\n", sc, r.name, o.Failed, o.Requests)
			}
			r.outcomes, all = append(r.outcomes, o), append(all, o)
		}
	}
	length := fmt.Sprintf("%d requests each", d.Requests)
	if d.Time > 0 {
		length = fmt.Sprintf("at most %s or %s", d.Time, length)
	}
	fmt.Fprintf(d.Out, "\nThe four scenarios, %s, none repeated.\n"+
		"Native: %d connections with %d requests in flight on each; JSON: %d connections with one.\n"+
		"All programs and the load generator share this machine's cores.\n\n",
		length, bench.DefaultConns, bench.DefaultPipeline, httpConns)
	return all, printRoutes(d.Out, routes)
}

// printCommands prints commands to try while everything keeps running.
func (d *demo) printCommands() {
	d.printConsole()
	if d.Shards > 0 {
		d.printShardCommands()
		return
	}
	addr, http := bench.AddressOf(d.front(), "kama").String(), bench.AddressOf(d.front(), "http")
	fmt.Fprintf(d.Out, "\nEverything keeps running, with data and logs in %s. Try, in another terminal:\n\n", d.dir)
	curl := "curl"
	if d.TLS {
		curl += " --cacert " + shellword.Quote(os.Getenv(certs.CAVariable))
		fmt.Fprintf(d.Out, "  export %s=%s\n", certs.CAVariable, shellword.Quote(os.Getenv(certs.CAVariable)))
	}
	for _, line := range []string{
		"query snapshot -addr ADDR -topic us_listed -ids assets,equity -field assets",
		"screen -addr ADDR -columns 'revenue = ttm(operating_revenue)' -sort 'revenue desc' -at 2016-06-30",
		"query recent -addr ADDR -subjects us:AAPL -ids operating_revenue,operating_income -o json",
		"query period -addr ADDR -subjects us:AAPL,us:MSFT -ids operating_revenue -from 2015-01-01 -to 2016-12-31 -o csv",
		"screen 'ttm(operating_revenue) > 1e10 and yoy(sq(operating_revenue)) > 20%' -addr ADDR -topic us_listed -columns 'revenue = ttm(operating_revenue)'",
		"query stats -addr ADDR",
		"bench -addr ADDR -scenario 3 -duration 5s",
	} {
		fmt.Fprintf(d.Out, "  %s %s\n", shellword.Quote(d.Name), strings.Replace(line, "ADDR", shellword.Quote(addr), 1))
	}
	fmt.Fprintf(d.Out, "\nor over JSON:\n\n  %s -X POST %s/kamaitachi/api/data/v1/snapshot -d \\\n"+
		"    '{\"ids\":\"assets,equity\",\"topic\":\"us_listed\",\"field\":\"assets\",\"limit\":3}'\n"+
		"  %s %s/stats\n", curl, shellword.Quote(http.String()), curl, shellword.Quote(http.String()))
	for i, n := range d.nodes {
		fmt.Fprintf(d.Out, "\n%-7s %s  %s  process %d", d.name(i), bench.AddressOf(n, "kama"), bench.AddressOf(n, "http"), n.PID())
	}
	fmt.Fprintln(d.Out, "\n\nPress Ctrl-C to stop it and remove its data.")
}
