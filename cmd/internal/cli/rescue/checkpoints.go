package rescue

import (
	"context"
	"errors"
	"fmt"
	"io"
	"log/slog"
	"maps"
	"regexp"
	"slices"
	"strconv"
	"strings"

	"github.com/kamaitachi/kamaitachi/protocol"
	"github.com/kamaitachi/kamaitachi/server/engine"
	"github.com/kamaitachi/kamaitachi/server/state"
	"github.com/kamaitachi/kamaitachi/server/stream"
	"github.com/kamaitachi/kamaitachi/server/stream/checkpoint"
)

// historyBytes bounds the reports that stay in memory while a checkpoint is loaded.
const historyBytes = 16 << 20

// shardFolder matches an object of a shard, and captures its cluster and the number of shards.
var shardFolder = regexp.MustCompile(`^([0-9a-f]{32})/shard-\d+-of-([1-9]\d*)/`)

// AddCheckpoints copies the newest intact checkpoint of each shard, unless the shard has a copy
// that is as new. It does not change the bucket. root is the prefix that lists all its objects.
// Without a cluster id it takes that of the earlier copies, or the only one.
func (s *Shares) AddCheckpoints(ctx context.Context, bucket checkpoint.Bucket, root, cluster string) error {
	if c := s.newest(); c != nil && cluster != "" && cluster != c.cluster {
		return fmt.Errorf("%s belongs to cluster %s, not to %q", c.From, c.cluster, cluster)
	} else if c != nil {
		cluster = c.cluster
	}
	cluster, shards, err := findCluster(ctx, bucket, root, cluster)
	if err != nil {
		return err
	}
	for shard := range shards {
		switch err := s.addCheckpoint(ctx, readOnly{bucket}, cluster, protocol.NewShare(shard, shards)); {
		case err == nil, errors.Is(err, stream.ErrNoCheckpoint):
		case errors.Is(err, stream.ErrDamaged), errors.Is(err, stream.ErrForeign): // the keeper has warned of each
		default:
			return fmt.Errorf("read the checkpoint of shard %d of %d: %w", shard, shards, err)
		}
	}
	if s.newest() == nil {
		return fmt.Errorf("%v has no intact checkpoint of cluster %s", bucket, cluster)
	}
	return nil
}

// findCluster returns the wanted or only cluster of a bucket, and its number of shards.
func findCluster(ctx context.Context, bucket checkpoint.Bucket, root, wanted string) (cluster string, shards int, err error) {
	names, err := bucket.List(ctx, root)
	if err != nil {
		return "", 0, err
	}
	found := map[string]int{}
	for _, name := range names {
		if m := shardFolder.FindStringSubmatch(name); m != nil {
			if n, err := strconv.Atoi(m[2]); err == nil && n <= protocol.MaxShards {
				found[m[1]] = n
			}
		}
	}
	switch ids := slices.Sorted(maps.Keys(found)); {
	case len(ids) == 0:
		return "", 0, fmt.Errorf("%v has no checkpoints; specify the value of checkpoint.location", bucket)
	case wanted == "" && len(ids) > 1:
		return "", 0, fmt.Errorf("%v has checkpoints of the clusters %s; choose one with -cluster-id", bucket, strings.Join(ids, ", "))
	case wanted == "":
		wanted = ids[0]
	case found[wanted] == 0:
		return "", 0, fmt.Errorf("%v has no checkpoints of cluster %q, only of %s", bucket, wanted, strings.Join(ids, ", "))
	}
	return wanted, found[wanted], nil
}

// addCheckpoint loads a checkpoint as an empty node would.
func (s *Shares) addCheckpoint(ctx context.Context, bucket checkpoint.Bucket, cluster string, share protocol.Share) error {
	var atLeast uint64
	if share.Shard < len(s.Chosen) && s.Chosen[share.Shard] != nil {
		atLeast = s.Chosen[share.Shard].Index + 1
	}
	dir, err := s.newPath()
	if err != nil {
		return err
	}
	st, err := state.Open(dir, quiet, engine.Options{NoSync: true, HistoryBytes: historyBytes})
	if err != nil {
		return err
	}
	if err = errors.Join(st.Adopt(cluster), st.SetShare(share)); err == nil {
		o := checkpoint.Options{Bucket: bucket, Logger: slog.New(warnings(s.noteDamage))}
		err = checkpoint.New(o, st, dir, share).Recover(ctx, cluster, atLeast)
	}
	if err = errors.Join(err, st.Close()); err != nil {
		return err
	}
	return s.add(ctx, &Share{From: "its checkpoint", dir: dir})
}

// readOnly is a bucket in which a keeper cannot mark or delete damaged files.
type readOnly struct{ checkpoint.Bucket }

var errReadOnly = errors.New("a backup does not change the checkpoints")

func (readOnly) Put(context.Context, string, io.Reader, int64) error { return errReadOnly }
func (readOnly) Create(context.Context, string, []byte) error        { return errReadOnly }
func (readOnly) Delete(context.Context, string) error                { return errReadOnly }
func (r readOnly) String() string                                    { return fmt.Sprint(r.Bucket) }

// warnings is a log handler that passes on a keeper's errors, which name the skipped checkpoints.
type warnings func(string)

func (warnings) Enabled(_ context.Context, l slog.Level) bool { return l >= slog.LevelError }
func (w warnings) WithAttrs([]slog.Attr) slog.Handler         { return w }
func (w warnings) WithGroup(string) slog.Handler              { return w }

func (w warnings) Handle(_ context.Context, r slog.Record) error {
	text := r.Message
	for a := range r.Attrs {
		if a.Key == "error" {
			text += ": " + a.Value.String()
		}
	}
	w(text)
	return nil
}
