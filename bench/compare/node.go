package compare

import (
	"context"
	"fmt"
	"os"
	"slices"
	"time"

	"github.com/kamaitachi/kamaitachi/bench"
	"github.com/kamaitachi/kamaitachi/client"
	"github.com/kamaitachi/kamaitachi/ingest/sample/generator"
	"github.com/kamaitachi/kamaitachi/internal/base/pause"
	"github.com/kamaitachi/kamaitachi/internal/term/child"
	"github.com/kamaitachi/kamaitachi/protocol"
)

// startWait limits the start of a node, which may load tens of millions of values.
const startWait = 10 * time.Minute

// nodeSpec identifies a node that runs until the end of the run.
type nodeSpec struct {
	market  marketSize
	process int  // distinguishes nodes that are otherwise alike
	written bool // benchmarks change its data
	pinned  bool // it has a core of its own
	formula bool // it has prices and a formula
	trading bool // it is that of the trading day
	counted bool // it runs under callgrind
}

// patientQueue lets the callers of slow screens wait for each other. A rejection fails the run.
const patientQueue = "limits.max_queue_age=10s"

// node is a running node.
type node struct {
	*child.Process
	sdk    *client.Client
	market *bench.Market // nil until askMarket
	decks  map[bench.Scenario]*bench.Deck
	dates  dateSource
}

// marketNode returns the node of a spec, which is started on first use. set is that of startNode.
func (l *lab) marketNode(ctx context.Context, spec nodeSpec, set ...string) (*node, error) {
	if n, ok := l.nodes[spec]; ok {
		return n, nil
	}
	dir, err := l.copyMarket(ctx, spec.market)
	if err != nil {
		return nil, err
	}
	n, err := l.startNode(ctx, &l.closers, dir, set...)
	if err != nil {
		return nil, err
	}
	if err := n.askMarket(ctx); err != nil {
		return nil, err
	}
	l.nodes[spec] = n
	return n, nil
}

// copyMarket returns a new data directory with a generated market.
func (l *lab) copyMarket(ctx context.Context, m marketSize) (string, error) {
	imported, err := l.importMarket(ctx, m)
	if err != nil {
		return "", err
	}
	dir := l.newDir("node")
	defer settleDisk()
	return dir, os.CopyFS(dir, os.DirFS(imported))
}

// importMarket returns a data directory with a generated market. Each is imported once.
func (l *lab) importMarket(ctx context.Context, m marketSize) (string, error) {
	if dir, ok := l.imported[m]; ok {
		return dir, nil
	}
	file, err := l.marketFile(m)
	if err != nil {
		return "", err
	}
	dir := l.newDir("market")
	if _, err := l.command(ctx, nil, "import", "-create", "-db", dir, file); err != nil { // a wide market has new indicators
		return "", err
	}
	l.imported[m] = dir
	return dir, nil
}

// startNode starts a node over a data directory, which may be new, with configuration values of the
// form section.key=value. It adds the node's stop function to ends, usually &l.ends.
func (l *lab) startNode(ctx context.Context, ends *[]func() error, dir string, set ...string) (*node, error) {
	return l.runNode(ctx, ends, child.NodeArgs(dir, set...))
}

// runNode is startNode for a whole command line.
func (l *lab) runNode(ctx context.Context, ends *[]func() error, args []string) (*node, error) {
	return l.runNodeAs(ctx, ends, args, "")
}

// runNodeAs is runNode for a node that requires a token.
func (l *lab) runNodeAs(ctx context.Context, ends *[]func() error, args []string, token string) (*node, error) {
	p, err := l.start(ctx, ends, args...)
	if err != nil {
		return nil, err
	}
	if err := child.AwaitReady(ctx, p.Addrs["http"], startWait); err != nil {
		return nil, err
	}
	n := &node{Process: p}
	o := client.Options{Addresses: []string{p.Addrs["native"]}, Name: "kamaitachi bench", Credentials: client.Credentials{Token: token}}
	if n.sdk, err = client.Connect(ctx, o); err != nil {
		return nil, err
	}
	*ends = append(*ends, n.sdk.Close)
	return n, nil
}

// askMarket reads the subjects and indicators of a generated market, from which loads are made.
func (n *node) askMarket(ctx context.Context) (err error) {
	if n.market, err = bench.AskMarket(ctx, n.address("")); err != nil {
		return err
	}
	n.market.Topic, n.decks = generator.Topic, map[bench.Scenario]*bench.Deck{}
	return nil
}

// address returns the address of the node for a scheme; "" = native.
func (n *node) address(scheme string) bench.Address { return bench.AddressOf(n.Process, scheme) }

// load returns a load for the node. All benchmarks share the node's decks, so that none repeats the
// requests of another.
func (n *node) load(s shape, scheme string) bench.Load {
	if n.decks[s.scenario] == nil {
		n.decks[s.scenario] = &bench.Deck{}
	}
	load := s.load(n.market, n.address(scheme), n.PID())
	load.Deck = n.decks[s.scenario]
	return load
}

// newest returns the newest values of all subjects.
func (n *node) newest(ctx context.Context) (*protocol.Result, error) {
	all := &protocol.Result{IDs: n.market.IDs}
	for offset := 0; offset < len(n.market.Keys); offset += protocol.MaxLimit {
		var page protocol.Result
		q := protocol.Snapshot{View: protocol.View{IDs: n.market.IDs}, Topic: n.market.Topic, Fresh: protocol.FreshNone,
			Ranking: protocol.Ranking{Offset: offset, Limit: protocol.MaxLimit}}
		if err := n.sdk.Snapshot(ctx, &q, &page); err != nil {
			return nil, fmt.Errorf("query the newest values: %w", err)
		}
		all = join(all, &page)
	}
	return all, nil
}

// join returns the rows of both results, which must have the same columns.
func join(a, b *protocol.Result) *protocol.Result {
	r := &protocol.Result{IDs: a.IDs, Subjects: slices.Concat(a.Subjects, b.Subjects)}
	for column := range a.IDs {
		r.Values = append(append(r.Values, a.Column(column)...), b.Column(column)...)
	}
	return r
}

// stat returns a metric of the node by its name in STATS, such as history_bytes.
func (n *node) stat(ctx context.Context, name string, how ...client.CallOption) (float64, error) {
	stats, err := n.sdk.Stats(ctx, how...)
	if err != nil {
		return 0, err
	}
	for _, s := range stats {
		if s.Name == name {
			return s.Number, nil
		}
	}
	return 0, fmt.Errorf("the node has no metric %q", name)
}

// catchUpWait limits how long a replica may lag behind an acknowledged write.
const catchUpWait = 30 * time.Second

// expectReports returns an error unless the node stores this number of reports. It waits while
// there are fewer, because in a cluster the metric may come from a replica that lags.
func (n *node) expectReports(ctx context.Context, want int) error {
	for began := time.Now(); ; {
		got, err := n.stat(ctx, "reports")
		if err != nil || int(got) == want {
			return err
		}
		if int(got) > want || time.Since(began) > catchUpWait {
			return fmt.Errorf("%w: the node has %.0f reports, want %d", errMismatch, got, want)
		}
		if err := pause.For(ctx, 20*time.Millisecond); err != nil {
			return err
		}
	}
}
