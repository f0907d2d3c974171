package bench

import (
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"strconv"
	"strings"

	"github.com/kamaitachi/kamaitachi/internal/security/certs"
	"github.com/kamaitachi/kamaitachi/internal/term/child"
)

// Session measures scenarios one after the other, on running servers or on a node of its own.
type Session struct {
	Load      Load // of every scenario; Run sets Scenario and Market
	Scenarios []Scenario
	Rounds    int  // runs of each scenario, of which the median counts
	Peer      bool // also measure a bare peer, in turn, and print the ratio
	Quiet     bool // show no progress

	// Without Load.Addresses, the session starts a node with a generated market of so many
	// subjects, and loads it over a transport, "kama" or "http".
	Subjects  int
	Transport string

	Program  string   // path of kamaitachi, for nodes and peers
	Env      []string // of these
	Out, Err io.Writer

	server *child.Process // the node of the session; nil = the servers are not its own
	ends   []func() error
}

// barePeers are the bare peers by transport: the command `kamaitachi bench NAME`, the scheme of its
// address, and the size of the head that it adds to each reply.
var barePeers = map[string]struct {
	name, scheme string
	head         int
}{
	"kama": {"echo", "echo", 0},
	"http": {"null-http", "http", NullHTTPHead},
}

// AddressOf returns the address of a node or gateway that runs as a child, for a transport, "kama"
// or "http". It is one of TLS if the environment, which the child shares, has certificates.
func AddressOf(p *child.Process, transport string) Address {
	a := Address{Scheme: "kama", Host: p.Addrs["native"]}
	if transport == "http" {
		a = Address{Scheme: "http", Host: p.Addrs["http"]}
	}
	if certs.Environment().Cert != "" {
		a.Scheme += "s"
	}
	return a
}

// Run measures all scenarios and returns their outcomes, each followed by that of the peer. It
// first prints the connections and the pipeline depth, on which the outcomes depend.
func (s *Session) Run(ctx context.Context) (all []*Outcome, err error) {
	defer func() { err = errors.Join(err, s.end()) }()
	if len(s.Load.Addresses) == 0 {
		if err := s.startNode(ctx); err != nil {
			return nil, err
		}
	}
	if s.Load.Market, err = AskMarket(ctx, s.Load.Addresses[0]); err != nil {
		return nil, err
	}
	if s.Out != nil {
		fmt.Fprintln(s.Out, s.Load.concurrency())
	}
	for _, scenario := range s.Scenarios {
		s.Load.Scenario = scenario
		outcomes, err := s.measure(ctx)
		if err != nil {
			return all, fmt.Errorf("scenario %s: %w", scenario, err)
		}
		all = append(all, outcomes...)
	}
	return all, nil
}

// end ends what the session has started.
func (s *Session) end() (err error) {
	for i := len(s.ends) - 1; i >= 0; i-- {
		err = errors.Join(err, s.ends[i]())
	}
	return err
}

// child returns the options of the programs that the session starts.
func (s *Session) child() child.Options { return child.Options{Env: s.Env, Err: s.Err} }

// startNode starts the node of the session, with its data in a temporary directory and more
// arguments.
func (s *Session) startNode(ctx context.Context, more ...string) error {
	dir, err := os.MkdirTemp("", "kamaitachi-bench-")
	if err != nil {
		return err
	}
	s.ends = append(s.ends, func() error { return os.RemoveAll(dir) })
	if s.server, err = child.Start(ctx, s.child(), s.Program, append(child.NodeArgs(filepath.Join(dir, "data")), more...)...); err != nil {
		return err
	}
	s.ends = append(s.ends, s.server.Stop)
	s.Load.Addresses = []Address{AddressOf(s.server, s.Transport)}
	fmt.Fprintf(s.Err, "loading a generated market of %d subjects ...\n", s.Subjects)
	return child.LoadMarket(ctx, s.child(), s.Program, s.server.Addrs["native"], s.Subjects, io.Discard)
}

// warmupRequests is the number of requests before the first measurement.
const warmupRequests = 2_000

// measure measures one scenario and returns the median outcome, and that of the peer.
func (s *Session) measure(ctx context.Context) ([]*Outcome, error) {
	warmup := s.Load
	warmup.Requests, warmup.Duration, warmup.Rate, warmup.Progress = warmupRequests, 0, 0, nil
	warmup.Seed += 1 << 32
	warm, err := Run(ctx, warmup)
	if err != nil {
		return nil, err
	}
	ours := func() (*Outcome, error) { return s.run(ctx, s.Load, s.server) }
	if !s.Peer {
		outcomes := make([]*Outcome, s.Rounds)
		for i := range outcomes {
			if outcomes[i], err = ours(); err != nil {
				return nil, err
			}
		}
		return []*Outcome{Median(outcomes)}, nil
	}
	of := barePeers[strings.TrimSuffix(s.Load.Addresses[0].Scheme, "s")]
	size := max(int(warm.ReplySize)-of.head, 64)
	p, err := child.Start(ctx, s.child(), s.Program, "bench", of.name, "-until-input-ends", "-bytes", strconv.Itoa(size))
	if err != nil {
		return nil, err
	}
	defer p.Stop()
	load := s.Load
	load.Addresses = []Address{{Scheme: of.scheme, Host: p.Addrs[of.name]}}
	as, bs, ratio, err := Compare(s.Rounds, ours, func() (*Outcome, error) { return s.run(ctx, load, p) })
	if err != nil {
		return nil, err
	}
	fmt.Fprintf(s.Out, "scenario %s: %s of %s\n", load.Scenario, ratio, of.scheme)
	return []*Outcome{Median(as), Median(bs)}, nil
}

// run runs a load, with the CPU time of the server if that is a child.
func (s *Session) run(ctx context.Context, load Load, server *child.Process) (*Outcome, error) {
	if !s.Quiet {
		defer load.ShowProgress(s.Err)()
	}
	if server != nil {
		load.ServerPID = server.PID()
	}
	return Run(ctx, load)
}

// FailedRequests returns an error that wraps ErrFailed if a request failed, so that scripts notice
// it.
func FailedRequests(outcomes ...*Outcome) error {
	failed, all := 0, 0
	for _, o := range outcomes {
		failed, all = failed+o.Failed, all+o.Requests
	}
	if failed > 0 {
		return fmt.Errorf("%d of %d %w", failed, all, ErrFailed)
	}
	return nil
}
