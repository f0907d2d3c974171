package stream

import (
	"context"
	"encoding/hex"
	"errors"
	"fmt"

	"github.com/kamaitachi/kamaitachi/internal/base/newer"
	"github.com/kamaitachi/kamaitachi/protocol"
	"github.com/kamaitachi/kamaitachi/server/replica"
)

// attach makes one attempt to connect the state to the stream.
func (l *Log) attach(ctx context.Context) error {
	if err := l.checkState(); err != nil {
		return err
	}
	if err := l.load(); err != nil {
		return err
	}
	empty := l.o.Machine.Applied() == 0
	if empty {
		if err := l.join(ctx); err != nil {
			return err
		}
	}
	cluster, _ := l.o.Machine.Identity()
	var err error
	if l.cluster, err = parseID(cluster); err != nil {
		return err
	}
	// A foreign stream may also be too short or unsafe, which would be the lesser explanation.
	if first, last, err := l.o.Driver.Bounds(ctx); err == nil && 0 < first && first <= last {
		if _, err := l.readOwn(ctx, first); err != nil {
			return err
		}
	}
	if err := l.checkSettings(ctx); err != nil && !errors.Is(err, ErrNoStream) {
		return err
	}
	if empty {
		if err := l.skipAhead(ctx); err != nil {
			return err
		}
	}
	if err := l.align(ctx); err != nil {
		return err
	}
	return l.checkSettings(ctx)
}

// checkState rejects data that did not come from a log, or belongs to another shard.
func (l *Log) checkState() error {
	m := l.o.Machine
	switch share := m.Share(); {
	case m.Applied() == 0:
	case !m.Member():
		return fmt.Errorf("%w: the data directory is that of a standalone node; back it up (kamaitachi backup -db DIR FILE), start with "+
			"an empty directory, and restore into the cluster", ErrForeign)
	case share.Shard != l.o.Shard || max(share.Shards, 1) != l.o.Shards:
		return fmt.Errorf("%w: the data directory holds shard %d of %d, but the node is configured as shard %d of %d; %s", ErrShards,
			share.Shard, max(share.Shards, 1), l.o.Shard, l.o.Shards, adviceReshard)
	}
	return nil
}

// load takes the position and the time from the state, at the start and after it was replaced.
func (l *Log) load() error {
	mark, err := l.o.Machine.LogMark()
	if err != nil {
		return fmt.Errorf("%w: %w", errMachine, err)
	}
	at := positionOf(l.o.Machine.Applied(), mark)
	l.time, l.history[at.index%historySize] = l.o.Machine.Time(), at
	l.publish(at)
	return nil
}

// join gives a state without data the cluster and the slot map of the stream, which it begins if
// necessary.
func (l *Log) join(ctx context.Context) error {
	first, last, err := l.o.Driver.Bounds(ctx)
	if errors.Is(err, ErrNoStream) || err == nil && last == 0 {
		if err := l.begin(ctx); err != nil {
			return err
		}
		first, last, err = l.o.Driver.Bounds(ctx)
	}
	switch {
	case err != nil:
		return err
	case last == 0:
		return errors.New("the stream has no records yet")
	case first > last:
		return fmt.Errorf("%w: all its %d records were removed, so %w; %s", ErrTrimmed, last, ErrNoCheckpoint, adviceLost)
	}
	e, err := l.read(ctx, first)
	if err != nil {
		return err
	}
	cluster := hex.EncodeToString(e.Cluster[:])
	_, node := l.o.Machine.Identity()
	if expected, _, err := l.o.Admit(cluster, node); err != nil {
		return err
	} else if expected != cluster {
		return errOtherCluster(first, cluster, expected)
	}
	if err := l.checkShards(&e); err != nil {
		return err
	}
	return l.adopt(cluster, &e)
}

// adopt stores what the oldest record says about the cluster. If the genesis was trimmed, a
// checkpoint will bring the slot map.
func (l *Log) adopt(cluster string, e *envelope) error {
	share := protocol.NewShare(l.o.Shard, l.o.Shards)
	if e.Kind == kindGenesis {
		if err := share.Decode(e.payload); newer.IsExtension(err) {
			return fmt.Errorf("%w: record 1: %w; %s", ErrNewer, err, adviceUpgrade)
		} else if err != nil {
			return fmt.Errorf("%w: record 1: %w", ErrDamaged, err)
		}
		share.Shard = l.o.Shard
	}
	m := l.o.Machine
	if err := m.Adopt(cluster); err != nil {
		return fmt.Errorf("%w: %w", ErrForeign, err)
	}
	if err := m.SetShare(share); err != nil {
		return fmt.Errorf("%w: %w", errMachine, err)
	}
	if err := m.SetMember(); err != nil {
		return fmt.Errorf("%w: %w", errMachine, err)
	}
	return nil
}

// begin creates the stream and writes its genesis, unless another node is first.
func (l *Log) begin(ctx context.Context) error {
	if err := l.checkSettings(ctx); err != nil && !errors.Is(err, ErrNoStream) {
		return err
	}
	cluster, allowed, err := l.o.Admit(l.o.Machine.Identity())
	if err != nil {
		return err
	}
	if !allowed {
		return fmt.Errorf("the stream of cluster %s is missing or empty, and another node was to begin it; if it is lost, run "+
			"`kamaitachi member forget-cluster` and restore a backup", cluster)
	}
	if l.cluster, err = parseID(cluster); err != nil {
		return err
	}
	share := protocol.NewShare(0, l.o.Shards)
	genesis := l.header(kindGenesis)
	if !l.o.Held {
		genesis.Level = uint16(l.o.Queue.Release.MaxLevel())
	}
	return l.o.Driver.Begin(ctx, genesis.seal(share.AppendTo(newRecord(0))))
}

func parseID(text string) (id, error) {
	raw, err := hex.DecodeString(text)
	if err != nil || len(raw) != len(id{}) {
		return id{}, fmt.Errorf("%w: the cluster id %.80q does not have 32 hexadecimal digits", ErrForeign, text)
	}
	return id(raw), nil
}

// skipAhead loads a checkpoint into an empty state, although the whole log may still be there.
func (l *Log) skipAhead(ctx context.Context) error {
	if first, _, err := l.probe(ctx); err != nil || first > 1 || l.o.Keeper == nil {
		return err // align loads the checkpoint that a trimmed stream requires
	}
	cluster, _ := l.o.Machine.Identity()
	if err := l.o.Keeper.Recover(ctx, cluster, 0); err != nil && !errors.Is(err, ErrNoCheckpoint) {
		l.logger.Warn("cannot load a checkpoint; replaying the whole log", "error", err)
	}
	return l.load()
}

// align ensures that the stream continues the state. It bridges a gap with a checkpoint, and
// compares the record at the applied index with the one that was applied.
func (l *Log) align(ctx context.Context) error {
	first, last, err := l.probe(ctx)
	if err != nil {
		return err
	}
	at := l.current().at
	if at.index+1 < first || at.index < l.missing {
		if err := l.bridge(ctx, at.index+1, max(min(first, last), l.missing)); err != nil {
			return err
		}
		return l.align(ctx)
	}
	if at.index == 0 || at.index < first {
		return nil // the bases of the following records still reveal another history
	}
	e, err := l.readOwn(ctx, at.index)
	switch {
	case errors.Is(err, ErrTrimmed):
		return nil
	case err != nil:
		return err
	case at.record != (position{}).next(&e).record:
		return fmt.Errorf("%w: record %d is not the one that this node applied; %s", ErrRecreated, at.index, adviceLost)
	}
	l.noteLevel(&e.header)
	return e.supported(at.index, l.o.Queue.Release.MaxLevel())
}

// bridge replaces the state with a checkpoint of at least an index, because the record needed is
// gone.
func (l *Log) bridge(ctx context.Context, needed, atLeast uint64) error {
	gap := fmt.Errorf("%w: this node needs record %d, which is gone", ErrTrimmed, needed)
	if l.o.Keeper == nil {
		return fmt.Errorf("%w, and %w; set checkpoint.location as on the other nodes, or copy the data from a backup into a new cluster",
			gap, ErrNoCheckpoint)
	}
	l.lines.Warn("bridge", "the log has a gap; loading a checkpoint", "needed", needed, "at_least", atLeast)
	l.update(func(h *health) { h.restoring = errLoading })
	cluster, _ := l.o.Machine.Identity()
	err := l.o.Keeper.Recover(ctx, cluster, atLeast)
	if applied := l.o.Machine.Applied(); err == nil && applied < atLeast {
		err = fmt.Errorf("%w: the newest has index %d, and the log requires %d", ErrNoCheckpoint, applied, atLeast)
	}
	if err != nil {
		err = fmt.Errorf("%w, and loading a checkpoint failed: %w", gap, err)
		l.update(func(h *health) { h.restoring = err })
		return err
	}
	l.logger.Info("the node continues from a checkpoint", "index", l.o.Machine.Applied())
	return l.load()
}

var (
	errLoading = errors.New("it is loading a checkpoint")
	errEnough  = errors.New("one record is enough")
)

// read returns one record.
func (l *Log) read(ctx context.Context, index uint64) (envelope, error) {
	ctx, cancel := context.WithTimeout(ctx, 2*l.o.Timeout)
	defer cancel()
	var found Record
	err := l.o.Driver.Follow(ctx, index, func(r Record) error {
		found = r
		return errEnough
	})
	switch {
	case !errors.Is(err, errEnough):
		return envelope{}, fmt.Errorf("read record %d: %w", index, err)
	case found.Index != index:
		return envelope{}, fmt.Errorf("%w: record %d is gone", ErrTrimmed, index)
	}
	return unseal(found)
}

// readOwn returns one record, which must belong to this cluster.
func (l *Log) readOwn(ctx context.Context, index uint64) (envelope, error) {
	e, err := l.read(ctx, index)
	if err != nil {
		return e, err
	}
	return e, l.checkOrigin(index, &e)
}

// checkOrigin rejects a record of another cluster.
func (l *Log) checkOrigin(index uint64, e *envelope) error {
	if e.Cluster != l.cluster {
		return errOtherCluster(index, hex.EncodeToString(e.Cluster[:]), hex.EncodeToString(l.cluster[:]))
	}
	return l.checkShards(e)
}

func (l *Log) checkShards(e *envelope) error {
	if int(e.Shards) != l.o.Shards {
		return fmt.Errorf("%w: the log has %d shards, but the node is configured for %d; %s", ErrShards, e.Shards, l.o.Shards, adviceReshard)
	}
	return nil
}

func errOtherCluster(index uint64, found, expected string) error {
	return fmt.Errorf("%w: record %d belongs to cluster %s, and this node to %s; check jetstream.stream and cluster.name, and whether "+
		"the stream was deleted and created again", ErrForeign, index, found, expected)
}

// minRecord is the smallest usable limit on the size of a record, and recordSlack what a record may
// need besides the request of its write.
const (
	minRecord   = 256 << 10
	recordSlack = 32 << 10
)

// checkSettings has the driver check the stream. While its settings are unsafe, writes are
// rejected.
func (l *Log) checkSettings(ctx context.Context) error {
	size, err := l.o.Driver.Check(ctx)
	if err == nil && size < minRecord {
		err = fmt.Errorf("%w: a record may have only %d bytes; allow %d", ErrUnsafe, size, 2*replica.DefaultEntryBytes)
	}
	switch {
	case err == nil:
		l.maxRecord.Store(int64(size))
		l.update(func(h *health) { h.unsafe = nil })
	case errors.Is(err, ErrUnsafe):
		l.update(func(h *health) { h.unsafe = err })
	}
	return err
}

// MaxWrite returns the size of the largest request whose write fits in a record.
func (l *Log) MaxWrite() int { return int(l.maxRecord.Load()) - recordSlack }
