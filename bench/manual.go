package bench

import (
	"context"
	"errors"
	"fmt"
	"io"
	"strings"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"github.com/kamaitachi/kamaitachi/internal/term/command"
)

// This file has the reference's load tools, bin/benchmark and bin/benchmark_scenarios, with the
// flags and the output of its manual (manual.md).

// manualNodes are the nodes that -nodes selects.
var manualNodes = []string{"http://localhost:8080", "http://localhost:8081", "http://localhost:8082"}

// ErrFailed is wrapped by the error of FailedRequests.
var ErrFailed = errors.New("requests failed: the response was an error or had no data")

// manualFlags are the flags of both tools.
type manualFlags struct {
	scenario, requests, concurrent, nodes, repeat int
	nodesAddr, pathPrefix                         string
}

// Manual runs one of the reference's load tools. chooses selects the one that has -scenario. The
// table of figures goes to out, progress to errs. The error wraps command.ErrUsage if the call was
// wrong.
func Manual(ctx context.Context, name string, chooses bool, args []string, out, errs io.Writer) error {
	_, err := command.Execute(ctx, manualCommand(name, chooses, out, errs), args, command.Streams{Out: out, Err: errs})
	return err
}

// manualCommand returns the command line of one of the tools.
func manualCommand(name string, chooses bool, out, errs io.Writer) *cobra.Command {
	example := "  " + name + " -nodes 3 -requests 1500 -concurrent 150\n"
	if chooses {
		example = "  " + name + " -scenario 3 -requests 1500 -concurrent 150\n"
	}
	t := command.Text{Name: name, Args: "[flags]", Short: "measure nodes under load, like the legacy server's tool of the same name",
		Examples: example + "  " + name + " -nodesAddr http://localhost:8080,kama://localhost:7081\n"}
	return command.New(t, 0, func(f *pflag.FlagSet) command.Run {
		m := manualFlags{scenario: int(OneSubject)}
		if chooses {
			f.IntVar(&m.scenario, "scenario", int(RankingOfMany), "`number` of the scenario: 1 period, 2 recent, 3 ranking, 4 at a date")
		}
		f.IntVar(&m.requests, "requests", 10_000, "total number of requests")
		f.IntVar(&m.concurrent, "concurrent", 150, "number of connections, each with one request in flight")
		f.IntVar(&m.nodes, "nodes", 1, "load the first `N` of localhost:8080, 8081, 8082")
		f.StringVar(&m.nodesAddr, "nodesAddr", "", "load these `addresses` instead, comma separated: http:// or kama://")
		f.StringVar(&m.nodesAddr, "target", "", "alias of -nodesAddr")
		f.StringVar(&m.pathPrefix, "pathPrefix", "", "prefix for every path")
		f.IntVar(&m.repeat, "repeat", 0, "cycle through `N` distinct requests; 0 = every request is new")
		return func(ctx context.Context, _ []string) error {
			if first, last := PeriodOfSome, SnapshotAtDate; chooses && (m.scenario < int(first) || m.scenario > int(last)) {
				return command.UsageError("-scenario %d: want %d to %d", m.scenario, first, last)
			}
			if m.requests < 1 || m.concurrent < 1 { // 0 would be the default of a Load
				return command.UsageError("-requests %d -concurrent %d: want at least 1 of each", m.requests, m.concurrent)
			}
			return m.run(ctx, out, errs)
		}
	})
}

func (m *manualFlags) run(ctx context.Context, out, errs io.Writer) error {
	addresses, err := m.addresses()
	if err != nil {
		return err
	}
	market, err := AskMarket(ctx, addresses[0])
	if err != nil {
		return err
	}
	s := Scenario(m.scenario)
	load := Load{Scenario: s, Market: market, Addresses: addresses, Conns: m.concurrent, Pipeline: 1,
		Requests: m.requests, Repeat: m.repeat, Seed: 1}
	finish := load.ShowProgress(errs)
	o, err := Run(ctx, load)
	finish()
	if err != nil {
		return err
	}
	title := "One subject" // of the tool that has no scenarios
	if s != OneSubject {
		title = "Scenario " + s.String()
	}
	fmt.Fprintf(out, "%s, %d connections to %s\n", title, m.concurrent, joined(addresses))
	if err := WriteManual(out, o, m.target()); err != nil {
		return err
	}
	return FailedRequests(o)
}

// expectedRates are the requests per second that the legacy manual expects of bin/benchmark, by
// ascending number of connections. Each is the lower end of the manual's range.
var expectedRates = []struct {
	connections int
	rate        float64
}{{10, 800}, {50, 2_000}, {150, 3_000}, {200, 2_800}}

// target returns the requests per second that the run must reach. A scenario has one target. The
// tool without scenarios takes the expected rate for the most connections that the run has reached,
// and below the first entry a proportional part of that entry.
func (m *manualFlags) target() float64 {
	if s := Scenario(m.scenario); s != OneSubject {
		return s.ReferenceTarget()
	}
	first := expectedRates[0]
	target := first.rate * float64(m.concurrent) / float64(first.connections)
	for _, expected := range expectedRates {
		if m.concurrent >= expected.connections {
			target = expected.rate
		}
	}
	return target
}

// joined returns addresses separated by commas.
func joined(addresses []Address) string {
	texts := make([]string, len(addresses))
	for i, a := range addresses {
		texts[i] = a.String()
	}
	return strings.Join(texts, ", ")
}

// addresses returns the addresses to load.
func (m *manualFlags) addresses() ([]Address, error) {
	texts := strings.Split(m.nodesAddr, ",")
	if m.nodesAddr == "" {
		if m.nodes < 1 || m.nodes > len(manualNodes) {
			return nil, fmt.Errorf("-nodes %d: want 1 to %d", m.nodes, len(manualNodes))
		}
		texts = manualNodes[:m.nodes]
	}
	var out []Address
	for _, text := range texts {
		if text = strings.TrimSpace(text); text == "" {
			continue // after a trailing comma, which the reference's tool accepts too
		}
		a, err := ParseAddress(text)
		if err != nil {
			return nil, err
		}
		a.Path += trimSlash(m.pathPrefix)
		out = append(out, a)
	}
	if len(out) == 0 {
		return nil, fmt.Errorf("-nodesAddr %q: no address given", m.nodesAddr)
	}
	return out, nil
}
