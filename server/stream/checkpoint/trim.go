package checkpoint

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"
	"math"
	"path"
	"time"

	"github.com/kamaitachi/kamaitachi/server/stream"
)

// proofLife is how long other nodes rely on a verification.
const proofLife = time.Hour

// proof records that a node has read all files of a checkpoint while the stream was full.
type proof struct {
	Upload string    `json:"upload"` // manifest.upload
	First  uint64    `json:"first"`  // where the stream began
	Time   time.Time `json:"time"`
}

// floor returns the lowest index among the nth newest checkpoints of all shards; 0 = some shard has
// fewer.
func (k *Keeper) floor(cluster string, names []string, n int) uint64 {
	floor := uint64(math.MaxUint64)
	for shard := range k.shards {
		e := entriesOf(names, path.Join(cluster, k.shardName(shard))).intact(n)
		if e == nil {
			return 0
		}
		floor = min(floor, e.index)
	}
	return floor
}

// trimLog removes the records that no shard needs, even if it loses its newest checkpoint. If the
// stream is full and has no such records, it removes those before the newest checkpoints.
func (s *saver) trimLog(ctx context.Context, cluster string, names []string) error {
	log, done := s.logStatus(), s.trimmed
	before := min(s.floor(cluster, names, minKeep), s.state.Applied())
	if log.Space.Full != nil {
		done = log.First
		if newest := min(s.floor(cluster, names, 1), s.state.Applied()); before <= done && newest > done {
			if err := s.verifySole(ctx, cluster, names, newest, log.First); err != nil || s.logStatus().Space.Full == nil {
				return err
			}
			s.lines.Warn("sole", "the stream is full, so it is trimmed up to the newest checkpoints, which were verified", "before", newest)
			before = newest
		}
	}
	if before <= done {
		return nil
	}
	if err := s.trim(ctx, before); err != nil {
		return err
	}
	s.trimmed = before
	return nil
}

// verifySole verifies each checkpoint that will be the only usable one of its shard once the log
// begins at before. Each node begins with its own shard, so they share the work.
func (k *Keeper) verifySole(ctx context.Context, cluster string, names []string, before, first uint64) error {
	for i := range k.shards {
		shard := (k.shard + i) % k.shards
		all := entriesOf(names, path.Join(cluster, k.shardName(shard)))
		if spare := all.intact(minKeep); spare != nil && spare.index >= before {
			continue
		}
		e := all.intact(1)
		err := k.verify(ctx, cluster, shard, e, first)
		if errors.Is(err, stream.ErrDamaged) || errors.Is(err, stream.ErrForeign) {
			err = errors.Join(err, k.reportDamage(ctx, e, err))
		}
		if err != nil {
			return fmt.Errorf("verify checkpoint %d of shard %d: %w", e.index, shard, err)
		}
	}
	return nil
}

// verify reads all files of a checkpoint, until it finds that another node has done so.
func (k *Keeper) verify(ctx context.Context, cluster string, shard int, e *entry, first uint64) error {
	m, err := k.readManifestOf(ctx, cluster, shard, e.base+manifestSuffix)
	if err != nil {
		return err
	}
	errProven := errors.New("another node has verified it")
	err = each(ctx, m.objects(path.Dir(e.base)), func(ctx context.Context, o *object) error {
		text, err := k.readSmall(ctx, e.base+verifiedSuffix)
		if err != nil && !errors.Is(err, fs.ErrNotExist) {
			return err
		}
		var p proof
		if json.Unmarshal(text, &p) == nil && p.Upload == m.upload() && p.First == first && time.Since(p.Time).Abs() < proofLife {
			return errProven
		}
		return k.check(ctx, o)
	})
	if errors.Is(err, errProven) {
		return nil
	} else if err != nil {
		return k.unlessPruned(ctx, e.base+manifestSuffix, m, err)
	}
	return k.putJSON(ctx, e.base+verifiedSuffix, proof{m.upload(), first, time.Now()})
}
