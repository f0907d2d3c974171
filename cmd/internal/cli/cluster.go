package cli

import (
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"strconv"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"github.com/kamaitachi/kamaitachi/cmd/internal/cli/localcluster"
	"github.com/kamaitachi/kamaitachi/internal/term/command"
	"github.com/kamaitachi/kamaitachi/internal/term/table"
)

// errNothingRuns is returned by `cluster status -running`.
var errNothingRuns = errors.New("no process of the cluster is running")

// clusterFlags are the flags of `kamaitachi cluster`.
type clusterFlags struct {
	localcluster.Options
	running, child bool
}

func clusterCommand(s Streams) *cobra.Command {
	type run func(context.Context, *localcluster.Cluster, *clusterFlags) error
	sub := func(name, short string, do run) *cobra.Command {
		t := command.Text{Name: name, Args: "[flags]", Short: short, Long: clusterText.Long, Examples: clusterExamples}
		return command.New(t, 0, func(f *pflag.FlagSet) command.Run {
			var o clusterFlags
			o.define(f)
			return func(ctx context.Context, _ []string) error {
				c, err := o.open(s, name == "up")
				if err != nil {
					return err
				}
				return do(ctx, c, &o)
			}
		})
	}
	return command.Group(clusterText, clusterInitCommand(s),
		sub("up", "start the processes that "+
			"are not running", func(ctx context.Context, c *localcluster.Cluster, _ *clusterFlags) error { return c.Up(ctx) }),
		sub("down", "stop the running processes", func(ctx context.Context, c *localcluster.Cluster, _ *clusterFlags) error { return c.Down(ctx) }),
		sub("status", "show which processes are running", func(ctx context.Context, c *localcluster.Cluster, o *clusterFlags) error {
			if o.running {
				return printRunning(c, s)
			}
			return printClusterStatus(ctx, c, s)
		}),
		sub("restart", "restart the nodes one at a time",
			func(ctx context.Context, c *localcluster.Cluster, _ *clusterFlags) error { return c.Restart(ctx) }),
		natsCommand(s))
}

// define defines the flags. All subcommands accept all of them, so that scripts can pass the same
// ones to each.
func (c *clusterFlags) define(f *pflag.FlagSet) {
	f.StringVar(&c.Dir, "dir", ".", "`directory` of the cluster")
	f.IntVar(&c.Nodes, "nodes", localcluster.DefaultNodes, fmt.Sprintf("`number` of nodes, 1 to %d", localcluster.MaxNodes))
	f.IntVar(&c.Shards, "shards", 0, fmt.Sprintf("`number` of shards, 1 to %d, on JetStream and with a gateway; needs nats-server, and is "+
		"remembered in -dir", localcluster.MaxShards))
	f.IntVar(&c.Readers, "readers", 0, fmt.Sprintf("`number` of nodes of each shard, 1 to %d (default %d)", localcluster.MaxReaders,
		localcluster.DefaultReaders))
	f.BoolVar(&c.Gateway, "gateway", false, "also run a gateway")
	f.BoolVar(&c.Market, "market", false, "up: load generated data into a cluster that has no reports")
	f.DurationVar(&c.Wait, "wait", localcluster.DefaultWait, "`time` to wait for a process to respond")
	f.BoolVar(&c.running, "running", false, "status: print the running processes, and exit with status 1 if there are none")
	f.BoolVar(&c.child, "until-input-ends", false, "up, restart: the processes exit when standard input is closed")
}

// open opens the cluster that the flags describe. With create its directory is made if needed.
func (c *clusterFlags) open(s Streams, create bool) (*localcluster.Cluster, error) {
	var err error
	if c.Program, err = os.Executable(); err != nil {
		return nil, fmt.Errorf("locate the executable: %w", err)
	}
	if c.Nodes < 1 || c.Wait <= 0 { // 0 would be the default of the options
		return nil, usageError("-nodes %d -wait %s: want 1 to %d nodes and a positive duration", c.Nodes, c.Wait, localcluster.MaxNodes)
	}
	c.Env, c.Out = s.Env, s.Out
	if c.child {
		in, ok := s.In.(*os.File)
		if !ok {
			return nil, usageError("-until-input-ends needs a file or pipe as standard input")
		}
		c.UntilInputEnds = in
	}
	if create {
		if err := os.MkdirAll(filepath.Clean(c.Dir), 0o700); err != nil {
			return nil, fmt.Errorf("create the cluster directory: %w", err)
		}
	}
	cluster, err := localcluster.Open(c.Options)
	if errors.Is(err, localcluster.ErrOptions) {
		return nil, usageError("%w", err)
	}
	return cluster, err
}

// printRunning prints the running processes.
func printRunning(c *localcluster.Cluster, s Streams) error {
	found := c.Running()
	for _, p := range found {
		fmt.Fprintf(s.Out, "cluster: %s is running as process %d\n", p.Name, p.PID)
	}
	if len(found) == 0 {
		return errNothingRuns
	}
	return nil
}

// printClusterStatus prints a line for each member. It returns an error if one is not ready.
func printClusterStatus(ctx context.Context, c *localcluster.Cluster, s Streams) error {
	all, err := c.Status(ctx)
	if err != nil {
		return err
	}
	t := table.New("NAME", "STATE", "PROCESS", "HTTP", "NATIVE", "LOG")
	ready := true
	for _, m := range all {
		pid := "-"
		if m.PID != 0 {
			pid = strconv.Itoa(m.PID)
		}
		t.Row(m.Name, string(m.State), pid, orDash(m.HTTP), orDash(m.Native), m.Log)
		ready = ready && m.State == localcluster.Ready
	}
	if err := t.Write(s.Out); err != nil {
		return err
	}
	for _, m := range all {
		if m.Detail != "" {
			fmt.Fprintf(s.Out, "%s: %s\n", m.Name, m.Detail)
		}
	}
	if !ready {
		return errors.New("some processes of the cluster are not ready")
	}
	return nil
}

func orDash(text string) string {
	if text == "" {
		return "-"
	}
	return text
}
