package cli

import (
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"strconv"
	"strings"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"github.com/kamaitachi/kamaitachi/bench"
	"github.com/kamaitachi/kamaitachi/internal/term/command"
)

// benchFlags are the flags of `kamaitachi bench`.
type benchFlags struct {
	bench.Session
	overload         bool
	targets          []string
	addrs, scenarios string
	jsonFile         string
}

func benchCommand(s Streams) *cobra.Command {
	c := command.New(benchText, 0, func(f *pflag.FlagSet) command.Run {
		b := &benchFlags{}
		b.define(f)
		return func(ctx context.Context, _ []string) error { return b.run(ctx, s) }
	})
	c.AddCommand(peerCommand(s, "echo", "serve fixed responses over the native framing, as a baseline", bench.ServeEcho),
		peerCommand(s, "null-http", "serve fixed responses over HTTP, as a baseline", bench.ServeNullHTTP))
	return c
}

func (b *benchFlags) define(f *pflag.FlagSet) {
	f.StringVar(&b.addrs, "addr", "", "`addresses` to send load to, comma separated, kama:// or http://; none = start a node with "+
		"generated data")
	f.StringVar(&b.scenarios, "scenario", "1,2,3,4", "`scenarios`, comma separated")
	f.IntVar(&b.Load.Conns, "conns", bench.DefaultConns, "connections")
	f.IntVar(&b.Load.Pipeline, "pipeline", bench.DefaultPipeline, "requests in flight on each connection")
	f.IntVar(&b.Load.Requests, "requests", 0, "total number of requests (default 100,000 unless -duration is given)")
	f.DurationVar(&b.Load.Duration, "duration", 0, "stop after this `time`")
	f.IntVar(&b.Load.Repeat, "repeat", 0, "cycle through `N` distinct requests; 0 = every request is new")
	f.Float64Var(&b.Load.Rate, "rate", 0, "requests per second (open loop); 0 = as fast as responses arrive (closed loop)")
	f.Uint64Var(&b.Load.Seed, "seed", 1, "random seed for the requests")
	f.IntVar(&b.Rounds, "rounds", 1, "number of runs; the median is reported")
	f.BoolVar(&b.Peer, "peer", false, "also measure a bare server with the same transport and response size, in alternation, and "+
		"print the ratio")
	f.StringVar(&b.Transport, "transport", "kama", "`protocol` for the node that bench starts: kama or http")
	choices(f, "transport", "kama", "http")
	f.StringVar(&b.jsonFile, "json", "", "also write the results to this `file`")
	f.IntVar(&b.Subjects, "subjects", 5000, "number of generated subjects, without -addr")
	f.BoolVar(&b.overload, "overload", false, "start a node and a gateway, and load them at 1, 2 and 3 times their capacity")
	f.StringSliceVar(&b.targets, "targets", bench.OverloadTargets, "`targets` of -overload, comma separated; -duration is the length of "+
		"one measurement")
	f.BoolVar(&b.Quiet, "quiet", false, "do not show progress")
}

// check parses the flags that are texts, and returns what is wrong with them.
func (b *benchFlags) check() error {
	for _, part := range strings.Split(b.scenarios, ",") {
		n, err := strconv.Atoi(strings.TrimSpace(part))
		if err != nil || n < int(bench.PeriodOfSome) || n > int(bench.SnapshotAtDate) {
			return usageError("-scenario %q: want numbers from 1 to 4", part)
		}
		b.Scenarios = append(b.Scenarios, bench.Scenario(n))
	}
	for _, text := range strings.Split(b.addrs, ",") {
		if text = strings.TrimSpace(text); text == "" {
			continue
		}
		a, err := bench.ParseAddress(text)
		if err != nil {
			return usageError("-addr: %v", err)
		}
		b.Load.Addresses = append(b.Load.Addresses, a)
	}
	switch {
	case b.Peer && b.Load.Rate > 0:
		return usageError("use either -peer, which compares throughput, or -rate, which fixes it")
	case b.overload && len(b.Load.Addresses) > 0:
		return usageError("-overload starts its own node and gateway: omit -addr")
	case bench.CheckOverloadTargets(b.targets) != nil:
		return usageError("-targets: %v", bench.CheckOverloadTargets(b.targets))
	case b.Rounds < 1:
		return usageError("-rounds %d: want at least 1", b.Rounds)
	case b.Transport != "kama" && b.Transport != "http":
		return usageError("-transport %q: want kama or http", b.Transport)
	}
	return nil
}

func (b *benchFlags) run(ctx context.Context, s Streams) error {
	if err := b.check(); err != nil {
		return err
	}
	var err error
	if b.Program, err = os.Executable(); err != nil {
		return fmt.Errorf("locate the executable: %w", err)
	}
	b.Env, b.Out, b.Err = s.Env, s.Out, s.Err
	if b.overload {
		outcomes, err := b.Overload(ctx, b.targets)
		return errors.Join(bench.WriteOverload(s.Out, outcomes), err)
	}
	outcomes, err := b.Run(ctx)
	if err != nil {
		return err
	}
	if err := bench.WriteTable(s.Out, outcomes); err != nil {
		return err
	}
	fmt.Fprintln(s.Out, "Load generator and server share this machine's cores.")
	if b.jsonFile != "" {
		if err := writeFile(b.jsonFile, func(w io.Writer) error { return bench.WriteJSON(w, outcomes) }); err != nil {
			return err
		}
	}
	return bench.FailedRequests(outcomes...)
}

// writeFile creates a file and writes it.
func writeFile(path string, write func(io.Writer) error) error {
	f, err := os.Create(path)
	if err != nil {
		return err
	}
	if err := errors.Join(write(f), f.Close()); err != nil {
		return fmt.Errorf("write %s: %w", path, err)
	}
	return nil
}
