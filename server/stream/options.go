package stream

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"log/slog"
	"time"

	"github.com/kamaitachi/kamaitachi/internal/base/wallclock"
	"github.com/kamaitachi/kamaitachi/protocol"
	"github.com/kamaitachi/kamaitachi/server/replica"
)

// Machine is the state that a Log drives; in a node it is state.State.
type Machine interface {
	replica.Machine
	// LogMark returns the Mark of the newest applied entry that had one.
	LogMark() (string, error)
	// Share returns the part of the split tables that the state holds.
	Share() protocol.Share
	// SetShare sets that part, in a state without data.
	SetShare(protocol.Share) error
}

// Options of a Log. Driver and Machine are required.
type Options struct {
	// Driver is not closed by the Log.
	Driver  Driver
	Machine Machine
	// Keeper has the checkpoints. Default nil: the log is never trimmed, and Install is rejected.
	Keeper Keeper
	// Shard is the shard of this node, of Shards. Default: the only one.
	Shard, Shards int
	// Queue has the limits of the queue, the clock and the logger. Entries are made smaller if the
	// driver requires it.
	Queue replica.Options

	// Timeout is how long the stream may be unreachable before Barrier and new writes fail, and how
	// long it must lack applied records before the log stops. Default 5 s.
	Timeout time.Duration
	// MaxLag is how far the node may be behind the end of the stream and still be ready. Default
	// 30 s.
	MaxLag time.Duration

	// Admit is called on a node without data, with the id of the stream's cluster or, for an empty
	// stream, a new id. It returns the cluster that the node must belong to, and whether this node
	// may begin its stream. Errors are retried. Default: any cluster is joined or begun.
	Admit func(cluster, node string) (id string, begin bool, err error)
	// Gate returns why not all nodes can read a write level, or nil. It is called before the first
	// record of a level above the base level. Default: all levels are allowed.
	Gate func(ctx context.Context, level uint64) error
	// Held makes a stream that this node begins start at the base level. Default: it starts at the
	// level of this release.
	Held bool
	// Abort ends an Open that waits for the service or for a checkpoint. Default: it waits forever.
	Abort <-chan struct{}
	// OnWait is told what Open waits for, and nil once it no longer does.
	OnWait func(reason error)
	// OnFailure is called once if an open log stops because it cannot continue. It must not block.
	OnFailure func(error)
	// OnHold is called when a recent hold record is applied, before the next entry is.
	OnHold func(index uint64)
}

func (o Options) validate() error {
	switch {
	case o.Driver == nil || o.Machine == nil:
		return errors.New("stream: Driver and Machine are required")
	case o.Timeout < 0 || o.MaxLag < 0:
		return fmt.Errorf("stream: Timeout (%v) and MaxLag (%v) must not be negative", o.Timeout, o.MaxLag)
	}
	share := protocol.NewShare(o.Shard, o.Shards)
	if err := share.Validate(); err != nil {
		return fmt.Errorf("stream: %w", err)
	}
	return o.Queue.Validate()
}

func (o Options) withDefaults() Options {
	o.Shards = max(o.Shards, 1)
	o.Timeout, o.MaxLag = cmp.Or(o.Timeout, 5*time.Second), cmp.Or(o.MaxLag, 30*time.Second)
	o.Queue.Logger = cmp.Or(o.Queue.Logger, slog.Default())
	if o.Queue.Now == nil {
		o.Queue.Now = wallclock.Now
	}
	if o.Admit == nil {
		o.Admit = func(cluster, _ string) (string, bool, error) { return cluster, true, nil }
	}
	if o.OnWait == nil {
		o.OnWait = func(error) {}
	}
	return o
}
