package cli

import (
	"context"
	"errors"
	"fmt"
	"io"
	"slices"
	"time"

	"github.com/kamaitachi/kamaitachi/client"
	"github.com/kamaitachi/kamaitachi/internal/security/credentials"
	"github.com/kamaitachi/kamaitachi/protocol"
	"github.com/kamaitachi/kamaitachi/server/backup"
)

const (
	// restoreRepeats is how often a restore is sent again after its outcome has become unknown.
	restoreRepeats = 3
	// electionWait is how long a repetition waits for the cluster to have a master.
	electionWait = time.Minute
)

// errHoldsData means that the cluster has data, and has therefore rejected a restore without force.
var errHoldsData = errors.New("nothing was restored")

// restoreTimeout adds a second for each MiB of a backup: its last request verifies all of it, and
// on JetStream reads it again for each shard.
func restoreTimeout(bytes int64) time.Duration {
	return backupTimeout + time.Duration(bytes>>20)*time.Second
}

// restoreSender sends one backup to a running cluster, until the cluster confirms it.
type restoreSender struct {
	dialer nodeDialer
	// status describes the cluster before the restore.
	status   *protocol.ClusterStatus
	path     string
	force    bool
	progress io.Writer
}

// run restores the backup through c, and returns the index of the data. If the master fails or is
// replaced during the last step, nobody can tell the outcome. The backup is then sent again, which
// has the same result whether or not the first attempt took effect.
func (r *restoreSender) run(ctx context.Context, c *client.Client) (uint64, error) {
	// Without force, a repetition is rejected if the first attempt took effect, but also if
	// somebody has written meanwhile. Only a restore changes the epoch, which tells the two apart.
	var before uint64
	if !r.force {
		node, _ := r.findCurrentNode(ctx) // If there is none, the restore fails with the reason.
		before = node.epoch
	}
	applied, err := r.send(ctx, c)
	if !errors.Is(err, protocol.ErrUnknownOutcome) {
		return applied, err
	}
	for i := 0; i < restoreRepeats && ctx.Err() == nil; i++ {
		fmt.Fprintf(r.progress, "the restore is not confirmed yet, and is sent again: %v\n", err)
		var node currentNode
		node, err = r.awaitCurrentNode(ctx)
		if err != nil {
			break
		}
		err = r.dialer.with(ctx, node.addr, func(c *client.Client) (err error) {
			applied, err = r.send(ctx, c)
			return err
		})
		if err == nil {
			return applied, nil
		}
		if errors.Is(err, errHoldsData) && before != 0 {
			return r.confirmByEpoch(ctx, before, err)
		}
	}
	return 0, errUnconfirmed(err)
}

func errUnconfirmed(cause error) error {
	// The cause is not wrapped, because it describes only the last attempt.
	return fmt.Errorf("the restore has failed, and the cluster has either its old data or that of the backup; "+
		"when kamaitachi status shows a master, restore again: %v", cause)
}

// confirmByEpoch decides whether the data for which a repetition was rejected is the backup.
func (r *restoreSender) confirmByEpoch(ctx context.Context, before uint64, rejection error) (uint64, error) {
	node, err := r.awaitCurrentNode(ctx)
	switch {
	case err != nil:
		return 0, errUnconfirmed(err)
	case node.epoch == before:
		return 0, rejection
	}
	return node.applied, nil
}

// send makes one attempt.
func (r *restoreSender) send(ctx context.Context, c *client.Client) (uint64, error) {
	contents, size, err := backup.Open(r.path)
	if err != nil {
		return 0, err
	}
	defer contents.Close()
	show, finish := byteProgress(r.progress, "restore")
	defer finish()
	begun := false
	applied, err := c.Restore(ctx, contents, r.force, func(done uint64) {
		begun = true
		show(done, uint64(size))
	})
	// The archive has been checked, so only existing data makes its first part a bad request.
	if !r.force && !begun && errors.Is(err, protocol.ErrBadRequest) {
		return 0, fmt.Errorf("%w: %w", errHoldsData, err)
	}
	if err == nil {
		c.AwaitSpread(ctx) // The next command may meet another node.
	}
	return applied, err
}

// currentNode is a node that has all acknowledged writes, and so reaches a master.
type currentNode struct {
	addr           string
	epoch, applied uint64
}

// awaitCurrentNode repeats findCurrentNode for electionWait.
func (r *restoreSender) awaitCurrentNode(ctx context.Context) (currentNode, error) {
	began := time.Now()
	for {
		node, err := r.findCurrentNode(ctx)
		if err == nil || time.Since(began) > electionWait {
			return node, err
		}
		select {
		case <-ctx.Done():
			return node, err
		case <-time.After(time.Second):
		}
	}
}

// findCurrentNode tries the given addresses, and then those of the other nodes, since the user may
// have named only the master that has failed.
func (r *restoreSender) findCurrentNode(ctx context.Context) (currentNode, error) {
	addresses := credentials.List(r.dialer.given)
	for _, n := range r.status.Nodes {
		if n.Native != "" && !slices.Contains(addresses, n.Native) {
			addresses = append(addresses, n.Native)
		}
	}
	var failures []error
	for _, addr := range addresses {
		node, err := r.probe(ctx, addr)
		if err == nil {
			return node, nil
		}
		failures = append(failures, err)
	}
	return currentNode{}, errors.Join(failures...)
}

// probe waits until a node has caught up. A node tells its epoch when a client connects, so reading
// the epoch takes a second connection.
func (r *restoreSender) probe(ctx context.Context, addr string) (currentNode, error) {
	ctx, cancel := context.WithTimeout(ctx, nodeTimeout)
	defer cancel()
	node := currentNode{addr: addr}
	err := r.dialer.with(ctx, addr, func(c *client.Client) error {
		err := c.Ping(ctx, client.Linearizable(), client.Via(addr))
		node.applied = c.Applied()
		return err
	})
	if err != nil {
		return node, err
	}
	err = r.dialer.with(ctx, addr, func(c *client.Client) error {
		node.epoch = c.Epoch()
		return nil
	})
	return node, err
}
