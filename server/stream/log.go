package stream

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"log/slog"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"github.com/kamaitachi/kamaitachi/internal/base/fatal"
	"github.com/kamaitachi/kamaitachi/internal/base/notifier"
	"github.com/kamaitachi/kamaitachi/internal/base/pause"
	"github.com/kamaitachi/kamaitachi/internal/base/throttle"
	"github.com/kamaitachi/kamaitachi/server/replica"
)

// retryEvery is the pause after a failed request to the service or the checkpoints.
const retryEvery = 200 * time.Millisecond

// Remedies, which follow a semicolon in errors.
const (
	adviceLost = "repair the stream from an intact replica, or back up the most advanced nodes and restore into a new cluster " +
		"with a new stream (docs/operate/recovery.md, Recover from a lost stream)"
	adviceUpgrade = "upgrade this node"
	adviceReshard = "correct cluster.shards and cluster.shard, or reshard by backup and restore"
)

// errMachine marks a failure of the state, after which an entry may be half applied.
var errMachine = errors.New("the log cannot be applied")

// permanent reports whether retrying cannot help.
func permanent(err error) bool {
	return slices.ContainsFunc([]error{ErrRecreated, ErrForeign, ErrDamaged, ErrNewer, ErrNoCheckpoint, ErrShards, errMachine},
		func(target error) bool { return errors.Is(err, target) })
}

// Log is the log of a node that follows a stream. It runs a sender (append.go), an applier
// (apply.go), a watchdog (watchdog.go) and the Keeper.
type Log struct {
	o         Options
	logger    *slog.Logger
	lines     *throttle.Log
	cluster   id
	queue     *replica.Queue
	maxRecord atomic.Int64
	level     atomic.Uint64 // the highest in the stream
	applied   atomic.Int64  // Status.AppliedBytes

	ctx     context.Context // ends with Close or a failure
	cancel  context.CancelFunc
	sending sync.WaitGroup
	running sync.WaitGroup
	kick    chan struct{} // asks the watchdog to probe the stream now
	reopen  chan struct{} // asks the applier to verify its position
	changed notifier.Notifier

	mu      sync.Mutex
	health  health
	waiting map[id]chan<- result // by nonce: this node's records that are not applied yet

	// Of the applier, and of Open before it starts.
	time    int64      // the latest timestamp, which never goes back
	missing uint64     // index of a record that the stream no longer has
	history []position // recent ones, by index modulo the length
}

var _ replica.Log = (*Log)(nil)

// Open connects a state to its stream. It waits until the service responds, verifies that the
// stream continues the state, and loads a checkpoint if necessary. The log then catches up in the
// background: see Ready.
func Open(o Options) (*Log, error) {
	if err := o.validate(); err != nil {
		return nil, err
	}
	o = o.withDefaults()
	l := &Log{o: o, logger: o.Queue.Logger, lines: throttle.New(o.Queue.Logger), kick: make(chan struct{}, 1),
		reopen: make(chan struct{}, 1), health: health{lagging: true}, waiting: map[id]chan<- result{},
		history: make([]position, historySize)}
	if err := l.attachWhenPossible(); err != nil {
		return nil, l.named(err)
	}
	// The queue estimates sizes. The rest of a record absorbs its error, or the entry is split.
	o.Queue.EntryBytes = min(cmp.Or(o.Queue.EntryBytes, replica.DefaultEntryBytes), int(l.maxRecord.Load())/4*3)
	var err error
	if l.queue, err = replica.NewQueue(o.Queue); err != nil {
		return nil, err
	}
	l.ctx, l.cancel = context.WithCancel(context.Background())
	l.sending.Go(l.send)
	l.running.Go(l.run)
	l.running.Go(l.watch)
	l.running.Go(l.resize)
	if k, ok := o.Keeper.(interface{ Attach(Host) }); ok {
		k.Attach(l)
	}
	if o.Keeper != nil {
		l.running.Go(func() { o.Keeper.Run(l.ctx, l.trim) })
	}
	return l, nil
}

// attachWhenPossible repeats attach until it succeeds, fails for good, or is aborted.
func (l *Log) attachWhenPossible() error {
	ctx, cancel := context.WithCancel(context.Background())
	defer cancel()
	go func() {
		select {
		case <-l.o.Abort:
			cancel()
		case <-ctx.Done():
		}
	}()
	defer l.o.OnWait(nil)
	for {
		err := l.attach(ctx)
		if err == nil || permanent(err) || errors.Is(err, ErrUnsafe) || errors.Is(err, ErrAccess) {
			return err
		}
		if ctx.Err() == nil {
			l.o.OnWait(l.named(err))
			l.lines.Warn("attach", "the node waits for its log", "error", l.named(err))
		}
		if aborted := pause.For(ctx, retryEvery); aborted != nil {
			return fmt.Errorf("%w while waiting: %w", aborted, err)
		}
	}
}

// named adds the name of the stream to an error.
func (l *Log) named(err error) error {
	if err == nil {
		return nil
	}
	info := l.o.Driver.Info()
	return fmt.Errorf("%s stream %s: %w", info.Service, info.Name, err)
}

// fail stops the log for good.
func (l *Log) fail(err error) {
	err, first := l.named(err), false
	l.update(func(h *health) {
		if first = h.failed == nil; first {
			h.failed = err
		}
	})
	if !first {
		return
	}
	l.cancel()
	fatal.Log(l.logger, "the node cannot continue", "error", err)
	if l.o.OnFailure != nil {
		l.o.OnFailure(err)
	}
}

// trim removes records for the Keeper. It never removes one that this node has yet to apply, nor
// the last that it has applied.
func (l *Log) trim(ctx context.Context, before uint64) error {
	return l.o.Driver.Trim(ctx, min(before, l.current().at.index))
}

// Admit implements replica.Log.
func (l *Log) Admit(left time.Duration) error { return l.queue.Admit(left) }

// Stats implements replica.Log.
func (l *Log) Stats() replica.Stats { return l.queue.Stats() }

// Close implements replica.Log. It may be called more than once.
func (l *Log) Close() error {
	l.queue.Shut()
	l.sending.Wait()
	l.cancel()
	l.running.Wait()
	return nil
}

// signal leaves a token in a channel that has room for one.
func signal(c chan<- struct{}) {
	select {
	case c <- struct{}{}:
	default:
	}
}
