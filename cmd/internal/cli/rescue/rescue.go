// Package rescue reads the data directory of a stopped node without its cluster, and without
// changing it.
//
// Open copies the store into a temporary directory, opens the copy, and applies what only the
// node's Raft log has. If the store of a cluster member is damaged, Open rebuilds it from the
// snapshot and the log alone.
//
// Shares does the same for a cluster on JetStream, whose nodes have no log: it collects the newest
// copy of each shard from directories, checkpoints or running nodes, and merges them.
package rescue

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"log/slog"
	"os"
	"path/filepath"

	"github.com/kamaitachi/kamaitachi/protocol"
	"github.com/kamaitachi/kamaitachi/server"
	"github.com/kamaitachi/kamaitachi/server/backup"
	"github.com/kamaitachi/kamaitachi/server/engine"
	"github.com/kamaitachi/kamaitachi/server/replica"
	"github.com/kamaitachi/kamaitachi/server/state"
	"github.com/kamaitachi/kamaitachi/server/store"
)

// Errors of Open, besides those of the store and the log.
var (
	// ErrRunning: a node uses the directory.
	ErrRunning = errors.New("a running node uses this directory: stop the node first, or read from it with -addr")
	// ErrNoData: the node has never applied a write.
	ErrNoData = errors.New("the node holds no data, so there is nothing to save")
	// ErrInside: the temporary directory would be inside the data directory.
	ErrInside = errors.New("the destination is inside the data directory, which must stay unchanged: name another one")
)

// acceptLoss is the file with which an operator lets a damaged store open.
const acceptLoss = "ACCEPT-LOSS"

// Copy is an open temporary copy of a node's data.
type Copy struct {
	// Member reports whether the node belongs to a cluster.
	Member bool
	// Stored is the applied index of the node's store; 0 if the store was rebuilt from the log.
	Stored uint64
	// Replayed is what the log added. Its warnings include those about the store.
	replica.Replayed

	state *state.State
	temp  string
}

// Open reads the node directory dir into a temporary directory in parent, which Close removes. It
// needs the disk space of the store and its snapshot, and as much memory as the node.
func Open(ctx context.Context, dir, parent string) (*Copy, error) {
	c := &Copy{}
	if err := c.open(ctx, dir, parent); err != nil {
		return nil, errors.Join(fmt.Errorf("read %s: %w", dir, err), c.Close())
	}
	return c, nil
}

func (c *Copy) open(ctx context.Context, dir, parent string) error {
	if err := checkDir(dir); err != nil {
		return err
	}
	if err := CheckOutside(dir, parent); err != nil {
		return err
	}
	unlock, err := lockAll(dir)
	if err != nil {
		return err
	}
	defer unlock()
	if c.temp, err = os.MkdirTemp(parent, ".kamaitachi-copy-"); err != nil {
		return fmt.Errorf("create a temporary directory for the copy: %w", err)
	}
	log := filepath.Join(dir, server.LogDir)
	if _, err := os.Stat(log); err != nil && !errors.Is(err, fs.ErrNotExist) {
		return err
	} else if err == nil {
		c.Member = true
	}
	err = c.openStore(ctx, dir)
	if err == nil && c.Member {
		err = c.replay(ctx, log)
	}
	if errors.Is(err, store.ErrDamaged) && c.Member {
		err = c.rebuild(ctx, log, err)
	}
	switch {
	case errors.Is(err, store.ErrDamaged):
		return fmt.Errorf("%w; to save what is readable, copy the directory, create the empty file %s in the copy, and read that "+
			"(a backup then needs -allow-missing-writes)", err, acceptLoss)
	case err != nil:
		return err
	case c.state.Applied() == 0 && len(c.Warnings) > 0:
		return fmt.Errorf("nothing can be read: %s", c.Warnings[0])
	case c.state.Applied() == 0:
		return ErrNoData
	case c.state.Member() && !c.Member:
		c.Member = true
		if mark, err := c.state.LogMark(); err != nil || mark == "" { // a node on JetStream has a mark, and no log of its own
			c.Warnings = append(c.Warnings, "the log is missing, so the writes that only it had are missing too")
		}
	}
	return nil
}

// openStore opens a copy of the store in dir.
func (c *Copy) openStore(ctx context.Context, dir string) (err error) {
	to := filepath.Join(c.temp, "store")
	accepted, err := copyStore(ctx, dir, to)
	if err != nil {
		return fmt.Errorf("copy the store to %s: %w", to, err)
	}
	if accepted {
		c.Warnings = append(c.Warnings, "the directory has the file "+acceptLoss+", so commits that cannot be read are left out")
	}
	if c.state, err = openState(to); err != nil {
		return err
	}
	if c.Stored = c.state.Applied(); !c.Member {
		return nil
	}
	// Opening does not read every block, and the log can replace a store with a damaged one.
	damaged, err := c.state.Scrub(func(int) error { return ctx.Err() })
	if err == nil && len(damaged) > 0 {
		return damaged[0]
	}
	return err
}

func openState(dir string) (*state.State, error) {
	return state.Open(dir, store.Options{Logger: slog.New(slog.DiscardHandler)}, engine.Options{NoSync: true})
}

// replay applies the log to the state.
func (c *Copy) replay(ctx context.Context, log string) error {
	scratch := filepath.Join(c.temp, "snapshot")
	if err := os.RemoveAll(scratch); err != nil {
		return err
	}
	replayed, err := replica.Replay(ctx, log, c.state, scratch)
	replayed.Warnings = append(c.Warnings, replayed.Warnings...)
	c.Replayed = replayed
	return err
}

// rebuild replaces a store that has the given damage with one made from the log alone.
func (c *Copy) rebuild(ctx context.Context, log string, damage error) (err error) {
	if c.state != nil {
		_ = c.state.Close() // it can only report the damage again
	}
	c.state, c.Stored = nil, 0
	c.Warnings = []string{fmt.Sprintf("the store is left out, and the data are rebuilt from the log: %v", damage)}
	to := filepath.Join(c.temp, "store")
	if err := os.RemoveAll(to); err != nil {
		return err
	}
	if c.state, err = openState(to); err == nil {
		err = c.replay(ctx, log)
	}
	if err == nil && c.state.Applied() == 0 {
		err = errors.New(c.Warnings[len(c.Warnings)-1])
	}
	if err != nil {
		return fmt.Errorf("%w; the log cannot replace it: %w", damage, err)
	}
	return nil
}

// Engine returns the engine over the copy.
func (c *Copy) Engine() *engine.Engine { return c.state.Engine() }

// Share returns the part of the split tables that the copy holds.
func (c *Copy) Share() protocol.Share { return c.state.Share() }

// Subjects lists subjects, for an export.
func (c *Copy) Subjects(ctx context.Context, q *protocol.ListSubjects, l *protocol.SubjectList) error {
	if err := ctx.Err(); err != nil {
		return err
	}
	return c.Engine().Subjects(q, l)
}

// Query runs a query, for an export.
func (c *Copy) Query(ctx context.Context, q protocol.Query, r *protocol.Result) error {
	if err := ctx.Err(); err != nil {
		return err
	}
	return c.Engine().Query(q, r)
}

// Backup writes a backup of the copy to path. program is the version of this program.
func (c *Copy) Backup(path, program string) (backup.Meta, error) {
	return backup.Save(path, program, c.state, filepath.Join(c.temp, "checkpoint"))
}

// Close closes and removes the copy.
func (c *Copy) Close() (err error) {
	if c.state != nil {
		err = c.state.Close()
	}
	return errors.Join(err, os.RemoveAll(c.temp))
}
