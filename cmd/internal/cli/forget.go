package cli

import (
	"bufio"
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"log/slog"
	"os"
	"strings"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"github.com/kamaitachi/kamaitachi/cmd/internal/cli/clusterview"
	"github.com/kamaitachi/kamaitachi/internal/cluster/discovery"
	"github.com/kamaitachi/kamaitachi/internal/cluster/registry"
	"github.com/kamaitachi/kamaitachi/internal/term/command"
	"github.com/kamaitachi/kamaitachi/internal/term/progress"
)

// forgetting is the command `member forget-cluster`.
type forgetting struct {
	Streams
	where
	yes, force bool
}

// errInUse is returned if the cluster still has nodes.
var errInUse = errors.New("the cluster is in use")

// forgetCommand returns the command that deletes a lost cluster from etcd.
func forgetCommand(s Streams) *cobra.Command {
	return command.New(forgetText, 0, func(f *pflag.FlagSet) command.Run {
		g := forgetting{Streams: s}
		g.where.flags(f)
		f.BoolVar(&g.yes, "yes", false, "do not ask for confirmation; required if standard input is not a terminal")
		f.BoolVar(&g.force, "force", false, "proceed even if nodes of the cluster respond or are listed in etcd")
		return func(ctx context.Context, args []string) error {
			v, err := g.asker(s)
			if err != nil {
				return err
			}
			if v.Config.FixedPeers() {
				return errors.New("there is nothing to forget: with discovery = fixed, only the nodes' data directories record the cluster")
			}
			r, err := discovery.Open(v.Config, slog.New(slog.DiscardHandler))
			if err != nil {
				return err
			}
			defer r.Close()
			return g.forget(ctx, r, v)
		}
	})
}

// forget checks that the cluster is lost, asks for confirmation, and deletes its records.
func (f *forgetting) forget(ctx context.Context, r *registry.Registry, v *clusterview.Asker) error {
	founding, err := r.Founded(ctx)
	switch {
	case errors.Is(err, registry.ErrNotFounded):
		return fmt.Errorf("there is nothing to forget: %w", err)
	case errors.Is(err, registry.ErrRecord) && f.force: // no node can read the record
	case err != nil:
		return err
	}
	if !f.force {
		if err := f.unused(ctx, v, founding.ClusterID); err != nil {
			return err
		}
	}
	fmt.Fprintf(f.Out, "Cluster %q is %s, founded by node %s: %s in etcd at %s.\n", v.Config.Cluster.Name, founding.ClusterID,
		founding.Node, r.FoundingKey(), strings.Join(v.Config.Etcd.Endpoints, ","))
	if err := f.confirm(v.Config.Cluster.Name); err != nil {
		return err
	}
	records, err := r.Forget(ctx, founding.ClusterID)
	if err != nil {
		return err
	}
	steps := raftRecovery
	if v.Config.OnJetStream() {
		steps = streamRecovery
	}
	_, err = fmt.Fprintf(f.Out, "Deleted %s and %d records of nodes. No data directory was changed.\n%s", r.FoundingKey(), records, steps)
	return err
}

// The steps that follow, by the kind of log.
const (
	raftRecovery = `To start a new cluster, start the nodes with new or imported directories. To recover the old cluster:
1. Save the data of every node that has any: kamaitachi backup -db DIR FILE
2. Move the data directory of every node of that cluster away.
3. Restore the newest backup on a master whose bootstrap is true or not set: kamaitachi restore -db DIR FILE
4. Then start the nodes again: that node founds a new cluster.
In both cases, restart the gateways: a running gateway accepts only nodes of the old cluster.
`
	streamRecovery = `1. Save the data of all shards, if you have not yet: kamaitachi backup -db DIR -db DIR ... FILE
2. Move the data directory of every node of that cluster away.
3. Start the nodes again. If the old stream still exists, first set jetstream.stream to a new name.
4. Restore the backup: kamaitachi restore -addr HOST:PORT FILE
5. Restart the gateways: a running gateway accepts only nodes of the old cluster.
`
)

// unused returns an error if the cluster is in use.
func (f *forgetting) unused(ctx context.Context, v *clusterview.Asker, cluster string) error {
	found, err := v.View(ctx)
	if err != nil {
		return err
	}
	for _, n := range found.Nodes {
		switch {
		case n.Listed:
			return fmt.Errorf("%w: etcd lists node %s at %s. Stop it (the record of a killed node expires after %v), or use -force",
				errInUse, n.ID, cmp.Or(n.Replication, n.Native), v.Config.Etcd.TTL)
		case n.State != clusterview.Unreachable && found.ClusterID == cluster:
			return fmt.Errorf("%w: node %s responds at %s. Stop it, or use -force", errInUse, n.ID, n.Native)
		}
	}
	return nil
}

// errNotConfirmed is returned if the user does not confirm.
var errNotConfirmed = errors.New("not confirmed, nothing was deleted")

// confirm asks for confirmation on a terminal. Without one it requires -yes.
func (f *forgetting) confirm(name string) error {
	if f.yes {
		return nil
	}
	if in, ok := f.In.(*os.File); !ok || !progress.OnTerminal(in) {
		return usageError("standard input is not a terminal: confirm with -yes")
	}
	fmt.Fprintf(f.Out, "Has it permanently lost its majority or its stream, and are the data of its survivors saved (kamaitachi backup -db DIR FILE)? "+
		"Or do you no longer need it? Type the cluster's name to continue: ")
	line, err := bufio.NewReader(io.LimitReader(f.In, 1<<10)).ReadString('\n')
	if err != nil && !errors.Is(err, io.EOF) {
		return err
	}
	if strings.TrimSpace(line) != name {
		return errNotConfirmed
	}
	return nil
}
