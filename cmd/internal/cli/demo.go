package cli

import (
	"context"
	"fmt"
	"io"
	"math"
	"os"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"github.com/kamaitachi/kamaitachi/cmd/internal/cli/demo"
	"github.com/kamaitachi/kamaitachi/ingest/destination"
	"github.com/kamaitachi/kamaitachi/internal/term/command"
)

func demoCommand(s Streams) *cobra.Command {
	return command.New(demoText, 0, func(f *pflag.FlagSet) command.Run {
		o := demo.Options{Name: s.Program, Env: s.Env, Out: s.Out, Err: s.Err}
		f.BoolVar(&o.Live, "live", false, "instead, serve a fictional market with moving prices and print the console's URL")
		f.BoolVar(&o.Keep, "keep", false, "keep everything running and print commands to try")
		f.BoolVar(&o.TLS, "tls", false, "encrypt every port, with temporary certificates")
		f.IntVar(&o.Port, "port", 0, "HTTP `port` of the console and the API, on the gateway if there is one (default: a free port)")
		f.IntVar(&o.NativePort, "native-port", 0, "native `port` for commands and clients, on the gateway if there is one (default: a free port)")
		f.IntVar(&o.Nodes, "nodes", demo.ClusterNodes, "`number` of nodes: 3 with an etcd and a gateway, or 1")
		f.IntVar(&o.Shards, "shards", 0, "instead, split generated prices over this `number` of shards; needs nats-server")
		f.IntVar(&o.Requests, "requests", 50_000, "maximum requests per scenario and transport")
		f.DurationVar(&o.Time, "time", 0, fmt.Sprintf("maximum `time` per scenario and transport (default %s; with -requests, no limit)",
			demo.DefaultTime))
		return func(ctx context.Context, _ []string) (err error) {
			for _, name := range []string{"nodes", "shards", "requests", "time"} {
				if o.Live && f.Changed(name) {
					return usageError("-live runs one node until Ctrl-C; omit -%s", name)
				}
			}
			if err := checkDemoPorts(&o); err != nil {
				return err
			}
			if o.Requests < 1 {
				return usageError("-requests %d: want at least 1", o.Requests)
			}
			if f.Changed("time") && (o.Time <= 0 || o.Shards != 0) {
				return usageError("-time %s: want a positive time, without -shards", o.Time)
			}
			if !f.Changed("time") && !f.Changed("requests") {
				o.Time = demo.DefaultTime
			}
			if o.Nodes != 1 && o.Nodes != demo.ClusterNodes {
				return usageError("-nodes %d: want 1 or %d", o.Nodes, demo.ClusterNodes)
			}
			if o.Shards != 0 && (o.Shards < 2 || o.Shards > demo.MaxShards || o.TLS || f.Changed("nodes") || f.Changed("requests")) {
				return usageError("-shards %d: want 2 to %d, without -nodes, -requests and -tls", o.Shards, demo.MaxShards)
			}
			if o.Program, err = os.Executable(); err != nil {
				return fmt.Errorf("locate the executable: %w", err)
			}
			o.Load = func(ctx context.Context, addr string) error { return loadBundled(ctx, addr, s.Out) }
			return demo.Run(ctx, o)
		}
	})
}

// checkDemoPorts rejects ports that are out of range, or equal.
func checkDemoPorts(o *demo.Options) error {
	for flag, port := range map[string]int{"-port": o.Port, "-native-port": o.NativePort} {
		if port < 0 || port > math.MaxUint16 {
			return usageError("%s %d: want 1 to %d, or 0 for a free port", flag, port, math.MaxUint16)
		}
	}
	if o.Port != 0 && o.Port == o.NativePort {
		return usageError("-port and -native-port are both %d; they must differ", o.Port)
	}
	return nil
}

// loadBundled writes the reports that ship with the program to the node at addr.
func loadBundled(ctx context.Context, addr string, out io.Writer) error {
	to, err := destination.OpenRemote(ctx, addr)
	if err != nil {
		return err
	}
	defer to.Close()
	return importBundled(ctx, to, out)
}
